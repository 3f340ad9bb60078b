package dev.tidemark.shard.state;

import dev.tidemark.catalog.RecentDeletions;
import dev.tidemark.shard.ShardIds;
import dev.tidemark.shard.storage.Storage;

/**
 * The state that a shard's previous owner has left, and the means to pass it to the next one. {@link LocalState} trusts
 * the shard's disk. {@link ClusterState} trusts Redis and the tier, because the next owner runs on another machine. Any
 * thread.
 */
public interface ShardState extends ShardIds.Store {
    /** The state as this start has found it, from which the shard is built. */
    OpenedState opened();

    /** Creates the shard's kind of storage. Called once. */
    Storage storage(Storage.Dependencies dependencies);

    /** Adds the streams that earlier owners have deleted, if this state lists them. Called once, before the shard serves. */
    default void addDeletionsTo(RecentDeletions deletions) {}
}
