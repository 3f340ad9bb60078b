package dev.tidemark.livelog.redis;

import dev.tidemark.event.FakeClock;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.runtime.Clock;
import java.util.Optional;

/** The real {@link Replicas}, without Sentinels. A connected replica never lags. */
public final class SimulatedReplicas {
    private SimulatedReplicas() {}

    public static Replicas of(RedisSettings.Safety safety, Clock clock) {
        return new Replicas(safety, false, clock);
    }

    /** For {@code redis.replicas: 0}. */
    public static Replicas none() {
        return of(new RedisSettings.Safety(false, false, 0, false), FakeClock.atStart());
    }

    /** Takes the count of a start. */
    public static void count(Replicas replicas, int connected) {
        replicas.counted(connected);
    }

    /**
     * The refusal of a write while so many replicas are connected.
     *
     * @param waits true for an append. That is refused for the time in which a real one would wait for its response
     */
    public static Optional<LiveLogException> refusal(Replicas replicas, int connected, boolean waits) {
        boolean mayGo = !replicas.areWanted()
                || replicas.counted(connected)
                || (!replicas.refuseAppends() && (replicas.areMissing() || !waits));
        return mayGo ? Optional.empty() : Optional.of(replicas.refusal(LiveLogException.Kind.NOT_NOW));
    }
}
