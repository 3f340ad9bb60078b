package dev.tidemark.cluster;

import dev.tidemark.livelog.ClusterTable.Owner;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The shards whose newest events may be lost, although nothing in Redis shows it. If Redis comes back older, an owner that lives uploads what
 * Redis lacks. An owner that dies with it leaves no trace. But the other nodes saw the heartbeats go back, and so its successor can announce a
 * gap. Each node tells its doubts in its line, for nodes that have started since. Owned by the node's event loop.
 */
final class Doubts {
    /** Time in which an owner that lives has reconnected to an older Redis, and has marked its losses there. */
    private static final long MARKED_MS = 5_000;

    private final Members members;
    private final Owners owners;
    /** Each shard with the epoch of the owner that fell silent. */
    private final SortedMap<Integer, Long> doubted = new TreeMap<>();

    /** Each shard with the last owner on this node that Redis has forgotten. */
    private final Map<Integer, Owner> forgotten = new TreeMap<>();

    Doubts(Members members, Owners owners) {
        this.members = members;
        this.owners = owners;
    }

    /** A doubt lasts until the shard is served again: by its owner, or by a successor that has announced the gap. */
    void look() {
        for (int shard = 0; shard < owners.count(); shard++) {
            Owner owner = owners.of(shard);
            if (members.isBeating(owner.node())) {
                if (owners.isServed(shard) && !owner.equals(forgotten.get(shard))) {
                    doubted.remove(shard);
                }
            } else if (owner.epoch() > 0
                    && !members.isNew(owner.node())
                    && members.wentBackWithin(owner.node(), MARKED_MS)) {
                // On an empty Redis a new node begins with epoch 1, so it never counts as the owner here.
                if (members.newcomerServes(shard)) {
                    doubted.remove(shard);
                } else {
                    doubted.putIfAbsent(shard, owner.epoch());
                }
            }
        }
    }

    /** Doubts a shard whose interim owner on this node Redis has forgotten. Without a claim in the tier, that owner has left no trace. */
    void forgotten(int shard, Owner owner) {
        forgotten.put(shard, owner);
        doubted.put(shard, owner.epoch());
    }

    /** The doubts of this node, for its line. */
    SortedMap<Integer, Long> own() {
        return new TreeMap<>(doubted);
    }

    /** True if any node doubts a shard. */
    boolean has(int shard) {
        return doubted.containsKey(shard)
                || members.present().values().stream()
                        .anyMatch(line -> line.doubts().containsKey(shard));
    }
}
