package dev.tidemark.livelog.redis;

import dev.tidemark.event.FakeClock;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.runtime.Clock;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** The real {@link Replicas}, for a fake Redis. */
public final class SimulatedReplicas {
    private SimulatedReplicas() {}

    public static Replicas of(RedisSettings settings, Supplier<ReplicaRanks> ranks, Clock clock) {
        return new Replicas(
                settings.safety(),
                hasSentinels(settings) ? () -> new Sentinels.Findings("", ranks.get(), -1) : null,
                clock);
    }

    /** The address of a replica. The last ones are those that stall. */
    public static String address(int replica) {
        return "replica-" + replica + ":6379";
    }

    /** The response to {@code ROLE}; null if that is forbidden. */
    static List<Replicas.Connected> connected(SimulatedClaim.Link link) {
        return link.replicas() < 0
                ? null
                : IntStream.range(0, link.replicas())
                        .mapToObj(i -> new Replicas.Connected(address(i), i < link.confirming() ? 1 : 0))
                        .toList();
    }

    public static boolean hasSentinels(RedisSettings settings) {
        return settings.address().lookup() != null && !settings.address().isCluster();
    }

    public static boolean areWanted(Replicas replicas) {
        return replicas.areWanted();
    }

    /** For {@code redis.replicas: 0}. */
    public static Replicas none() {
        return of(
                RedisSettings.of(RedisAddress.parse("redis://127.0.0.1:1")),
                () -> ReplicaRanks.NONE,
                FakeClock.atStart());
    }

    /** Takes the count of a single server's start. */
    public static void count(Replicas replicas, int confirming) {
        replicas.counted(confirming, replicas.required());
    }

    /**
     * The refusal of a write while so many replicas confirm.
     *
     * @param waits true for an append. That is refused for the time in which a real one would wait for its response
     */
    public static Optional<LiveLogException> refusal(Replicas replicas, int confirming, boolean waits) {
        Replicas.Verdict verdict =
                replicas.areWanted() ? replicas.judge(confirming, replicas.required()) : Replicas.Verdict.DONE;
        boolean mayGo = !replicas.refuseAppends() && (verdict == Replicas.Verdict.DONE || !waits);
        return mayGo ? Optional.empty() : Optional.of(replicas.refusal(LiveLogException.Kind.NOT_NOW));
    }
}
