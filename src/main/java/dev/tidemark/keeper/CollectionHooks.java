package dev.tidemark.keeper;

import dev.tidemark.stream.Collected;
import io.vertx.core.Future;

/**
 * The calls from streams to a shard's collections. A <i>source</i> is a stream whose events a collection copies. Any
 * thread; futures complete on the caller's context.
 *
 * <p>A source must not vanish before its events are copied. So its expiry first asks {@link #delayOfExpiryMs}, and its
 * deletion waits for {@link #beforeDeletion}.
 */
public interface CollectionHooks {
    /** Reports that a stream may have new events. Called before the stream's writer gets its response. */
    void advanced(KeeperStream stream);

    boolean isSource(KeeperStream stream);

    /**
     * How long a source's expiry must wait before it checks again; 0 if all events are copied. Called while no append
     * is in progress.
     */
    Future<Long> delayOfExpiryMs(KeeperStream source);

    /**
     * Completes when the collections have a copy of each of the source's events, or else an event that reports them as
     * missing, and when they report the deletion. Called while no append is in progress.
     */
    Future<Void> beforeDeletion(KeeperStream source);

    /**
     * Completes when no earlier append of copies of a source can be stored any more. Fails with a retryable problem
     * after some seconds.
     */
    Future<Void> awaitCopiesUnderWay(KeeperStream source);

    /** Waits at most {@code waitMs} until a collection has all acknowledged events of its sources. Never fails. */
    Future<Collected> collected(KeeperStream collection, long waitMs);
}
