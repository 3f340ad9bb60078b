package dev.tidemark.cluster;

import dev.tidemark.livelog.ClusterTable.Owner;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Tracks the shards whose newest events may be lost, although nothing in Redis shows it.
 *
 * <p>If Redis comes back with older data, a living owner uploads the events that Redis lacks. An owner that dies
 * together with Redis leaves no trace of them. But the other nodes see the heartbeats in the table go back, so the next
 * owner can report a gap. Each node lists the shards that it suspects in its {@link NodeLine}, for nodes that have
 * started since. Owned by the node's event loop.
 *
 * <p>Redis has <i>forgotten</i> an owner if it has gone back to a state from before that owner's start, and so lacks
 * all of its events.
 */
final class SuspectedLosses {
    /** Time that a living owner needs to reconnect to an older Redis, and to record its losses there. */
    private static final long MARKED_MS = 5_000;

    private final NodeLiveness liveness;
    private final Owners owners;
    /** The suspected shards, each with the epoch of the owner that fell silent. */
    private final SortedMap<Integer, Long> suspected = new TreeMap<>();

    /** For each shard, the last owner on this node that Redis has forgotten. */
    private final Map<Integer, Owner> forgotten = new TreeMap<>();

    SuspectedLosses(NodeLiveness liveness, Owners owners) {
        this.liveness = liveness;
        this.owners = owners;
    }

    /**
     * Updates the suspected shards. A shard stays suspected until it is served again: by its owner, or by a successor
     * that has reported the gap.
     */
    void update() {
        for (int shard = 0; shard < owners.count(); shard++) {
            Owner owner = owners.of(shard);
            // An owner with current heartbeats that serves the shard ends the suspicion. The exception is an interim
            // owner that Redis has forgotten: its own events are the lost ones.
            // The second branch raises a suspicion. The owner is silent, and wasn't seen alive long enough after Redis
            // went back to have recorded what Redis lacks. A node whose first line has just appeared gets time to show
            // that it is alive.
            if (liveness.hasFreshHeartbeat(owner.node())) {
                if (owners.isServed(shard) && !owner.equals(forgotten.get(shard))) {
                    suspected.remove(shard);
                }
            } else if (owner.epoch() > 0
                    && !liveness.isNew(owner.node())
                    && liveness.wentBackWithin(owner.node(), MARKED_MS)) {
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
                        .anyMatch(line -> line.doubts().containsKey(shard));
    }
}
