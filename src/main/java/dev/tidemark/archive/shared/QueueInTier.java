package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.CopiedPages;
import dev.tidemark.archive.QueueComparison;
import dev.tidemark.archive.QueueCopy;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import java.util.Objects;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Relates a shared queue to its copy in the tier. The queue is a log of numbered <i>entries</i>, and is uploaded like a
 * stream whose events are these entries. So a position in the queue has an entry's number as its milliseconds. This
 * class translates the end of that copy into the progress of each young stream, and reports to the uploader which
 * entries are urgent or outdated. Any thread.
 */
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

    /**
     * False if the tier has entries that this queue never had, as after a start from an older copy of the data
     * directory. Blocking I/O.
     */
    public boolean continuesCopy() {
        return !queue.exists() || queue.log().continuesCopy();
    }

    /**
     * The position up to which the tier has a young stream's events, judging by the queue's copy; {@link Position#ZERO}
     * for a stream without a row. The events up to the stream's base lie only in its folder. So the result is also zero
     * while the tier lacks the folder up to the base.
     *
     * @param copied the end of the queue's copy
     * @param hasFolder tests if the tier has a stream's folder up to a position
     */
    public Position copiedOf(StreamId stream, Position copied, BiPredicate<StreamId, Position> hasFolder) {
        // Remember the copy's end for the rows. `copied` is zero until the tier has been listed. Until then, keep the
        // end that the queue had when it was restored.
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

    /** See {@link MovedEvents#lostByFolder}. Blocking I/O. */
    public @Nullable ArchiveCopy lostByFolder(StreamId stream, Position after) {
        return MovedEvents.lostByFolder(queue, stream, after);
    }

    /** The archive that has the entries; null if there is no queue. */
    public @Nullable ArchiveReader entries() {
        return queue.exists() ? queue.log().entries() : null;
    }

    /** The last entry that a compaction has removed from the disk. The tier may drop the entries up to here too. */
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

    /**
     * Begins a comparison of entries that this queue never had.
     *
     * @param shard returns null for a stream that the shard lacks
     */
    public QueueComparison compareUnseen(Function<StreamId, UnseenEntries.@Nullable Present> shard) {
        return new UnseenEntries(queue, shard);
    }

    /** True if a copy of any directory's queue has an entry of a wanted stream, up to a position. Blocking I/O. */
    public static boolean copyHasStream(CopiedPages copy, Position through, Predicate<Generation> isWanted) {
        return QueueSearch.hasStream(copy, through, isWanted);
    }
}
