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
 * Writes one stream's archive. One thread at a time calls it, usually the stream's lane of the fold. Every call blocks.
 *
 * <p>A fold calls {@link #verifyBeforeFold}, {@link #append}, {@link #force} and {@link #publish}, in this order.
 * Readers see the events only after the last step. To <i>force</i> means to fsync. The <i>totals</i> are the counts of
 * everything that was ever archived, including pruned events.
 *
 * <p>After any exception, nothing since the last {@link #publish} can be trusted. The next {@link #append} then first
 * cuts the archive back to the watermark, and throws as long as that fails.
 */
public interface ArchiveAppender extends ArchiveReader {
    /** Opens the archive, and returns its end as recovery has verified it. */
    default ArchiveCount end() {
        open();
        return count();
    }

    /**
     * Verifies that the archive on disk is still the one that was written: the folder belongs to this stream, and the
     * last file has the same end. Called before each fold and each trim, and costs a few calls to the file system. If
     * files were lost, runs recovery as at the start. Opens the archive.
     *
     * @return {@link #readableThrough}; all later events must be folded, even those below W
     * @throws ArchiveException if the folder is missing or isn't this stream's; nothing may be folded or trimmed then
     */
    Position verify();

    /** Like {@link #verify}, before a fold. May check less if the fold's write verifies the files anyway. */
    default Position verifyBeforeFold() {
        return verify();
    }

    /** The totals up to {@link #readableThrough}, as a copy. Call {@link #open} first. */
    default ArchiveTotals totals() {
        ArchiveCount count = count();
        return ArchiveTotals.of(count.watermark(), count.stripes());
    }

    /** A lower bound of the totals, as far as it is known without opening the archive. */
    default ArchiveTotals knownTotals() {
        return totals();
    }

    /**
     * The number of appended slices after which a new checkpoint of producers is due; 0 for no such limit. A start
     * reads everything since the last checkpoint, and in the shared queue each slice costs one read.
     */
    default int checkpointSlices() {
        return 0;
    }

    /**
     * The highest ordinal of a stripe that was archived before files were lost; 0 if none were lost. No ordinal up to
     * this one may be assigned again. Opens the archive.
     */
    long verifiedOrdinal(int stripe);

    /** The newest event that is known to have been archived, even if its file was lost since. Opens the archive. */
    Position verifiedThrough();

    /**
     * Appends a slice of events, in blocks or as one excerpt each. The ids must rise, and lie above all earlier ones.
     * Nothing is fsynced yet.
     *
     * @throws ArchiveException {@link ArchiveException.Kind#SLICE_REFUSED} before anything is written if the ids don't rise, or the
     *     slice reaches over the end of its day or hour (see {@link #sliceEnd})
     */
    void append(List<Slice> slices);

    /**
     * Appends a record for ordinals of a stripe that have no event.
     *
     * @param lost true if the events were acknowledged and lost, so that readers get a gap; false if the ordinals are
     *     void
     * @param after the gap lies above this position
     * @param through the gap lies at or below this position
     */
    void appendMissing(int stripe, OrdinalRange ordinals, boolean lost, Position after, Position through);

    /**
     * Appends a checkpoint with all remembered requests of producers. The requests must cover exactly the events
     * appended so far, because {@link #producers} begins with the checkpoint.
     *
     * @param requests all of them, by stripe
     */
    void appendProducers(Map<Integer, List<StoredRequest>> requests);

    /**
     * The requests of producers up to W, by stripe, oldest first: those of the last checkpoint and of all later events.
     * Opens the archive. Reads nothing if there never was a producer.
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

    /**
     * Runs writes that retention needs before it can remove a file. They may use the disk's reserve, which folds must
     * leave free.
     */
    default void makingRoom(Runnable writes) {
        writes.run();
    }

    /** Free bytes on the archive's disk. */
    default long freeBytes() {
        return Long.MAX_VALUE;
    }

    /** True if the archive has a checkpoint or an event of a producer. Opens the archive. */
    boolean hasProducers();

    /** The position from which {@link #producers} reads: that of the last checkpoint, if there is one. Opens the archive. */
    Position producersFrom();

    /**
     * Fsyncs every file written since the last fsync, and the directory if a file is new. Then reads the last excerpt
     * back.
     */
    void force();

    /**
     * A pending fsync, which other streams may share.
     *
     * @param done completes on any thread
     * @param hurry makes the fsync begin now; any thread
     * @param round the fsync of all archives that share this one; never fails, and completes after their {@code done}.
     *     Null if this is that fsync, or if nothing is shared
     */
    record Force(
            CompletableFuture<Void> done,
            Runnable hurry,
            @Nullable Force round) {
        public static final Force DONE = new Force(CompletableFuture.completedFuture(null), () -> {}, null);
    }

    /** True if a small fold would share its fsync with other archives, and {@link #takeHoles} has nothing. */
    default boolean foldsJointly() {
        return false;
    }

    /** Like {@link #force}, but may complete later. Until then, the archive must not be written, pruned or verified. */
    default Force forceSoon() {
        force();
        return Force.DONE;
    }

    /** Makes {@code watermark} the W that readers see. Everything appended up to there must be fsynced. */
    void publish(Position watermark);

    /** Last position that may be in the same slice as {@code first}: a slice ends with its day or hour. */
    Position sliceEnd(Position first);

    /**
     * Removes the oldest roll files while they exceed one of the two limits. The newest file always stays. Call this
     * only between folds. If the file names show that all files stay, the archive isn't opened.
     *
     * @param olderThan a file is removed if all its events are older than this
     * @param bytesMax files are removed until the archive has at most this many bytes
     * @param keptMs events within this many milliseconds before W always stay; 0 for no such rule
     * @param through a file always stays if it has a later event
     * @return the last event of the oldest remaining file, or a position before it; {@link Position#MAX} if that is the
     *     newest file
     * @throws ArchiveException if lost files must be folded again first, or if a file can't be removed
     */
    Position prune(Position olderThan, long bytesMax, long keptMs, Position through);

    /** The oldest file if it is long; else null. */
    @Nullable
    LongFile oldestLongFile();

    /**
     * The damaged ranges that reads have found in the newest file, ascending. Empty unless a new one was found since
     * the last call.
     */
    List<Gap> takeHoles();

    /** Forgets the ranges of {@link #takeHoles}, so that they count as new when a read finds them again. */
    void forgetHoles();

    /**
     * Rewrites the newest file, and replaces its damaged parts with the given events. Call this only between folds.
     *
     * @param events in ascending order
     * @return false if the file is unchanged, because these events wouldn't make it complete
     */
    boolean repairHoles(List<Slice> events);

    /**
     * Cuts the archive back to an event, because later parts are damaged and the caller can append them again. The old
     * files are kept under other names. Until the events are appended again, the archive treats them as a lost end.
     */
    default void putAsideAfter(Position event) {}

    /** Closes files; the next call opens them again. */
    void close();

    /** True if the index of the newest file is half full. No I/O. */
    boolean isFillingUp();
}
