package dev.tidemark.cluster;

import java.util.Map;

/**
 * Decides if a newly started node has received its share of the shards. A rolling update waits for that before it stops
 * the next node. The node's line in the cluster's table says {@code JOINING} until {@link #isOver}, and the health
 * check for a settled node fails while {@link #awaited} names a reason.
 *
 * <p>The end of joining is final, so a later fault doesn't fail that check again. Written on the node's event loop; any
 * thread reads.
 */
final class JoinProgress {
    private final String me;
    private final NodeLiveness liveness;
    private final Owners owners;

    private volatile boolean isOver;
    private volatile String awaited = "the node hasn't joined the cluster yet";

    JoinProgress(String me, NodeLiveness liveness, Owners owners) {
        this.me = me;
        this.liveness = liveness;
        this.owners = owners;
    }

    /**
     * Checks the node's progress. Called repeatedly until {@link #isOver} is true.
     *
     * @param served number of shards that this node serves
     * @param isInterim true if one of them lacks its archives
     */
    void update(int served, boolean isInterim) {
        Map<String, NodeLine> others = liveness.present();
        others.remove(me);
        int most = others.values().stream()
                .mapToInt(line -> line.serving().size())
                .max()
                .orElse(0);
        String missing = "";
        // Counts of shards are compared only once this node has fresh lines of the others, all shards are served, and
        // none starts or stops here. The node has its share if it has at most one shard fewer than the node with the
        // most.
        if (!liveness.haveAllReported() || !owners.areServed() || !owners.isSettled(me)) {
            missing = "some shards have no owner, or are moving";
        } else if (served + 1 < most) {
            missing = "the node has " + served + " shards, and another one has " + most;
        } else if (isInterim) {
            missing = "the node is fetching the archives of its shards";
        }
        isOver = missing.isEmpty();
        // Suppose that every other node is joining too, or accepts no shards. The shards then can't be relied on to
        // even out, and waiting for that could keep all new nodes out of service. So a node that already serves shards
        // counts as available, although it is still joining.
        boolean isNeeded = served > 0
                && others.values().stream()
                        .noneMatch(line -> line.accepting() && line.phase() == NodeLine.Phase.SERVING);
        awaited = isNeeded ? "" : missing;
    }

    boolean isOver() {
        return isOver;
    }

    /** The reason why the node shouldn't count as available yet; empty if it should. */
    String awaited() {
        return awaited;
    }
}
