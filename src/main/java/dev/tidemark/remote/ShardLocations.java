package dev.tidemark.remote;

import org.jspecify.annotations.Nullable;

/** The locations of a cluster's shards, as far as calls need them. Any thread. */
public interface ShardLocations extends Peers {
    int shards();

    /** The {@code cluster.url} of the node that serves a shard now; null while nobody does. */
    @Nullable
    String url(int shard);

    /** A description of the event that a shard waits for; empty if none is known. */
    default String awaited(int shard) {
        return "";
    }

    /** True if this node serves the shard. */
    boolean isHere(int shard);

    /** See {@link Shards#hasNodeOutOfTouch}. */
    default boolean hasNodeOutOfTouch() {
        return false;
    }

    /** Reports that a node doesn't have a shard that this map assigns to it. */
    void outdated();
}
