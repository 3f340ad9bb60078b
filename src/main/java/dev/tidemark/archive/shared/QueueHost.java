package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;

/** The callbacks from a shared queue to its shard. Any thread; none blocks. */
public interface QueueHost {
    /** A shard without a tier, whose streams leave the queue when they move. */
    QueueHost NONE = new QueueHost() {};

    /**
     * Called before events are written to a folder. May throw to refuse the move.
     *
     * @return a task to run once the folder has the events, before the stream becomes direct
     */
    default Runnable beginMove(StreamId stream) {
        return () -> {};
    }

    /** True if a stream's events arrive in their final order, and it is neither adopted nor a member. */
    default boolean isPlain(StreamId stream) {
        return false;
    }

    /** True if a direct stream may get a row now. Otherwise the shard makes sure that a later call succeeds. */
    default boolean mayEnter(StreamId stream) {
        return true;
    }

    /** True if the tier has a folder up to a position, or if nothing waits for the tier. */
    default boolean isCopied(StreamId folder, Position through) {
        return true;
    }

    /** The oldest event of an open folder, also in the tier; {@link Position#ZERO} if there is none, or if that isn't known. */
    default Position earliest(StreamId stream, ArchiveReader folder) {
        return folder.earliest();
    }
}
