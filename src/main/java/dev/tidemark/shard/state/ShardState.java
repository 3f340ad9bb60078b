package dev.tidemark.shard.state;

import dev.tidemark.catalog.FormatGate;
import dev.tidemark.shard.ShardIds;
import dev.tidemark.shard.storage.Storage;

/**
 * The things that a shard's previous owner has left, and the way to leave them to the next one. {@link LocalState} trusts the shard's disk.
 * {@link ClusterState} trusts Redis and the tier, because the next owner runs on another machine. Any thread.
 */
public interface ShardState extends ShardIds.Store {
    Found found();

    /** Keeps older servers away from everything here, before a newer format is written. */
    FormatGate formats();

    /** Chooses the kind of the shard. Called once. */
    Storage storage(Storage.Ground ground);
}
