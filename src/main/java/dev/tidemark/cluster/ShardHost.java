package dev.tidemark.cluster;

import io.vertx.core.Future;

/** Starts and stops the servers of shards on this node. Event loop of the node. */
public interface ShardHost {
    /** Folds and uploads a served shard, so that its next owner has little to read from Redis. Ends within some seconds. */
    Future<Void> flush(int shard);

    /** Does the slow part of a start beforehand, while another node still serves the shard. Changes nothing that others see. */
    Future<Void> prepare(int shard, long epoch);

    /** Starts the shard's server under an epoch. Completes when it serves; fails if it can't, or if another node has the shard by now. */
    Future<Void> start(int shard, long epoch);

    /** True if the server of a served shard has lost Redis or the tier to another server for good. Asked at every heartbeat. */
    boolean isFenced(int shard);

    /** The reason why servers can't work well here, such as a full disk; empty if there is none. Asked at every heartbeat. */
    String trouble();

    /** Stops the server. In order: open appends are answered first. Otherwise another node has it already, and nothing is saved. */
    Future<Void> stop(int shard, boolean inOrder);
}
