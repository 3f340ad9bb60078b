package dev.tidemark.cluster;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides if this node is fit to own shards. A node with a full disk would fill the Redis of all nodes. A node with a
 * wrong clock would assign ids of the future, and prune too early. The clock is compared with Redis's, which all nodes
 * can see. Written on the node's event loop; any thread reads.
 */
final class Fitness {
    private static final Logger LOG = LoggerFactory.getLogger(Fitness.class);

    private static final long WARNING_SKEW_MS = 1_000;

    /** Greatest accepted clock skew. After a take-over, ids may be this far ahead of the clock anyway. */
    private static final long SKEW_MS_MAX = 5_000;

    /**
     * Time for which a node stays unfit after its fault has ended. A disk has room again once a shard has left, and
     * shards shouldn't move back and forth.
     */
    private static final long RECOVERY_MS = 30_000;

    /** The last time at which the fault was seen. */
    private long faultMs;

    private volatile String fault = "";
    private volatile String skew = "";

    /**
     * Updates the state after a heartbeat.
     *
     * @param trouble the reason why shards can't work well on this node, such as a full disk; empty if there is
     *     none
     * @param skewMs lower bound of the difference between this node's clock and Redis's
     */
    void update(String trouble, long skewMs, long nowMs) {
        skew = skewMs > WARNING_SKEW_MS ? "its clock differs from Redis's by " + skewMs + " ms" : "";
        String found = skewMs > SKEW_MS_MAX ? skew : trouble;
        if (!found.isEmpty()) {
            if (isFit()) {
                LOG.warn("this node leaves its shards to others, as far as they can take them: {}", found);
            }
            fault = found;
            faultMs = nowMs;
        } else if (nowMs - faultMs >= RECOVERY_MS) {
            fault = "";
        }
    }

    boolean isFit() {
        return fault.isEmpty();
    }

    /** A sentence about the node for operators; empty if all is well. */
    String warning() {
        return isFit() ? skew : "it leaves shards to nodes without a fault: " + fault;
    }
}
