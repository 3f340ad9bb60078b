package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.QueueCopy;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import java.util.Objects;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** Compares a shared queue with its copy in the tier, and says which entries the copy needs. Any thread. */
public final class QueueInTier {
    private final SharedQueue queue;
    private final Rows rows;

    QueueInTier(SharedQueue queue) {
        this.queue = queue;
        rows = queue.rows;
    }

    /** Sets the copy from which entries are read if the disk lacks them. */
    public void setCopy(QueueCopy copy) {
        queue.log().copy = copy;
    }

    /** False if the tier has entries that this queue never had, as after an older copy of the data directory. Blocks. */
    public boolean continuesCopy() {
        return !queue.exists() || queue.log().continuesCopy();
    }

    /**
     * The position up to which the tier has a stream through the queue's copy, also during a move; {@link
     * Position#ZERO} for a stream without a row.
     *
     * @param copied the end of the queue's copy
     * @param hasFolder true if the copy of a folder reaches a position. The recent part counts only if that copy
     *     reaches the base
     */
    public Position copiedOf(StreamId stream, Position copied, BiPredicate<StreamId, Position> hasFolder) {
        // An entry's number is stored as the milliseconds of its position. The end is zero until the tier has been
        // listed; until then, keep the end that the restored queue had.
        if (!copied.equals(Position.ZERO)) {
            rows.copiedThrough = copied.ms();
        }
        RowState state = queue.state(stream);
        if (state == null) {
            return Position.ZERO;
        }
        Position base = Objects.requireNonNullElse(state.base(), Base.EMPTY).last();
        return base.equals(Position.ZERO) || hasFolder.test(stream, base) ? state.copied(copied.ms()) : Position.ZERO;
    }

    /**
     * True if a copy of the queue that ends at {@code copied} has a stream's newest entry, and so also its record and
     * its losses.
     */
    public boolean isCopied(StreamId stream, Position copied) {
        Row row = queue.row(stream);
        return row != null && row.state().entry() <= copied.ms();
    }

    /** The archive that has the entries; null if there is no queue. */
    public @Nullable ArchiveReader entries() {
        return queue.exists() ? queue.log().entries() : null;
    }

    /** The entries up to here are outdated, also in a copy. */
    public Position cut() {
        return SharedLog.at(queue.log().pruned());
    }

    /**
     * The entries up to here should be uploaded at once, because a compaction waits for them, or because they create,
     * change or delete streams.
     */
    public Position awaited() {
        return SharedLog.at(Math.max(queue.upkeep().compactedThrough, rows.awaitedThrough));
    }
}
