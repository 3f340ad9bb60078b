package dev.tidemark.cluster;

import io.vertx.core.Future;

/**
 * Starts and stops shards on this node. The running instance of a shard is called its <i>server</i>. Called on the
 * node's event loop.
 *
 * <p>In a hand-over, the old owner calls {@link #flush}, the new one {@link #prepare}, the old one {@link #stop}, and
 * the new one {@link #start}. After an owner's death, there is only the start. A start may result in an interim server.
 * Its <i>successor</i> is the ordinary server that replaces it on this node, once the archives are fetched.
 */
public interface ShardHost {
    /** Time without progress after which a start or stop counts as stuck. */
    long STUCK_MS = 300_000;

    /** Folds and uploads a served shard, so that its next owner has little to read from Redis. Ends within some seconds. */
    Future<Void> flush(int shard);

    /**
     * Runs the slow part of a start in advance, while another node still serves the shard. Changes nothing that other
     * nodes can see.
     */
    Future<Void> prepare(int shard, long epoch);

    /**
     * Starts the shard's server under an epoch. Completes when it serves; fails if it can't, or if another node has the shard by now.
     *
     * @param doubted true if Redis may have lost events that the previous owner acknowledged
     */
    Future<Void> start(int shard, long epoch, boolean doubted);

    /**
     * Stops a shard's server.
     *
     * @param inOrder true to respond to the appends in progress first; false if another node owns the shard already, so
     *     that nothing is saved
     */
    Future<Void> stop(int shard, boolean inOrder);

    /**
     * Stops the server of a shard that no other node takes: in order, and with all events in the tier if possible.
     *
     * @param spentMs the part of {@code shutdown_timeout} that has already passed
     */
    Future<Void> stopLast(int shard, long spentMs);

    Status status();

    /** The state of the shards, which the node polls at every heartbeat. Any thread. */
    interface Status {
        /** A number that changes while the start of a shard makes progress. */
        long progress(int shard);

        /** True if another server has taken Redis or the tier from a served shard for good. */
        boolean isFenced(int shard);

        /**
         * True if a served shard has an interim server that Redis has forgotten, with all its events.
         */
        boolean isForgotten(int shard);

        /**
         * True if a served shard has an interim server, and its successor for the next epoch is prepared here.
         */
        boolean isReplaced(int shard);

        /**
         * The reason why shards can't work well on this node, such as a full disk; empty if there is none.
         */
        String trouble();

        /** True if a served shard has an interim server, and the fetch of the archives for its successor isn't failing. */
        boolean isFetching(int shard);

        /**
         * True if a shard's server or start waits for the tier, or if a start has just failed for that reason.
         */
        boolean waitsForTier(int shard);

        /**
         * True if the last start of a shard has failed because this node's Redis is an outdated primary. A failover has
         * replaced that Redis, and the tier shows that the shard has had an owner on the new primary.
         */
        boolean hasLeftPrimary(int shard);

        /** True if a served shard has an interim server. */
        boolean isInterim(int shard);
    }
}
