package dev.tidemark.shard;

import io.vertx.core.Future;

/**
 * The stop of a cluster's shard that no other node takes over. As on a single server, all events are uploaded, and a
 * marker in the tier records that. The next start then needs nothing from this Redis. An interim owner can't upload, so
 * it uses the default methods, which do nothing. Runs on the shard's context.
 */
public interface FinalStop {
    /**
     * Folds and uploads the remaining events, and reports the streams for which that fails. The shard's stop writes the
     * marker afterwards.
     */
    default Future<?> save(long timeoutMs) {
        return Future.succeededFuture();
    }

    /** True if the stop has written its marker to the tier. */
    default boolean hasLeftMark() {
        return false;
    }
}
