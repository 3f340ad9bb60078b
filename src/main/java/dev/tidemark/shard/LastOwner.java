package dev.tidemark.shard;

import io.vertx.core.Future;

/**
 * The stop of a cluster's shard that no other node takes. As on a single server, everything goes to the tier, and a mark there says so. The
 * next start then needs nothing of this Redis. An interim owner can save nothing. On the shard's context.
 */
public interface LastOwner {
    /** Folds and uploads the rest, and names the streams that are left. The shard's stop leaves the mark. */
    default Future<?> save(long timeoutMs) {
        return Future.succeededFuture();
    }

    /** True if the stop has left its mark in the tier. */
    default boolean hasLeftMark() {
        return false;
    }
}
