package dev.tidemark.keeper;

import dev.tidemark.event.id.Position;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/**
 * The calls of the {@link StreamDirectory} to a shard's keepers. Any thread; futures complete on the caller's context.
 */
public interface Keepers {
    /** See {@link KeeperStream#confirmEnd}. */
    Future<Void> confirmEnd(KeeperStream stream);

    /** Opens the stream's stripes: each keeper reads its stripe's end from archive and Redis, and can then append. */
    Future<Void> open(KeeperStream stream);

    /**
     * Completes when a request that found Redis full may be retried. Fails with {@code failure} if that has another
     * cause, or if {@code memory.append_wait} is over.
     *
     * @param failure the error that the request has got
     * @param arrivedNs monotonic time of the request's arrival, from which its wait counts
     */
    Future<Void> awaitRoom(Throwable failure, long arrivedNs);

    /** Applies a stream's new acceptance window: from now on, events are sorted by the times that they claim. */
    Future<Void> openWindow(KeeperStream stream);

    /** Wakes the keeper of a spread stream's member, because its frontier must move to a higher position. */
    void reach(KeeperStream member);

    /**
     * Lets a young stream become idle, unless it has anything that the archive lacks, or is in use. Returns true if the
     * stream is idle now.
     *
     * @param folded the watermark after a fold; null for a stream that wasn't opened since it was last idle
     * @param lostThrough end of the loss at the stream's end, as the archive has recorded it; {@link Position#ZERO} for
     *     none
     */
    Future<Boolean> makeIdle(KeeperStream stream, @Nullable Position folded, Position lostThrough);

    /** Closes the stripes of a deleted stream; appends in progress fail. */
    Future<Void> close(KeeperStream stream);

    /** Links an idle stream to the keeper that would open it, so that readers know that keeper's state. No I/O. */
    default void assign(KeeperStream stream) {}

    /** Sets the listener that runs on a keeper's event loop when its connection to Redis is lost. */
    default void onDisconnect(Runnable listener) {}
}
