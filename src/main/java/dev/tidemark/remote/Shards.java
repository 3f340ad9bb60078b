package dev.tidemark.remote;

import dev.tidemark.event.id.StreamName;

/** The shards of a cluster, wherever they are served. Any event loop. */
public interface Shards {
    int count();

    /** True if another node may not know the shards' owners, because it is cut off from Redis, or was a moment ago. */
    default boolean hasNodeOutOfTouch() {
        return false;
    }

    /** The shard of a stream and its journal, or of a spread stream's head. This rule is part of the stored data: all versions must agree on it. */
    static int home(StreamName stream, int shards) {
        return Math.floorMod(stream.owner().value().hashCode(), shards);
    }

    /**
     * Returns a proxy for calls to a shard. Each call goes to the node that serves the shard at that moment, which may
     * be this one. While no node does, or if the shard moves meanwhile, the call is repeated for up to {@code
     * cluster.hold}. So every call must be harmless if it runs twice, or be marked with {@link RunsOnce}. Futures
     * complete on the caller's context, and fail with a {@link dev.tidemark.event.id.Problem}.
     *
     * @param calls an interface whose methods all return futures, such as {@link ShardReads}
     */
    <T> T at(int shard, Class<T> calls);
}
