package dev.tidemark.livelog.redis;

import java.util.Set;

/**
 * The replicas as the Sentinels rank them. A <i>spare</i> has {@code replica-priority 0}, so that only an operator can
 * promote it. Both sets are empty unless there are replicas of both kinds.
 *
 * @param spares host and port of each spare
 * @param promotable the run ids of the other replicas, which a promotion doesn't change
 */
public record ReplicaRanks(Set<String> spares, Set<String> promotable) {
    public static final ReplicaRanks NONE = new ReplicaRanks(Set.of(), Set.of());

    public ReplicaRanks {
        spares = Set.copyOf(spares);
        promotable = Set.copyOf(promotable);
    }
}
