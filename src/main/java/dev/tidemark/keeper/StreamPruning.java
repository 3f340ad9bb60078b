package dev.tidemark.keeper;

import dev.tidemark.event.id.Position;
import dev.tidemark.stream.ArchiveCut;

/**
 * The state of one stream's pruning, mainly the limits that a journal or a collection sets for its own archive. Any
 * thread.
 */
public final class StreamPruning {
    /**
     * For a collection: an erasure waits for a checkpoint that covers the copied event at this position. Until then,
     * only that event's payload shows how far its source is copied, so it can't be erased. {@link Position#ZERO} if no
     * erasure waits.
     */
    public volatile Position checkpointWanted = Position.ZERO;

    /** The size limit that retention has applied since the stream woke; 0 if it has applied none. */
    volatile long appliedBytesMax;

    private final StreamChanges changes;
    private volatile Position checkpoint = Position.ZERO;
    private volatile ArchiveCut cut = ArchiveCut.NONE;

    StreamPruning(StreamChanges changes) {
        this.changes = changes;
    }

    Position checkpoint() {
        return checkpoint;
    }

    /** Records the last copied event that a stored checkpoint of this collection covers. Pruning may go that far. */
    public void checkpointAt(Position through) {
        checkpoint = through;
        changes.storageChanged();
    }

    ArchiveCut cut() {
        return cut;
    }

    /** Allows a journal's events to be pruned up to a position. */
    public void cutAt(Position through) {
        cut = new ArchiveCut(ArchiveCut.NONE.limitBytes(), through, through);
        changes.storageChanged();
    }
}
