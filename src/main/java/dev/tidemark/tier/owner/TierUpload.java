package dev.tidemark.tier.owner;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.ArchiveReader;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Copies folded events from the archives to the tier. Each periodic round ({@link #runRound}) checks the streams that
 * may have changed, and uploads the {@link DueUploads}. A stream's <i>turn</i> is a run of a few segments.
 *
 * <p>Streams are uploaded in parallel, one segment each, and one check of the ownership then confirms all these
 * segments. A stream that fails holds up no other, and is retried later. The remains of a failed upload do no harm,
 * because the next segment covers them.
 *
 * <p>Calls block. One thread owns everything here but the metrics. It lends the {@link StreamUpload} of a stream to one
 * other thread at a time.
 *
 * <p>A stream's <i>safe mark</i> is the position up to which it is uploaded and confirmed. To <i>bury</i> a deleted
 * stream is to store its tombstone in the tier.
 */
public final class TierUpload {
    private static final Logger LOG = LoggerFactory.getLogger(TierUpload.class);
    /** Segments of one stream before others have their turn. */
    private static final int TURN_SEGMENTS = 8;

    /** Bytes of local files from which a stream's upload counts as large. */
    private static final long LARGE_BYTES = 1 << 20;

    /** Maximum number of small segments that wait for one check of the ownership. */
    private static final int CONFIRMED_MAX = 512;

    /** Maximum number of records that are compared in one round. */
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
    private final boolean filesLeave;
    private final Map<StreamId, StreamUpload> streams = new HashMap<>();

    /** Streams that the next round checks in any case, because they have work left or their last step has failed. */
    private final Set<StreamUpload> toRecheck = new LinkedHashSet<>();

    /**
     * Streams whose record in the tier is from an earlier server, and wasn't compared with the local one yet. Each
     * round compares a few of them.
     */
    private final Set<StreamUpload> uncompared = new LinkedHashSet<>();

    /**
     * Deleted streams that lack their tombstones. A round buries them, and then forgets them. Callers of {@link #bury}
     * and {@link #remove} name their streams themselves.
     */
    private final Set<StreamId> gone = new LinkedHashSet<>();

    /** Deleted streams that have their tombstones, until {@link #remove} has reported that nothing else is left. */
    private final Set<StreamId> buried = new HashSet<>();

    private final TierMetrics metrics;

    private volatile boolean stopped;

    /** The failures of streams in the present round. Any thread. */
    private final Queue<IOException> failures = new ConcurrentLinkedQueue<>();

    /** True once the folders of idle streams were compared with the tier. */
    private boolean knowsIdle;

    private long retryAtNs;
    private long retryNs = RETRY_NS_MIN;

    /**
     * A stream to copy.
     *
     * @param archive returns its local archive; fails if the stream is gone
     * @param revision of its record, which may change without its settings
     * @param cut segments up to here are removed; see {@link dev.tidemark.stream.ArchiveCut}
     * @param awaited events up to here are uploaded in the next round
     * @param prunable no segment above this position is removed, because a collection still needs those events
     * @param erased the erasure horizon
     */
    public record Source(
            StreamId id,
            StreamSettings settings,
            Supplier<? extends ArchiveReader> archive,
            long revision,
            Position cut,
            Position awaited,
            Position prunable,
            Position erased) {
        public Source(
                StreamId id,
                StreamSettings settings,
                Supplier<? extends ArchiveReader> archive,
                long revision,
                Position cut) {
            this(id, settings, archive, revision, cut, Position.ZERO, Position.MAX, Position.ZERO);
        }

        /** A stream that applies its limits itself. */
        public Source(StreamId id, StreamSettings settings, Supplier<? extends ArchiveReader> archive, long revision) {
            this(id, settings, archive, revision, Position.ZERO);
        }
    }

    /** The streams of the server. */
    public interface Sources {
        Collection<Source> all();

        /** The streams for a round. They include each that has changed since the last call. */
        default Visit next() {
            return new Visit(all(), List.of(), List.of(), true);
        }

        /**
         * The idle streams that need a check, as when the tier lacks their folders. Called once, when the tier is
         * listed.
         */
        default Collection<Source> lacking() {
            return List.of();
        }

        /** Wakes an idle stream if older files have left its folder, and returns its sources. */
        default Collection<Source> wakeIfPruned(StreamId folder) {
            return List.of();
        }

        /** Called before the tier is claimed. Fails if uploads would mix two histories. */
        default void checkHistory() throws IOException {}

        /** Makes sure that the shared queue records a deletion. Otherwise its copy would bring the stream back. */
        default void buryInQueue(StreamId stream) throws IOException {}

        /** Reports the bytes of segments that a stream's limits have removed. */
        default void pruned(StreamId stream, long bytes) {}

        /** The newest format that the streams in the shared queue may have. The queue's own record doesn't show that. */
        default int format() {
            return 1;
        }

        /** The shared queue, if there is one. */
        default Optional<Source> queue() {
            return all().stream()
                    .filter(source -> source.id().name().isShared())
                    .findAny();
        }
    }

    /**
     * The streams of one round.
     *
     * @param idle streams whose folders the tier has, and that don't change until a later visit has them
     * @param isAll true if each stream that isn't among the present ones was deleted too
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

    /** Deletes the rest of deleted streams, before a single server stops. There may be no next start on this disk. */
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

    /** Removes the copies of deleted streams, also of those that this server never had. Returns those of which nothing is left. */
    public List<StreamId> remove(Collection<StreamId> deleted) throws IOException {
        load();
        bury(deleted);
        var unused = objects.deletions.turn();
        List<StreamId> removed = deleted.stream()
                .filter(stream -> !objects.records.isBeingRemoved(stream))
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

    /** Deletes a shard's tombstones that are older than {@code keptMs}, if a check of them is due. */
    public void sweepTombstones(long keptMs) throws IOException {
        objects.tombstones.sweepIfDue(keptMs);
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
            // Keep only the streams that have failed, have work left, or must be uploaded in the next round.
            toRecheck.removeIf(stream ->
                    stream.failed == 0 && stream.isSettled() && !(stream.behindSinceNs != 0 && stream.isUrgent()));
            // The first round with streams skips these two background jobs, because clients wait for that round.
            if (!first && !stopped) {
                compareRecords();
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

    /** Runs a step for each stream, in parallel. Returns the streams whose step has succeeded. */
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
        StreamUpload stream = streams.computeIfAbsent(
                source.id(), id -> new StreamUpload(source, objects, filesLeave, sources::pruned));
        stream.source = source;
        toRecheck.add(stream);
        return stream;
    }

    /**
     * Brings the state of these streams up to date, and returns the same list. A stream is <i>settled</i> if its
     * archive is open, its record stored, nothing is to be pruned, and the start of its copy is known if needed. Such a
     * stream needs no request. All others are settled first, in parallel.
     */
    private List<StreamUpload> checkUploads(List<StreamUpload> all) throws IOException {
        List<StreamUpload> unsettled = new ArrayList<>();
        for (StreamUpload stream : all) {
            if (stream.isSettled()) {
                compare(stream);
            } else {
                unsettled.add(stream);
            }
        }
        // Check the ownership before anything is written. That is skipped if all these streams are only being met for
        // the first time, and the tier has their records, as after a start.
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

    /** Updates how far a stream's copy reaches, for readers and trims. */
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

    private void storeRecords(List<StreamUpload> some) throws IOException {
        var unused = each(some.stream().filter(stream -> stream.uncompared).toList(), StreamUpload::storeRecord);
        some.stream().filter(stream -> !stream.uncompared).forEach(uncompared::remove);
    }

    // ---- uploads

    /** Uploads a turn of each stream. Small streams go first, so that their safe marks don't wait for large uploads. */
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
        for (StreamId id : deleted) {
            StreamUpload stream = streams.get(id);
            forget(id);
            if (stream != null && stream.isOpened) {
                gone.add(id);
            }
        }
    }

    /**
     * Forgets an idle stream. If its folder is pruned, readers must know where its copy begins, so the stream is woken
     * until that has been read.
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
     * Stores the tombstones of deleted streams. The shared queue is uploaded first, because its older entries may have
     * these streams. Later rounds delete their objects.
     */
    public void bury(Collection<StreamId> deleted) throws IOException {
        List<StreamId> fresh = deleted.stream()
                .filter(stream -> !objects.records.isBeingRemoved(stream) && !buried.contains(stream))
                .toList();
        if (!fresh.isEmpty()) {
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
