package dev.tidemark.archive;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.FileBounds;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads one stream's archive up to its watermark. Any thread may ask for positions, counts and sizes. {@link #read} and
 * {@link #readReverse} block, so only workers may call them, several at once.
 *
 * <p>A <i>copy</i> is a sequence of the archive's excerpts as they are stored, for the tier or a backup. A
 * {@link Sieve} is a search's filter.
 */
public interface ArchiveReader {
    /** W: the highest folded event id; {@link Position#ZERO} before the first fold. Never goes back. */
    Position watermark();

    /**
     * The watermark that clients see. A shard shows only the part that its next owner will find, so that the value
     * never goes back after a take-over.
     */
    default Position shownWatermark() {
        return watermark();
    }

    /**
     * The end of the readable part. That is W, unless files were lost while the server was running. Then it is the end
     * of the remaining files, and later events are read from the live log until they are folded again.
     */
    Position readableThrough();

    /** The highest ordinal of a stripe that the archive accounts for, up to {@link #readableThrough}; 0 if there is none. */
    default long lastOrdinal(int stripe) {
        return count().lastOrdinal(stripe);
    }

    /** Position of the oldest event; {@link Position#ZERO} if there is none. */
    Position earliest();

    /** Number of events that are archived and still there. */
    long events();

    /**
     * The ranges before {@link #earliest} whose files are gone: first the pruned range, and then a lost one. Most
     * archives have neither.
     */
    List<Gap> removed();

    /** The fate of the events in the pruned range of {@link #removed}. */
    default Removal removal() {
        return Removal.UNKNOWN;
    }

    /** The part of {@link #bytes} that is in the newest file, which is never pruned. */
    long newestFileBytes();

    /** Bytes that the archive takes on disk. */
    long bytes();

    /** The limits of size and days for the roll files that are written now. */
    default FileBounds fileBounds() {
        return FileBounds.DAILY;
    }

    /** The counts up to W. Call {@link #open} first. */
    ArchiveCount count();

    /**
     * Loads watermark, counts and sizes from the files on disk. Only the first call does that; later ones are cheap.
     * The call blocks.
     */
    void open();

    /** False while counts, sizes and gaps leave out a folder that {@link #open} has yet to load. Any thread, no I/O. */
    default boolean isLoaded() {
        return true;
    }

    /**
     * True if this process can read the archived events. False on an interim owner, which knows only the archive's end.
     */
    default boolean isHere() {
        return true;
    }

    /** True if events after a position may have to be fetched from another machine, which can take long. Any thread. */
    default boolean isRemote(Position after) {
        return false;
    }

    /** Like {@link #isRemote(Position)}, for a page of {@link #readReverse}. */
    default boolean isRemote(Position before, Position from) {
        return false;
    }

    /**
     * Reads the oldest events with {@code after < id <= through}.
     *
     * @param through capped at the watermark
     * @param eventsMax the maximum number of events in the page
     * @param bytesMax the page ends with the event that reaches this size, so it has at least one event if there is one
     * @throws ArchiveException if the archive can't be read; a damaged part is a gap in the page, not an error
     */
    default ArchivePage read(Position after, Position through, int eventsMax, int bytesMax) {
        return read(after, through, eventsMax, bytesMax, null);
    }

    /**
     * Reads the newest events with {@code from <= id < before}. The page is in ascending order.
     *
     * @param before capped just above the watermark
     * @throws ArchiveException as {@link #read}
     */
    default ArchivePage readReverse(Position before, Position from, int eventsMax, int bytesMax) {
        return readReverse(before, from, eventsMax, bytesMax, null);
    }

    /**
     * Like {@link #read(Position, Position, int, int)}, but may omit events that don't pass a filter. Omitted events
     * are counted in the sieve, and count towards {@code bytesMax} at a discount. The oldest and the newest event of
     * the page's range are always included.
     */
    ArchivePage read(Position after, Position through, int eventsMax, int bytesMax, @Nullable Sieve sieve);

    /**
     * Like {@link #readReverse(Position, Position, int, int)}, but may omit events that don't pass a filter, as a
     * forward read does.
     */
    ArchivePage readReverse(Position before, Position from, int eventsMax, int bytesMax, @Nullable Sieve sieve);

    /** A check of everything up to the present W. Doesn't disturb appends and reads. Opens the archive. */
    StreamCheck check();

    /** Begins a copy of everything above a position, for a store elsewhere. Reads nothing yet. */
    ArchiveCopy copy(Position after);

    /**
     * Reads the tier's segment for events that are no longer on the local disk, with blanks for erased events, and a hole
     * for each damaged part.
     *
     * @return a supplier of the bytes of the segment with the next event above a position, ending with an empty array;
     *     null if {@link #copy} has that event
     */
    default @Nullable Supplier<byte[]> copiedBlankedSegment(Position after, Erasure erasure) {
        return null;
    }

    /** The number of events ever archived up to {@code event}, which must still exist. The call blocks. */
    default long eventsThrough(Position event) {
        return ArchiveCopy.eventsThrough(event, copy(event.previous()).next(1).excerpts());
    }

    /**
     * The number of events that are recorded as lost before the first event above a position; negative if that can't be
     * read. The call blocks.
     */
    default long lostBefore(Position after) {
        return ArchiveCopy.lostBefore(after, copy(after).next(1).excerpts());
    }
}
