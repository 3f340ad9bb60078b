package dev.tidemark.shard.storage;

import io.vertx.core.Future;

/**
 * A storage's steps of a stop after which another owner continues; {@code HandOver.Ports} describes them. The default
 * methods suit a storage that uploads nothing for a next owner.
 */
public interface Succession {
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
}
