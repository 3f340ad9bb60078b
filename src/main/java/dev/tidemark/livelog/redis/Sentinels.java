package dev.tidemark.livelog.redis;

import dev.tidemark.livelog.redis.SentinelReport.Peer;
import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Sentinels of a primary, as this process knows them. A URL only leads to some of them, and those name the rest. Any
 * thread; each call runs on the caller's event loop.
 */
final class Sentinels {
    private static final Logger LOG = LoggerFactory.getLogger(Sentinels.class);
    private static final long SURVEY_MS = 5_000;

    /** All shards and connections share what is known, because a shard may start after the URL's Sentinels are lost. */
    private static final Map<PrimaryLookup, Sentinels> OF_PROCESS = new ConcurrentHashMap<>();

    /**
     * The result of the last survey.
     *
     * @param warning sentences for operators; empty if all is well
     * @param replicas the most that a Sentinel knows, connected or not; negative unless most Sentinels agree
     */
    record Findings(String warning, ReplicaRanks ranks, int replicas) {
        static final Findings NONE = new Findings("", ReplicaRanks.NONE, -1);
    }

    private final PrimaryLookup lookup;
    private volatile Findings findings = Findings.NONE;

    // Guarded by this.
    private List<Peer> remembered = List.of();
    private SentinelTally.Size size = SentinelTally.Size.UNKNOWN;
    private @Nullable Long surveyedNs;

    private Sentinels(PrimaryLookup lookup) {
        this.lookup = lookup;
    }

    static Sentinels of(PrimaryLookup lookup) {
        return OF_PROCESS.computeIfAbsent(lookup, Sentinels::new);
    }

    /** The primary that the fastest Sentinel names. */
    Future<RedisAddress> locate(Vertx vertx, RedisSettings settings) {
        return poll(vertx, settings, null, tally -> !tally.reports().isEmpty())
                .compose(tally -> tally.reports().stream()
                        .findFirst()
                        .map(report -> Future.succeededFuture(report.primary()))
                        .orElseGet(() -> Future.failedFuture(lookup.notFound(tally.failures().stream()))));
    }

    /** True if most Sentinels name this primary; see {@link SentinelTally}. */
    Future<Boolean> elect(RedisAddress primary, Vertx vertx, RedisSettings settings) {
        return poll(vertx, settings, primary, tally -> tally.elects(primary)).map(tally -> tally.elects(primary));
    }

    /** Begins a {@link #survey} at the first call, and then every few seconds. */
    void surveyIfDue(RedisAddress primary, Vertx vertx, RedisSettings settings, Clock clock) {
        if (isDue(clock.monotonicNs())) {
            survey(primary, vertx, settings).onFailure(failure -> LOG.debug("No survey of the Sentinels", failure));
        }
    }

    private synchronized boolean isDue(long nowNs) {
        boolean isDue = surveyedNs == null || nowNs - surveyedNs >= TimeUnit.MILLISECONDS.toNanos(SURVEY_MS);
        if (isDue) {
            surveyedNs = nowNs;
        }
        return isDue;
    }

    /** Holds a vote that awaits all Sentinels, so that a fault shows before appends depend on a vote. */
    Future<Findings> survey(RedisAddress primary, Vertx vertx, RedisSettings settings) {
        return poll(vertx, settings, primary, tally -> false).map(tally -> {
            boolean isElected = tally.elects(primary);
            learn(tally, isElected);
            Findings now = new Findings(
                    String.join("; ", tally.warnings(primary)),
                    isElected ? tally.ranks() : findings.ranks(),
                    isElected ? tally.replicas() : -1);
            if (!now.warning().isEmpty() && !now.warning().equals(findings.warning())) {
                LOG.warn("{}", now.warning());
            }
            findings = now;
            return now;
        });
    }

    Findings findings() {
        return findings;
    }

    private Future<SentinelTally> poll(
            Vertx vertx, RedisSettings settings, @Nullable RedisAddress candidate, Predicate<SentinelTally> isDecided) {
        SentinelPoll poll;
        synchronized (this) {
            SentinelTally tally = new SentinelTally(lookup, size);
            poll = new SentinelPoll(
                    vertx.getOrCreateContext(), lookup, settings, tally, remembered, candidate, isDecided);
        }
        return poll.run().onSuccess(tally -> learn(tally, false));
    }

    /** @param mayForget true if all Sentinels were awaited, and most of them agree. A minority may be cut off */
    private synchronized void learn(SentinelTally tally, boolean mayForget) {
        size = tally.size(size, mayForget);
        Set<String> addresses = new HashSet<>();
        remembered = Stream.concat(tally.running().stream(), mayForget ? Stream.empty() : remembered.stream())
                .filter(peer -> addresses.add(peer.at().server()))
                .limit(SentinelPoll.OTHERS_MAX)
                .toList();
    }
}
