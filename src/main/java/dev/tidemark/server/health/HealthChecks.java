package dev.tidemark.server.health;

import dev.tidemark.event.id.Position;
import dev.tidemark.http.Health;
import dev.tidemark.livelog.redis.Replicas;
import dev.tidemark.runtime.Clock;
import dev.tidemark.server.Assembly;
import dev.tidemark.server.config.TestClock;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StreamSnapshot;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The named checks of {@code /health/ready}. Any thread. */
public final class HealthChecks implements Health {
    /** Greatest lead of ids over the clock that is normal, after bursts and starts. */
    private static final long AHEAD_MS_MAX = 15_000;

    private final Vertx vertx;
    private final Assembly parts;
    private final List<String> metricsOf;
    private final Supplier<String> processMetrics;
    private final Clock clock;
    private final boolean clockIsATests;
    private final BooleanSupplier stopping;
    private final long startedMs;
    /** The last result of each check by name, which tells since when the check has its status. */
    private final Map<String, Check> last = new ConcurrentHashMap<>();

    /** Made for the first request, so that a start doesn't wait for it. */
    private @Nullable ServerMetrics metrics;

    /**
     * @param metricsOf beginnings of the names of streams that have metrics of their own
     * @param processMetrics gives the figures of the process; none for a shard
     */
    public HealthChecks(
            Vertx vertx,
            Assembly parts,
            List<String> metricsOf,
            Supplier<String> processMetrics,
            Clock clock,
            boolean clockIsATests,
            BooleanSupplier stopping) {
        this.vertx = vertx;
        this.parts = parts;
        this.metricsOf = metricsOf;
        this.processMetrics = processMetrics;
        this.clock = clock;
        this.clockIsATests = clockIsATests;
        this.stopping = stopping;
        this.startedMs = clock.wallMs();
    }

    @Override
    public Future<String> metrics() {
        return vertx.executeBlocking(() -> serverMetrics().scrape() + processMetrics.get(), false);
    }

    private synchronized ServerMetrics serverMetrics() {
        if (metrics == null) {
            metrics = new ServerMetrics(parts, metricsOf);
        }
        return metrics;
    }

    @Override
    public List<Check> checks() {
        List<Check> checks = new ArrayList<>(List.of(redis(), fold(), disk(), keepers()));
        AdoptionTotals adopted = AdoptionTotals.of(parts, clock.wallMs());
        List<String> warnings = new ArrayList<>(parts.sources.warnings());
        if (adopted.streams() > 0 || !warnings.isEmpty()) {
            warnings.addAll(adopted.warnings());
            warnings.add(adopted.more() == 0 ? "" : adopted.more() + " more adopted streams have warnings");
            checks.add(warned("adopted", warnings));
        }
        if (parts.tier != null) {
            checks.add(warned("tier", List.of(parts.tier.warning())));
        }
        List<String> access = parts.accessWarnings();
        if (!access.isEmpty()) {
            checks.add(warned("access", access));
        }
        return checks;
    }

    private Check disk() {
        DiskWatch.State disk = parts.disk.state();
        String aside = parts.found.archive().troubles().asideWarning();
        return aside.isEmpty() || disk.status() == Status.FAILING
                ? check("disk", disk.status(), disk.detail())
                : warned("disk", List.of(disk.detail(), aside));
    }

    private Check redis() {
        String trouble = parts.keepers.trouble();
        if (!trouble.isEmpty()) {
            return check("redis", Status.FAILING, trouble);
        }
        String stuck = parts.keepers.stuck();
        if (!stuck.isEmpty()) {
            return check("redis", Status.FAILING, stuck);
        }
        Replicas replicas = parts.found.live().liveLog().replicas;
        if (replicas.refuseAppends()) {
            return check("redis", Status.FAILING, replicas.trouble());
        }
        List<String> warnings = new ArrayList<>(parts.found.live().facts().warnings());
        warnings.add(replicas.trouble());
        warnings.add(parts.pressure.isOn() ? parts.pressure.trouble() : "");
        long quarantined = parts.keepers.quarantined();
        warnings.add(
                quarantined == 0
                        ? ""
                        : quarantined + " entries that others put into live logs were moved to their quarantine since"
                                + " the start (keys that end in :quarantine)");
        return warned("redis", warnings);
    }

    private Check fold() {
        List<LiveStream> failing = new ArrayList<>(parts.fold.figures.failing());
        failing.removeIf(stream -> !parts.fold.status(stream).isFailing());
        if (failing.isEmpty()) {
            boolean accounted = parts.audits.mismatches() == 0;
            return warned(
                    "fold",
                    List.of(
                            parts.retention.warning(),
                            accounted ? "" : "events aren't accounted for: " + parts.audits.detail()));
        }
        Check check = new Check("fold", Status.FAILING, unfolded(failing), failingSinceMs(failing));
        last.put("fold", check);
        return check;
    }

    private long failingSinceMs(List<LiveStream> failing) {
        return failing.stream()
                .mapToLong(stream -> parts.fold.status(stream).failingSinceMs())
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /** Says how many events aren't folded, how large they are, and how old. */
    private String unfolded(List<LiveStream> failing) {
        long overRetained = 0;
        long events = 0;
        long bytes = 0;
        long oldestMs = Long.MAX_VALUE;
        String example = "";
        for (LiveStream stream : failing) {
            FoldStatus status = parts.fold.status(stream);
            Position watermark = status.watermark();
            StreamSnapshot memory = stream.snapshot();
            overRetained += status.overRetained();
            example = stream.name() + ": " + status.reason();
            if (memory.isOpen()) {
                events += Math.max(0, memory.lastOrdinal() - status.archivedOrdinal());
                bytes += memory.payloadBytesAfter(watermark);
                long oldest = memory.covers(watermark) ? memory.oldestSealedMsAfter(watermark) : watermark.ms();
                oldestMs = Math.min(oldestMs, oldest);
            }
        }
        boolean aged = oldestMs > 0 && oldestMs < Long.MAX_VALUE;
        return "folding fails for " + failing.size() + (failing.size() == 1 ? " stream" : " streams") + " since "
                + secondsSince(failingSinceMs(failing)) + " s; " + events + " events (" + bytes + " bytes in memory"
                + (aged ? ", the oldest " + secondsSince(oldestMs) + " s old" : "") + ") aren't folded, "
                + overRetained + " of them are over-retained, nothing is trimmed; for example " + example;
    }

    private long secondsSince(long ms) {
        return Math.max(0, clock.wallMs() - ms) / 1_000;
    }

    private Check keepers() {
        if (stopping.getAsBoolean()) {
            return check("keepers", Status.FAILING, "the server is stopping");
        }
        if (!clock.trouble().isEmpty()) {
            return check("keepers", Status.FAILING, "appends are refused: " + clock.trouble());
        }
        List<String> warnings = new ArrayList<>(List.of(parts.keepers.brokeDownLately(), clock.doubt()));
        long aheadMs = parts.found.ids().usedMs() - clock.wallMs();
        if (aheadMs > AHEAD_MS_MAX) {
            warnings.add("ids are " + aheadMs / 1_000 + " s ahead of the clock: it was set back, or was ahead before");
        }
        String refusing = parts.keepers.refusing();
        warnings.add(refusing.isEmpty() ? "" : "appends are refused: " + refusing);
        parts.streams.conflicts().stream().findFirst().ifPresent(conflict -> {
            int more = parts.streams.conflicts().size() - 1;
            warnings.add(conflict + (more > 0 ? "; so do " + more + " more streams" : ""));
        });
        warnings.add(clockIsATests ? TestClock.what() : "");
        return warned("keepers", warnings);
    }

    /** A check that passes, with its warnings; empty ones don't count. */
    private Check warned(String name, List<String> warnings) {
        String detail = String.join(
                "; ", warnings.stream().filter(warning -> !warning.isEmpty()).toList());
        return check(name, detail.isEmpty() ? Status.OK : Status.WARNING, detail);
    }

    private Check check(String name, Status status, String detail) {
        Check before = last.get(name);
        long sinceMs = startedMs;
        if (before != null) {
            sinceMs = before.status() == status ? before.sinceMs() : clock.wallMs();
        }
        Check now = new Check(name, status, detail, sinceMs);
        last.put(name, now);
        return now;
    }
}
