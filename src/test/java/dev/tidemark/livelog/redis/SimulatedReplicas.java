package dev.tidemark.livelog.redis;

import dev.tidemark.runtime.Clock;

/** Replicas that never lag. */
public final class SimulatedReplicas {
    private SimulatedReplicas() {}

    /** As many as the settings ask for. */
    public static Replicas of(RedisSettings.Safety safety, Clock clock) {
        Replicas replicas = new Replicas(safety, false, clock);
        if (replicas.areWanted()) {
            replicas.counted(safety.replicas());
        }
        return replicas;
    }
}
