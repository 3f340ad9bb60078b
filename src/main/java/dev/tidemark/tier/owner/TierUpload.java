package dev.tidemark.tier.owner;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.QueueComparison;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.runtime.Clock;
import dev.tidemark.tier.ClusterTier;
import dev.tidemark.tier.ParallelRequests;
import dev.tidemark.tier.ProgressLog;
import dev.tidemark.tier.StopMark;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Copies folded events from the archives to the tier. The work is done in <i>rounds</i>, about one a second
 * ({@link #runRound}):
 *
 * <ol>
 *   <li>Get the streams that have changed since the last round, and maybe some others (a {@link Visit}). The first
 *       round also claims and lists the tier.
 *   <li><i>Settle</i> these streams. That is all work on a stream but its upload: open its archive, store its changed
 *       record, remove expired segments, and read where its copy in the tier begins. Most streams are settled already,
 *       and need no request.
 *   <li>Compare each archive with its copy. If the copy lacks events, the stream is <i>behind</i>. {@link DueUploads}
 *       chooses which of these streams are uploaded now.
 *   <li>Store one segment of each chosen stream, in parallel. Then check once that this server still owns the tier.
 *       That <i>confirms</i> all these segments, and raises the safe marks. Repeat for the streams that have more. A
 *       stream's segments of one round are its <i>turn</i>, which has {@link #TURN_SEGMENTS} at most.
 *   <li><i>Bury</i> the deleted streams, which means to store their tombstones in the tier.
 *   <li>Store the list of the tier's content, if that is due.
 *   <li>Delete needless objects for a short time.
 * </ol>
 *
 * <p>A stream that fails holds up no other, and is retried later. The remains of a failed upload do no harm, because
 * the next segment covers them. After a round with a failure, rounds pause for a time that doubles.
 *
 * <p>Between rounds, callers that can't wait use {@link #uploadNow}, {@link #copyQueue} and {@link #bury}.
 *
 * <p>Calls block. One thread owns everything here but the metrics. It lends the {@link StreamUpload} of a stream to one
 * other thread at a time.
 */
public final class TierUpload {
    private static final Logger LOG = LoggerFactory.getLogger(TierUpload.class);
    /** Segments of one stream before others have their turn. */
    private static final int TURN_SEGMENTS = 8;

    /** Bytes of new events from which a stream's upload counts as large. Fewer large uploads run at a time. */
    private static final long LARGE_BYTES = 1 << 20;

    /** Maximum number of small segments that wait for one check of the ownership. */
    private static final int CONFIRMED_MAX = 512;

    /** Maximum number of the {@link #uncompared} records that one round compares. */
    private static final int ROUND_RECORDS = 128;

    /** Number of failed streams after which a round gives up, because the store seems to be unreachable. */
    private static final int FAILURES_MAX = 16;

    private static final long RETRY_NS_MIN = 1_000_000_000L;
    private static final long RETRY_NS_MAX = ClusterTier.UPLOAD_PAUSE_SECONDS_MAX * 1_000_000_000L;

    private final TierObjects objects;
    private final Sources sources;

    /** Gets each stream whose safe mark has moved. */
    private final Consumer<StreamId> moved;

    private final Clock clock;
    private final DueUploads due;
    private final long maxLagMs;

    /** True if old local files are removed once the tier has them. */
    private final boolean filesLeave;

    /** The state of each archive that is being copied. Idle and deleted streams are removed from here. */
    private final Map<StreamId, StreamUpload> streams = new HashMap<>();

    /**
     * The streams that the next round settles and compares. A visit adds the changed streams. A stream stays after its
     * round if it has work left, or if its last step has failed.
     */
    private final Set<StreamUpload> toRecheck = new LinkedHashSet<>();

    /**
     * Streams whose record in the tier is from an earlier server, and wasn't compared with the local one yet. Each
     * round compares a few of them.
     */
    private final Set<StreamUpload> uncompared = new LinkedHashSet<>();

    /** The deleted streams that a visit has reported, until a round has buried them. */
    private final Set<StreamId> gone = new LinkedHashSet<>();

    /**
     * The streams that callers of {@link #bury} or {@link #remove} have had buried, so that a repeated call doesn't
     * bury them again. A stream stays until {@link #remove} has reported that nothing of it is left.
     */
    private final Set<StreamId> buried = new HashSet<>();

    private final TierMetrics metrics;

    private volatile boolean stopped;

    /** The failures of streams in the present round. Any thread. */
    private final Queue<IOException> failures = new ConcurrentLinkedQueue<>();

    /** True once the folders of idle streams were compared with the tier. */
    private boolean knowsIdle;

    /** Time before which no round runs, because the last one has failed. */
    private long retryAtNs;

    /** The pause after the next failed round. */
    private long retryNs = RETRY_NS_MIN;

    /**
     * An archive to copy: a stream's folder, or the shared queue. This class calls both a stream.
     *
     * @param archive returns the local archive; fails if the stream is gone
     * @param revision the revision of the stream's record. The record may change while the settings stay the same
     * @param cut segments up to here may be removed, by another's decision. The head of a spread stream decides that
     *     for its members, and a compaction for the shared queue. {@link Position#ZERO} for none
     * @param awaited events up to here are uploaded in the next round, because other work waits for them
     * @param prunable no segment above this position is removed, because a collection still needs those events
     * @param erased the stream's horizon: all events up to here are erased
     * @param spare has events that the archive has lost
     */
    public record Source(
            StreamId id,
            StreamSettings settings,
            Supplier<? extends ArchiveReader> archive,
            long revision,
            Position cut,
            Position awaited,
            Position prunable,
            Position erased,
            Spare spare) {}

    /** A second local copy of some events, which is dropped after their upload. */
    public interface Spare {
        Spare NONE = after -> null;

        /** A copy of the events above a position, if the archive has lost any of those that are here. Blocking I/O. */
        @Nullable
        ArchiveCopy ifNeeded(Position after);
    }

    /** The streams of the server. */
    public interface Sources {
        Collection<Source> all();

        /** The streams for a round. They include each that has changed since the last call. */
        Visit next();

        /**
         * Wakes the idle streams that have work for the uploader, and returns them. The tier may lack their folders,
         * for example. Called once, after the tier was listed.
         */
        Collection<Source> lacking();

        /** Wakes an idle stream if older files have left its folder, and returns its sources. */
        Collection<Source> wakeIfPruned(StreamId folder);

        /**
         * Called before the tier is claimed. Fails if the data directory is an older copy of the one that has filled
         * the tier. Its uploads would mix two histories.
         */
        void checkHistory() throws IOException;

        /** Makes sure that the shared queue records a deletion. Otherwise its copy would bring the stream back. */
        void buryInQueue(StreamId stream) throws IOException;

        /** Begins a comparison of the streams with entries that the shared queue never had. */
        QueueComparison compareUnseen() throws IOException;

        /** Reports the bytes of segments that a stream's limits have removed. */
        void pruned(StreamId stream, long bytes);

        /** Begins to add the erasures of the tier's record to a stream's own record, which lacks some. Doesn't block. */
        void eraseAgain(StreamId stream, Erasure inTier);

        /** The shared queue, if there is one. */
        Optional<Source> queue();
    }

    /**
     * The streams that one round looks at.
     *
     * @param present the streams that exist, and may have changed
     * @param deleted the streams that were deleted since the last visit
     * @param idle the streams that have become idle. The tier has their folders, and they don't change until a later
     *     visit has them as present
     * @param isAll true if {@code present} has all streams, so that any other stream counts as deleted
     */
    public record Visit(
            Collection<Source> present, Collection<StreamId> deleted, Collection<StreamId> idle, boolean isAll) {}

    /** Work on one stream that waits for the store. */
    private interface Step {
        void run(StreamUpload stream) throws IOException;
    }

    TierUpload(
            TierObjects objects,
            Sources sources,
            Consumer<StreamId> moved,
            Clock clock,
            Tier.Pace pace,
            TierMetrics metrics) {
        this.objects = objects;
        this.sources = sources;
        this.moved = moved;
        this.clock = clock;
        due = new DueUploads(clock, pace, metrics);
        this.filesLeave = pace.filesLeave();
        maxLagMs = pace.maxLagMs();
        this.metrics = metrics;
        retryAtNs = clock.monotonicNs();
    }

    /**
     * Runs one round, which uploads the due streams. Never fails: {@link #metrics} reports any trouble.
     *
     * @param everything true to upload whatever the tier lacks, however little that is
     */
    public void runRound(boolean everything) {
        if (clock.monotonicNs() - retryAtNs >= 0) {
            run(sources::next, everything);
        }
    }

    /** Uploads everything that the tier lacks, before the server stops. Tries again after failures, as long as some segments get through. */
    public void finish() {
        long before;
        do {
            before = metrics.segments();
            run(
                    () -> {
                        Visit changed = sources.next();
                        return new Visit(sources.all(), changed.deleted, changed.idle, changed.isAll);
                    },
                    true);
        } while (!stopped && !metrics.isReached() && metrics.segments() > before);
        due.pause();
    }

    /**
     * Deletes all remaining objects of deleted streams, before the server stops. There may be no next start on this
     * disk that could do it.
     */
    public void finishDeleting() throws IOException {
        boolean more = metrics.isReached();
        while (more && !stopped && objects.records.areBeingRemoved()) {
            more = objects.deletions.turn();
        }
    }

    /**
     * Uploads the folded events of some streams at once, because they can't wait. The safe marks show how far that got.
     */
    public void uploadNow(Collection<Source> urgent) throws IOException {
        try {
            failures.clear();
            load();
            List<StreamUpload> behind = new ArrayList<>(checkSources(urgent));
            storeRecords(behind);
            // A time of 0 means that the stream isn't behind: the tier has all its events.
            behind.removeIf(stream -> stream.behindSinceNs == 0);
            if (!behind.isEmpty()) {
                objects.check.now();
                // One turn for each stream (everything = false), and a client is waiting (awaited = true).
                upload(behind, false, true);
            }
            throwIfAnyFailed();
        } finally {
            metrics.setRequestPending(false);
        }
    }

    /** Like {@link #uploadNow}, but fails unless the tier has the present record of the stream with these archives. */
    public void uploadRecord(Collection<Source> ofStream) throws IOException {
        uploadNow(ofStream);
        for (Source source : ofStream) {
            StreamUpload stream = streams.get(source.id());
            if (source.id().name().isShared()) {
                copyQueue();
            } else if (stream == null || !stream.hasStoredRecord()) {
                throw new IOException("the record of " + source.id() + " isn't stored");
            }
        }
    }

    /** Uploads the deletions that only the shared queue records. */
    public void uploadQueueDeletions() throws IOException {
        if (sources.queue().isPresent()) {
            load();
            copyQueue();
        }
    }

    /** Removes the copies of deleted streams, also of those that this server never had. Returns those of which nothing is left. */
    public List<StreamId> remove(Collection<StreamId> deleted) throws IOException {
        load();
        bury(deleted);
        var unused = objects.deletions.turn();
        List<StreamId> removed = deleted.stream()
                .filter(stream -> !objects.records.isBeingRemoved(stream) && !objects.unseenSegments.mayHave(stream))
                .toList();
        removed.forEach(buried::remove);
        return removed;
    }

    /** Uploads all entries of the shared queue, if there is one. */
    public void copyQueue() throws IOException {
        // Failures of other streams must not hold the queue up.
        List<IOException> others = List.copyOf(failures);
        failures.clear();
        try {
            copyQueueAlone();
        } finally {
            failures.addAll(others);
        }
    }

    private void copyQueueAlone() throws IOException {
        Source queue = sources.queue().orElse(null);
        if (queue != null) {
            Position end = queue.archive().get().readableThrough();
            if (end.isAfter(objects.through(queue.id()))) {
                objects.check.now();
                // As many segments as it takes (everything = true), and a client is waiting (awaited = true).
                upload(checkSources(List.of(queue)), true, true);
                if (!has(queue.id(), end)) {
                    throwIfAnyFailed();
                    throw new IOException("the shared queue can't be copied");
                }
            }
        }
    }

    /** True if the tier's shared queue has no payload any more that the last compaction has removed. */
    public boolean isQueueSwept() throws IOException {
        Source queue = sources.queue().orElse(null);
        return queue == null || objects.queueSegments.isSwept(queue.id(), queue.cut(), this::compareUnseen);
    }

    private QueueComparison compareUnseen() throws IOException {
        copyQueue();
        return sources.compareUnseen();
    }

    /** Deletes a shard's tombstones that are older than {@code keptMs}, if a check of them is due. */
    public void sweepTombstones(long keptMs) throws IOException {
        objects.tombstones.sweepIfDue(keptMs, objects.records::has);
    }

    /** See {@link Tombstones#lastKeys}. */
    public List<Long> deletedKeys() throws IOException {
        return objects.tombstones.lastKeys();
    }

    /** Ends the uploads in progress after their present segments. Any thread. */
    public void stop() {
        stopped = true;
    }

    /** True if the tier is known to have a stream up to a position. Any thread; doesn't block. */
    public boolean has(StreamId stream, Position through) {
        return objects.records.has(stream) && !through.isAfter(objects.through(stream));
    }

    /** True once this server has claimed and listed the tier. Any thread. */
    public boolean hasClaimed() {
        return objects.isLoaded();
    }

    /** Ends this server's ownership with the marker that shows the next owner that nothing is missing. */
    public void leave(StopMark mark) throws IOException {
        stop();
        objects.leave(mark);
    }

    private void load() throws IOException {
        if (!objects.isLoaded()) {
            sources.checkHistory();
            objects.load();
        }
    }

    private void run(Supplier<Visit> next, boolean everything) {
        if (stopped) {
            return;
        }
        // Start the timer after which a silent tier counts as unreachable. The finally block stops it.
        metrics.setRequestPending(true);
        try {
            failures.clear();
            // The visit comes first, so that the changes don't pile up while the tier can't be listed.
            Visit visit = next.get();
            boolean first = streams.isEmpty() && !visit.present.isEmpty();
            collectDeleted(visit);
            visit.idle.forEach(this::forgetIdle);
            visit.present.forEach(this::add);
            load();
            // Idle streams are in no visit. So look once for those whose folders the tier lacks.
            if (!knowsIdle) {
                sources.lacking().forEach(this::add);
                knowsIdle = true;
            }
            // Compare the changed streams with the tier, and pick those that are due for an upload.
            List<StreamUpload> some = due.take(checkUploads(List.copyOf(toRecheck)), everything);
            toRecheck.addAll(some);
            due.reportLag();
            // Find out about a successor before a large upload, and otherwise once a minute.
            if (everything && !some.isEmpty()) {
                objects.check.now();
            }
            objects.check.nowAndThen();
            upload(some, everything, false);
            List<StreamId> deleted = List.copyOf(gone);
            bury(deleted);
            gone.clear();
            // Nobody will call remove() for these streams, so don't remember them as buried.
            deleted.forEach(buried::remove);
            // Keep only the streams that have failed, aren't settled, or are behind and can't wait. Any other stream
            // that is behind stays in "due", which returns it when it has waited long enough.
            toRecheck.removeIf(stream ->
                    stream.failed == 0 && stream.isSettled() && !(stream.behindSinceNs != 0 && stream.isUrgent()));
            // Skip these background jobs in the first round that has streams. That round is part of the server's
            // start, for which clients wait.
            if (!first && !stopped) {
                compareRecords();
                objects.list.storeIfDue(objects.records, maxLagMs);
                objects.reviewUnused();
                sources.queue().ifPresent(queue -> objects.queueSegments.reviewIfDue(queue.id(), this::compareUnseen));
                var unusedMore = objects.deletions.turn();
            }
            throwIfAnyFailed();
            metrics.good();
            retryNs = RETRY_NS_MIN;
        } catch (IOException e) {
            if (metrics.isReached()) {
                LOG.warn("the tier can't be written, everything is tried again: {}", e.getMessage());
            }
            metrics.failed(String.valueOf(e.getMessage()));
            retryAtNs = clock.monotonicNs() + retryNs;
            retryNs = Math.min(RETRY_NS_MAX, 2 * retryNs);
        } finally {
            due.reportLag();
            metrics.setRequestPending(false);
        }
    }

    /**
     * Runs a step for each stream, in parallel. Returns the streams whose step has succeeded. A failure of the store
     * isn't thrown, but added to {@link #failures}.
     */
    private List<StreamUpload> each(List<StreamUpload> some, Step step) throws IOException {
        List<StreamUpload> good = new ArrayList<>();
        ParallelRequests.run(
                objects.store(), some, stream -> attempt(stream, step), ended -> ended.ifPresent(good::add));
        return good;
    }

    private Optional<StreamUpload> attempt(StreamUpload stream, Step step) {
        if (stopped || failures.size() >= FAILURES_MAX) {
            return Optional.empty();
        }
        try {
            step.run(stream);
            stream.failed = 0;
            // The tier has responded, so restart the timer after which it counts as unreachable.
            metrics.setRequestPending(true);
            return Optional.of(stream);
        } catch (IOException e) {
            stream.failed++;
            failures.add(e);
        } catch (RuntimeException e) {
            // The stream was just deleted, or its files can't be read, which the fold reports. Warn only if an opened
            // archive has events waiting. A Problem means that the stream is gone.
            Level level =
                    stream.isOpened && stream.behindSinceNs != 0 && !(e instanceof Problem) ? Level.WARN : Level.DEBUG;
            LOG.atLevel(level).log("{} can't be copied to the tier now: {}", stream.id(), e.getMessage());
        }
        return Optional.empty();
    }

    private void throwIfAnyFailed() throws IOException {
        if (!failures.isEmpty()) {
            throw failures.element();
        }
    }

    // ---- what is due

    /** Finds out what the tier lacks of some streams. Most of them need no request for that. */
    private List<StreamUpload> checkSources(Collection<Source> some) throws IOException {
        return checkUploads(some.stream().map(this::add).toList());
    }

    @CanIgnoreReturnValue
    private StreamUpload add(Source source) {
        StreamUpload stream =
                streams.computeIfAbsent(source.id(), id -> new StreamUpload(source, objects, filesLeave, sources));
        stream.source = source;
        toRecheck.add(stream);
        return stream;
    }

    /** Settles these streams, and compares each with its copy. Returns the same list. */
    private List<StreamUpload> checkUploads(List<StreamUpload> all) throws IOException {
        List<StreamUpload> unsettled = new ArrayList<>();
        for (StreamUpload stream : all) {
            if (stream.isSettled()) {
                compare(stream);
            } else {
                unsettled.add(stream);
            }
        }
        // Check the ownership before anything is written. Right after a start, the check is skipped: the streams are
        // unsettled only because their archives aren't open yet, and the tier has their records already.
        if (unsettled.stream().anyMatch(stream -> stream.isOpened || !objects.records.has(stream.id()))) {
            objects.check.now();
        }
        unsettled.sort(Comparator.comparingInt(stream -> stream.failed));
        ProgressLog progress = new ProgressLog(clock, LOG::info);
        AtomicInteger done = new AtomicInteger();
        var unused = each(unsettled, stream -> {
            stream.settle();
            int count = done.incrementAndGet();
            progress.moved(() -> count + " of " + unsettled.size() + " streams are compared with the tier");
        });
        unsettled.stream().filter(stream -> stream.isOpened).forEach(this::compare);
        unsettled.stream().filter(stream -> stream.uncompared).forEach(uncompared::add);
        return all;
    }

    /** Finds out if a stream is behind, and updates its safe mark and its entry in {@link #due}. Sends no request. */
    private void compare(StreamUpload stream) {
        boolean hasMoved = stream.updateLag(clock.monotonicNs());
        due.update(stream);
        if (hasMoved) {
            moved.accept(stream.id());
        }
    }

    private void compareRecords() throws IOException {
        storeRecords(uncompared.stream().limit(ROUND_RECORDS).toList());
    }

    /** Compares the records of those streams that are {@link #uncompared}, and stores each record that differs. */
    private void storeRecords(List<StreamUpload> some) throws IOException {
        var unused = each(some.stream().filter(stream -> stream.uncompared).toList(), StreamUpload::storeRecord);
        some.stream().filter(stream -> !stream.uncompared).forEach(uncompared::remove);
    }

    // ---- uploads

    /**
     * Uploads a turn of each stream. Small streams go first, so that their safe marks don't wait for large uploads.
     *
     * @param everything true to lift the limit of {@link #TURN_SEGMENTS}
     * @param awaited true if a client waits for the upload
     */
    private void upload(List<StreamUpload> some, boolean everything, boolean awaited) throws IOException {
        Map<Boolean, List<StreamUpload>> bySize =
                some.stream().collect(Collectors.partitioningBy(stream -> stream.newBytes() >= LARGE_BYTES));
        ProgressLog progress = new ProgressLog(clock, LOG::info);
        int done = 0;
        for (boolean large : List.of(false, true)) {
            List<StreamUpload> all = bySize.getOrDefault(large, List.of());
            int atOnce = large ? ParallelRequests.LARGE_THREADS : CONFIRMED_MAX;
            // Take the streams in batches. Each pass of the inner loop stores one segment for every stream of the batch
            // that has more, and confirms them all with one check of the ownership.
            for (int from = 0; from < all.size(); from += atOnce) {
                List<StreamUpload> left = all.subList(from, Math.min(all.size(), from + atOnce));
                int size = left.size();
                for (int turn = 0; !left.isEmpty() && (everything || turn < TURN_SEGMENTS); turn++) {
                    left = storeOneEach(left, turn == 0, awaited);
                    int count = done + size - left.size();
                    progress.moved(() -> count + " of " + some.size() + " streams are copied to the tier");
                }
                done += size;
            }
        }
    }

    /** Stores and confirms the next segment of each stream. Returns the streams that have more to upload. */
    private List<StreamUpload> storeOneEach(List<StreamUpload> some, boolean turnBegins, boolean awaited)
            throws IOException {
        long beganNs = clock.monotonicNs();
        List<StreamUpload> good = each(some, stream -> stream.storeSegment(turnBegins, awaited));
        objects.confirm(good.stream()
                .map(stream -> stream.stored)
                .filter(Objects::nonNull)
                .toList());
        // A new segment may let an old one expire, or give a stream its first copy, whose start must be read.
        var unused = each(good.stream().filter(stream -> !stream.isSettled()).toList(), StreamUpload::settle);
        for (StreamUpload stream : good) {
            stream.confirmed(beganNs);
            compare(stream);
        }
        return good.stream().filter(stream -> stream.hasMoreInTurn).toList();
    }

    // ---- deleted streams

    /**
     * Collects the streams that were deleted since this server has started. The copies of other absent streams stay,
     * because their files may just be missing.
     */
    private void collectDeleted(Visit visit) {
        Set<StreamId> deleted = new LinkedHashSet<>(visit.isAll ? streams.keySet() : visit.deleted);
        if (visit.isAll) {
            visit.present.forEach(source -> deleted.remove(source.id()));
        }
        objects.queueSegments.deleted(deleted);
        for (StreamId id : deleted) {
            StreamUpload stream = streams.get(id);
            forget(id);
            if (stream != null && stream.isOpened) {
                gone.add(id);
            }
        }
    }

    /**
     * Forgets a stream that has become idle. If old files were removed from its folder, readers need to know where its
     * copy in the tier begins. If that isn't read yet, the stream is woken again, and settled in this round.
     */
    private void forgetIdle(StreamId id) {
        StreamUpload stream = streams.get(id);
        forget(id);
        if (stream != null && objects.isStartUnknown(id)) {
            sources.wakeIfPruned(id).forEach(this::add);
        }
    }

    private void forget(StreamId id) {
        StreamUpload stream = streams.remove(id);
        if (stream != null) {
            stream.behindSinceNs = 0;
            due.update(stream);
            toRecheck.remove(stream);
            uncompared.remove(stream);
        }
    }

    /**
     * Stores the tombstones of deleted streams. Later rounds delete their other objects.
     *
     * <p>A young stream also has entries in the tier's shared queue, from which a restore would bring it back. So the
     * deletion is first recorded in the shared queue, and the queue is uploaded.
     */
    public void bury(Collection<StreamId> deleted) throws IOException {
        List<StreamId> fresh = deleted.stream()
                .filter(stream -> !objects.records.isBeingRemoved(stream) && !buried.contains(stream))
                .toList();
        if (!fresh.isEmpty()) {
            objects.queueSegments.deleted(fresh);
            load();
            for (StreamId stream : fresh) {
                sources.buryInQueue(stream);
            }
            copyQueue();
            objects.check.now();
            ParallelRequests.run(
                    objects.store(),
                    fresh,
                    stream -> {
                        objects.bury(stream);
                        return stream;
                    },
                    stream -> {
                        forget(stream);
                        gone.remove(stream);
                        buried.add(stream);
                    });
        }
    }
}
