package dev.tidemark.shard;

import dev.tidemark.adopt.sources.AdoptedSources;
import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.backend.Backend;
import dev.tidemark.backend.Health;
import dev.tidemark.catalog.Catalog;
import dev.tidemark.event.StoredFormat;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.fold.ArchiveStreamStore;
import dev.tidemark.fold.FoldPorts;
import dev.tidemark.fold.FoldWorkers;
import dev.tidemark.fold.StreamStore;
import dev.tidemark.group.Groups;
import dev.tidemark.group.delivery.ShardGroups;
import dev.tidemark.ingest.StreamIngest;
import dev.tidemark.keeper.AdoptedStreams;
import dev.tidemark.keeper.JournalDirectory;
import dev.tidemark.keeper.KeeperGroup;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.MemoryPool;
import dev.tidemark.keeper.RefusedFor;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.livelog.ManagedLiveLog;
import dev.tidemark.read.Reads;
import dev.tidemark.read.StreamReads;
import dev.tidemark.read.audit.Audits;
import dev.tidemark.remote.ShardReads;
import dev.tidemark.retention.LifeRound;
import dev.tidemark.retention.MemoryPressure;
import dev.tidemark.retention.RetentionVerticle;
import dev.tidemark.retention.TierRules;
import dev.tidemark.retention.Windows;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.StartSteps;
import dev.tidemark.runtime.VertxLoops;
import dev.tidemark.runtime.Workers;
import dev.tidemark.shard.interim.EndNotes;
import dev.tidemark.shard.interim.Interim;
import dev.tidemark.shard.interim.JournalHolds;
import dev.tidemark.shard.state.ShardState;
import dev.tidemark.shard.state.Succession;
import dev.tidemark.spread.ArchiveCalls;
import dev.tidemark.spread.MemberCalls;
import dev.tidemark.spread.SpreadPorts;
import dev.tidemark.spread.WriteCalls;
import dev.tidemark.stream.Appends;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.stream.Streams;
import dev.tidemark.tier.TierOwner;
import dev.tidemark.tier.sync.TierSync;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Owns a set of streams. A single server runs one shard, and a node of a cluster several. The constructor builds each part from those
 * above it, and {@link #start} starts them. Each step notes in {@link StartSteps} how it is undone, and that is the shard's stop. All that
 * must outlive the process goes through {@link ShardState}.
 *
 * <p>Some parts need one that comes later, and ask for it once a stream is used: keepers ask the fold what is archived, the fold asks the
 * store for archives, and the tier asks for both archives and streams.
 */
public final class Shard {
    /** The interfaces through which the nodes of a cluster call a shard; see {@link #serve}. */
    public static final List<Class<?>> CALLS =
            List.of(ShardReads.class, MemberCalls.class, ArchiveCalls.class, Groups.class, WriteCalls.class);

    final Archiving archiving = new Archiving(this);
    public final Retelling retelling = new Retelling(this);
    final Machine machine;
    final Vertx vertx;
    private final ShardOptions options;
    final ShardState state;
    final StartSteps steps;
    final Clock clock;
    final ShardIds ids;
    final LiveLog liveLog;

    final KeeperGroup keepers;
    final @Nullable TierSync tier;

    /** Null unless this is a cluster's shard with its archives. */
    final @Nullable EndNotes ends;

    /** Null unless this owner serves from Redis alone. It has no tier then. */
    public final @Nullable InterimParts interim;

    private final JournalHolds holds;
    private final SafeMark trimmable;
    final MemoryPressure pressure;
    final FoldWorkers fold;
    final YoungParts young;
    final ArchiveStreamStore folders;
    private final StreamStore store;
    private final SafeMark prunable;
    private final Context loop;
    private final AdoptedSources sources;
    private final Catalog catalog;
    final StreamDirectory streams;
    final RetentionVerticle retention;
    final StreamReads reads;
    private final Audits audits;
    final ShardJournals journals;
    final ShardGroups groups;
    private final LifeRound lives;
    final DiskWatch disk;
    private final BackgroundWork background;
    final LastFold lastFold;

    /**
     * Starts the streams that a state has. The shard then answers requests, and {@link #beginWork} starts what it does by itself.
     */
    public static Future<Shard> start(Machine machine, ShardOptions options, ShardState state, StartSteps steps) {
        return machine.vertx()
                .executeBlocking(() -> new ShardIds(machine, state, options.tier() != null, steps))
                .compose(steps::unlessStopping)
                .map(steps.next("starting the streams"))
                .compose(ids -> new Shard(machine, options, state, ids, steps).deploy());
    }

    private Shard(Machine machine, ShardOptions options, ShardState state, ShardIds ids, StartSteps steps) {
        this.machine = machine;
        vertx = machine.vertx();
        this.options = options;
        this.state = state;
        this.ids = ids;
        this.steps = steps;
        clock = machine.clock();
        MemoryPool memory = machine.memory();
        ShardState.Found found = state.found();
        CallerContext callers = CallerContext.of(vertx);
        liveLog = found.live().liveLog();
        young = new YoungParts(found, this::rests);
        Interim fromRedis = state.interim();
        interim = fromRedis == null ? null : new InterimParts(vertx, fromRedis);
        loop = ((VertxInternal) vertx).createEventLoopContext();
        options.blocks()
                .apply(
                        new BlockGate(machine, loop, state.formats()),
                        found.data().format() >= StoredFormat.BLOCKS,
                        found.archive(),
                        liveLog);
        ManagedLiveLog managed = new ManagedLiveLog(liveLog, this::adoptedArchived);
        keepers = new KeeperGroup(
                vertx,
                clock,
                options.keepers(),
                liveLog,
                fromRedis == null ? new AskFold(this) : fromRedis,
                ids.ids,
                options.keeperLimits(),
                memory);

        TierSync.Options ofTier = options.tier();
        TierRules rules = TierRules.NONE;
        holds = new JournalHolds(liveLog);
        if (ofTier == null || interim != null) {
            tier = null;
            ends = null;
        } else {
            tier = new TierSync(
                    vertx,
                    ofTier,
                    machine.store(ofTier.url()),
                    found.data(),
                    found.tierOwner(),
                    options.shards(),
                    new TierPorts(this),
                    clock);
            ends = state.epoch() == 0
                    ? null
                    : new EndNotes(liveLog.ends(), state.epoch(), new EndPorts(this, tier), callers);
            rules = new TierRules(
                    ends == null ? tier.trimmable() : holds.limit(ends::trimmable),
                    tier.prunableFiles(),
                    tier.leavable(),
                    ofTier.localMaxAgeMs());
        }
        trimmable = rules.trimmable();
        prunable = tier == null ? rules.prunable() : tier.prunable();

        pressure = new MemoryPressure(new Windows(), options.redis().memoryHighPercent(), clock, keepers::liveLogRoom);
        fold = FoldWorkers.over(
                new FoldPorts(keepers, managed, managed, this::archive, pressure, trimmable, rules.prunable(), clock),
                callers,
                foldLanes());
        folders = new ArchiveStreamStore(found.archive(), found.records(), managed, fold, ids::creating, this::removed);
        store = new StreamStore(young.queue(), folders, managed, fold, this::leftRedis, callers);
        sources = new AdoptedSources(
                vertx, options.adoption(), clock, stream -> archive(stream.id()).count());
        catalog = new Catalog(
                state.records(fromRedis == null ? store : fromRedis, young::whileOpen, tier),
                state.formats(),
                options.streams().defaults(),
                options.streams().rules(),
                ids.ids.lossMark(),
                clock,
                machine.random(),
                callers);
        streams = directory(callers);
        if (young.exist()) {
            Runnable leave = streams.shareHeap(memory);
            steps.undoBy(() -> {
                leave.run();
                return Future.succeededFuture();
            });
        }
        retention = new RetentionVerticle(
                streams,
                interim == null ? fold : interim,
                pressure,
                rules,
                liveLog.replicas()::areMissing,
                this::redisMemory,
                clock,
                options.foldMaxLagMs());
        reads = new ReadParts(this).reads(managed, sources::behind, options.tailTimeoutMs(), memory.clients);
        audits = new Audits(streams::view, reads, options.shards(), clock);
        journals = new ShardJournals(new ShardJournals.Ports(
                new JournalDirectory(streams),
                keepers,
                reads,
                archiving::archived,
                archiving::kept,
                ends == null ? (journal, first) -> Future.succeededFuture(true) : holds::hold,
                new VertxLoops(vertx),
                callers));
        groups = groups(memory, callers);
        lives = new LifeRound(
                streams.lifetimes,
                keepers,
                () -> !steps.areStopping() && keepers.trouble().isEmpty(),
                VertxLoops.of(loop),
                clock);
        disk = new DiskWatch(
                found.data().path(),
                found.data().archive(),
                found.archive().troubles(),
                found.live().appendOnlyFile(),
                () -> pressure.usage().usedBytes(),
                keepers::diskRoom,
                directory -> DiskWatch.Space.of(machine.disk(), directory));
        background = new BackgroundWork(
                vertx,
                found,
                streams.view(),
                store,
                fold,
                retention,
                options.eraseWithinMs(),
                clock,
                steps::areStopping);
        lastFold = new LastFold(
                vertx, found, streams.view(), keepers, fold, store, ids, tier == null ? null : tier.newStop(), clock);
    }

    /**
     * A small fold mostly waits for the disk, so several lanes help even on one core. A single server with a shared queue has more, because
     * all its lanes wait for one force. Each lane may hold some slices, so a small heap has fewer.
     */
    private int foldLanes() {
        long lanes = young.exist() && options.shards() == 1
                ? Math.min(16, machine.heapBytes() / (64 << 20))
                : Math.min(4, machine.heapBytes() / (128 << 20));
        return Math.toIntExact(Math.max(2, lanes));
    }

    private StreamDirectory directory(CallerContext callers) {
        ShardOptions.Streams rules = options.streams();
        StreamDirectory directory = new StreamDirectory(
                catalog,
                keepers,
                stream -> fold.foldAll(stream).compose(folded -> archiving.keep(stream, folded)),
                sources,
                rules.autoCreate(),
                rules.max(),
                rules.perMinuteMax(),
                clock,
                callers);
        StreamRecords.Listing listing = state.found().listing();
        listing.absent().forEach(state.found().archive()::isAbsent);
        Stream.concat(listing.streams().stream(), listing.absent().stream())
                .map(catalog::found)
                .forEach(entry -> {
                    folders.found(entry);
                    directory.found(entry);
                });
        young.addTo(directory, folders, ids);
        if (interim != null) {
            interim.interim.table.awake().forEach(record -> directory.found(catalog.found(record)));
            young.addTo(directory, interim.interim.table, ids);
        }
        return directory;
    }

    private ShardGroups groups(MemoryPool memory, CallerContext callers) {
        List<EventLoop> loops = Stream.generate(() -> VertxLoops.of(((VertxInternal) vertx).createEventLoopContext()))
                .limit(options.keepers())
                .toList();
        ShardGroups all = new ShardGroups(journals, loops, callers, clock, memory.clients, memory.groupCounts);
        steps.undoBy(() -> {
            all.stop();
            return Future.succeededFuture();
        });
        streams.watch(stream -> all.changed(stream.name().owner()));
        return all;
    }

    // ---- start and stop

    private Future<Shard> deploy() {
        Consumer<String> deployed = verticle -> steps.undoBy(() -> vertx.undeploy(verticle));
        AdoptedSources.Ports adoption = new AdoptedSources.Ports(
                streams, new AdoptedStreams(keepers, streams, catalog, store), reads, trimmable, options.data());
        steps.undoBy(lastFold::writeDown);
        steps.undoBy(keepers::stop);
        return fold.deploy(vertx, deployed)
                .compose(running -> keepers.start())
                .compose(running -> vertx.deployVerticle(retention, new DeploymentOptions()))
                .onSuccess(deployed::accept)
                .compose(running -> sources.deploy(adoption, deployed))
                .compose(running -> background.watchDisk(disk))
                .compose(looked -> tier == null ? Future.succeededFuture() : state.firstLook(tier))
                .map(this);
    }

    /** Begins the work that no client asks for: audits, uploads, the ends of streams, and the folds of what a killed process has left. */
    public void beginWork() {
        long idleMs = options.keeperLimits().idleMs();
        Runnable endRest = young.beginRest(
                new YoungParts.Around(
                        streams, keepers, fold, store, tier == null ? SafeMark.NOT_NEEDED : tier.trimmable(), lives),
                idleMs,
                VertxLoops.of(loop),
                clock);
        steps.undoBy(() -> {
            endRest.run();
            lives.stop();
            return background.ended();
        });
        if (interim == null) {
            background.start(audits, tier, idleMs);
            background.sweep(new JournalDirectory(streams));
            background.tend(young, prunable, disk, state.formats());
        } else {
            background.keep(retelling);
        }
        if (ends != null) {
            streams.watch(ends::changed);
            background.keep(ends);
        }
        lastFold.shardHasRun();
        streams.watch(lives::changed);
        streams.view().forEach(lives::changed);
    }

    /** Ends all subscriptions, reads and takes. */
    public void endReads() {
        Optional.ofNullable(interim).ifPresent(InterimParts::release);
        reads.stop();
        groups.stop();
    }

    /** Uploads nothing more, because the next owner does that. */
    public void endUploads() {
        Optional.ofNullable(tier).ifPresent(TierSync::end);
    }

    /**
     * Folds everything and copies it to the tier, for a stop after which no other owner goes on. No more appends may come.
     *
     * @param timeoutMs longest time for the folds and uploads
     */
    public Future<?> foldRest(long timeoutMs) {
        return sources.stop().transform(stopped -> lastFold.run(timeoutMs));
    }

    /** The steps for a stop after which another owner goes on. */
    public HandOver handOver() {
        return new HandOver(new HandOverParts(vertx, state.found(), streams.view(), keepers, fold, tier, ids));
    }

    /** The steps for the stop of a cluster's shard that no other node takes. */
    public LastOwner lastOwner() {
        return new LastOwner(this);
    }

    /** True if a cluster's shard has lost its prefix or its tier for good. Any thread. */
    public boolean isFenced() {
        TierOwner owner = state.found().tierOwner();
        return owner == null ? liveLog.isFenced() : Succession.isFenced(liveLog.isFenced(), owner);
    }

    // ---- for the process

    /** The parts that answer requests. */
    public Backend backend(Health health) {
        return backend(health, streams, keepers);
    }

    Backend backend(Health health, Streams directory, Appends appends) {
        // Half of the cores are left for the event loops.
        Workers parsing =
                Workers.of(vertx.createSharedWorkerExecutor("tidemark-parse", Math.max(1, machine.cores() / 2)));
        StreamIngest ingest = new StreamIngest(
                directory, appends, archiving::archived, options.limits(), parsing, new VertxLoops(vertx));
        return new Backend(ingest, reads, archiving::foldNow, groups, health);
    }

    /** The parts of a cluster's shard that answer requests, and an implementation of each of {@link #CALLS}. */
    public record InCluster(Backend backend, Map<Class<?>, Object> calls) {}

    /**
     * Takes the place of {@link #backend} in a cluster. Called once.
     *
     * @param ofNode reads the streams of all shards
     */
    public InCluster serve(int number, SpreadPorts cluster, Reads ofNode, Health health) {
        return new ClusterParts(this).serve(number, cluster, ofNode, health);
    }

    public Streams streams() {
        return streams;
    }

    public ShardFigures figures() {
        ShardState.Found found = state.found();
        return new ShardFigures(
                streams,
                keepers,
                ids.ids,
                found.live(),
                pressure,
                fold,
                retention,
                found.archive(),
                disk,
                reads,
                audits,
                groups,
                sources,
                tier,
                young::idleCount,
                young.queue()::bytes,
                () -> interim == null ? "" : interim.warning());
    }

    /** The archive of a stream. */
    public ArchiveAppender archive(StreamId stream) {
        if (interim != null) {
            throw Interim.needsTier(stream.name());
        }
        return store.archive(stream);
    }

    // ---- for parts that need later ones

    private void removed(StreamId stream, int stripes) {
        leftRedis();
        ids.removed(stream, stripes);
        holds.forget(stream);
        state.removed(stream, stripes, tier);
    }

    private Future<Void> rests(KeeperStream stream) {
        return ends == null ? Future.succeededFuture() : ends.rest(stream);
    }

    void mayTrim(LiveStream stream) {
        fold.copySeam(stream);
        retention.copied(stream);
    }

    private void leftRedis() {
        background.streamRemoved();
    }

    /** The stream of this incarnation; null if it is deleted. */
    @Nullable
    KeeperStream find(StreamId id) {
        KeeperStream stream = streams.find(id.name());
        return stream != null && stream.id().equals(id) ? stream : null;
    }

    private void adoptedArchived(StreamId id, Position watermark) {
        LiveStream stream = find(id);
        if (stream != null) {
            sources.archived(stream, watermark);
        }
    }

    private Future<MemoryPressure.Usage> redisMemory() {
        return liveLog.memory()
                .map(redis -> new MemoryPressure.Usage(
                        redis.usedMemory(), redis.maxmemory(), keepers.counters.refused(RefusedFor.REDIS_MEMORY)));
    }
}
