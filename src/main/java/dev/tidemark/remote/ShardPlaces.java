package dev.tidemark.remote;

import org.jspecify.annotations.Nullable;

/** The places of a cluster's shards, as far as calls need them. Any thread. */
public interface ShardPlaces {
    int shards();

    /** The {@code cluster.url} of the node that serves a shard now; null while nobody does. */
    @Nullable
    String url(int shard);

    /** The thing that a shard waits for, in words; empty if none is known. */
    default String awaited(int shard) {
        return "";
    }

    /** True if this node serves the shard. */
    boolean isHere(int shard);

    /** False if the node that serves the shard now has a version without links. */
    boolean takesCalls(int shard);

    /** True if no living node has the URL, so that nobody should wait for an answer from there. */
    boolean isDead(String url);

    /** Tells that a node refused a connection. */
    void refused(String url);

    /** Tells that a node no longer has a shard that this map gives it. */
    void outdated();
}
