package dev.tidemark.keeper;

import dev.tidemark.event.id.Position;
import dev.tidemark.stream.ArchiveCut;

/** The limits that a journal or a collection sets to the pruning of its archive. Any thread. */
public final class StreamPruning {
    /** A copy that is to be erased, and that a checkpoint must cover first. */
    public volatile Position checkpointWanted = Position.ZERO;

    /** The limit of size that retention has applied since the stream woke; 0 if it hasn't looked. */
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

    /** Notes the last copy that a kept checkpoint of this collection covers. */
    public void checkpointAt(Position through) {
        checkpoint = through;
        changes.stored();
    }

    ArchiveCut cut() {
        return cut;
    }

    /** Lets the events of a journal go up to a position. */
    public void cutAt(Position through) {
        cut = new ArchiveCut(ArchiveCut.NONE.limitBytes(), through, through);
        changes.stored();
    }
}
