package dev.tidemark.remote;

import org.jspecify.annotations.Nullable;

/** The locations of a cluster's shards, as far as calls need them. Any thread. */
public interface ShardLocations {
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

    /** True if no living node has the URL, so that no call should wait for a response from there. */
    boolean isDead(String url);

    /** See {@link Shards#hasNodeOutOfTouch}. */
    default boolean hasNodeOutOfTouch() {
        return false;
    }

    /** Reports that a node refused a connection. */
    void refused(String url);

    /** Reports that a node doesn't have a shard that this map assigns to it. */
    void outdated();
}
