package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;

/**
 * The callbacks from a shared queue to its shard. Any thread; none blocks.
 *
 * <p>A young stream's events <i>move</i> from the queue to its folder, between {@link #beginMove} and the task that it
 * returns. A stream that {@link #isPlain} may stay young after that, and the queue drops the moved events once
 * {@link #isCopied} is true. A direct stream becomes young only if it is plain and copied, and if {@link #mayEnter}
 * agrees.
 */
public interface QueueHost {
    /** A shard without a tier, whose streams leave the queue when they move. */
    QueueHost NONE = new QueueHost() {};

    /**
     * Called before events are written to a folder. May throw to refuse the move.
     *
     * @return a task to run once the folder has the events, so that the shard registers and uploads the folder. If the
     *     stream becomes direct, the task runs before that
     */
    default Runnable beginMove(StreamId stream) {
        return () -> {};
    }

    /**
     * True for an ordinary stream: it has one stripe and no acceptance window, and isn't a member, a collection or
     * adopted.
     */
    default boolean isPlain(StreamId stream) {
        return false;
    }

    /**
     * True if a direct stream may become young now, which gives it a row in the queue. Otherwise the shard makes sure
     * that a later call succeeds.
     */
    default boolean mayEnter(StreamId stream) {
        return true;
    }

    /**
     * True if the tier has the folder's events up to a position. Also true if the shard needn't wait for uploads, as
     * without a tier.
     */
    default boolean isCopied(StreamId folder, Position through) {
        return true;
    }

    /**
     * The oldest event of a stream whose folder is open, including events that only the tier still has;
     * {@link Position#ZERO} if there is none, or if that isn't known.
     */
    default Position earliest(StreamId stream, ArchiveReader folder) {
        return folder.earliest();
    }
}
