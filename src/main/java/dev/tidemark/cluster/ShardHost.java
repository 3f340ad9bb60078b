package dev.tidemark.cluster;

import io.vertx.core.Future;

/** Starts and stops the servers of shards on this node. Event loop of the node. */
public interface ShardHost {
    /** Time without progress after which a start or stop counts as stuck. */
    long STUCK_MS = 300_000;

    /** Folds and uploads a served shard, so that its next owner has little to read from Redis. Ends within some seconds. */
    Future<Void> flush(int shard);

    /** Does the slow part of a start beforehand, while another node still serves the shard. Changes nothing that others see. */
    Future<Void> prepare(int shard, long epoch);

    /**
     * Starts the shard's server under an epoch. Completes when it serves; fails if it can't, or if another node has the shard by now.
     *
     * @param doubted true if Redis may have lost events that the previous owner acknowledged
     */
    Future<Void> start(int shard, long epoch, boolean doubted);

    /** A number that changes while the start of a shard makes progress. Asked at every heartbeat. */
    long progress(int shard);

    /** True if the server of a served shard has lost Redis or the tier to another server for good. Asked at every heartbeat. */
    boolean isFenced(int shard);

    /** True if the server of a served shard is an interim one that Redis has forgotten, with all its events. Asked at every heartbeat. */
    default boolean isForgotten(int shard) {
        return false;
    }

    /** True if a served shard has an interim server, and the one for the next epoch is prepared here. Asked at every heartbeat. */
    boolean isReplaced(int shard);

    /** The reason why servers can't work well here, such as a full disk; empty if there is none. Asked at every heartbeat. */
    String trouble();

    /** Stops the server. In order: open appends are answered first. Otherwise another node has it already, and nothing is saved. */
    Future<Void> stop(int shard, boolean inOrder);

    /**
     * Stops the server of a shard that no other node takes: in order, and with all events in the tier if that is possible.
     *
     * @param spentMs the part of {@code shutdown_timeout} that is over
     */
    default Future<Void> stopLast(int shard, long spentMs) {
        return stop(shard, true);
    }

    /** True if a served shard has an interim server, and the tier hasn't failed to give the archives for the next one. */
    default boolean isFetching(int shard) {
        return false;
    }

    /** True if a shard's server or start waits for the tier, or if a start has just failed for want of it. Asked at every heartbeat. */
    default boolean waitsForTier(int shard) {
        return false;
    }

    /** True if the last start of a shard has failed because the shard has left this node's primary of Redis. */
    default boolean hasLeftPrimary(int shard) {
        return false;
    }

    /** True if a served shard has an interim server. Asked at every heartbeat. */
    default boolean isInterim(int shard) {
        return false;
    }
}
