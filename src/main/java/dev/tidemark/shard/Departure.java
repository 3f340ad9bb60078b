package dev.tidemark.shard;

import io.vertx.core.Future;

/**
 * A storage's steps when a cluster's shard leaves its node. {@link HandOver.Ports} describes those of a hand-over. The default
 * methods suit a storage that uploads nothing for a next owner.
 */
public interface Departure {
    /** Makes sure that the next owner finds the records of all streams, unless an upload does that. */
    default Future<Void> beforeHandOver() {
        return Future.succeededFuture();
    }

    default Future<Void> repairRegistry() {
        return Future.succeededFuture();
    }

    /** True if Redis has lost events that the tier lacks, so that only this disk may have them. */
    default boolean hasEventsOnlyHere() {
        return false;
    }

    default Future<?> foldOpenStreams() {
        return Future.succeededFuture();
    }

    default Future<Void> upload() {
        return Future.failedFuture("an interim owner uploads nothing");
    }

    /** Writes the marker of a clean stop to the tier, if the tier has every event. */
    default Future<?> leaveMark() {
        return Future.succeededFuture();
    }

    // ---- the stop of a shard that no other node takes over. As on a single server, all events are uploaded, and a
    // marker in the tier records that. The next start then needs nothing from this Redis.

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
