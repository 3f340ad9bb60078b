package dev.tidemark.http;

import dev.tidemark.event.id.StreamName;
import org.jspecify.annotations.Nullable;

/** The places of a cluster's shards, as a node knows them. Any thread. */
public interface ShardMap {
    /** The shard of a stream. This rule is part of the stored data: all versions must agree on it. */
    static int shardOf(StreamName stream, int shards) {
        return Math.floorMod(stream.value().hashCode(), shards);
    }

    int shards();

    /** The {@code cluster.url} of the node that serves a shard now; null while nobody does. */
    @Nullable
    String url(int shard);

    /** True if this node serves the shard. */
    boolean isHere(int shard);

    /** True if no living node has the URL, so that nobody should wait for an answer from there. */
    boolean isDead(String url);

    /** Tells that a node refused a connection. */
    void refused(String url);

    /** Tells that a node no longer has a shard that this map gives it. */
    void outdated();
}
