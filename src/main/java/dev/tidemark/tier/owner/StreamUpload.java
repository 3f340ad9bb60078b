package dev.tidemark.tier.owner;

import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.tier.owner.TierObjects.Unconfirmed;
import dev.tidemark.tier.owner.TierUpload.Source;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The progress of one stream's <i>copy</i>, its segments in the tier, and the steps that advance the copy.
 * {@link TierUpload} calls them in this order:
 *
 * <ol>
 *   <li>{@link #settle}, unless {@link #isSettled}. It does all work on the stream but the upload of events.
 *   <li>{@link #updateLag} finds out if the tier lacks events. The stream then waits until it is due.
 *   <li>{@link #storeSegment} stores the next segment. The caller then confirms the segment, by checking that this
 *       server still owns the tier, and calls {@link #confirmed}.
 * </ol>
 *
 * <p>The last step repeats until the copy has all events that were archived when the first segment began. These
 * segments are the stream's <i>turn</i>. The caller may end a turn early, so that other streams needn't wait.
 *
 * <p>{@link TierUpload} owns this object, and lends it to another thread for a step that blocks. Those steps throw
 * unchecked exceptions if the stream was just deleted, or if its files can't be read.
 */
final class StreamUpload {
    private static final Logger LOG = LoggerFactory.getLogger(StreamUpload.class);

    /** Bytes of local files that make a stream due at once. */
    private static final long BYTES_DUE = 32 << 20;

    private final TierObjects objects;

    /** True if old local files leave the disk once the tier has them. */
    private final boolean filesLeave;

    private final SegmentRetention retention;

    private final TierUpload.Sources server;

    /** The stream's archive and settings, as the caller has last seen them. */
    Source source;
    /** True if the local archive was opened, so that its watermark is known. */
    boolean isOpened;
    /** Monotonic time since when the tier lacks events of the stream; 0 if it has them all. */
    long behindSinceNs;

    /** The stream's entry among the {@link DueUploads}; null if it has none. */
    DueUploads.@Nullable Waiting waiting;
    /** True if the turn hasn't reached {@link #turnEnd} yet. If it is ended early, the stream is due again at once. */
    boolean hasMoreInTurn;
    /** Number of consecutive steps that have failed. Failing streams are uploaded last. */
    int failed;
    /**
     * True if the tier's record is from an earlier server, and wasn't compared with the local one yet. It may be
     * outdated, if that server had no time to store a change.
     */
    boolean uncompared;
    /**
     * The segment that {@link #storeSegment} has stored, until {@link #confirmed}; null if there was nothing to store.
     */
    @Nullable
    Unconfirmed stored;

    /** The stream's settings when its record was last checked; null before that. */
    private @Nullable StreamSettings recorded;

    private long recordedRevision;
    /** Bytes of the local files when the last segment was stored. */
    private long bytesThen;
    /** The watermark when the present turn began. */
    private Position turnEnd = Position.ZERO;

    StreamUpload(Source source, TierObjects objects, boolean filesLeave, TierUpload.Sources server) {
        this.server = server;
        this.source = source;
        this.objects = objects;
        this.filesLeave = filesLeave;
        retention = objects.newRetention();
    }

    StreamId id() {
        return source.id();
    }

    private ArchiveReader archive() {
        return source.archive().get();
    }

    // ---- without I/O

    /** True if old local files may be removed for good: by retention, after a journal's snapshot, or by an erasure. */
    private boolean filesExpire() {
        return source.settings().prunesArchive()
                || id().name().isJournal()
                || !source.erased().equals(Position.ZERO);
    }

    private boolean isRecorded() {
        return source.settings().equals(recorded) && source.revision() == recordedRevision;
    }

    /** True if the tier is known to have the record of {@link #source}. */
    boolean hasStoredRecord() {
        return isRecorded() && !uncompared;
    }

    /** True if {@link #settle} has nothing to do. */
    boolean isSettled() {
        try {
            return isOpened
                    && isRecorded()
                    && objects.expired(source, retention) == 0
                    && !objects.lacksStart(id(), archive(), filesLeave || filesExpire());
        } catch (RuntimeException gone) {
            // The stream was just deleted, so there is nothing to do.
            return true;
        }
    }

    /** Records whether the copy lags, and updates the safe mark. True if the safe mark has moved. */
    boolean updateLag(long nowNs) {
        try {
            ArchiveReader archive = archive();
            if (!archive.readableThrough().isAfter(objects.through(id()))) {
                behindSinceNs = 0;
            } else if (behindSinceNs == 0) {
                // The lowest bit keeps the time from being 0, which means "no lag".
                behindSinceNs = nowNs | 1;
            }
            objects.reportMissingSegments(id(), archive, source.erased());
            return objects.moveSafeMark(id(), archive);
        } catch (RuntimeException e) {
            LOG.debug("{} was just deleted: {}", id(), e.getMessage());
            behindSinceNs = 0;
            return false;
        }
    }

    /** Bytes by which the local files have grown since the last segment. */
    long newBytes() {
        try {
            return archive().bytes() - bytesThen;
        } catch (RuntimeException gone) {
            return 0;
        }
    }

    /** True if the stream is due at once, without waiting for {@code tier.max_lag}. */
    boolean isUrgent() {
        return hasMoreInTurn || newBytes() >= BYTES_DUE || source.awaited().isAfter(objects.through(id()));
    }

    /** Records that the segment of {@link #storeSegment}, which began at {@code beganNs}, is confirmed. */
    void confirmed(long beganNs) {
        // A turn has a fixed goal, turnEnd. It goes on if it has made progress and hasn't reached that yet.
        hasMoreInTurn = stored != null && turnEnd.isAfter(objects.through(id()));
        stored = null;
        if (!hasMoreInTurn) {
            // Any events that the tier still lacks were archived during this turn, so their wait counts from here. If
            // there are none, the next updateLag() resets this to 0. The lowest bit keeps the time from being 0.
            behindSinceNs = beganNs | 1;
        }
    }

    // ---- steps that block

    /** Opens the archive, stores changed settings, prunes, and reads where the copy begins, each if needed. */
    void settle() throws IOException {
        ArchiveReader archive = archive();
        // These steps run once, when this server first meets the stream.
        if (!isOpened) {
            archive.open();
            objects.forgetDamagedEnd(id(), archive);
            isOpened = true;
            if (id().name().isShared()) {
                objects.reportOtherQueues(id());
            }
            // Without a copy, all local bytes count as new. With one, assume that it has what is on the disk now.
            bytesThen = objects.through(id()).equals(Position.ZERO) ? 0 : archive.bytes();
        }
        if (!isRecorded()) {
            // Store the record now if it has changed while this server ran, or if the tier has none. A record from an
            // earlier server is nearly always up to date, and comparing it takes a request for each stream. So that is
            // left to later rounds.
            if (recorded != null || !objects.records.has(id())) {
                storeRecord();
            } else {
                uncompared = true;
                compareAtStart();
            }
            recorded = source.settings();
            recordedRevision = source.revision();
        }
        // Apply retention to the segments. Only removals by the stream's limits are reported.
        long prunedBytes = objects.prune(source, retention);
        if (prunedBytes > 0 && source.settings().prunesArchive()) {
            server.pruned(id(), prunedBytes);
        }
        objects.learnStart(id(), archive, filesLeave, filesExpire());
    }

    /** Finds lacking erasures before clients are served, at least if the listing shows that the records differ. */
    private void compareAtStart() throws IOException {
        if (!objects.isOfCluster()) {
            String record = objects.recordOf(archive());
            if (objects.records.hasOtherSize(id(), record)) {
                var unused = reportLackingErasures(record);
            }
        }
    }

    /** True if the tier's record has erasures that the local one lacks. A cluster's owner has its records from there. */
    private boolean reportLackingErasures(String record) throws IOException {
        Erasure inTier = objects.isOfCluster() ? null : objects.records.lackedBy(id(), record);
        if (inTier != null) {
            server.eraseAgain(id(), inTier);
        }
        return inTier != null;
    }

    /** Stores the local record, unless that would undo erasures. The stream then stays {@link #uncompared}. */
    void storeRecord() throws IOException {
        String record = objects.recordOf(archive());
        boolean waits = reportLackingErasures(record);
        if (!waits) {
            var unused = objects.records.store(id(), record);
        }
        uncompared = waits;
    }

    /**
     * Stores the stream's next segment.
     *
     * @param turnBegins true for the first segment of a turn. The record is then stored first, if it has changed
     * @param awaited true if a client waits for the segment
     */
    void storeSegment(boolean turnBegins, boolean awaited) throws IOException {
        ArchiveReader archive = archive();
        long bytes = archive.bytes();
        if (turnBegins) {
            storeRecord();
            turnEnd = archive.readableThrough();
        }
        stored = objects.storeSegment(source, archive, awaited);
        bytesThen = bytes;
    }
}
