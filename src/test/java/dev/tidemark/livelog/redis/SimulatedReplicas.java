package dev.tidemark.livelog.redis;

import dev.tidemark.event.FakeClock;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.runtime.Clock;
import java.util.Optional;

/** The real {@link Replicas}, for a fake Redis. */
public final class SimulatedReplicas {
    private SimulatedReplicas() {}

    public static Replicas of(RedisSettings settings, Clock clock) {
        return new Replicas(settings.safety(), hasSentinels(settings), clock);
    }

    public static boolean hasSentinels(RedisSettings settings) {
        return settings.address().lookup() != null && !settings.address().isCluster();
    }

    /** For {@code redis.replicas: 0}. */
    public static Replicas none() {
        return of(RedisSettings.of(RedisAddress.parse("redis://127.0.0.1:1")), FakeClock.atStart());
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
