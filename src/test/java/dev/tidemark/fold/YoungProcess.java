package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertNotNull;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.shared.QueueHost;
import dev.tidemark.archive.shared.QueueOptions;
import dev.tidemark.archive.shared.Reunion;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.RecordStore;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Event;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.fold.YoungSimulation.Mutant;
import dev.tidemark.keeper.ArchivedState;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.keeper.IdleStreams;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.Keepers;
import dev.tidemark.retention.IdleRound;
import dev.tidemark.retention.LifeRound;
import dev.tidemark.retention.Windows;
import dev.tidemark.runtime.Turns;
import dev.tidemark.shard.interim.EndNotes;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * One process of a {@link YoungSimulation}. The shared queue, directory, catalog, keeper, fold cycle, recovery, the rounds of lifetimes and
 * idleness, and the reads are the real code. The wiring of a shard, and the lanes of its fold, are written again here.
 */
final class YoungProcess extends YoungOwner implements RecordStore, ArchivedState, IdleRound.Archives {
    static final long IDLE_MS = 1_000;
    static final long ERASE_MS = 8_000;

    private final YoungDisk disk;
    private final YoungCluster cluster;
    private final IdleStreams idle;
    private final Map<StreamId, StreamFold> folds = new HashMap<>();
    private final Set<StreamId> unremoved = new LinkedHashSet<>();
    private final Turns<StreamId> lanes = new Turns<>(Promise::promise);
    private final FoldCycle cycle;
    final SharedQueue queue;

    /** Null on a single server. */
    private final EndNotes ends;

    private Future<Void> vouching = Future.succeededFuture();

    YoungProcess(YoungSimulation world) {
        super(world);
        disk = world.disk;
        cluster = world.cluster;
        FakeClock clock = world.clock;
        queue = SharedQueue.over(
                YoungDisk.QUEUE,
                disk.entries,
                disk.index,
                disk,
                new QueueOptions(world.youngBytes, ERASE_MS, 4_000),
                task -> world.loop.schedule(world.random.nextInt(3), task),
                clock::wallMs);
        queue.load(world.reservation == null ? 0 : world.reservation.highMs());
        queue.admit(true);
        if (cluster == null) {
            queue.upkeep().completeIndex();
        } else {
            unremoved.addAll(cluster.catchUp(queue, disk));
        }
        List<StreamRecord> withFolders = meetFolders();
        IdReservation ids = begin(queue.catalog().namesFrom("").hasNext(), this, this);
        ends = cluster == null ? null : new EndNotes(cluster.ends, cluster.epoch, new ForEnds(), Promise::promise);
        cycle = new FoldCycle(
                keepers,
                world.redis,
                world.redis,
                new Windows(),
                cluster == null
                        ? SafeMark.NOT_NEEDED
                        : world.mutant == Mutant.TRIMS_BEFORE_THE_END ? this::copied : ends::trimmable,
                clock);
        withFolders.forEach(this::found);
        reads = SimulatedReads.of(streams::find, stream -> archive(stream.id()), world.redis, world.loop, clock);
        queue.catalog().tombstones().forEach(record -> unremoved.add(record.id()));
        if (cluster != null) {
            cluster.unpurged.addAll(unremoved);
        }
        idle = IdleStreams.of(streams, queue.catalog(), this, ids);
        startRounds(clock);
    }

    private List<StreamRecord> meetFolders() {
        for (StreamRecord folder : List.copyOf(disk.records.values())) {
            if (world.mutant != Mutant.TRUSTS_A_HALF_WRITTEN_FOLDER) {
                StreamRecord counts = new Reunion(queue).meet(folder);
                assertNotNull(counts);
                if (counts.deleted()) {
                    disk.records.remove(folder.id());
                    unremoved.add(folder.id());
                }
            } else {
                var unused = queue.changes().remove(folder.id());
            }
        }
        return List.copyOf(disk.records.values());
    }

    private void startRounds(FakeClock clock) {
        for (StreamRecord young : queue.catalog().streams(all -> true)) {
            String registered = world.redis.registry().getOrDefault(young.id().name(), "");
            boolean isRegistered = registered.contains(young.id().generation().toString());
            if (isRegistered || world.acknowledged.has(young.id())) {
                idle.foundAwake(young.id().name(), isRegistered);
            }
        }
        queue.host(new QueueHost() {
            @Override
            public Runnable beginMove(StreamId stream) {
                idle.beginMove(stream);
                return () -> {};
            }
        });
        LifeRound lives = new LifeRound(streams.lifetimes, keepers, () -> !world.away, world.loop, clock);
        IdleRound round = new IdleRound(idle, new Resting(), this, IDLE_MS, world.loop, clock);
        streams.watch(lives::changed);
        idle.watch(lives::changed);
        if (world.mutant != Mutant.MISSES_AN_OUTAGE_WHILE_IDLE) {
            lives.watchAlways();
        }
        idle.watch(round::changed);
        streams.view().forEach(lives::changed);
        streams.view().forEach(round::changed);
        if (world.mutant != Mutant.FORGETS_THE_TIMES_OF_IDLE_STREAMS) {
            idle.planAll();
        }
        round.start();
    }

    /** The step to a keeper's loop takes its time. */
    private final class Resting implements Keepers {
        @Override
        public Future<Boolean> rest(KeeperStream stream, Position folded, Position lostThrough) {
            return delay().compose(arrived -> keepers.rest(stream, folded, lostThrough));
        }

        @Override
        public Future<Void> open(KeeperStream stream) {
            return keepers.open(stream);
        }

        @Override
        public Future<Void> openWindow(KeeperStream stream) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void reach(KeeperStream member) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Future<Void> close(KeeperStream stream) {
            throw new UnsupportedOperationException();
        }
    }

    private final class ForEnds implements EndNotes.Ports {

        @Override
        public KeeperStream find(StreamName name) {
            return streams.find(name);
        }

        @Override
        public Iterator<String> youngNames() {
            return queue.catalog().namesFrom("");
        }

        @Override
        public Collection<KeeperStream> awake() {
            return streams.view();
        }

        @Override
        public Future<StreamEnd> endOf(KeeperStream stream) {
            return onLane(() -> {
                disk.live();
                ArchiveAppender archive = archive(stream.id());
                return StreamEnd.of(stream, archive, archive, new ProducerCheckpoints(archive, 1));
            });
        }

        @Override
        public Position copied(StreamId stream) {
            return YoungProcess.this.copied(stream);
        }

        @Override
        public void noted(KeeperStream stream) {
            world.trace(stream.id() + " may be trimmed up to " + ends.trimmable(stream.id()));
        }

        /** This simulation keeps the records apart from Redis. */
        @Override
        public Future<Void> retell() {
            return Future.succeededFuture();
        }

        @Override
        public Future<?> pause(long ms) {
            Promise<Void> over = Promise.promise();
            world.loop.schedule(ms, over::complete);
            return over.future();
        }
    }

    private Position copied(StreamId stream) {
        return Position.max(
                cluster.folderCopied(stream),
                queue.inTier().copiedOf(stream, cluster.queueCopied(), (folder, base) -> true));
    }

    /** The upkeep of the queue, the removals that have failed, and the look for lost entries. */
    @Override
    void tend() {
        if (ends != null) {
            streams.view().forEach(stream -> {
                if (world.random.nextBoolean()) {
                    ends.copied(stream);
                }
            });
            ends.writeDue();
            vouching = vouching.isComplete() ? ends.vouch() : vouching;
            // Retention.
            streams.view().stream()
                    .filter(stream -> stream.snapshot().isOpen() && world.random.nextInt(4) == 0)
                    .forEach(this::foldAll);
        }
        try {
            long spareBytes = world.clock.wallMs() / ERASE_MS % 2 == 0 ? 0 : Long.MAX_VALUE;
            Position copied = world.tierIsBehind ? Position.ZERO : Position.MAX;
            boolean unused = cluster == null
                    ? queue.upkeep().tend(stream -> copied, copied, spareBytes)
                    : queue.upkeep().tend(cluster::folderCopied, cluster.queueCopied(), spareBytes);
        } catch (ArchiveException injected) {
            world.trace("the queue can't be tended: " + injected.getMessage());
            return;
        }
        List.copyOf(unremoved).forEach(this::remove);
        streams.view().stream()
                .filter(stream -> queue.catalog().hasLost(stream.id()))
                .forEach(this::foldAll);
    }

    // ---- archives and folds

    ArchiveAppender archive(StreamId stream) {
        ArchiveAppender young = queue.archive(stream);
        if (young == null && !disk.folders.containsKey(stream)) {
            throw Problem.noStream(stream.name());
        }
        return young == null ? disk.folders.get(stream) : young;
    }

    private <T> Future<T> onLane(Supplier<T> work) {
        return delay().map(arrived -> work.get());
    }

    @Override
    public Future<Archived> recover(LiveStream stream, int stripe) {
        return onLane(() -> ArchivedStripes.archived(stream, archive(stream.id()), stripe));
    }

    @Override
    public Future<List<StoredRequest>> requests(LiveStream stream, int stripe) {
        return Future.succeededFuture(List.of());
    }

    @Override
    public Future<Event> newest(LiveStream stream) {
        return onLane(() -> ArchivedStripes.newest(archive(stream.id())));
    }

    @Override
    public Future<Position> foldAll(LiveStream stream) {
        return keepers.seal(stream)
                .compose(frontier -> delay())
                .compose(arrived -> lanes.run(
                        stream.id(),
                        () -> stream.open()
                                .compose(opened -> cycle.run(folds.computeIfAbsent(
                                        stream.id(), id -> new StreamFold(stream, archive(id)))))))
                .onComplete(folded -> world.trace(
                        stream.id() + " is folded: " + folded + ", queue at " + disk.entries.readableThrough()));
    }

    @Override
    public Future<Void> prepare(LiveStream stream, Position lostThrough) {
        world.trace(stream.id() + " may rest; loss " + stream.lossAtStart() + ", noted " + lostThrough + ", proven "
                + archive(stream.id()).provenThrough() + " #"
                + archive(stream.id()).provenOrdinal(0) + ", passed #" + stream.passedOver(0));
        Position noted = world.mutant == Mutant.FORGETS_A_LOSS_WHILE_IDLE ? Position.ZERO : lostThrough;
        return change(stream.id(), () -> queue.changes().rest(stream.id(), noted), () -> {});
    }

    @Override
    public boolean hasForGood(LiveStream stream) {
        return (queue.catalog().isSettled(stream.id()) || world.mutant == Mutant.RESTS_BEFORE_THE_INDEX)
                && !queue.catalog().hasLost(stream.id())
                && (cluster == null
                        || world.mutant == Mutant.RESTS_BEFORE_THE_COPY
                        || queue.inTier().isCopied(stream.id(), cluster.queueCopied()));
    }

    @Override
    public Position watermark(LiveStream stream) {
        return archive(stream.id()).watermark();
    }

    @Override
    public void forget(LiveStream stream) {
        world.trace(stream.id() + " is idle");
        world.rests++;
        lanes.run(stream.id(), () -> Future.succeededFuture(stream.isIdle() ? folds.remove(stream.id()) : null));
    }

    // ---- Redis

    @Override
    public Future<Void> rest(KeeperStream stream, Position watermark) {
        Future<Void> noted = ends == null || world.mutant == Mutant.RESTS_WITHOUT_AN_END
                ? Future.succeededFuture()
                : ends.rest(stream);
        return noted.compose(written -> delay()).compose(sent -> world.redis.rest(stream.id(), watermark));
    }

    // ---- records

    private static Future<Void> written(StreamId stream, CompletableFuture<Void> write) {
        Promise<Void> done = Promise.promise();
        var unused = write.whenComplete(done::complete);
        return done.future().recover(failure -> ArchiveStreamStore.notWritten(stream, failure));
    }

    private Future<Void> change(StreamId stream, Supplier<CompletableFuture<Void>> young, Runnable folder) {
        return lanes.run(stream, () -> Future.succeededFuture(queue.catalog().has(stream) ? young.get() : null))
                .compose(write -> write != null
                        ? written(stream, write)
                        : delay().map(arrived -> {
                            disk.live();
                            folder.run();
                            return null;
                        }));
    }

    @Override
    public Future<Void> create(CatalogEntry stream) {
        StreamRecord record = stream.record();
        return written(record.id(), queue.changes().create(record))
                .compose(stored -> world.redis
                        .create(record.id(), 1, RecordText.description(record))
                        .recover(failure -> written(record.id(), queue.changes().bury(record.id()))
                                .transform(buried -> {
                                    unremoved.add(record.id());
                                    return Future.failedFuture(ArchiveStreamStore.asProblem(failure));
                                })));
    }

    @Override
    public Future<Void> replace(StreamRecord record) {
        Supplier<Future<Void>> onDisk = () -> change(
                record.id(),
                () -> queue.changes()
                        .replace(world.mutant == Mutant.FORGETS_A_LOSS_WHILE_IDLE ? record.withoutLosses() : record),
                () -> disk.records.put(record.id(), record));
        if (cluster == null) {
            return onDisk.get();
        }
        Supplier<Future<Void>> both =
                () -> inRedis(() -> world.redis.register(record.id(), RecordText.description(record)))
                        .compose(registered -> onDisk.get());
        return world.mutant == Mutant.CHANGES_AN_IDLE_STREAM ? both.get() : idle.whileOpen(record.id(), both);
    }

    @Override
    public Future<Void> rename(StreamRecord from, CatalogEntry history, CatalogEntry next) {
        throw new UnsupportedOperationException("no stream is adopted");
    }

    @Override
    public Future<Void> bury(StreamRecord record) {
        world.buries(record);
        return cluster == null
                ? buryOnDisk(record.id())
                : inRedis(() -> cluster.tombstonesInRedis.put(record.id(), record.tombstone()))
                        .compose(noted -> buryOnDisk(record.id()).onFailure(failure -> {
                            if (alive) {
                                cluster.tombstonesInRedis.remove(record.id());
                            }
                        }));
    }

    private Future<Void> buryOnDisk(StreamId id) {
        return change(id, () -> queue.changes().bury(id), () -> {})
                .compose(buried ->
                        !disk.records.containsKey(id) || queue.catalog().hasTombstone(id)
                                ? Future.succeededFuture()
                                : (world.mutant == Mutant.LEAVES_THE_ENTRY_OF_A_DELETED_FOLDER
                                                ? delay()
                                                : written(id, queue.changes().remove(id)))
                                        .map(left -> {
                                            disk.live();
                                            disk.records.remove(id);
                                            return null;
                                        }))
                .<Void>mapEmpty()
                .onSuccess(buried -> world.buried(id));
    }

    @Override
    public Future<Void> remove(StreamRecord record) {
        return remove(record.id()).onComplete(removed -> {
            if (cluster != null && alive) {
                cluster.unpurged.add(record.id());
            }
        });
    }

    private Future<Void> remove(StreamId stream) {
        unremoved.remove(stream);
        return lanes.run(stream, () -> delete(stream, 1))
                .compose(deleted -> queue.catalog().hasTombstone(stream)
                        ? written(stream, queue.changes().remove(stream))
                        : Future.succeededFuture())
                .<Void>mapEmpty()
                .otherwise(failure -> {
                    unremoved.add(stream);
                    return null;
                });
    }
}
