package dev.tidemark.cluster;

import dev.tidemark.livelog.ClusterTable.Owner;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Tracks the shards whose newest events may be lost, although nothing in Redis shows it. Owned by the node's event
 * loop.
 *
 * <p>After a restart or failover, Redis may <i>go back</i>: it has older data, and lacks acknowledged events. A living
 * owner notices that, and uploads the events from its memory. This class is for an owner that dies together with Redis:
 *
 * <ol>
 *   <li>The other nodes see that the heartbeat numbers in the cluster's table have gone back, and that the owner is
 *       silent. They <i>suspect</i> its shards.
 *   <li>Each node lists its suspected shards in its {@link NodeLine}, because a node that starts later has seen
 *       nothing.
 *   <li>The next owner asks {@link #has} before its start, and reports a gap to readers.
 *   <li>The suspicion ends when the shard is served again.
 * </ol>
 *
 * <p>A second cause is an interim owner that Redis has <i>forgotten</i>: Redis has gone back to a state from before
 * that owner's start, and so lacks all of its events. An interim owner can't upload them.
 */
final class SuspectedLosses {
    /** Time that a living owner needs to reconnect to an older Redis, and to record its losses there. */
    private static final long RECORD_LOSSES_MS = 5_000;

    private final NodeLiveness liveness;
    private final Owners owners;
    /** The suspected shards, each with the epoch of the owner that fell silent. */
    private final SortedMap<Integer, Long> suspected = new TreeMap<>();

    /** For each shard, the last owner on this node that Redis has forgotten. */
    private final Map<Integer, Owner> forgotten = new TreeMap<>();

    /**
     * For each shard, the lines whose suspicion this node has seen end. A node that dies can't take its suspicion back,
     * and its line stays for a while.
     */
    private final Map<Integer, List<NodeLine>> outdated = new TreeMap<>();

    SuspectedLosses(NodeLiveness liveness, Owners owners) {
        this.liveness = liveness;
        this.owners = owners;
    }

    /**
     * Updates the suspected shards. A shard stays suspected until it is served again: by its owner, or by a successor
     * that has reported the gap.
     */
    void update() {
        Collection<NodeLine> lines = liveness.present().values();
        for (int shard = 0; shard < owners.count(); shard++) {
            Owner owner = owners.of(shard);
            // The first branch ends a suspicion, because the owner is alive and serves the shard. That doesn't apply to
            // a forgotten interim owner, whose own events are the lost ones.
            // The second branch begins a suspicion. Redis has gone back, and the owner fell silent before it had time
            // to record its losses. Two owners are exempt: epoch 0 means that the shard never had one, and a node whose
            // first line has just appeared gets time to show that it is alive.
            if (liveness.hasFreshHeartbeat(owner.node())) {
                if (owners.isServed(shard) && !owner.equals(forgotten.get(shard))) {
                    suspected.remove(shard);
                    outdated.put(shard, suspectingBefore(lines, shard, owner.epoch()));
                }
            } else if (owner.epoch() > 0
                    && !liveness.isNew(owner.node())
                    && liveness.wentBackWithin(owner.node(), RECORD_LOSSES_MS)) {
                // If Redis came back empty, a new node may have started the shard under epoch 1. This node remembers a
                // higher epoch, so the new node never counts as the owner here. The shard is served again all the same,
                // which ends the suspicion.
                if (liveness.newcomerServes(shard)) {
                    suspected.remove(shard);
                } else {
                    suspected.putIfAbsent(shard, owner.epoch());
                }
            }
        }
    }

    private static List<NodeLine> suspectingBefore(Collection<NodeLine> lines, int shard, long epoch) {
        return lines.stream()
                .filter(line -> line.doubts().getOrDefault(shard, epoch) < epoch)
                .toList();
    }

    /**
     * Suspects a shard because Redis has forgotten its interim owner on this node. Without a claim in the tier, that
     * owner has left no trace.
     */
    void forgotten(int shard, Owner owner) {
        forgotten.put(shard, owner);
        suspected.put(shard, owner.epoch());
    }

    /** The shards that this node suspects, for its line. */
    SortedMap<Integer, Long> own() {
        return new TreeMap<>(suspected);
    }

    /** True if any node suspects a loss in the shard. */
    boolean has(int shard) {
        return suspected.containsKey(shard)
                || liveness.present().values().stream()
                        .anyMatch(line -> line.doubts().containsKey(shard)
                                && !outdated.getOrDefault(shard, List.of()).contains(line));
    }
}
