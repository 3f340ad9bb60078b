package dev.tidemark.archive;

import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Writes one stream's archive. Only the fold/trim cycle has one, and calls it from one thread at a time. Every call blocks. After any
 * exception, everything since the last {@link #publish} is in doubt. The next {@link #append} then first repairs the archive up to the
 * watermark, and throws again as long as that fails.
 */
public interface ArchiveAppender extends ArchiveReader {
    /** The end that the archive proves after recovery. Opens the archive. */
    default ArchiveCount end() {
        open();
        return count();
    }

    /**
     * Makes sure that the archive on disk is the one that was written: its folder belongs to this stream, and its last file ends as it did.
     * Comes before each fold and each trim, and costs a few calls to the file system. If files were lost, searches for what is left, as at
     * the start. Opens the archive.
     *
     * @return {@link #readableThrough}; everything above has to be folded, also below W
     * @throws ArchiveException if the folder isn't there or isn't this stream's: nothing may be folded or trimmed
     */
    Position prove();

    /** The same before a fold. May do less if the force has a proof of its own. */
    default Position proveBeforeFold() {
        return prove();
    }

    /** The totals up to {@link #readableThrough}, as a copy. Call {@link #open} first. */
    default ArchiveTotals totals() {
        ArchiveCount count = count();
        return ArchiveTotals.of(count.watermark(), count.stripes());
    }

    /** Totals that the archive has at least, as far as that is known without an opening. */
    default ArchiveTotals knownTotals() {
        return totals();
    }

    /** Number of slices after which a checkpoint of producers pays, because each slice costs a read; 0 if only events count. */
    default int checkpointSlices() {
        return 0;
    }

    /**
     * The highest ordinal of a stripe that was proven before files were taken away; 0 if none were. No ordinal up to this one may be given
     * again. Opens the archive.
     */
    default long provenOrdinal(int stripe) {
        return 0;
    }

    /** The newest event that was proven, also if files were taken away since. Opens the archive. */
    default Position provenThrough() {
        return end().watermark();
    }

    /**
     * Writes a slice of events: in blocks or as one excerpt each, in order, all above what was appended before. Nothing is forced yet.
     *
     * @throws ArchiveException {@link ArchiveException.Kind#SLICE_REFUSED} before anything is written if the ids don't rise, or the
     *     slice reaches over the end of its day or hour (see {@link #sliceEnd})
     */
    void append(List<Slice> slices);

    /**
     * Accounts for ordinals of a stripe that have no event.
     *
     * @param lost true if they were acknowledged and lost, which readers are told; false if they were refused and never acknowledged
     * @param after the gap lies above this position
     * @param through the gap lies at or below this position
     */
    void appendMissing(int stripe, OrdinalRange ordinals, boolean lost, Position after, Position through);

    /**
     * Writes a checkpoint: everything that is remembered of producers, behind the last append. The requests must cover exactly the events
     * up to there, because {@link #producers} begins with the checkpoint.
     *
     * @param requests all of them, by stripe
     */
    void appendProducers(Map<Integer, List<StoredRequest>> requests);

    /**
     * The requests of producers up to W, by stripe, oldest first: the last checkpoint and everything behind it. Opens the archive; reads
     * nothing if there never was a producer.
     *
     * @throws ArchiveException if the archive can't be read; a damaged part is passed over
     */
    Map<Integer, List<StoredRequest>> producers();

    /**
     * The ordinals that the archive accounts for above a position and up to W, by stripe. Opens the archive.
     *
     * @throws ArchiveException if the archive can't be read; a damaged part is passed over
     */
    Map<Integer, ArchivedOrdinals> ordinalsAbove(Position after);

    /**
     * Entry id of the event with that ordinal in a stripe; {@link Position#ZERO} if none is archived above {@code after}. Opens the
     * archive.
     *
     * @throws ArchiveException as {@link #ordinalsAbove}
     */
    Position entryOf(int stripe, long ordinal, Position after);

    /** Runs writes that retention needs before it can remove a file. They may use the room that folds leave on a full disk. */
    default void makingRoom(Runnable writes) {
        writes.run();
    }

    /** Free bytes on the archive's disk. */
    default long freeBytes() {
        return Long.MAX_VALUE;
    }

    /** True if the archive holds anything of producers. Opens the archive. */
    boolean hasProducers();

    /** Forces every file touched since the last force, and the directory if a file is new. Then reads the last excerpt back. */
    void force();

    /**
     * A force that other streams may share.
     *
     * @param done completes on any thread
     * @param hurry lets the force begin now; any thread
     */
    record Force(CompletableFuture<Void> done, Runnable hurry) {
        public static final Force DONE = new Force(CompletableFuture.completedFuture(null), () -> {});
    }

    /** Like {@link #force}, but may end later. Until then nothing may be written, pruned or proven. */
    default Force forceSoon() {
        force();
        return Force.DONE;
    }

    /** Makes {@code watermark} the one that readers see. Everything appended up to there must be forced. */
    void publish(Position watermark);

    /** Last position that may be in the same slice as {@code first}: a slice ends with its day or hour. */
    Position sliceEnd(Position first);

    /**
     * Removes the oldest roll files, as long as one of the two limits wants that. The newest file stays in any case. Call this only between
     * folds. If the names of the files tell that all of them stay, the archive isn't opened.
     *
     * @param olderThan a file goes if all its events are older than this
     * @param bytesMax files go until the archive has no more bytes than this
     * @param keptMs events that came so many milliseconds before W, or later, stay in any case; 0 for none
     * @param through a file with a later event stays in any case
     * @return the last event of the oldest file that is left, or a position before it; {@link Position#MAX} if that is the newest one
     * @throws ArchiveException if files were lost that must be folded again first, or if a file can't be removed
     */
    Position prune(Position olderThan, long bytesMax, long keptMs, Position through);

    /** The oldest file if it is long; else null. */
    default LongFiles.@Nullable Extent oldestLongFile() {
        return null;
    }

    /** The damaged places of the newest file that reads have met, in rising order; none unless one is new since the last call. */
    default List<Gap> takeHoles() {
        return List.of();
    }

    /** Lets the places of {@link #takeHoles} count as new when a read meets them again. */
    default void forgetHoles() {}

    /**
     * Writes the newest file anew, with events in the place of its damaged parts. Call this only between folds.
     *
     * @param events in rising order
     * @return false if nothing was changed, because the file wouldn't be whole then
     */
    default boolean mend(List<Slice> events) {
        return false;
    }

    /** Puts everything above an event aside as damaged. The archive then counts that part as lost, until it is appended again. */
    default void putAsideAfter(Position event) {}

    /** Closes files; the next call opens them again. */
    void close();
}
