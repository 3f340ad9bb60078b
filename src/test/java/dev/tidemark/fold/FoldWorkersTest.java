package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveContract;
import dev.tidemark.archive.MemoryArchive;
import dev.tidemark.archive.MemoryFolders;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.keeper.FixedStream;
import dev.tidemark.keeper.KeeperWorld;
import dev.tidemark.keeper.Snapshots;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.retention.Windows;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.support.Waiting;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Many streams on few workers. */
class FoldWorkersTest {
    private static final int STREAMS = 20_000;

    @TempDir
    Path folder;

    @Test
    void manyStreamsThatWaitedForOneAreFoldedOneAfterTheOther() throws Exception {
        FakeLiveLog liveLog = new FakeLiveLog();
        Map<StreamId, ArchiveAppender> archives = new ConcurrentHashMap<>();
        FoldPorts ports =
                ports(liveLog, id -> archives.computeIfAbsent(id, unknown -> new MemoryArchive(id.generation())));
        Vertx vertx = Vertx.vertx();
        try {
            FoldWorkers lanes = FoldWorkers.over(ports, CallerContext.of(vertx), 1, 2);
            await(lanes.deploy(vertx, id -> {}));
            Promise<Void> opening = Promise.promise();
            FixedStream first = new FixedStream(new StreamId(new StreamName("first"), new Generation(1)), Map.of());
            first.opening = opening.future();
            List<Future<Position>> folds = new ArrayList<>();
            KeeperWorld.succeeded(liveLog.create(first.id(), 1, "{}"));
            folds.add(lanes.fold(first));
            for (int i = 0; i < STREAMS; i++) {
                StreamId id = new StreamId(new StreamName("s" + i), new Generation(i + 2));
                KeeperWorld.succeeded(liveLog.create(id, 1, "{}"));
                folds.add(lanes.fold(new FixedStream(id, Map.of())));
            }
            await(vertx.timer(500));
            assertEquals(0, folds.stream().filter(Future::isComplete).count());
            opening.complete();
            await(Future.all(folds));
            assertEquals(STREAMS + 1, folds.stream().filter(Future::succeeded).count());
        } finally {
            await(vertx.close());
        }
    }

    @Test
    void otherStreamsAreFoldedWhileATrimWaitsForRedis() throws Exception {
        KeeperWorld world = new KeeperWorld(Map.of(Setting.LIVE_MAX_EVENTS, 1L));
        KeeperWorld.succeeded(world.append(3));
        world.seal();
        FixedStream other = new FixedStream(new StreamId(new StreamName("other"), new Generation(7)), Map.of());
        KeeperWorld.succeeded(world.liveLog.create(other.id(), 1, "{}"));
        world.liveLog.holdReplies(FakeLiveLog.Command.TRIM);
        Map<StreamId, ArchiveAppender> archives = new ConcurrentHashMap<>();
        FoldPorts ports = new FoldPorts(
                world,
                world.liveLog,
                world.liveLog,
                id -> archives.computeIfAbsent(id, unknown -> new MemoryArchive(id.generation())),
                new Windows(),
                SafeMark.NOT_NEEDED,
                SafeMark.NOT_NEEDED,
                world.clock);
        Vertx vertx = Vertx.vertx();
        try {
            FoldWorkers lanes = FoldWorkers.over(ports, CallerContext.of(vertx), 1, 1);
            await(lanes.deploy(vertx, id -> {}));
            Future<Position> trimming = lanes.fold(world.liveStream());
            Future<Void> afterwards =
                    lanes.of(other.id()).awaitNoWork(world.liveStream().id());
            await(lanes.fold(other));
            assertEquals(1, world.liveLog.executed(FakeLiveLog.Command.TRIM));
            assertEquals(List.of(false, false), List.of(trimming.isComplete(), afterwards.isComplete()));
            await(lanes.of(other.id()).exclusively(other.id(), Executors.callable(world.liveLog::deliver)));
            await(Future.all(trimming, afterwards));
        } finally {
            await(vertx.close());
        }
    }

    /** Who found the stream just before its deletion, and asks just after it: it isn't there, and nothing of ours has failed. */
    @Test
    void aRequestAfterADeletionOrAStopIsToldTheReason() throws Exception {
        FakeLiveLog liveLog = new FakeLiveLog();
        AtomicReference<ArchiveStreamStore> store = new AtomicReference<>();
        FoldPorts ports = ports(liveLog, id -> store.get().archive(id));
        Vertx vertx = Vertx.vertx();
        try (Archive archive = new Archive(folder, Limits.DEFAULT)) {
            FoldWorkers lanes = FoldWorkers.over(ports, CallerContext.of(vertx), 1, 2);
            store.set(new ArchiveStreamStore(
                    archive,
                    new StreamRecords(folder),
                    liveLog,
                    lanes,
                    (created, write) -> write.run(),
                    (id, stripes) -> new StreamRecords(folder).remove(id)));
            await(lanes.deploy(vertx, id -> {}));
            FixedStream stream = new FixedStream(new StreamId(new StreamName("gone"), new Generation(1)), Map.of());
            StreamRecord record = new StreamRecord(stream.id(), Map.of(), 1, false);
            await(store.get().create(entry(record)));
            await(lanes.fold(stream));
            await(store.get().markDeleted(record));
            await(store.get().remove(record));
            for (Future<?> late : List.of(lanes.fold(stream), lanes.recover(stream, 0), lanes.requests(stream, 0))) {
                Throwable cause = late.transform(ended -> Future.succeededFuture(ended.cause()))
                        .toCompletionStage()
                        .toCompletableFuture()
                        .get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
                assertEquals(
                        Problem.Kind.NOT_FOUND,
                        assertInstanceOf(Problem.class, cause).kind());
            }

            // A shard that is taken away stops its folds while requests are under way.
            for (String deployment : vertx.deploymentIDs()) {
                await(vertx.undeploy(deployment));
            }
            lanes.of(stream.id()).later(1, () -> {});
            Future<Void> created = store.get().create(entry(new StreamRecord(stream.id(), Map.of(), 2, false)));
            await(created.otherwiseEmpty());
            Throwable refused = created.cause();
            assertEquals(
                    Problem.Kind.UNAVAILABLE,
                    assertInstanceOf(Problem.class, refused).kind());
        } finally {
            await(vertx.close());
        }
    }

    @Test
    void aYoungStreamThatIsBuriedBeforeItCountsAsDeletedIsNoFailure() throws Exception {
        Generation shared = new Generation(1);
        SharedQueue queue =
                MemoryFolders.queueWithoutMoves(shared, new MemoryArchive(shared), new MemoryArchive(shared));
        FixedStream stream = new FixedStream(new StreamId(new StreamName("young"), new Generation(1)), Map.of());
        FakeLiveLog liveLog = new FakeLiveLog();
        KeeperWorld.succeeded(liveLog.create(stream.id(), 1, "{}"));
        queue.changes()
                .create(new StreamRecord(stream.id(), Map.of(), 1, false))
                .join();
        FoldPorts ports = ports(
                liveLog, id -> Optional.ofNullable(queue.archive(id)).orElseThrow(() -> Problem.noStream(id.name())));
        Vertx vertx = Vertx.vertx();
        try {
            FoldWorkers lanes = FoldWorkers.over(ports, CallerContext.of(vertx), 1, 2);
            await(lanes.deploy(vertx, id -> {}));
            await(lanes.fold(stream));
            stream.snapshot = Snapshots.of(List.of(), 0, Position.ZERO, Position.ZERO, Position.ZERO, 0);
            queue.changes().bury(stream.id()).join();

            Future<Position> late = lanes.fold(stream);
            await(late.otherwiseEmpty());
            assertEquals(
                    Problem.Kind.NOT_FOUND,
                    assertInstanceOf(Problem.class, late.cause()).kind());
            assertEquals(0, lanes.metrics.failures.sum());
            assertEquals(List.of(), lanes.metrics.failing());
            Future<Position> pruned = lanes.prune(stream, Position.ZERO, 1);
            await(pruned);
            assertEquals(Position.MAX, pruned.result());
        } finally {
            await(vertx.close());
        }
    }

    /** The answer of Redis would find the lane's thread gone. */
    @Test
    void aLaneThatHasEndedBeginsNoCallToRedis() throws Exception {
        FakeLiveLog liveLog = new FakeLiveLog();
        FixedStream stream = new FixedStream(new StreamId(new StreamName("left"), new Generation(1)), Map.of());
        MemoryArchive archive = new MemoryArchive(stream.id().generation());
        ArchiveContract.fold(archive, stream.id().generation(), Sample.run(0, 1, 3));
        FoldPorts ports = ports(liveLog, id -> archive);
        Vertx vertx = Vertx.vertx();
        try {
            FoldWorkers lanes = FoldWorkers.over(ports, CallerContext.of(vertx), 1, 2);
            await(lanes.deploy(vertx, id -> {}));
            await(lanes.requests(stream, 0));
            FoldVerticle lane = lanes.of(stream.id());
            for (int ended = 0; ended < 2; ended++) {
                lanes.copySeam(stream);
                lane.later(1, () -> liveLog.copySeam(stream.id(), archive.watermark()));
                await(lane.awaitNoWork(stream.id()));
                await(vertx.timer(200));
                await(lane.awaitNoWork(stream.id()));
                assertEquals(
                        2,
                        liveLog.trace().stream()
                                .filter(line -> line.startsWith("copySeam"))
                                .count());
                lanes.end();
            }
        } finally {
            await(vertx.close());
        }
    }

    @Test
    void theHistoryOfAnAdoptedStreamGoesOnUnderAnotherName() throws Exception {
        FakeLiveLog liveLog = new FakeLiveLog();
        FoldPorts ports = ports(liveLog, id -> new MemoryArchive(id.generation()));
        Generation adopted = new Generation(Long.MIN_VALUE + 1);
        StreamId old = new StreamId(new StreamName("orders"), adopted);
        StreamId past = new StreamId(new StreamName("orders@20261217T060211.123Z"), adopted);
        StreamId next = new StreamId(old.name(), new Generation(Long.MIN_VALUE + 2));
        StreamRecord record = new StreamRecord(old, Map.of(), 1, false, new Adoption("shop", "orders"));
        StreamRecords records = new StreamRecords(folder);
        records.create(record);
        Vertx vertx = Vertx.vertx();
        try (Archive archive = new Archive(folder, Limits.DEFAULT)) {
            FoldWorkers lanes = FoldWorkers.over(ports, CallerContext.of(vertx), 2, 2);
            await(lanes.deploy(vertx, id -> {}));
            ArchiveStreamStore store = new ArchiveStreamStore(
                    archive,
                    records,
                    liveLog,
                    lanes,
                    (created, write) -> write.run(),
                    (id, stripes) -> new StreamRecords(folder).remove(id));
            store.found(entry(record));
            ArchiveContract.fold(store.archive(old), adopted, Sample.run(0, 1, 10));
            CatalogEntry history = entry(new StreamRecord(past, Map.of(), 1, false));
            CatalogEntry fresh = entry(new StreamRecord(next, Map.of(), 2, false, record.adoption()));
            Path inTheWay = Files.createDirectory(Archive.folderOf(folder, past).getParent());
            var refused = store.rename(record, history, fresh);
            await(refused.otherwiseEmpty());
            assertTrue(refused.failed());
            assertEquals(
                    10, ArchiveContract.readAll(store.archive(old)).events().count());
            Files.delete(inTheWay);
            await(store.rename(record, history, fresh));
            assertThrows(Problem.class, () -> store.archive(old));
            ArchiveContract.fold(store.archive(next), next.generation(), Sample.run(0, 1, 3));
            assertEquals(3, store.archive(next).events());
            assertEquals(
                    10, ArchiveContract.readAll(store.archive(past)).events().count());
        } finally {
            await(vertx.close());
        }
        List<StreamRecord> there = new StreamRecords(folder).list().streams();
        assertEquals(List.of(next, past), there.stream().map(StreamRecord::id).toList());
        assertEquals(record.adoption(), there.get(0).adoption());
        assertNull(there.get(1).adoption());
    }

    private static FoldPorts ports(FakeLiveLog liveLog, Function<StreamId, ArchiveAppender> archives) {
        return new FoldPorts(
                new KeeperWorld(Map.of()),
                liveLog,
                liveLog,
                archives,
                new Windows(),
                SafeMark.NOT_NEEDED,
                SafeMark.NOT_NEEDED,
                FakeClock.atStart());
    }

    private static CatalogEntry entry(StreamRecord record) {
        return new CatalogEntry(record, StreamSettings.DEFAULT);
    }

    private static void await(Future<?> future) throws Exception {
        Object unused = future.toCompletionStage().toCompletableFuture().get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
    }
}
