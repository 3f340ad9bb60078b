package dev.tidemark.server.health;

import dev.tidemark.backend.Health;
import dev.tidemark.backend.Runbook;
import dev.tidemark.backend.Scrape;
import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.redis.Replicas;
import dev.tidemark.runtime.Clock;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.server.config.TestClock;
import dev.tidemark.shard.DiskWatch;
import dev.tidemark.shard.ShardMetrics;
import dev.tidemark.shard.state.LiveLogParts;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StreamSnapshot;
import dev.tidemark.tier.StoreUrl;
import dev.tidemark.tier.sync.TierSync;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The named checks of {@code /health/ready}. Any thread. */
public final class HealthChecks implements Health {
    private final ShardMetrics shard;
    private final List<String> metricsOf;
    private final Consumer<Scrape> processMetrics;
    private final Supplier<List<String>> accessWarnings;
    private final Clock clock;
    private final boolean clockIsATests;
    private final String bundledRedisSection;
    private final BooleanSupplier stopping;
    private final @Nullable StoreUrl store;
    private final long startedMs;
    /** The last result of each check by name, which shows since when the check has its status. */
    private final Map<String, Check> last = new ConcurrentHashMap<>();

    /**
     * @param processMetrics adds the metrics of the process; none on a node
     * @param accessWarnings about tokens, keys and certificates
     */
    public HealthChecks(
            ShardMetrics shard,
            Configuration configuration,
            Consumer<Scrape> processMetrics,
            Supplier<List<String>> accessWarnings,
            Clock clock,
            BooleanSupplier stopping) {
        this.shard = shard;
        String url = configuration.textOrNull(ConfigurationKey.TIER_URL);
        this.store = url == null ? null : StoreUrl.parse(url);
        this.metricsOf = configuration.get(ConfigurationKey.METRICS_STREAMS);
        this.accessWarnings = accessWarnings;
        this.processMetrics = processMetrics;
        this.clock = clock;
        this.clockIsATests = TestClock.isWanted(configuration);
        this.bundledRedisSection =
                configuration.isLocal() ? Runbook.BUNDLED_REDIS : Runbook.BUNDLED_REDIS_IN_PRODUCTION;
        this.stopping = stopping;
        this.startedMs = clock.wallMs();
    }

    @Override
    public void measure(Scrape scrape) {
        new ServerMetrics(shard, scrape).measure(metricsOf);
        processMetrics.accept(scrape);
    }

    @Override
    public boolean isInterim() {
        return !shard.interim().get().isEmpty();
    }

    @Override
    public Lags lags() {
        TierSync tier = shard.tier();
        return new Lags(
                isInterim(),
                StreamTotals.of(shard, List.of()).foldLagMs(),
                tier == null ? 0 : tier.metrics().lagMs(),
                tier == null || tier.metrics().isReached() ? "" : tier.metrics().warning());
    }

    @Override
    public List<Check> checks() {
        List<Check> checks = new ArrayList<>(List.of(redis(), fold(), disk(), keepers()));
        AdoptionTotals adopted = AdoptionTotals.of(shard, clock.wallMs());
        List<String> warnings = new ArrayList<>(shard.sources().warnings());
        if (adopted.streams() > 0 || !warnings.isEmpty()) {
            warnings.addAll(adopted.warnings());
            warnings.add(adopted.more() == 0 ? "" : adopted.more() + " more adopted streams have warnings");
            checks.add(warned("adopted", warnings));
        }
        TierSync tier = shard.tier();
        if (tier != null) {
            checks.add(warned("tier", List.of(tier.warning(), store == null ? "" : store.warning())));
        } else if (!shard.interim().get().isEmpty()) {
            checks.add(warned("tier", List.of(shard.interim().get())));
        }
        List<String> lagging = shard.collections().warnings();
        if (!lagging.isEmpty()) {
            checks.add(warned("collections", lagging));
        }
        List<String> unswept = Stream.of(
                        shard.sweeper().warning(), shard.ageEraser().warning())
                .filter(one -> !one.isEmpty())
                .toList();
        if (!unswept.isEmpty()) {
            checks.add(warned("erasures", unswept));
        }
        List<String> groups = shard.groups().warnings();
        if (!groups.isEmpty()) {
            checks.add(warned("groups", groups));
        }
        List<String> access = accessWarnings.get();
        if (!access.isEmpty()) {
            checks.add(warned("access", access));
        }
        return checks;
    }

    @Override
    public List<String> unnamedFolders() {
        return shard.archive().faults().unnamedFolders();
    }

    private Check disk() {
        DiskWatch.State disk = shard.disk().state();
        String aside = shard.archive().faults().asideWarning();
        String filling = shard.archive().faults().fillingWarning();
        return (aside.isEmpty() && filling.isEmpty()) || disk.status() == Status.FAILING
                ? check("disk", disk.status(), disk.detail())
                : warned("disk", List.of(disk.detail(), aside, filling));
    }

    private Check redis() {
        String trouble = shard.keepers().trouble();
        if (!trouble.isEmpty()) {
            return check("redis", Status.FAILING, trouble);
        }
        String stuck = shard.keepers().stuck();
        if (!stuck.isEmpty()) {
            return check("redis", Status.FAILING, stuck);
        }
        Replicas replicas = shard.live().liveLog().replicas();
        if (replicas.refuseAppends()) {
            String sentinels = replicas.sentinelWarning();
            return check("redis", Status.FAILING, replicas.trouble() + (sentinels.isEmpty() ? "" : "; " + sentinels));
        }
        List<String> warnings = new ArrayList<>(shard.live().facts().warnings());
        warnings.add(replicas.trouble());
        warnings.add(replicas.risk());
        warnings.add(replicas.slowness());
        warnings.add(replicas.sentinelWarning());
        warnings.add(shard.pressure().isOn() ? shard.pressure().trouble() : "");
        int idle = shard.idleStreams().getAsInt();
        if (shard.pressure().isOn() && idle > 0 && shard.live().child() == null) {
            warnings.add("each of the " + idle
                    + " idle streams may keep about 650 bytes of keys in an external Redis, which no trim frees:"
                    + " raise maxmemory, delete streams, or set archive.young_bytes to a size");
        }
        long quarantined = shard.keepers().counters.quarantined.sum();
        warnings.add(
                quarantined == 0
                        ? ""
                        : quarantined + " entries that others put into live logs were moved to their quarantine since"
                                + " the start (keys that end in :quarantine)");
        Check check = warned("redis", warnings);
        return check.detail().equals(LiveLogParts.warningOfAge(shard.live().facts()))
                ? check.explainedIn(bundledRedisSection)
                : check;
    }

    private Check fold() {
        List<LiveStream> failing = new ArrayList<>(shard.foldMetrics().failing());
        failing.removeIf(stream -> !shard.fold().status(stream).isFailing());
        if (failing.isEmpty()) {
            boolean accounted = shard.audits().mismatches() == 0;
            return warned(
                    "fold",
                    List.of(
                            shard.retention().warning(),
                            accounted
                                    ? ""
                                    : "events aren't accounted for: "
                                            + shard.audits().detail()));
        }
        Check check = new Check("fold", Status.FAILING, unfolded(failing), failingSinceMs(failing));
        last.put("fold", check);
        return check;
    }

    private long failingSinceMs(List<LiveStream> failing) {
        return failing.stream()
                .mapToLong(stream -> shard.fold().status(stream).failingSinceMs())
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
            FoldStatus status = shard.fold().status(stream);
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
            return check("keepers", Status.FAILING, "appends are refused: " + clock.trouble())
                    .explainedIn(Runbook.CLOCK);
        }
        List<String> ofTheClock = List.of(
                clock.doubt(),
                shard.retentionClock().warning(),
                IdsAhead.warning(shard.ids(), shard.streams().view(), clock.wallMs()));
        List<String> warnings = new ArrayList<>(List.of(shard.keepers().brokeDownLately()));
        warnings.addAll(ofTheClock);
        String refusing = shard.keepers().refusing();
        warnings.add(refusing.isEmpty() ? "" : "appends are refused: " + refusing);
        shard.streams().conflicts().stream().findFirst().ifPresent(conflict -> {
            int more = shard.streams().conflicts().size() - 1;
            warnings.add(conflict + (more > 0 ? "; so do " + more + " more streams" : ""));
        });
        warnings.add(clockIsATests ? TestClock.warning() : "");
        boolean isTheClock = refusing.isEmpty() && !String.join("", ofTheClock).isEmpty();
        return warned("keepers", warnings).explainedIn(isTheClock ? Runbook.CLOCK : Runbook.REFUSED);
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
