package dev.tidemark.shard.state;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.AcceptedLoss;
import dev.tidemark.archive.data.AcknowledgedFile;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.archive.shared.FolderReconciler;
import dev.tidemark.archive.shared.ReturnedStreams;
import dev.tidemark.archive.shared.SharedFiles;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.catalog.RecentDeletions;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.catalog.YoungStreams;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.StartSteps;
import dev.tidemark.shard.Machine;
import dev.tidemark.shard.ShardOptions;
import dev.tidemark.shard.recovery.Evidence;
import dev.tidemark.shard.recovery.ProgressMarks;
import dev.tidemark.shard.recovery.StreamsAhead;
import dev.tidemark.shard.storage.DiskStorage;
import dev.tidemark.shard.storage.Storage;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StandingMark;
import dev.tidemark.tier.owner.UploadedQueue;
import dev.tidemark.tier.sync.TierStart;
import dev.tidemark.tier.sync.TierSync;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The state of a single server, whose next start has the same data directory. A tier is only a copy, and may be
 * unreachable.
 */
public final class LocalState implements ShardState {

    private final Vertx vertx;
    private final RandomGenerator random;
    private final OpenedState openedState;
    private final DeletedStreams deleted;
    private final @Nullable ProgressMarks marks;

    /** True once the tier is known to have no marker of a clean stop; see {@link StandingMark}. */
    private volatile BooleanSupplier isUnmarked;

    private volatile boolean hasTier;

    private LocalState(
            Machine machine,
            OpenedState openedState,
            DeletedStreams deleted,
            @Nullable ProgressMarks marks,
            boolean mayMarkStand) {
        isUnmarked = () -> !mayMarkStand;
        this.marks = marks;
        this.deleted = deleted;
        vertx = machine.vertx();
        random = machine.random();
        this.openedState = openedState;
    }

    /** Fills a new directory from the tier. Then starts Redis and lists the streams on disk, both at the same time. */
    public static Future<ShardState> open(Machine machine, ShardOptions options, DataDirectory data, StartSteps steps) {
        Vertx vertx = machine.vertx();
        DeletedStreams deleted = new DeletedStreams(vertx, data.deleted(machine.disk()));
        AtomicBoolean mayMarkStand = new AtomicBoolean();
        return Future.succeededFuture()
                .map(steps.next("fetching the streams from the tier"))
                .compose(named -> vertx.executeBlocking(
                        () -> options.tier() != null && !isNew(data) && StandingMark.isPossible(data), false))
                .onSuccess(mayMarkStand::set)
                .compose(known -> fill(machine, options, data))
                .map(steps.next("waiting for Redis, and listing the streams on disk"))
                .compose(filled -> {
                    // Created only now, because the records refer to their folder, which filling it from the tier
                    // replaces.
                    StreamRecords records = StreamRecords.withCopies(data, machine.disk());
                    Archive archive = DiskStart.archive(machine, options, data, steps);
                    SharedFiles files = new SharedFiles(data, records, archive);
                    Optional<ObjectStore> store =
                            Optional.ofNullable(options.tier()).map(tier -> machine.store(tier.url()));
                    // On a worker: list the folders, open the shared queue, and settle streams that lie in both. Then,
                    // if the tier responds, refuse a directory that is older than the tier.
                    Future<Listed> listed = TierStart.onWorker(vertx, () -> {
                                StreamRecords.Listing all = records.withNewest(
                                        DiskStart.list(records, machine.clock()),
                                        machine.clock().wallMs());
                                SharedFiles.Opened young = files.open(
                                        all.streams(),
                                        Generation.random(machine.random()),
                                        options.young(),
                                        DiskStart.writer(vertx),
                                        queue -> store.map(tier -> new UploadedQueue(tier, queue, machine.clock())));
                                young.queue().upkeep().completeIndex();
                                StreamRecords.Listing folders = new FolderReconciler(young.queue()).of(all);
                                return new Listed(
                                        young,
                                        folders,
                                        accepted(data, folders, young.queue(), archive, machine.clock()));
                            })
                            .compose(onDisk -> !filled.isCompared
                                    ? Future.succeededFuture(onDisk)
                                    : askTier(
                                                    vertx,
                                                    () -> TierStart.unlessOlder(
                                                            store.orElseThrow(),
                                                            data,
                                                            onDisk.young().queue(),
                                                            archive.newest()))
                                            .map(onDisk));
                    Future<String> predecessor = LostServer.find(machine, options, data);
                    Future<LiveLogParts> live = predecessor
                            .compose(lost -> LiveLogParts.open(machine, options.redis(), data, lost))
                            .onSuccess(opened -> steps.undoBy(opened::close));
                    // Once Redis runs too: create the keys of restored streams, and compare Redis's registry with the
                    // disk.
                    return Future.join(live, listed)
                            .compose(steps::unlessStopping)
                            .compose(both -> live.result().liveLog().registered())
                            .compose(registry -> createKeys(
                                    live.result().liveLog(),
                                    filled.marked.isEmpty() ? listed.result().accepted() : filled.marked,
                                    listed.result().young().queue(),
                                    registry))
                            .compose(steps::unlessStopping)
                            .compose(registry -> vertx.executeBlocking(() -> {
                                SharedFiles.Opened onDisk = listed.result().young();
                                // Take the deleted and the young streams out of the registry. The remaining entries
                                // should have folders, and comparedWith() lists those without one as absent.
                                Map<String, String> others = new HashMap<>(registry);
                                StreamRecords.Listing folders = deleted.takeFrom(
                                        others,
                                        listed.result().folders(),
                                        onDisk.queue().catalog());
                                Set<Generation> young = takeYoung(others, onDisk.queue());
                                new ReturnedStreams(onDisk.queue())
                                        .search(folders.comparedWith(others).absent());
                                young.addAll(takeYoung(others, onDisk.queue()));
                                if (!predecessor.result().isEmpty()) {
                                    folders = LostServer.addNewStreams(folders, others, onDisk.queue(), records);
                                }
                                return new OpenedState(
                                        data,
                                        live.result(),
                                        records,
                                        unlessSpread(folders.comparedWith(others)
                                                .withUnreadable(onDisk.queue().catalog()::hasOtherOfName)),
                                        archive,
                                        null,
                                        Evidence.Claims.NONE,
                                        new OpenedState.Young(onDisk.queue(), onDisk.own(), young, Position.ZERO));
                            }));
                })
                .compose(openedState -> compare(openedState, deleted, machine)
                        .map(marks -> new LocalState(machine, openedState, deleted, marks, mayMarkStand.get())));
    }

    /**
     * Compares the directory with an external Redis. Null for the server's own Redis, whose files are part of each copy
     * of the directory.
     */
    private static Future<@Nullable ProgressMarks> compare(
            OpenedState openedState, DeletedStreams deleted, Machine machine) {
        ReservationFile file = openedState.data().reservation();
        return openedState.live().child() != null
                ? Future.succeededFuture()
                : ProgressMarks.lastRemoval(
                                openedState.live().liveLog(), openedState.data().id())
                        .compose(removal -> machine.vertx().executeBlocking(Executors.callable(() -> {
                            removal.ifPresent(deleted::checkHas);
                            // Reading loads the file's progress, which ProgressMarks compares with Redis.
                            var unused = file.read();
                        })))
                        .compose(read -> ProgressMarks.open(
                                openedState.live().liveLog(), openedState.data().id(), file, machine.clock()))
                        .compose(marks -> deleted.markLast(marks).map(marks));
    }

    /**
     * The result of {@link #fill}.
     *
     * @param isCompared true if the directory was used before, and its tier responds in time
     * @param marked the streams' watermarks, if a new directory was filled from a tier with the marker of a clean stop
     */
    private record Filled(boolean isCompared, Map<StreamRecord, Position> marked) {}

    /**
     * The streams on disk: the shared queue, the folders, and the result of
     * {@link #accepted(DataDirectory, StreamRecords.Listing, SharedQueue, Archive, Clock)}.
     */
    private record Listed(
            SharedFiles.Opened young, StreamRecords.Listing folders, Map<StreamRecord, Position> accepted) {}

    /**
     * The positions for the keys of restored streams, if the operator has accepted the loss; otherwise empty. The keys
     * are needed because an opening treats a missing key as a loss. The positions lie above the old server's ids, and
     * keep new ids there through any later start. Blocking I/O.
     */
    private static Map<StreamRecord, Position> accepted(
            DataDirectory data, StreamRecords.Listing folders, SharedQueue queue, Archive archive, Clock clock) {
        AcceptedLoss loss = AcceptedLoss.in(data);
        Map<StreamRecord, Position> positions = new LinkedHashMap<>();
        if (loss != null) {
            StreamsAhead ahead = StreamsAhead.find(archive, folders.streams(), queue, clock);
            long nowMs = clock.wallMs();
            folders.streams().stream()
                    .filter(record -> !loss.except().contains(record.id().generation()))
                    .forEach(record -> positions.put(
                            record,
                            EventId.lastBefore(ahead.idsBelowMs(record.id().generation(), nowMs))));
        }
        return positions;
    }

    /**
     * Creates the keys of restored streams, and returns the registry unchanged. A full Redis must not prevent the
     * start, so after a failure the openings create the keys.
     */
    private static Future<Map<String, String>> createKeys(
            LiveLog liveLog, Map<StreamRecord, Position> positions, SharedQueue queue, Map<String, String> registry) {
        return RestoredKeys.create(
                        liveLog,
                        positions,
                        stream -> queue.catalog().has(stream)
                                || registry.containsKey(stream.name().value()))
                .transform(created -> Future.succeededFuture(registry));
    }

    /**
     * Removes the shared queue and its streams from a copy of the registry, and also older streams of their names.
     * Returns the generations of all these.
     */
    private static Set<Generation> takeYoung(Map<String, String> registry, SharedQueue queue) {
        Set<Generation> taken = new HashSet<>();
        registry.entrySet().removeIf(entry -> {
            StreamRecord registered = RecordText.described(entry.getKey(), entry.getValue());
            if (registered != null && registered.id().name().isShared()) {
                taken.add(registered.id().generation());
                return true;
            }
            YoungStreams.Young young = registered == null
                    ? null
                    : queue.catalog().find(registered.id().name());
            return registered != null
                    && young != null
                    && young.record().createdMs() >= registered.createdMs()
                    && taken.add(registered.id().generation());
        });
        return taken;
    }

    /** Throws if the listing has a member of a spread stream, which a single server can't serve. */
    private static StreamRecords.Listing unlessSpread(StreamRecords.Listing listing) {
        listing.streams().forEach(record -> TierStart.unlessSpread(record, "the data directory"));
        listing.absent().forEach(record -> TierStart.unlessSpread(record, "Redis"));
        return listing;
    }

    /**
     * Fills a new data directory with the tier's streams, each with its newest events. Older events are read from the
     * tier.
     *
     * <p>A directory that a server has used before is never filled, because its archive may lie on a disk that isn't
     * mounted. Its start fails if it needs a tier and none is configured, or if another server has used the tier since.
     */
    private static Future<Filled> fill(Machine machine, ShardOptions options, DataDirectory data) {
        Vertx vertx = machine.vertx();
        TierSync.Options tier = options.tier();
        if (tier == null) {
            return vertx.executeBlocking(
                    () -> {
                        // Throws if only a tier has the directory's older events.
                        var unused = TierStart.withoutTier(data);
                        return new Filled(false, Map.of());
                    },
                    false);
        }
        return TierStart.onWorker(vertx, () -> {
                    if (isNew(data)) {
                        Map<StreamRecord, Position> marked = TierStart.fill(
                                tier.url(),
                                machine.store(tier.url()),
                                options.streams().defaults(),
                                data,
                                machine.clock());
                        return Optional.of(marked);
                    }
                    // The time-out below is for a tier that is unreachable, not for a slow start of its client.
                    machine.store(tier.url()).prepare();
                    return Optional.<Map<StreamRecord, Position>>empty();
                })
                .compose(ofNew -> ofNew.isPresent()
                        ? Future.succeededFuture(new Filled(false, ofNew.get()))
                        : askTier(vertx, () -> TierStart.unlessOutdated(machine.store(tier.url()), data))
                                .map(inTime -> new Filled(inTime, Map.of())));
    }

    /** Runs a check of the tier that may refuse the start. False if the tier doesn't respond in time. */
    private static Future<Boolean> askTier(Vertx vertx, Callable<?> check) {
        return TierStart.onWorker(vertx, check)
                .map(true)
                .timeout(Storage.FIRST_UPLOAD_WAIT_MS, TimeUnit.MILLISECONDS)
                .recover(failure -> failure instanceof TimeoutException
                        ? Future.succeededFuture(false)
                        : Future.failedFuture(failure));
    }

    private static boolean isNew(DataDirectory data) throws IOException {
        return data.reservation().read() == null && Disk.entries(data.archive()).isEmpty();
    }

    @Override
    public OpenedState opened() {
        return openedState;
    }

    @Override
    public Future<String> redisRunId() {
        return Future.succeededFuture(openedState.live().facts().runId());
    }

    @Override
    public Future<Void> mayReserve() {
        return isUnmarked.getAsBoolean()
                ? Future.succeededFuture()
                : Future.failedFuture("object storage must record this start first, because it may still say that it"
                        + " has all events");
    }

    @Override
    public void stopped() {
        if (hasTier) {
            StandingMark.note(openedState.data(), !isUnmarked.getAsBoolean());
        }
    }

    @Override
    public Future<Void> keepReservation(AcknowledgedFile acknowledged) {
        return vertx.executeBlocking(Executors.callable(acknowledged::force)).mapEmpty();
    }

    @Override
    public Optional<ProgressMarks> marks() {
        return Optional.ofNullable(marks);
    }

    @Override
    public void addDeletionsTo(RecentDeletions deletions) {
        deletions.addEarlier(deleted.takeEarlier());
    }

    @Override
    public Future<Void> keepDeletion(StreamId stream) {
        return deleted.add(stream.generation(), stream.name(), marks);
    }

    @Override
    public Future<Void> keepErasure() {
        return marks == null ? Future.succeededFuture() : deleted.add(Generation.random(random), null, marks);
    }

    @Override
    public StreamsAhead streamsAhead(Position newest, Clock clock) {
        return StreamsAhead.find(
                openedState.archive(),
                openedState.listing().streams(),
                openedState.young().queue(),
                clock);
    }

    @Override
    public IdReservation.Stop stop(IdReservation ids, Collection<KeeperStream> streams) {
        return ids.stop(streams);
    }

    @Override
    public Storage storage(Storage.Dependencies dependencies) {
        DiskStorage storage = DiskStorage.ofServer(dependencies);
        if (storage.tier().isEmpty()) {
            return storage;
        }
        hasTier = true;
        if (!isUnmarked.getAsBoolean()) {
            isUnmarked = storage.tier().orElseThrow()::isListed;
        }
        return storage;
    }
}
