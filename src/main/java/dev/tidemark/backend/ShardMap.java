package dev.tidemark.backend;

import dev.tidemark.event.id.StreamName;
import dev.tidemark.remote.ShardLocations;
import dev.tidemark.remote.Shards;
import org.jspecify.annotations.Nullable;

/** The locations of a cluster's shards, as a node knows them. Any thread. */
public interface ShardMap extends ShardLocations {
    /** See {@link Shards#home}. */
    static int shardOf(StreamName stream, int shards) {
        return Shards.home(stream, shards);
    }

    /** The address for clients of the node that serves a shard now, as in {@code Tidemark-Owner}; null if it isn't known. */
    @Nullable
    String clientUrl(int shard);
}
