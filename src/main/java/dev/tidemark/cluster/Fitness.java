package dev.tidemark.cluster;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether this node should have shards. With a full disk it would fill the Redis of all nodes. With a wrong clock it would give ids
 * of the future, and prune too early. Redis's clock is the one that all nodes can see. Written on the node's event loop; any thread reads.
 */
final class Fitness {
    private static final Logger LOG = LoggerFactory.getLogger(Fitness.class);

    private static final long WARNING_SKEW_MS = 1_000;

    /** As far as ids may be ahead of the clock after a take-over anyway. */
    private static final long SKEW_MS_MAX = 5_000;

    /** Time for which a fault still counts. A disk has room again once a shard has left, and shards shouldn't go back and forth. */
    private static final long RECOVERY_MS = 30_000;

    private long faultMs;
    private volatile String fault = "";
    private volatile String skew = "";

    /**
     * Takes the findings of a heartbeat.
     *
     * @param trouble see {@link ShardHost#trouble}
     * @param skewMs least distance between our clock and Redis's
     */
    void look(String trouble, long skewMs, long nowMs) {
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
