package dev.tidemark.shard;

import dev.tidemark.adopt.sources.AdoptedSources;
import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.backend.Backend;
import dev.tidemark.backend.Health;
import dev.tidemark.catalog.Catalog;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.collect.CollectPorts;
import dev.tidemark.collect.CollectedReads;
import dev.tidemark.collect.ShardCollections;
import dev.tidemark.erase.AgeEraser;
import dev.tidemark.erase.EraseCalls;
import dev.tidemark.erase.ErasePorts;
import dev.tidemark.erase.ErasureRecorder;
import dev.tidemark.erase.Erasures;
import dev.tidemark.erase.LateLimit;
import dev.tidemark.erase.ReturnedPayloads;
import dev.tidemark.erase.Sweeper;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.FileBounds;
import dev.tidemark.group.Groups;
import dev.tidemark.group.delivery.ShardGroups;
import dev.tidemark.ingest.ManyAppends;
import dev.tidemark.ingest.StreamIngest;
import dev.tidemark.keeper.AdoptedStreams;
import dev.tidemark.keeper.KeeperGroup;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.MemberDirectory;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.keeper.memory.MemoryPool;
import dev.tidemark.keeper.memory.RefusalReason;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.livelog.ManagedLiveLog;
import dev.tidemark.read.ManyStreamPorts;
import dev.tidemark.read.Reads;
import dev.tidemark.read.StreamReads;
import dev.tidemark.read.audit.Audits;
import dev.tidemark.remote.LocalReads;
import dev.tidemark.remote.ShardReads;
import dev.tidemark.remote.Shards;
import dev.tidemark.retention.FoldRequests;
import dev.tidemark.retention.LifetimeRound;
import dev.tidemark.retention.MemoryPressure;
import dev.tidemark.retention.RetentionVerticle;
import dev.tidemark.retention.Windows;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.RemovalLog;
import dev.tidemark.runtime.StartSteps;
import dev.tidemark.runtime.VertxContexts;
import dev.tidemark.runtime.VertxLoops;
import dev.tidemark.runtime.Workers;
import dev.tidemark.shard.state.OpenedState;
import dev.tidemark.shard.state.ShardState;
import dev.tidemark.shard.state.Succession;
import dev.tidemark.shard.storage.Storage;
import dev.tidemark.spread.ArchiveCalls;
import dev.tidemark.spread.LocalArchives;
import dev.tidemark.spread.LocalWrites;
import dev.tidemark.spread.MemberCalls;
import dev.tidemark.spread.MemberShard;
import dev.tidemark.spread.SpreadPorts;
import dev.tidemark.spread.SpreadPruning;
import dev.tidemark.spread.WriteCalls;
import dev.tidemark.stream.Appends;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.RenewalErrors;
import dev.tidemark.stream.StreamEdits;
import dev.tidemark.stream.Streams;
import dev.tidemark.tier.TierOwner;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Owns a set of streams, and wires the parts that serve them. A single server runs one shard, and a node of a cluster
 * several. The constructor builds each part from the earlier ones, and {@link #start} starts them. Each step registers
 * in {@link StartSteps} how it is undone, and the shard stops by undoing the steps.
 *
 * <p>Servers, nodes and the simulation all start this class. They differ in the {@link Machine}, and in the
 * {@link ShardState}, which chooses the {@link Storage}.
 *
 * <p>Three terms of a cluster recur here. An <i>interim owner</i> serves a shard from Redis alone, while the archives
 * are fetched from the tier. An owner's <i>claim</i> names it as the only writer, in Redis and in the tier; an owner
 * that has lost either is <i>fenced</i>, and must stop. A <i>stripe's fence</i> is something else: after a broken
 * connection, the keeper raises the last id of the stripe's Redis key, so that Redis refuses late appends. If Redis has
 * lost events, the form of that id shows the loss to the next owner.
 */
public final class Shard {
    /** The interfaces through which the nodes of a cluster call a shard; see {@link #serve}. */
    public static final List<Class<?>> CALLS = List.of(
            ShardReads.class, MemberCalls.class, ArchiveCalls.class, Groups.class, WriteCalls.class, EraseCalls.class);

    private final Machine machine;
    private final Vertx vertx;
    private final Clock clock;
    private final ShardOptions options;
    private final OpenedState opened;
    private final StartSteps steps;

    /** Recovers and stores the id reservation, which is {@code ids.ids}. */
    private final ShardIds ids;

    /** Logs the events and streams that retention and lifetimes remove. */
    private final RemovalLog removals;

    private final LiveLog liveLog;

    /** An event loop of this shard, on which lifetimes, idling and collections run. */
    private final Context loop;

    private final KeeperGroup keepers;
    private final MemoryPressure pressure;
    private final DiskWatch disk;

    /** Runs periodic jobs. The text in each call of {@code every} is the message for the log if that job fails. */
    private final BackgroundWork work;

    private final Storage storage;
    /**
     * True if the preparation of a hand-over has failed. Redis may then have lost events without any sign of that for
     * the next owner. So the hand-over records no clean stop, and the next owner starts as after a kill.
     */
    private volatile boolean mayHideLoss;

    /** Reads the Redis keys of adopted streams. */
    private final AdoptedSources sources;

    private final Catalog catalog;
    private final StreamDirectory streams;
    private final RetentionVerticle retention;
    private final StreamReads reads;
    private final Audits audits;
    private final ShardJournals journals;
    private final ShardGroups groups;
    /** Finishes or deletes the streams whose lifetime is over. */
    private final LifetimeRound lives;

    private final ShardCollections collections;
    private final Sweeper sweeper;
    private final ErasureRecorder recorder;
    private final AgeEraser ageEraser;
    private final ReturnedPayloads returned;

    /**
     * Starts a shard with the streams of {@code state}. The shard then serves requests; {@link #beginWork} starts its
     * background work.
     */
    public static Future<Shard> start(Machine machine, ShardOptions options, ShardState state, StartSteps steps) {
        return machine.vertx()
                .executeBlocking(() -> new ShardIds(machine, state.opened(), state, options, steps))
                .compose(ShardIds::begin)
                .compose(steps::unlessStopping)
                .map(steps.next("starting the streams"))
                .compose(ids -> new Shard(machine, options, state, ids, steps).deploy());
    }

    private Shard(Machine machine, ShardOptions options, ShardState state, ShardIds ids, StartSteps steps) {
        this.machine = machine;
        vertx = machine.vertx();
        this.options = options;
        this.ids = ids;
        this.steps = steps;
        clock = ids.retentionClock;
        removals = new RemovalLog(clock);
        MemoryPool memory = machine.memory();
        opened = state.opened();
        CallerContext callers = CallerContext.of(vertx);
        liveLog = opened.live().liveLog();
        loop = VertxContexts.create(vertx);
        // First the parts that write: keepers, the watches of Redis's memory and of the disk, and the storage.
        liveLog.pack(options.packing());
        // The live log as the fold and readers see it. For an adopted stream it looks empty, and only passes each new
        // watermark on.
        ManagedLiveLog managed = new ManagedLiveLog(liveLog, this::adoptedArchived);
        keepers = new KeeperGroup(vertx, clock, options.keepers(), liveLog, ids.ids, options.keeperLimits(), memory);

        pressure = new MemoryPressure(
                new Windows(),
                options.redis().memoryHighPercent(),
                options.archivedBytesMax(),
                clock,
                keepers::liveLogRoom);
        disk = new DiskWatch(
                opened.data().path(),
                opened.data().archive(),
                opened.archive().faults(),
                opened.live().appendOnlyFile(),
                () -> pressure.usage().usedBytes(),
                keepers::diskRoom,
                directory -> DiskWatch.Space.of(machine.disk(), directory));
        work = new BackgroundWork(vertx, steps::areStopping);

        storage = state.storage(new Storage.Dependencies(
                machine, options, opened, ids, keepers, managed, pressure, disk, work, removals));
        sources = new AdoptedSources(
                vertx, options.adoption(), clock, stream -> archive(stream.id()).count());
        // lossMark() identifies the newest suspected loss of events. New streams store that number, to show that they
        // were created after the loss, and need no gap for it.
        catalog = new Catalog(
                storage.records(),
                options.streams().defaults(),
                options.streams().rules(),
                ids.ids.lossMark(),
                clock,
                machine.random(),
                callers);
        state.addDeletionsTo(catalog.deletions);
        opened.listing()
                .unfinished()
                .forEach(stream -> catalog.deletions.add(stream.id().name(), null));
        ShardOptions.Streams rules = options.streams();
        streams = new StreamDirectory(
                catalog,
                keepers,
                storage::awaitAllDurable,
                sources,
                rules.autoCreate(),
                rules.max(opened.young().queue().options().bytesMax() > 0),
                rules.perMinuteMax(),
                clock,
                callers);
        streams.lifetimes.logTo(removals);
        opened.archive().watchPruning(this::pruned);
        opened.archive().boundFilesBy(this::fileBounds);
        retention = new RetentionVerticle(
                streams,
                storage.folds(),
                pressure,
                storage.rules(),
                this::eraseOverdue,
                liveLog.replicas()::areMissing,
                this::redisMemory,
                clock,
                options.foldMaxLagMs(),
                machine.visitsMax());
        storage.attach(catalog, streams, retention);
        // young().own() lists the records of the shared queue itself, which is stored like two hidden streams. The list
        // is empty unless the shard has such a queue, or may get one. With a queue, the heap limits the number of
        // streams, and all shards of the process share that limit.
        if (!opened.young().own().isEmpty()) {
            Runnable leave = streams.shareHeap(memory);
            steps.undoBy(() -> {
                leave.run();
                return Future.succeededFuture();
            });
        }

        // Then the parts that build on the streams: reads, groups, collections, erasure and lifetimes.
        reads = reads(managed);
        streams.awaitBeforeDeletions(reads.followers);
        streams.watch(reads::changed);
        audits = new Audits(streams::view, reads, options.shards(), clock);
        journals = new ShardJournals(vertx, streams, keepers, reads, storage);
        groups = groups(memory, callers);
        collections = collections(callers);
        ErasePorts erasing = new ErasePorts(
                streams,
                reads,
                managed,
                storage::awaitDurable,
                storage.newTargets(),
                options.eraseWithinMs(),
                steps::areStopping,
                new VertxLoops(vertx),
                clock);
        sweeper = new Sweeper(erasing);
        // If an event of a collection is erased, its payload can no longer show which source event it copied. proofOf
        // extracts that source's cursor, so that the erasure's record keeps it.
        recorder = new ErasureRecorder(erasing, sweeper, ShardCollections::proofOf);
        storage.repeatErasuresWith(recorder::repeat);
        streams.listBlanksWith(recorder::listImported);
        ageEraser = new AgeEraser(erasing, recorder, removals);
        returned = new ReturnedPayloads(erasing, recorder);
        lives = new LifetimeRound(
                streams.lifetimes,
                keepers,
                () -> !steps.areStopping() && keepers.trouble().isEmpty(),
                VertxLoops.of(loop),
                clock);
    }

    /** The bounds of a stream's long files. */
    private FileBounds fileBounds(StreamId id) {
        KeeperStream stream = streams.find(id);
        return stream == null ? FileBounds.DAILY : FileBounds.of(options.fileBytes(), id, stream.settings());
    }

    /**
     * Logs events that retention has pruned. Files are also removed because their events are erased, or because they
     * move to the tier; those aren't meant here.
     */
    private void pruned(StreamId id, Position through, long events) {
        KeeperStream stream = streams.find(id);
        if (stream != null
                && stream.settings().prunesArchive()
                && through.isAfter(stream.erasure().through())) {
            removals.add(
                    options.tier() == null ? RemovalLog.Kind.PRUNED : RemovalLog.Kind.PRUNED_LOCALLY,
                    id.name(),
                    events);
        }
    }

    /**
     * Erases the expired events of a stream's oldest long file, which can't be pruned while it has newer ones. Returns
     * the time of the next check.
     */
    private Future<Long> eraseOverdue(LiveStream stream) {
        if (interim().isPresent()) {
            return Future.succeededFuture(Long.MAX_VALUE);
        }
        return vertx.executeBlocking(() -> storage.archive(stream.id()).oldestLongFile(), false)
                .map(file -> {
                    // A long file holds several days. If archive_max_age was set after the file was written, its first
                    // days may be too old while its last ones aren't. LateLimit computes up to where events are
                    // overdue, and when more will be. The file's unerased part begins at its first day, or after the
                    // erased history if that is later.
                    LateLimit late = file == null
                            ? LateLimit.NONE
                            : LateLimit.of(
                                    fileBounds(stream.id()),
                                    Math.max(
                                            file.firstDayMs(),
                                            stream.erasure().horizon().next().ms()),
                                    file.last().ms(),
                                    stream.settings().archiveMaxAgeMs(),
                                    clock.retentionMs());
                    Optional.ofNullable(streams.find(stream.id())).ifPresent(same -> ageEraser.erase(same, late));
                    return late.nextMs();
                });
    }

    private StreamReads reads(ManagedLiveLog managed) {
        Workers workers = ReadPools.reads(vertx);
        StreamReads.Ports ports = new StreamReads.Ports(
                streams,
                storage::reader,
                managed,
                workers,
                storage.tierWorkers(workers),
                ReadPools.searches(machine),
                keepers,
                options.tailTimeoutMs(),
                new VertxLoops(vertx),
                storage.folds()::status,
                sources::behind,
                clock);
        return new StreamReads(ports, machine.limits(), machine.memory().clients);
    }

    private ShardGroups groups(MemoryPool memory, CallerContext callers) {
        List<EventLoop> loops = Stream.generate(() -> VertxLoops.of(VertxContexts.create(vertx)))
                .limit(options.keepers())
                .toList();
        ShardGroups all = new ShardGroups(journals, loops, callers, clock, memory.clients, memory.groupCounts);
        steps.undoBy(() -> {
            all.stop();
            return Future.succeededFuture();
        });
        // owner() maps a journal's name to its stream, so a change of either one reaches the stream's groups.
        streams.watch(stream -> all.changed(stream.name().owner()));
        if (!opened.young().own().isEmpty()) {
            // The shard has a shared queue, or may get one, so streams can become idle. Groups may keep a summary of an
            // idle stream without loading it. That summary is dropped once the stream or its journal wakes.
            streams.watchStorage(stream -> {
                if (!stream.isIdle()) {
                    all.unloaded.remove(stream.name().owner());
                }
            });
        }
        return all;
    }

    private ShardCollections collections(CallerContext callers) {
        CollectPorts ports = new CollectPorts(
                streams,
                reads,
                storage::awaitAllDurable,
                storage::durableThrough,
                disk::failure,
                !opened.listing().bad().isEmpty(),
                options.limits().eventBytesMax(),
                machine.waitingSourcesMax(),
                machine.memory().clients,
                VertxLoops.of(loop),
                clock);
        ShardCollections all = new ShardCollections(ports, keepers, options.shards(), callers);
        steps.undoBy(() -> {
            all.stop();
            return Future.succeededFuture();
        });
        return all;
    }

    // ---- start and stop

    /** Starts the parts, and registers in {@link #steps} how each is stopped. */
    private Future<Shard> deploy() {
        Consumer<String> deployed = verticle -> steps.undoBy(() -> vertx.undeploy(verticle));
        AdoptedSources.Ports adoption = new AdoptedSources.Ports(
                streams,
                new AdoptedStreams(keepers, streams, catalog, storage.keyStates()),
                reads,
                storage.rules().trimmable(),
                options.data());
        steps.undoBy(() -> {
            removals.flush();
            return Future.succeededFuture();
        });
        steps.undoBy(storage::close);
        steps.undoBy(keepers::stop);
        Workers keyReaders = storage.tierWorkers(ReadPools.reads(vertx));
        return storage.deploy(deployed)
                .compose(running -> keepers.start(
                        storage.archived(), new ArchivedKeyScan(storage::reader, keyReaders), storage.durability()))
                .compose(running -> vertx.deployVerticle(retention, new DeploymentOptions()))
                .onSuccess(deployed::accept)
                .compose(running -> sources.deploy(adoption, deployed))
                .compose(running -> work.every(
                        BackgroundWork.OFTEN_MS, "the disk can't be looked at", () -> work.onWorker(this::checkDisk)))
                .compose(checked -> storage.firstListing())
                .compose(checked -> ids.firstReservation())
                .map(this);
    }

    /**
     * Starts the background work: audits, uploads, finishes and expiries, and the folds of events that a killed process
     * has left in Redis.
     */
    public void beginWork() {
        // The text in each call of every() is the message for the log if the job fails.
        work.every(BackgroundWork.OFTEN_MS, "the time of retention can't be noted", () -> {
            ids.retentionClock.tick();
            // Store now and then that the shard still runs. The next start compares that time with its clock, to notice
            // a long pause or a wrong clock before retention removes events.
            ids.noteRun();
            removals.tick();
            return Future.succeededFuture();
        });
        Runnable endIdling = storage.startIdling(lives, VertxLoops.of(loop));
        steps.undoBy(() -> {
            endIdling.run();
            lives.stop();
            return work.ended();
        });
        if (interim().isEmpty()) {
            beginErasing();
        }
        storage.beginWork(audits);
        ids.beginWork(work, this::isCutOff);
        work.every(
                options.keeperLimits().idleMs(),
                "unused groups stay in memory",
                () -> work.onWorker(groups::unloadIdle));
        work.every(
                ShardGroups.LOSS_CHECK_MS,
                "health may lack the losses of groups",
                () -> work.onWorker(groups::findLosses));
        // With several shards, serve() begins the collections, once it has wired their appends.
        if (options.shards() == 1) {
            collections.begin(interim().isPresent());
        }
        streams.watch(lives::changed);
        streams.view().forEach(lives::changed);
    }

    private void beginErasing() {
        Consumer<KeeperStream> changed = stream -> {
            sweeper.changed(stream);
            ageEraser.changed(stream);
        };
        streams.watch(changed);
        streams.watchStorage(changed);
        // A cluster's owner begins with a new directory, into which nobody has put a file.
        Consumer<StreamRecord> found =
                opened.tierOwner() == null && interim().isEmpty() ? returned::found : record -> {};
        streams.view().forEach(stream -> found.accept(stream.record()));
        streams.watchYoung(found.andThen(sweeper::track));
        work.every(BackgroundWork.OFTEN_MS, "files can't be searched for erased events", returned::tick);
        sweeper.periodicJobs().forEach(job -> work.every(BackgroundWork.OFTEN_MS, "erased events can't be swept", job));
        work.every(BackgroundWork.OFTEN_MS, "old events can't be erased", ageEraser::tick);
    }

    /** Ends all subscriptions, reads and takes. */
    public void endReads() {
        interim().ifPresent(TierWait::release);
        reads.stop();
        collections.stop();
        groups.stop();
    }

    /** Stops the appends of collections. Call it before the last folds. */
    public void endCopying() {
        collections.stop();
    }

    /** Stops the uploads, because the next owner continues them. */
    public void endUploads() {
        storage.endUploads();
    }

    /**
     * Folds everything and copies it to the tier, for a stop without a next owner. No append may follow.
     *
     * @param timeoutMs longest time for the folds and uploads
     */
    public Future<?> foldRest(long timeoutMs) {
        endCopying();
        return sources.stop()
                .transform(stopped -> storage.foldRemaining(timeoutMs))
                .eventually(this::awaitOrdinaryFences);
    }

    /**
     * Prepares an orderly hand-over; see {@link Departure#beforeHandOver}. Also waits until all stripes have reconnected.
     * A stripe whose connection broke doesn't know yet if Redis has lost events. Its reconnect finds that out, and
     * leaves the evidence for the next owner in its fence.
     */
    public Future<Void> beforeHandOver() {
        return Future.join(storage.departure().beforeHandOver(), resumed(HandOver.CONFIRM_MS))
                .onFailure(failure -> mayHideLoss = true)
                .mapEmpty();
    }

    /** True while a stripe has lost its connection to Redis, and isn't fenced yet. */
    private boolean isCutOff() {
        return streams.view().stream().anyMatch(KeeperStream::isCutOff);
    }

    /** Completes once no stripe is cut off from Redis. Fails after {@code withinMs}. */
    private Future<Void> resumed(long withinMs) {
        return until(() -> !isCutOff(), withinMs)
                .compose(hasResumed ->
                        hasResumed ? Future.succeededFuture() : Future.failedFuture("a stream is cut off from Redis"));
    }

    /** Waits briefly for the stripes that still have to replace a fence which marks a loss. */
    private Future<Boolean> awaitOrdinaryFences() {
        BooleanSupplier areOrdinary = () -> streams.view().stream().noneMatch(KeeperStream::marksRepairableLoss);
        return areOrdinary.getAsBoolean() || storage.departure().hasEventsOnlyHere()
                ? Future.succeededFuture(false)
                : until(() -> areOrdinary.getAsBoolean() && !isCutOff(), HandOver.CONFIRM_MS);
    }

    /** Polls a condition. False if it doesn't hold in time. */
    private Future<Boolean> until(BooleanSupplier holds, long withinMs) {
        boolean isMet = holds.getAsBoolean();
        return isMet || withinMs <= 0
                ? Future.succeededFuture(isMet)
                : vertx.timer(HandOver.QUIET_POLL_MS).compose(later -> until(holds, withinMs - HandOver.QUIET_POLL_MS));
    }

    /** The steps for a stop after which another owner continues. */
    public HandOver handOver() {
        return new HandOver(new Leaving());
    }

    /** The steps for the stop of a cluster's shard that no other node takes over. */
    public Departure departure() {
        return storage.departure();
    }

    /**
     * True if this is an interim owner that Redis has forgotten. Any thread.
     *
     * <p>Redis may come back from a restart or failover with a state from before this owner's start. It then has an
     * earlier owner's claim again, and lacks all that this owner wrote ({@code isUndone}). An owner with archives
     * uploads those events, and its claim in the tier shows the next owner that it existed. An interim owner can upload
     * nothing, and may have no claim there. So its node must remember the loss, for the next owner to report a gap.
     */
    public boolean isForgotten() {
        return opened.tierOwner() == null && liveLog.isUndone();
    }

    /**
     * True if this owner of a cluster's shard must stop, because another owner's claim has replaced its own in Redis or
     * in the tier. That is permanent. Any thread.
     */
    public boolean isFenced() {
        TierOwner owner = opened.tierOwner();
        return owner == null ? liveLog.isFenced() : Succession.isFenced(liveLog.isFenced(), owner);
    }

    // ---- for the process

    /** The parts that serve requests. */
    public Backend backend(Health health) {
        return backend(health, streams, keepers);
    }

    private Backend backend(Health health, StreamEdits changes, Appends appends) {
        Workers parsing = parsers(vertx, machine.cores());
        StreamIngest ingest = new StreamIngest(
                streams,
                changes,
                appends,
                keepers,
                storage::awaitDurable,
                options.limits(),
                parsing,
                new VertxLoops(vertx));
        ManyAppends many =
                new ManyAppends(ingest::storePart, options.limits(), parsing, CallerContext.of(vertx), clock);
        return new Backend(
                ingest,
                many,
                new CollectedReads(reads, new VertxLoops(vertx)),
                ManyStreamPorts.of(streams, options.keeperLimits().idleMs(), reads::countParked),
                new FoldRequests() {
                    @Override
                    public Future<Position> foldNow(StreamName name) {
                        return Shard.this.foldNow(name);
                    }

                    @Override
                    public long lastRunMs() {
                        return ids.lastRunIfBehindIdsMs();
                    }
                },
                new Erasures(List.of(recorder), (name, member) -> 0, reads, this::foldNow),
                groups,
                journals.overview(groups),
                health,
                null);
    }

    /** The workers of a process that parse large bodies. Half of the cores are left for the event loops. */
    public static Workers parsers(Vertx vertx, int cores) {
        return Workers.of(vertx.createSharedWorkerExecutor("tidemark-parse", Math.max(1, cores / 2)));
    }

    private Future<Position> foldNow(StreamName name) {
        LiveStream stream = streams.find(name);
        if (stream == null) {
            return Future.failedFuture(Problem.noStream(name));
        }
        return storage.foldNow(stream).recover(failure -> {
            Throwable cause = stream.isDeleted() ? Problem.noStream(name) : failure;
            return Future.failedFuture(RenewalErrors.retryOr(stream, cause));
        });
    }

    private Future<Boolean> hasTombstone(StreamId stream) {
        return storage.tier()
                .map(tier -> tier.hasTombstone(stream))
                .orElseGet(
                        () -> Future.failedFuture(Problem.unavailable(Problem.Stored.NO, "the tier can't be reached")));
    }

    /** The parts of a cluster's shard that serve requests, and an implementation of each of {@link #CALLS}. */
    public record InCluster(Backend backend, Map<Class<?>, Object> calls) {}

    /**
     * Wires the shard into a cluster, whose nodes call this instead of {@link #backend}. Called once.
     *
     * @param ofNode reads the streams of all shards
     */
    public InCluster serve(int number, SpreadPorts cluster, Reads ofNode, Health health) {
        journals.ofNode = ofNode;
        reads.followers.takenOver(cluster.shards()::hasNodeOutOfTouch);
        ageEraser.reportTo(id -> cluster.shards()
                .at(Shards.home(id.name(), options.shards()), EraseCalls.class)
                .erased(id));
        MemberDirectory directory = new MemberDirectory(streams, liveLog::isTaken, ids.ids, clock);
        MemberShard members = MemberShard.start(
                number, directory, reads, this::foldNow, this::hasTombstone, cluster, steps::areStopping);
        SpreadPruning pruning = new SpreadPruning(cluster);
        vertx.setPeriodic(SpreadPruning.ROUND_MS, timer -> {
            if (steps.areStopping()) {
                vertx.cancelTimer(timer);
            } else {
                pruning.run(streams.view());
            }
        });
        // news().around wraps appends, here those of collections and below those of clients. An append to a member of a
        // spread stream then first waits until the member has aligned its ids with the other members', and is announced
        // to them afterwards. Appends to other streams pass unchanged.
        if (options.shards() > 1) {
            collections.appendThrough(members.news()::around);
            collections.begin(interim().isPresent());
        }
        Backend backend = backend(health, members.changes(), members.news().around(keepers));
        return new InCluster(
                backend,
                Map.of(
                        WriteCalls.class,
                        new LocalWrites(streams, backend.ingest()),
                        ShardReads.class,
                        new LocalReads(streams, reads, cluster.loops()),
                        MemberCalls.class,
                        members.calls(),
                        Groups.class,
                        groups,
                        EraseCalls.class,
                        recorder,
                        ArchiveCalls.class,
                        new LocalArchives(streams, reads, storage::sizes, cluster, steps::areStopping)));
    }

    /** The wait for the archives, if this is an interim owner; otherwise empty. */
    public Optional<TierWait> interim() {
        return storage.tierWait();
    }

    public Streams streams() {
        return streams;
    }

    public ShardMetrics metrics() {
        return new ShardMetrics(
                streams,
                keepers,
                ids.ids,
                opened.live(),
                pressure,
                storage.folds(),
                storage.foldMetrics(),
                retention,
                ids.retentionClock,
                opened.archive(),
                disk,
                reads,
                audits,
                groups,
                collections,
                sweeper,
                ageEraser,
                sources,
                storage.tier().orElse(null),
                streams::idleCount,
                storage::sharedBytes,
                () -> interim().map(TierWait::warning).orElse(""));
    }

    /** The archive of a stream. */
    public ArchiveAppender archive(StreamId stream) {
        return storage.archive(stream);
    }

    // ---- between the parts

    /** Reports an adopted stream's new watermark to the reader of its Redis key. */
    private void adoptedArchived(StreamId id, Position watermark) {
        LiveStream stream = streams.find(id);
        if (stream != null) {
            sources.archived(stream, watermark);
        }
    }

    private void checkDisk() {
        disk.checkDisks();
        pressure.diskIs(disk.pressure());
    }

    private Future<MemoryPressure.Usage> redisMemory() {
        return liveLog.memory()
                .map(redis -> new MemoryPressure.Usage(
                        redis.usedMemory(),
                        redis.maxmemory(),
                        keepers.counters.refused(RefusalReason.REDIS_MEMORY),
                        keepers.counters.redisWaits.sum()));
    }

    /** Implements the steps of a {@link HandOver}, which decides their order. */
    private final class Leaving implements HandOver.Ports {
        @Override
        public boolean redisLostClaim() {
            // Redis has gone back to an earlier owner's claim, and lacks all that this owner wrote.
            return liveLog.isUndone();
        }

        @Override
        public boolean hasEventsOnlyHere() {
            return storage.departure().hasEventsOnlyHere() || liveLog.waitsForTier();
        }

        @Override
        public boolean hasUnstoredLoss() {
            return mayHideLoss || streams.view().stream().anyMatch(LiveStream::hasUnstoredLoss);
        }

        @Override
        public void endWindows() {
            streams.view().forEach(keepers::endWindow);
        }

        @Override
        public Future<Void> repairRegistry() {
            return storage.departure().repairRegistry();
        }

        @Override
        public Future<?> foldOpenStreams() {
            return storage.departure().foldOpenStreams();
        }

        @Override
        public Future<Void> upload() {
            return storage.departure().upload();
        }

        @Override
        public Future<?> removeLossMarks() {
            return awaitOrdinaryFences();
        }

        @Override
        public Future<Boolean> stopKeepersIfQuiet() {
            return keepers.stopIfQuiet()
                    .compose(quiet -> quiet || !liveLog.isFenced()
                            ? Future.succeededFuture(quiet)
                            : Future.failedFuture("another owner has the shard, and appends are in doubt"));
        }

        @Override
        public void endFoldsAndUploads() {
            storage.endFolds();
            storage.endUploads();
        }

        @Override
        public Future<Void> writeStopToRedis() {
            return ids.handOver(streams.view());
        }

        @Override
        public Future<?> writeStopToTier() {
            return storage.departure().leaveMark();
        }

        @Override
        public Future<?> closeLiveLog() {
            return opened.live().close();
        }

        @Override
        public String directory() {
            return opened.data().path().toString();
        }

        @Override
        public Future<?> pause(long ms) {
            return vertx.timer(ms);
        }

        @Override
        public Future<Void> within(long ms, Future<Void> step) {
            return VertxContexts.timeout(step, ms);
        }
    }
}
