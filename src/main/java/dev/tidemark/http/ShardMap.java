package dev.tidemark.http;

import dev.tidemark.event.id.StreamName;
import dev.tidemark.remote.Shards;
import org.jspecify.annotations.Nullable;

/** The places of a cluster's shards, as a node knows them. Any thread. */
public interface ShardMap {
    /** See {@link Shards#home}. */
    static int shardOf(StreamName stream, int shards) {
        return Shards.home(stream, shards);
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
