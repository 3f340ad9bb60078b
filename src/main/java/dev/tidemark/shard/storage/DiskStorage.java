package dev.tidemark.shard.storage;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.shared.QueueHost;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.catalog.Catalog;
import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.RecordStore;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.erase.ErasureTargets;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.fold.ArchiveStreamStore;
import dev.tidemark.fold.FoldMetrics;
import dev.tidemark.fold.FoldPorts;
import dev.tidemark.fold.FoldWorkers;
import dev.tidemark.fold.StreamStore;
import dev.tidemark.keeper.ArchivedState;
import dev.tidemark.keeper.Durability;
import dev.tidemark.keeper.JournalDirectory;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.livelog.ManagedLiveLog;
import dev.tidemark.livelog.process.AofScrubber;
import dev.tidemark.livelog.process.ChildRedis;
import dev.tidemark.read.audit.Audits;
import dev.tidemark.retention.IdleRound;
import dev.tidemark.retention.LifetimeRound;
import dev.tidemark.retention.RetentionVerticle;
import dev.tidemark.retention.TierRules;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.Workers;
import dev.tidemark.shard.BackgroundWork;
import dev.tidemark.shard.Departure;
import dev.tidemark.shard.state.OpenedState;
import dev.tidemark.spread.ArchiveCalls;
import dev.tidemark.stream.AdoptedKeyState;
import dev.tidemark.stream.Folds;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.tier.sync.TierSync;
import io.vertx.core.Future;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The storage of a shard that has a data directory: the fold, and the archives.
 * A direct stream's archive is its folder, and a young stream's ends in the shared queue. {@link #store} hides
 * that difference from the rest of the shard.
 *
 * <p>A {@link TierPart} copies the archives to a tier, and a {@link ClusterPart} prepares for a next owner. The
 * rules below say what each of them changes.
 * Several rules return a {@link SafeMark}: for each stream, a position above which events must be kept. Without a tier,
 * these marks set no limit.
 */
public final class DiskStorage implements Storage, TierPart.Host {

    private static final Logger LOG = LoggerFactory.getLogger(DiskStorage.class);
    private static final long AUDIT_BEAT_MS = 500;

    /** The inflated blocks of all shared queues may take the heap divided by this. */
    private static final int KEPT_BLOCKS_PART = 32;

    private static final long KEPT_BLOCKS_BYTES_MAX = 64 << 20;

    private final Dependencies dependencies;
    private final YoungQueue young;
    private final FoldWorkers fold;
    /** The records and archives in the streams' own folders. */
    private final ArchiveStreamStore folders;
    /** The records and archives of all streams, whether in {@link #folders} or in the shared queue. */
    private final StreamStore store;

    /**
     * Has the server's own Redis rewrite its append-only file, to remove deleted and erased events. Null if Redis is
     * external.
     */
    private final @Nullable AofScrubber scrubber;

    /** Null without a tier. */
    private final @Nullable TierPart tier;
    /** Null on a single server. A cluster always has a tier. */
    private final @Nullable ClusterPart cluster;

    // Null until attach is called.
    private volatile @Nullable StreamDirectory streams;
    private volatile @Nullable RetentionVerticle retention;

    /** True once {@link #beginWork} has run, so that the start has succeeded. */
    private volatile boolean hasRun;

    /** True if {@link #close} may record a clean stop: the start had succeeded, and the last fold has left nothing. */
    private final AtomicBoolean stopsInOrder = new AtomicBoolean();

    /** The storage of a single server, with a tier if its options name one. */
    public static DiskStorage ofServer(Dependencies dependencies) {
        return new DiskStorage(dependencies, null);
    }

    /**
     * The storage of a cluster's owner.
     *
     * @param epoch number of this owner
     * @param note this owner's URL and term, as text, which the next owner finds in the voucher
     */
    public static DiskStorage ofCluster(Dependencies dependencies, long epoch, String note) {
        return new DiskStorage(dependencies, new ClusterPart.Owner(epoch, note));
    }

    private DiskStorage(Dependencies dependencies, ClusterPart.@Nullable Owner owner) {
        this.dependencies = dependencies;
        OpenedState opened = dependencies.opened();
        ManagedLiveLog managed = dependencies.managed();
        CallerContext callers = CallerContext.of(dependencies.vertx());
        young = new YoungQueue(dependencies);
        FoldPorts ports = new FoldPorts(
                dependencies.keepers(),
                managed,
                managed,
                this::archive,
                dependencies.pressure(),
                stream -> rules().trimmable().of(stream),
                stream -> rules().prunable().of(stream),
                dependencies.clock());
        fold = FoldWorkers.over(ports, callers, foldLanes(), trims() / foldLanes());
        RecordedDeletions admin = new RecordedDeletions(managed, dependencies.ids());
        folders = new ArchiveStreamStore(
                opened.archive(), opened.records(), admin, fold, dependencies.ids()::creating, this::removed);
        store = new StreamStore(young.queue(), folders, admin, fold, this::leftRedis, callers);
        ChildRedis child = opened.live().child();
        scrubber =
                child == null ? null : child.newScrubbing(dependencies.options().eraseWithinMs());
        LocalDisk disk = new LocalDisk(
                dependencies,
                young,
                fold,
                folders,
                store,
                this::streams,
                this::mayTrim,
                this::foldRemaining,
                stopsInOrder);
        tier = dependencies.options().tier() == null ? null : new TierPart(disk, this);
        cluster = owner == null ? null : new ClusterPart(disk, Objects.requireNonNull(tier), owner);
    }

    /**
     * Number of the fold's lanes. A small fold mostly waits for the disk, so several lanes help even on one core. Each
     * may hold some slices, so a small heap has fewer.
     */
    private int foldLanes() {
        return Math.toIntExact(Math.max(2, Math.min(4, dependencies.machine().heapBytes() / (128 << 20))));
    }

    /**
     * Number of concurrent trims. It depends on the heap, because each trim ends by reading an entry, which may be
     * large.
     */
    private int trims() {
        return (int) Math.min(
                256,
                dependencies.machine().heapBytes()
                        / (8 << 20)
                        / dependencies.options().shards());
    }

    private StreamDirectory streams() {
        return Objects.requireNonNull(streams);
    }

    private RetentionVerticle retention() {
        return Objects.requireNonNull(retention);
    }

    // ---- the rules that a tier or a cluster changes

    /** Completes when folded events count as archived for clients. */
    private Future<Void> keepFolded(LiveStream stream, Position through) {
        return cluster == null ? Future.succeededFuture() : cluster.keepFolded(stream, through);
    }

    /** In a cluster, trims also wait for the stream's end in Redis. */
    @Override
    public void uploaded(KeeperStream stream) {
        if (cluster == null) {
            mayTrim(stream);
        } else {
            cluster.ends.copied(stream);
        }
    }

    /** Reports to fold and retention that more of a stream may be trimmed. */
    private void mayTrim(LiveStream stream) {
        fold.copySeam(stream);
        retention().copied(stream);
    }

    /** The position that uploads must have reached before a young stream becomes idle. */
    private SafeMark copied() {
        return tier == null ? SafeMark.NOT_NEEDED : tier.sync.trimmable();
    }

    /** The position up to which the shared queue and the journals may drop events. */
    private SafeMark prunable() {
        return tier == null ? SafeMark.NOT_NEEDED : tier.sync.prunable();
    }

    /** True if the tier has a folder up to a position, or if there is no tier. */
    private boolean tierHas(StreamId folder, Position through) {
        return tier == null || tier.sync.has(folder, through);
    }

    /** A reader of a folder that also has the older events from the tier. */
    private ArchiveReader withTier(LiveStream stream, ArchiveReader folder) {
        return tier == null ? folder : tier.sync.over(folder, stream, SafeMark.NOT_NEEDED);
    }

    /**
     * The data that an idle stream leaves in Redis. Other programs may read its keys in an external Redis, but the
     * layout of the server's own Redis is private.
     */
    private StreamKeys.Left leftInRedis(KeeperStream stream) {
        if (stream.name().isJournal()) {
            // An interim owner loads the groups from Redis.
            return cluster == null ? StreamKeys.Left.NOTHING : StreamKeys.Left.ENTRIES;
        }
        boolean keepsKeys = dependencies.opened().live().child() == null && !young.idlesWithoutKeys(stream.id());
        return keepsKeys ? StreamKeys.Left.KEYS : StreamKeys.Left.NOTHING;
    }

    /** Called before an idle stream leaves the registry. */
    private Future<Void> beforeIdle(KeeperStream stream) {
        return cluster == null ? Future.succeededFuture() : cluster.ends.writeBeforeIdle(stream);
    }

    /** Handles a deleted stream's tombstone on disk, once its live log and archive are gone. Blocking I/O. */
    private void settleTombstone(StreamId stream, int stripes) {
        if (cluster != null) {
            // Redis keeps the authoritative tombstone.
            cluster.holds.forget(stream);
            dependencies.opened().records().remove(stream);
        } else if (tier != null) {
            // The tombstone stays until the stream is removed from the tier, so that the next start can finish that.
            tier.sync.purgeLater(stream, stripes);
        } else {
            young.queue().changes().removeWithFolder(stream);
            dependencies.opened().records().remove(stream);
        }
    }

    @Override
    public Future<Void> dropTombstone(StreamId stream) {
        return cluster == null ? folders.dropTombstone(stream) : cluster.records.dropTombstone(stream);
    }

    /** Runs the folds of a stop. True if they have left nothing. */
    private Future<Boolean> foldLast(LastFold last, long timeoutMs) {
        if (tier != null) {
            return tier.foldLast(last, timeoutMs);
        }
        // A stream that this process never opened may have unfolded events from a killed one. These can stay in Redis
        // only if the stored acknowledgements would reveal their loss.
        return dependencies.ids().mayLackAcknowledgements()
                ? last.ofAllStreams(timeoutMs)
                : last.ofOpenStreams(timeoutMs);
    }

    // ---- ports

    @Override
    public ArchivedState archived() {
        return fold;
    }

    @Override
    public Durability durability() {
        Durability folded = stream -> Position.min(fold.status(stream).watermark(), copied().of(stream.id()));
        return tier == null
                ? folded
                : new Durability() {
                    @Override
                    public Position through(LiveStream stream) {
                        // An interim owner knows only the events that the stream's end in Redis covers.
                        return cluster == null ? folded.through(stream) : cluster.ends.trimmable(stream.id());
                    }

                    @Override
                    public boolean mayLoseNewStreams() {
                        var replicas = dependencies.liveLog().replicas();
                        return cluster == null ? replicas.mayLackWrites() : replicas.needWitness();
                    }

                    @Override
                    public Future<?> keepCreation(LiveStream stream) {
                        return Objects.requireNonNull(tier).sync.keepCreation(stream);
                    }
                };
    }

    @Override
    public TierRules rules() {
        return cluster != null ? cluster.rules : tier != null ? tier.rules : TierRules.NONE;
    }

    @Override
    public Optional<TierSync> tier() {
        return tier == null ? Optional.empty() : Optional.of(tier.sync);
    }

    @Override
    public RecordStore records() {
        if (cluster != null) {
            return cluster.records;
        }
        return tier == null
                ? store
                : new TierTombstoneRecords(store, tier.sync, young.queue().catalog()::hasTombstone);
    }

    @Override
    public AdoptedKeyState.Store keyStates() {
        return store;
    }

    @Override
    public Folds folds() {
        return fold;
    }

    @Override
    public FoldMetrics foldMetrics() {
        return fold.metrics;
    }

    @Override
    public ArchiveAppender archive(StreamId stream) {
        return store.archive(stream);
    }

    @Override
    public ArchiveReader reader(LiveStream stream) {
        return cluster == null ? withTier(stream, archive(stream.id())) : cluster.reader(stream);
    }

    @Override
    public Workers tierWorkers(Workers near) {
        return tier == null ? near : tier.sync.reads;
    }

    // ---- start

    @Override
    public void attach(Catalog catalog, StreamDirectory streams, RetentionVerticle retention) {
        this.streams = streams;
        this.retention = retention;
        StreamRecords.Listing listing = dependencies.opened().listing();
        Consumer<StreamRecord> found = record -> {
            CatalogEntry entry = catalog.entryFor(record);
            folders.found(entry);
            streams.found(entry);
        };
        listing.streams().forEach(found);
        AbsentStreams absent = new AbsentStreams(listing, dependencies.opened().archive(), found);
        if (absent.addNamed()) {
            streams.alsoFind(absent);
        }
        young.addTo(
                streams, new StreamKeys(dependencies.liveLog(), this::beforeIdle, this::leftInRedis), new ForQueue());
        if (tier != null) {
            tier.attach(catalog, streams);
        }
        if (cluster != null) {
            cluster.attach(catalog);
        }
    }

    @Override
    public void repeatErasuresWith(BiFunction<StreamId, Erasure, Future<Void>> repeat) {
        if (tier != null) {
            tier.repeatErasuresWith(repeat);
        }
    }

    @Override
    public Future<?> firstListing() {
        if (cluster != null) {
            return cluster.firstListing();
        }
        return tier == null ? Future.succeededFuture() : tier.firstListing();
    }

    @Override
    public Future<Void> deploy(Consumer<String> deployed) {
        return fold.deploy(dependencies.vertx(), deployed);
    }

    @Override
    public Runnable startIdling(LifetimeRound lives, EventLoop loop) {
        return young.startIdling(streams(), new ForIdling(), lives, loop);
    }

    @Override
    public void beginWork(Audits audits) {
        BackgroundWork work = dependencies.work();
        OpenedState opened = dependencies.opened();
        if (tier != null) {
            tier.beginWork(work);
        }
        work.every(AUDIT_BEAT_MS, "streams can't be audited", audits::tick);
        work.every(
                dependencies.options().keeperLimits().idleMs(),
                "the files of unused streams can't be closed",
                () -> work.onWorker(this::closeUnused));
        new ArchiveSurvey(dependencies, store, fold, retention()).begin(streams());
        if (scrubber != null) {
            work.every(BackgroundWork.OFTEN_MS, "deleted streams can't be removed from Redis's files", scrubber::poll);
        }
        for (StreamRecord deleted : opened.listing().unfinished()) {
            store.finish(deleted)
                    .onFailure(failure ->
                            LOG.error("the removal of {} isn't finished: {}", deleted.id(), failure.getMessage()));
        }
        JournalDirectory journals = new JournalDirectory(streams());
        work.every(
                BackgroundWork.SELDOM_MS,
                "the groups of deleted streams can't be removed",
                () -> work.awaited(deleteStrays(journals, opened.listing()::isUnreadable)));
        // The records of the start's listing aren't needed any more, so free their memory.
        opened.listing().forgetStreams();
        young.beginUpkeep(streams(), store, retention(), prunable());
        hasRun = true;
        if (cluster != null) {
            cluster.beginWork(work);
        }
    }

    /** Keeps the groups of a stream that the tier has, because its folder may just be missing here. */
    private Future<?> deleteStrays(JournalDirectory journals, Predicate<StreamName> mayReturn) {
        if (tier == null) {
            return journals.deleteStrays(mayReturn);
        }
        return tier.sync.isListed()
                ? journals.deleteStrays(mayReturn.or(tier.sync::hasUndeleted))
                : Future.succeededFuture();
    }

    private void closeUnused() {
        Archive archives = dependencies.opened().archive();
        archives.closeUnused();
        // Limit the cache of the queue's inflated blocks to this shard's share.
        young.queue()
                .keepBlocks(
                        Math.min(KEPT_BLOCKS_BYTES_MAX, dependencies.machine().heapBytes() / KEPT_BLOCKS_PART)
                                / dependencies.options().shards());
        // Drop the archive objects of idle streams, unless a cached tail still refers to them.
        if (young.queue().exists()) {
            archives.forgetClosed(stream -> young.queue().catalog().has(stream)
                    && !streams().isAwake(stream.name())
                    && !young.idle().hasTail(stream.name()));
        }
    }

    @Override
    public long sharedBytes() {
        SharedQueue queue = young.queue();
        long ofAwake = queue.catalog().folderBytes() == 0
                ? 0
                : streams().view().stream()
                        .mapToLong(stream -> queue.catalog().folderBytes(stream.id()))
                        .sum();
        // The queue's own bytes, plus the folders of young streams that are idle.
        return queue.upkeep().bytes() + Math.max(0, queue.catalog().folderBytes() - ofAwake);
    }

    // ---- while the shard runs

    @Override
    public Future<Void> awaitDurable(LiveStream stream, Position through) {
        // A stream becomes idle only when its events are durable. A fold would need Redis to find that out again.
        Position idleThrough = stream.standsInThrough();
        if (idleThrough != null && !idleThrough.isBefore(through)) {
            return Future.succeededFuture();
        }
        return fold.foldAll(stream)
                .compose(watermark ->
                        watermark.isBefore(through) ? awaitDurable(stream, through) : keepFolded(stream, through));
    }

    @Override
    public Future<Position> awaitAllDurable(LiveStream stream) {
        Position idleThrough = stream.standsInThrough();
        if (idleThrough != null && stream.isOurs()) {
            return Future.succeededFuture(idleThrough);
        }
        return fold.foldAll(stream).compose(folded -> keepFolded(stream, folded).map(folded));
    }

    @Override
    public Position durableThrough(LiveStream stream) {
        return Position.min(fold.status(stream).watermark(), prunable().of(stream.id()));
    }

    @Override
    public Future<Boolean> hold(LiveStream journal, Position first) {
        return cluster == null ? Future.succeededFuture(true) : cluster.holds.hold(journal, first);
    }

    @Override
    public Future<ArchiveCalls.Sizes> sizes(StreamId stream, long fileBytes, long segmentBytes) {
        return cluster == null
                ? Storage.super.sizes(stream, fileBytes, segmentBytes)
                : cluster.sizes(stream, fileBytes, segmentBytes);
    }

    @Override
    public ErasureTargets newTargets() {
        return new ShardErasureTargets(this, dependencies, store, scrubber);
    }

    /** Called once a deleted stream's live log and archive are gone. */
    private void removed(StreamId stream, int stripes) {
        leftRedis();
        dependencies.ids().removed(stream, stripes);
        settleTombstone(stream, stripes);
    }

    /** Reports that a deleted stream's keys are gone from Redis, whose append-only file still has the events. */
    private void leftRedis() {
        if (scrubber != null) {
            scrubber.deleted();
        }
    }

    /** The callbacks of the shared queue to this shard. */
    private final class ForQueue implements QueueHost {
        /**
         * Prepares a move of a stream's events to its folder. The result runs once the folder has the events: it
         * registers the folder, and reports it to the uploader.
         */
        @Override
        public Runnable beginMove(StreamId id) {
            KeeperStream stream = young.idle().beginMove(id);
            return () -> {
                folders.found(stream.entry);
                stream.changes.storageChanged();
            };
        }

        /**
         * True for an ordinary stream: it has one stripe and no window, and isn't a member, a collection or adopted.
         */
        @Override
        public boolean isPlain(StreamId id) {
            KeeperStream stream = streams().find(id);
            return stream != null
                    && !stream.isMerged()
                    && !stream.record().staysDirect()
                    && !id.generation().isAdopted()
                    && stream.settings().arrivesInOrder()
                    && !stream.snapshot(0).hasWindow();
        }

        /**
         * True if a direct stream may become young. The registry in Redis must list both the queue and the stream
         * first.
         */
        @Override
        public boolean mayEnter(StreamId id) {
            KeeperStream stream = streams().find(id);
            return stream != null && young.isRegistered() && young.idle().isRegistered(stream);
        }

        @Override
        public boolean isCopied(StreamId folder, Position through) {
            // A mark of MAX means that nothing waits for the tier.
            return tierHas(folder, through) || prunable().of(folder).equals(Position.MAX);
        }

        @Override
        public Position earliest(StreamId id, ArchiveReader folder) {
            KeeperStream stream = streams().find(id);
            return (stream == null ? folder : withTier(stream, folder)).earliest();
        }
    }

    /** The operations with which streams become idle. */
    private final class ForIdling implements IdleRound.Archives {
        @Override
        public boolean mayGoIdle(KeeperStream stream) {
            StreamId id = stream.id();
            SharedQueue queue = young.queue();
            // Only young streams can be idle. A direct stream must be able to become young first.
            boolean isDirect = !queue.catalog().has(id);
            if (isDirect && (!queue.writesPieces() || !stream.settings().arrivesInOrder())) {
                return false;
            }
            // A young stream's folder has its events up to the base. The stream stays awake until the tier has these.
            Position base = isDirect ? null : queue.catalog().base(id);
            if (base != null && !tierHas(id, base)) {
                return false;
            }
            if (stream.name().isJournal() || (!isDirect && young.idlesWithoutKeys(id))) {
                return true;
            }
            // A stream with metrics of its own stays awake. So does one with folded entries in Redis, unless too many
            // streams are awake.
            return dependencies.options().measured().stream()
                            .noneMatch(stream.name().value()::startsWith)
                    && (!hasFoldedEntries(stream) || young.idle().isCrowded());
        }

        private boolean hasFoldedEntries(KeeperStream stream) {
            // A confirmed end is an entry in Redis.
            return !fold.status(stream).firstLive().equals(Position.ZERO)
                    || (stream.wholeThrough() != null && stream.liveLogAtOpening() != null);
        }

        @Override
        public Future<Position> foldAll(LiveStream stream) {
            return fold.foldAll(stream);
        }

        @Override
        public Future<Void> prepare(LiveStream stream, Position lostThrough) {
            // Nothing may be written to the shared queue after the last upload of a stop.
            return dependencies.work().isStopping()
                    ? Future.failedFuture("the shard stops")
                    : dependencies
                            .work()
                            .awaited(store.prepareIdle(stream.id(), lostThrough))
                            .mapEmpty();
        }

        @Override
        public boolean isDurable(LiveStream stream) {
            return young.isDurable(stream.id(), copied());
        }

        @Override
        public Position watermark(LiveStream stream) {
            return archive(stream.id()).watermark();
        }

        @Override
        public void forget(LiveStream stream) {
            store.forget(stream);
        }
    }

    // ---- stop

    @Override
    public void endFolds() {
        fold.end();
    }

    @Override
    public void endUploads() {
        tier().ifPresent(TierSync::end);
    }

    @Override
    public Departure departure() {
        return cluster == null ? new Departure() {} : cluster;
    }

    @Override
    public Future<?> foldRemaining(long timeoutMs) {
        LastFold last = new LastFold(dependencies, streams().view(), fold, store);
        return last.quiet()
                .compose(quiet -> foldLast(last, timeoutMs))
                // If Redis was replaced by an older copy, unopened streams only seem to have no unfolded events.
                .compose(all -> all
                        ? dependencies.ids().isRedisOlder().map(older -> !older).otherwise(false)
                        : Future.succeededFuture(false))
                .onSuccess(all -> stopsInOrder.set(all && hasRun));
    }

    @Override
    public Future<?> close() {
        Future<?> closed = dependencies.vertx().executeBlocking(Executors.callable(() -> {
            dependencies.opened().archive().end();
            if (stopsInOrder.get()) {
                dependencies.ids().writeStop(streams().view());
            }
        }));
        return tier == null
                ? closed
                : closed.compose(written ->
                        tier.stop.leaveMark(dependencies.opened().data().reservation()));
    }
}
