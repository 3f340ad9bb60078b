package dev.tidemark.tier.sync;

import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.QueueComparison;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.ArchiveSize;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.event.settings.Units;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.VertxContexts;
import dev.tidemark.runtime.Workers;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StoreProbe;
import dev.tidemark.tier.StoreUrl;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.TierOwner;
import dev.tidemark.tier.owner.Tier;
import dev.tidemark.tier.owner.TierMetrics;
import dev.tidemark.tier.owner.TierUpload;
import dev.tidemark.tier.segment.SegmentChain;
import dev.tidemark.tier.segment.SegmentCodec;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects a running shard with its tier. {@link Tier} does the work with blocking calls. This class runs those calls
 * on a single worker, one after another, and returns futures. Any thread.
 *
 * <p>The usual case is a <i>round</i>, which the shard starts every second with {@link #beat}:
 *
 * <ol>
 *   <li>The streams that are due get a new segment. That raises their safe marks.
 *   <li>Deleted streams are <i>purged</i>: first their objects are removed from the tier, and then their remains from
 *       Redis and disk.
 * </ol>
 *
 * <p>Some callers can't wait for a round, and queue their own work on the same worker: {@link #awaitUpload},
 * {@link #uploadRecord}, {@link #storeTombstone} and {@link #sweep}.
 *
 * <p>The safe marks limit what the shard may remove. Each kind of removal has its own method:
 *
 * <ul>
 *   <li>{@link #trimmable}: events in Redis. Trims wait for the tier only if it is <i>required</i>
 *       ({@code tier.required}).
 *   <li>{@link #prunable} and {@link #prunableFiles}: archived events that retention deletes for good.
 *   <li>{@link #removableLocally}: archive files that leave the disk, while the tier keeps their events.
 * </ul>
 *
 * <p>A task for the worker must return a value, so tasks without a result return {@code this}.
 */
public final class TierSync {
    private static final Logger LOG = LoggerFactory.getLogger(TierSync.class);
    private static final int READ_WORKERS = 8;
    /** Longest time for which {@link #awaitUpload} tries. A request with {@code ack=archived} waits as long. */
    private static final long AWAITED_NS = 10_000_000_000L;

    private static final long AWAITED_RETRY_MS = 500;

    /** Longest time for which a removal waits for its tombstone to reach the tier. */
    private static final long RECORD_MS = 3_000;

    /** Time for which retention waits for a tier that is unreachable and not required. */
    private static final long UNREACHABLE_NS = TimeUnit.HOURS.toNanos(1);

    /** Maximum number of deleted streams that are removed before uploads run again. */
    private static final int ROUND_PURGES_MAX = 256;

    /** Pause between two tests of the bucket, as long as it is unreachable or refuses a kind of request. */
    private static final long PROBE_PAUSE_NS = 60_000_000_000L;

    /**
     * The settings of a tier.
     *
     * @param required true if nothing is trimmed before the tier has it
     * @param maxLagMs time after which an archived event that the tier lacks makes its stream due for an upload
     * @param uploadsPerMinute limit of the uploads that are due only by {@code maxLagMs}
     * @param localMaxAgeMs age at which files leave the local disk; {@link Units#NONE} if they stay
     */
    public record Options(StoreUrl url, boolean required, long maxLagMs, int uploadsPerMinute, long localMaxAgeMs) {}

    /**
     * The operations of the shard that the tier needs. Called only while the shard runs, on any thread.
     *
     * <p>The tier copies archives, not streams. A stream's <i>folder</i> is its own archive on disk, and has the
     * stream's id. A young stream's newest events are in the shared queue, which is copied like one more stream.
     */
    public interface Ports {
        /** The awake streams. */
        Collection<? extends LiveStream> streams();

        /**
         * The streams for a round of uploads, including each whose archive or record has changed since the last call.
         * Some may be deleted.
         */
        Collection<? extends LiveStream> visit();

        /** The archives with a stream's events: its folder, the shared queue, or both. */
        List<TierUpload.Source> sources(LiveStream stream);

        /** The watermark and totals of each idle stream's folder. Slow, because it goes through all young streams. */
        Map<StreamId, ArchiveCount> idleFolders();

        /**
         * True if older files were removed from a folder. Readers may then need the tier's copy, and the uploader must
         * find out for them where that copy begins. Blocking I/O.
         */
        boolean isPruned(StreamId folder);

        /** Reports the bytes of segments that a stream's limits have removed. */
        void pruned(StreamId stream, long bytes);

        /** Begins to add the erasures of the tier's record to a stream's own record, which lacks some. */
        void eraseAgain(StreamId stream, Erasure inTier);

        /** Wakes an idle stream, so that it is among {@link #streams}; null if it is deleted. */
        @Nullable
        LiveStream wake(StreamId stream);

        /** True if the shard has a stream, awake or idle. */
        boolean has(StreamId stream);

        /** Makes sure that the shared queue records a deletion, if it has the stream. Blocking I/O. */
        void buryInQueue(StreamId stream);

        /** The shared queue, if there is one. */
        Optional<TierUpload.Source> sharedQueue();

        /**
         * False if the tier's shared queue has entries that this shard never had. The data directory is then an older
         * copy of the one that has uploaded them. Blocking I/O.
         */
        boolean continuesQueue();

        /**
         * Begins a comparison of the streams with entries that the shared queue never had.
         *
         * @param copied how far the tier has each stream
         */
        QueueComparison compareUnseen(SafeMark copied);

        /** The time below which earlier processes on this data directory have assigned their ids, Unix milliseconds. */
        long earlierIdsBelowMs();

        /** The safe marks of all streams, young ones included, derived from those of the uploaded archives. */
        SafeMark withYoung(SafeMark ofSources);

        /** Reports that a required tier has more of a stream, so that waiting trims can continue. */
        void copied(StreamId stream);

        /** Removes the last traces of a deleted stream, of which the tier has nothing any more. */
        Future<Void> forget(StreamId stream, int stripes);

        /** True if events can't wait in Redis: it is nearly full, or replicas are missing. */
        boolean redisIsShort();

        boolean isDiskFailing();

        /** True while no ids may be reserved, because the tier may have the marker of a clean stop. */
        boolean awaitsClaim();

        /** True if the archive accounts for every event that is known to be acknowledged. Blocking I/O. */
        boolean hasAllAcknowledged(LiveStream stream);
    }

    private final Vertx vertx;
    private final Tier tier;

    /** The safe mark of each stream, young ones included. */
    private final SafeMark safe;

    private final boolean required;
    private final DataDirectory data;
    private final StoreUrl url;
    private final ObjectStore store;
    private final Clock clock;
    private final Ports shard;
    private final Workers uploads;
    /** Reads of older events, which mustn't hold up those of local files. */
    public final Workers reads;

    /**
     * True from {@link #tryStoreWithBeats} until the bucket has passed the test of its requests ({@link StoreProbe}).
     */
    private volatile boolean untried;

    /** Time of the next test of the store. On the worker for uploads. */
    private long probeAtNs;
    /** A warning about the requests that the bucket has refused in its last test; empty if there were none. */
    private volatile String lacking = "";

    /** The deleted streams that aren't purged yet, with their numbers of stripes. Any thread. */
    private final Map<StreamId, Integer> deleted = new ConcurrentHashMap<>();

    private final NewStreamUploads newStreams;

    /** Deleted streams whose tombstones the tier may lack. Any thread. */
    private final Set<StreamId> unburied = Collections.synchronizedSet(new LinkedHashSet<>());

    /**
     * Counts the deletions that only the shared queue records. Those of earlier processes count as one. Any thread.
     */
    private final AtomicLong queueDeletions = new AtomicLong(1);

    /** The number of those deletions that the tier is known to have. Written on the worker for uploads. */
    private volatile long uploadedQueueDeletions;

    /**
     * The streams that {@link #isUrgent} has found during a round. They are uploaded at its end, without waiting to be
     * due. Only for a required tier, and only on the worker for uploads.
     */
    private final Set<LiveStream> urgentStreams = new LinkedHashSet<>();

    /**
     * True for a single server, whose data directory may be older than the tier, or lack streams. So the two are
     * compared. A cluster's owner needs no comparison, because it has just filled its directory from the tier.
     */
    private final boolean isSingle;
    /**
     * Finds the streams that are in the tier, but not in the data directory. Null in a cluster, and until the tier is
     * listed.
     */
    private volatile @Nullable StrayCopies strays;

    /** Time of the last round that reached the tier, or of the start. */
    private volatile long reachedNs;

    /**
     * @param owner the ownership that a cluster's shard has got at its take-over; null for a single server, which
     *     claims the tier in its first round
     * @param shards the maximum number of shards that share the heap
     */
    public TierSync(
            Vertx vertx,
            Options options,
            ObjectStore store,
            DataDirectory data,
            @Nullable TierOwner owner,
            int shards,
            Ports shard,
            Clock clock) {
        this.vertx = vertx;
        this.data = data;
        this.shard = shard;
        this.clock = clock;
        required = options.required();
        isSingle = owner == null;
        // A cluster's owner has just got its shared queue from the tier.
        uploadedQueueDeletions = isSingle ? 0 : 1;
        url = options.url();
        this.store = store;
        tier = new Tier(
                store,
                owner == null ? new TierOwner(store, data.id(), 0, data.path()) : owner,
                data.path(),
                shards,
                new Tier.Pace(options.maxLagMs(), options.uploadsPerMinute(), options.localMaxAgeMs() != Units.NONE),
                new ShardSources(),
                required ? shard::copied : stream -> {},
                clock);
        safe = shard.withYoung(tier::safe);
        reachedNs = clock.monotonicNs();
        probeAtNs = reachedNs;
        // The name is unique because pools of one name are shared, and the shards of a node must not wait for each
        // other.
        uploads = Workers.of(TierStart.pool(vertx, "tidemark-tier-" + data.id().substring(0, 8), 1));
        reads = readWorkers(vertx);
        newStreams = new NewStreamUploads(shard, tier, uploads);
    }

    /** The archives of all awake streams, and the shared queue, each once. */
    static Collection<TierUpload.Source> sources(Ports shard) {
        return distinct(Stream.concat(
                shard.streams().stream().flatMap(stream -> shard.sources(stream).stream()),
                shard.sharedQueue().stream()));
    }

    static Collection<TierUpload.Source> distinct(Stream<TierUpload.Source> sources) {
        return sources.collect(Collectors.toMap(
                        TierUpload.Source::id, source -> source, (one, same) -> one, LinkedHashMap::new))
                .values();
    }

    /** Presents the shard's streams to the uploader, as the archives that it copies. */
    private final class ShardSources implements TierUpload.Sources {
        @Override
        public Collection<TierUpload.Source> all() {
            return sources(shard);
        }

        @Override
        public TierUpload.Visit next() {
            List<TierUpload.Source> present = new ArrayList<>();
            List<StreamId> ended = new ArrayList<>();
            List<StreamId> idle = new ArrayList<>();
            for (LiveStream stream : shard.visit()) {
                if (stream.isDeleted()) {
                    ended.add(stream.id());
                } else if (stream.isIdle()) {
                    idle.add(stream.id());
                } else {
                    present.addAll(shard.sources(stream));
                    if (required && isUrgent(stream, safe)) {
                        urgentStreams.add(stream);
                    }
                }
            }
            queue().ifPresent(present::add);
            // false: this visit has only the changed streams, so an absent one isn't deleted.
            return new TierUpload.Visit(distinct(present.stream()), ended, idle, false);
        }

        @Override
        public Collection<TierUpload.Source> lacking() {
            return distinct(shard.idleFolders().entrySet().stream()
                    .filter(folder ->
                            !has(folder.getKey(), folder.getValue().watermark()) || shard.isPruned(folder.getKey()))
                    .flatMap(folder -> Stream.ofNullable(shard.wake(folder.getKey())))
                    .flatMap(stream -> shard.sources(stream).stream()));
        }

        @Override
        public Collection<TierUpload.Source> wakeIfPruned(StreamId folder) {
            LiveStream woken = shard.isPruned(folder) ? shard.wake(folder) : null;
            return woken == null ? List.of() : shard.sources(woken);
        }

        @Override
        public void checkHistory() throws IOException {
            String foreign = isSingle ? ForeignTier.whyRefused(store, data) : "";
            if (!foreign.isEmpty()) {
                throw new IOException("nothing is uploaded, because " + foreign);
            }
            try {
                if (isSingle && !shard.continuesQueue()) {
                    throw new IOException("nothing is uploaded, because " + TierStart.OLDER_COPY);
                }
            } catch (ArchiveException e) {
                throw new IOException(e.getMessage(), e);
            }
        }

        @Override
        public void buryInQueue(StreamId stream) throws IOException {
            try {
                shard.buryInQueue(stream);
            } catch (ArchiveException e) {
                throw new IOException(
                        "the shared queue can't note the deletion of " + stream + ": " + e.getMessage(), e);
            }
        }

        @Override
        public QueueComparison compareUnseen() {
            return shard.compareUnseen(safe);
        }

        @Override
        public void pruned(StreamId stream, long bytes) {
            shard.pruned(stream, bytes);
        }

        @Override
        public void eraseAgain(StreamId stream, Erasure inTier) {
            shard.eraseAgain(stream, inTier);
        }

        @Override
        public Optional<TierUpload.Source> queue() {
            return shard.sharedQueue();
        }
    }

    /** The tier's part in one stop of the shard. */
    public TierStop newStop() {
        return new TierStop(vertx, shard, tier, () -> uploadAll(true));
    }

    /**
     * Wraps a stream's local archive in a reader that gets older events from the tier.
     *
     * @param shown in a cluster, the highest watermark that clients may see. The next owner won't have this disk, so it
     *     could not show a higher one
     */
    public ArchiveReader over(ArchiveReader local, LiveStream stream, SafeMark shown) {
        return tier.over(local, stream.id(), stream.stripes(), () -> shown.of(stream.id()));
    }

    /**
     * The size of a stream's copy in the tier. The result also lists the oldest segments, as many as must be removed to
     * free {@code wantedBytes}.
     */
    public ArchiveSize size(StreamId stream, long wantedBytes) {
        return tier.size(stream, wantedBytes);
    }

    /** True if the tier is known to have a stream up to a position. Sends no request. */
    public boolean has(StreamId stream, Position through) {
        return tier.upload.has(stream, through);
    }

    public TierMetrics metrics() {
        return tier.metrics;
    }

    /** The position above which nothing is trimmed. */
    public SafeMark trimmable() {
        return required ? safe : SafeMark.NOT_NEEDED;
    }

    /**
     * The position up to which retention may remove files. Usually that is the safe mark. If events are pruned before
     * their upload, the tier's copy would get a hole, so it must begin anew and drop all its older events. That is
     * allowed only for a tier that isn't required, after a long failure ({@link #isGivenUp}).
     */
    public SafeMark prunable() {
        return stream -> required || !isGivenUp() ? tier.safe(stream) : Position.MAX;
    }

    /**
     * Like {@link #prunable}, for the files in a stream's folder. Readers may turn to the tier once such a file is
     * gone. So the files also stay until the uploader has read where the tier's copy begins.
     */
    public SafeMark prunableFiles() {
        return stream -> required || !isGivenUp() ? tier.readable(stream) : Position.MAX;
    }

    /**
     * True if retention should stop waiting for the tier: it is unreachable, for an hour or while the disk is failing.
     */
    private boolean isGivenUp() {
        return !metrics().isReached() && (clock.monotonicNs() - reachedNs > UNREACHABLE_NS || shard.isDiskFailing());
    }

    /** The position up to which archive files may leave the local disk. */
    public SafeMark removableLocally() {
        return tier::readable;
    }

    /** The warning for health; empty if all is well. */
    public String warning() {
        String warning = metrics().warning();
        if (required && (!metrics().isReached() || metrics().isLagging())) {
            warning += "; until the tier has them (tier.required), nothing newer is trimmed, and Redis fills up";
        }
        if (!warning.isEmpty() && !tier.upload.hasClaimed() && shard.awaitsClaim()) {
            warning += "; appends get 503 until the tier knows of this start";
        }
        StrayCopies known = strays;
        // Detect a data directory that was replaced by an older copy of itself. The tier then has an event that was
        // uploaded under this directory's id, but is newer than any id that the directory has reserved before this
        // start. "known" is null until the tier is listed.
        boolean isOlder = known != null && tier.newestAtStart().ms() >= Math.max(1, shard.earlierIdsBelowMs());
        return Stream.of(
                        lacking,
                        warning,
                        isOlder ? TierStart.OLDER_COPY : "",
                        known == null ? "" : known.warning(),
                        tier.segmentsWarning())
                .filter(one -> !one.isEmpty())
                .collect(Collectors.joining("; "));
    }

    /**
     * Runs one round: uploads the due streams, and then purges deleted ones. While Redis is nearly full or replicas are
     * missing, all streams of a required tier are due.
     */
    public Future<?> beat() {
        return upload().compose(done -> metrics().isReached() ? purge() : Future.<Void>succeededFuture());
    }

    /** True once the tier is listed. */
    public boolean isListed() {
        return tier.upload.hasClaimed();
    }

    /** True if one of the stream's current segments may have an erased payload. */
    public boolean isUnswept(StreamId stream, Erasure erasure) {
        return !tier.sweep.unswept(stream, erasure).isEmpty();
    }

    /**
     * Prunes or replaces the segments with erased payloads. Uploads run in between, and a segment that fails holds up
     * no other.
     */
    public Future<?> sweep(LiveStream stream, Erasure erasure) {
        return uploads.call(() -> {
                    tier.upload.uploadNow(shard.sources(stream));
                    return tier.sweep.unswept(stream.id(), erasure);
                })
                .compose(parts -> {
                    Future<?> all = Future.succeededFuture();
                    for (SegmentChain.Part part : parts) {
                        all = then(all, () -> replace(stream.id(), part, erasure));
                    }
                    return then(all, () -> {
                        tier.sweep.deleteReplaced(stream.id(), erasure);
                        return this;
                    });
                });
    }

    /** Runs a step also after a failure, unless the whole tier is unreachable. Fails with the first failure. */
    private Future<?> then(Future<?> before, Callable<?> step) {
        return before.transform(ended -> ended.failed() && !metrics().isReached()
                ? before.mapEmpty()
                : Future.join(before, uploads.call(step)).mapEmpty());
    }

    private TierSync replace(StreamId stream, SegmentChain.Part part, Erasure erasure) throws IOException {
        try {
            tier.sweep.replace(stream, part, erasure);
        } catch (SegmentCodec.Damaged e) {
            LOG.error("{} can't be swept: {}", part.object().name(), e.getMessage());
        }
        return this;
    }

    /** Uploads a stream's record for a client that waits for an erasure. */
    public Future<Void> uploadRecord(LiveStream stream) {
        return forClient("the events are erased", () -> {
            tier.upload.uploadRecord(shard.sources(stream));
            return this;
        });
    }

    /**
     * Runs an upload that a client's confirmation needs. Fails with a {@link Problem} unless it succeeds in time. A later
     * round then does the work.
     *
     * @param done the change that is in effect on this server
     */
    private Future<Void> forClient(String done, Callable<?> upload) {
        long sinceNs = clock.monotonicNs();
        Future<?> uploaded = uploads.call(() -> {
            // Requests that have ended must not pile up behind a tier that hangs.
            if (clock.monotonicNs() - sinceNs >= AWAITED_NS) {
                throw new IOException("it doesn't respond");
            }
            return upload.call();
        });
        return VertxContexts.timeout(uploaded, AWAITED_NS / 1_000_000)
                .<Void>mapEmpty()
                .recover(failure -> Future.failedFuture(notInTier(done).causedBy(failure)));
    }

    /** The error for a change that is in effect, but that a start from the tier would undo. */
    public static Problem notInTier(String done) {
        return Problem.unavailable(
                Problem.Stored.UNKNOWN, done + ", but object storage doesn't have that yet; send the request again");
    }

    /** Completes once each later owner of the shard will find a new stream in the tier. */
    public Future<Void> keepCreation(LiveStream stream) {
        return newStreams.add(stream);
    }

    /** True if the tier's shared queue has no payload any more that a compaction has removed from the disk. */
    public Future<Boolean> isQueueSwept() {
        return uploads.call(tier.upload::isQueueSwept);
    }

    /** Finds out if the tier has a tombstone that shows the deletion of a shard's stream. */
    public Future<Boolean> hasTombstone(StreamId stream) {
        return uploads.call(() -> tier.hasTombstone(stream));
    }

    /** Uploads all entries of the shared queue, or fails. */
    public Future<?> copyQueue() {
        return uploads.call(() -> {
            tier.upload.copyQueue();
            return this;
        });
    }

    /** Lists the tombstones for {@link dev.tidemark.catalog.RecentDeletions#addEarlier}. */
    public Future<List<Long>> deletedKeys() {
        return uploads.call(() -> tier.upload.deletedKeys());
    }

    /** Deletes a shard's tombstones that are older than {@code keptMs}, if a check of them is due. */
    public Future<?> sweepTombstones(long keptMs) {
        return !metrics().isReached()
                ? Future.succeededFuture()
                : uploads.call(() -> {
                    tier.upload.sweepTombstones(keptMs);
                    return this;
                });
    }

    /** True if the listed tier has events of a stream of this name that isn't known to be deleted. */
    public boolean hasUndeleted(StreamName name) {
        return tier.named(name).stream()
                .anyMatch(stream -> !isPurging(stream) && size(stream, 0).bytes() > 0);
    }

    public boolean isPurging(StreamId stream) {
        return deleted.containsKey(stream);
    }

    /**
     * Refuses a new stream while the tier lacks too many deletions. That bounds their memory,
     * and holds up no deletion.
     */
    public Future<Void> mayCreate(long deletionsMax) {
        return unburied.size() < deletionsMax
                ? Future.succeededFuture()
                : Future.failedFuture(Problem.unavailable(
                        Problem.Stored.NO,
                        "no stream can be created until object storage responds, because " + unburied.size()
                                + " deletions wait for it"));
    }

    /** Queues a deleted stream, which one of the next rounds purges. */
    public void purgeLater(StreamId stream, int stripes) {
        deleted.put(stream, stripes);
    }

    /**
     * Notes a deletion that the tier may lack.
     *
     * @param isOnlyInQueue true if the stream has no folder, so that the shared queue's copy takes its tombstone along
     */
    public void owesTombstone(StreamId stream, boolean isOnlyInQueue) {
        if (isOnlyInQueue) {
            queueDeletions.incrementAndGet();
        } else {
            unburied.add(stream);
        }
    }

    /**
     * Stores the tombstone of a deleted stream in the tier, so that the deletion survives a lost disk, or a Redis that
     * goes back. Completes after some seconds at the latest, and a later round retries.
     */
    public Future<Void> storeTombstone(StreamId stream) {
        unburied.add(stream);
        return VertxContexts.timeout(uploads.call(this::bury), RECORD_MS)
                .<Void>mapEmpty()
                .otherwiseEmpty();
    }

    /**
     * Completes when the tier has the deletions of all streams that have had a name. That includes older ones whose
     * folders were missing when the name was used again, because a start from the tier would serve them.
     */
    public Future<Void> awaitTombstones(StreamName name) {
        boolean isOwed = unburied().stream().anyMatch(stream -> stream.name().equals(name))
                || !formerStreams(name).isEmpty()
                || (uploadedQueueDeletions < queueDeletions.get()
                        && shard.sharedQueue().isPresent());
        return !isOwed
                ? Future.succeededFuture()
                : forClient("stream '" + name + "' is gone", () -> {
                    long deletions = queueDeletions.get();
                    tier.upload.uploadQueueDeletions();
                    uploadedQueueDeletions = deletions;
                    var unused = bury();
                    // The tier is listed by now.
                    unburied.addAll(formerStreams(name));
                    return bury();
                });
    }

    /** The tier's streams of a name that this shard lacks. An adopted stream's past may have another name here. */
    private List<StreamId> formerStreams(StreamName name) {
        return tier.named(name).stream()
                .filter(stream -> !stream.generation().isAdopted() && !shard.has(stream))
                .toList();
    }

    private List<StreamId> unburied() {
        synchronized (unburied) {
            return List.copyOf(unburied);
        }
    }

    /** One call serves all clients that were waiting in line. On the worker for uploads. */
    private TierSync bury() throws IOException {
        List<StreamId> owed = unburied();
        tier.upload.bury(owed);
        owed.forEach(unburied::remove);
        return this;
    }

    /**
     * Removes deleted streams from Redis and from the tier. The tombstone is removed last, so that the next server can
     * finish the job.
     */
    private Future<Void> purge() {
        List<StreamId> some = deleted.keySet().stream().limit(ROUND_PURGES_MAX).toList();
        if (some.isEmpty()) {
            return Future.succeededFuture();
        }
        return uploads.call(() -> {
                    List<StreamId> gone = tier.upload.remove(some);
                    some.forEach(unburied::remove);
                    return gone;
                })
                .compose(gone -> Future.join(gone.stream().map(this::forget).toList()))
                .mapEmpty();
    }

    private Future<Void> forget(StreamId stream) {
        return shard.forget(stream, deleted.getOrDefault(stream, 1)).onSuccess(dropped -> deleted.remove(stream));
    }

    /** Uploads what is due, once. */
    public Future<?> upload() {
        return uploads.call(() -> {
            tier.upload.runRound(required && shard.redisIsShort());
            tryStore();
            if (metrics().isReached()) {
                reachedNs = clock.monotonicNs();
                if (required) {
                    // Events that were folded early, for example because Redis has lost them, don't wait for
                    // tier.max_lag.
                    urgentStreams.removeIf(stream -> stream.isDeleted() || !isUrgent(stream, safe));
                    tier.upload.uploadNow(
                            distinct(urgentStreams.stream().flatMap(stream -> shard.sources(stream).stream())));
                }
                if (isSingle && tier.upload.hasClaimed()) {
                    findStrays();
                }
            }
            return this;
        });
    }

    private void findStrays() throws IOException {
        StrayCopies known = strays;
        if (known == null) {
            // Suspects are the streams that have a record in the tier, and are neither awake nor idle here.
            Set<StreamObjects> suspects = new HashSet<>(tier.recorded());
            sources(shard).forEach(source -> suspects.remove(StreamObjects.of(source.id())));
            shard.idleFolders().keySet().forEach(stream -> suspects.remove(StreamObjects.of(stream)));
            buryDeleted(suspects);
            known = new StrayCopies(store, data.archive(), suspects, clock);
            strays = known;
        }
        try {
            known.check();
        } catch (IOException e) {
            LOG.debug("the tier's other streams are looked at later: {}", e.getMessage());
        }
    }

    /** Buries the streams that this server has deleted while it ran without the tier, and takes them out of the set. */
    private void buryDeleted(Set<StreamObjects> suspects) throws IOException {
        Set<Generation> deletedHere = data.deletedAmong(suspects.stream()
                .flatMap(stream -> Stream.ofNullable(stream.generation()))
                .collect(Collectors.toSet()));
        for (StreamObjects stream : suspects.stream()
                .sorted(Comparator.comparing(StreamObjects::folder))
                .toList()) {
            StreamRecord record =
                    deletedHere.contains(stream.generation()) ? StrayCopies.recordIn(store, stream) : null;
            if (record != null
                    && !shard.has(record.id())
                    && !record.id().generation().isAdopted()) {
                unburied.add(record.id());
                suspects.remove(stream);
            }
        }
        var unused = bury();
    }

    /**
     * Makes the rounds test the bucket, until it supports all requests that the tier needs. A failed test only causes a
     * warning in log and health, because a server with a filled data directory can run without the tier. A tier in a
     * directory needs no test.
     */
    public void tryStoreWithBeats() {
        untried = url.directory() == null;
    }

    private void tryStore() {
        if (!untried || clock.monotonicNs() - probeAtNs < 0) {
            return;
        }
        try {
            String found = StoreProbe.of(store, data.id(), data.path()).warning();
            if (found.isEmpty()) {
                untried = false;
            } else if (!found.equals(lacking)) {
                LOG.warn("{}", found);
            }
            lacking = found;
        } catch (IOException unreachable) {
            LOG.debug("the store is tried later: {}", unreachable.getMessage());
        }
        probeAtNs = clock.monotonicNs() + PROBE_PAUSE_NS;
    }

    /** The streams with events that Redis has lost, and that the tier lacks. Only this disk may have them. */
    static Stream<? extends LiveStream> urgent(Ports shard, SafeMark safe) {
        return shard.streams().stream()
                .filter(stream ->
                        isUrgent(stream, safe) && stream.redisLacksThrough().isAfter(safe.of(stream.id())));
    }

    /**
     * True if the tier lacks events that the stream wants folded at once. A stream wants that if Redis has lost the
     * events, or if memory or Redis is short of room.
     */
    private static boolean isUrgent(LiveStream stream, SafeMark safe) {
        Position through = stream.foldSoonThrough();
        return !through.equals(Position.ZERO)
                && !stream.id().generation().isAdopted()
                && through.isAfter(safe.of(stream.id()));
    }

    /** True if Redis has lost events that the tier lacks, so that only this server may have them. Any thread. */
    public boolean hasUrgent() {
        return urgent(shard, safe).findAny().isPresent();
    }

    /** Fails if the last call didn't reach the tier. */
    public Future<Void> reached() {
        return metrics().isReached()
                ? Future.succeededFuture()
                : Future.failedFuture("the tier doesn't answer: " + warning());
    }

    /**
     * Uploads folded events for a waiting client. Fails with a {@link Problem} if the tier doesn't accept them in time.
     */
    public Future<Void> awaitUpload(LiveStream stream, Position through) {
        return awaitUpload(stream, through, clock.monotonicNs());
    }

    private Future<Void> awaitUpload(LiveStream stream, Position through, long sinceNs) {
        // "awaited": the client still waits. "kept": the tier has what the client waits for.
        BooleanSupplier awaited = () -> clock.monotonicNs() - sinceNs < AWAITED_NS && !stream.isDeleted();
        // The head of a new spread stream has no event yet. Its creation waits here all the same, because the head's
        // record must be in the tier before any other member. has() checks for the record too.
        BooleanSupplier kept = () -> Membership.NEW_HEAD.equals(stream.membership())
                ? has(stream.id(), through)
                : !safe.of(stream.id()).isBefore(through);
        return uploads.call(() -> {
                    // One upload serves all clients that were waiting in line.
                    if (!kept.getAsBoolean() && awaited.getAsBoolean()) {
                        tier.upload.uploadNow(shard.sources(stream));
                    }
                    return this;
                })
                .transform(tried -> {
                    if (kept.getAsBoolean()) {
                        return Future.succeededFuture();
                    }
                    if (stream.isDeleted()) {
                        return Future.failedFuture(
                                Problem.noStream(stream.name().owner()));
                    }
                    if (awaited.getAsBoolean() && stream.isOurs()) {
                        return vertx.timer(AWAITED_RETRY_MS).compose(passed -> awaitUpload(stream, through, sinceNs));
                    }
                    return Future.failedFuture(new Problem(
                            Problem.Kind.UNAVAILABLE,
                            "stream '" + stream.name() + "' can't be copied to object storage now"));
                });
    }

    /** Uploads nothing more, because another server does that from now on. */
    public void end() {
        tier.upload.stop();
    }

    /**
     * Uploads everything that is folded, and the tombstones.
     *
     * @param lastOwner true to delete all objects of deleted streams too, because there may be no next owner to do that
     */
    public Future<?> uploadAll(boolean lastOwner) {
        return uploads.call(() -> {
            tier.upload.finish();
            if (metrics().isReached()) {
                var unused = tier.upload.remove(List.copyOf(deleted.keySet()));
            }
            if (lastOwner) {
                tier.upload.finishDeleting();
            }
            return this;
        });
    }

    /** The workers for reads, which all shards share. */
    public static Workers readWorkers(Vertx vertx) {
        return Workers.of(TierStart.pool(vertx, "tidemark-tier-read", READ_WORKERS));
    }
}
