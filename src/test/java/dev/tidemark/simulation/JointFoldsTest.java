package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.simulation.machine.Holds;
import dev.tidemark.simulation.machine.JobKind;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.support.LogLines;
import dev.tidemark.support.build.Slow;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Slow young streams are folded in one job, whatever happens meanwhile. */
class JointFoldsTest {
    private static final long LAG_MS = 5_000;
    private static final String SLOW = "archive.young_bytes=64KiB fold_max_lag=5s erase_within=4s";
    private static final List<String> ROOMS =
            IntStream.range(0, 12).mapToObj(i -> "room-" + i).toList();

    private static void fill(ShardScene s, Map<String, Object> settings) throws IOException {
        for (String room : ROOMS) {
            s.create(room, settings);
            s.archive(room, "0");
        }
        s.run(3_000);
        s.world.redis.seamBatches.clear();
    }

    private static void appendToAll(ShardScene s, String event) {
        ROOMS.forEach(room -> s.append(room, event));
    }

    private static boolean isFolded(ShardScene s, String room) {
        KeeperStream stream = s.kept(room);
        return stream.published(0).folded.equals(stream.newest());
    }

    private static void awaitFolds(ShardScene s) {
        s.runUntil("all rooms are folded", () -> ROOMS.stream().allMatch(room -> !s.has(room) || isFolded(s, room)));
    }

    @Test
    void allDueStreamsShareOneForceAndReachTheArchiveWithinTheLag() throws Exception {
        play(SERVER, SLOW, s -> {
            fill(s, Map.of());
            long beganMs = s.world.time.elapsedMs();
            appendToAll(s, "1");
            long appendedMs = s.world.time.elapsedMs();

            s.runUntil("a room is folded", () -> ROOMS.stream().anyMatch(room -> isFolded(s, room)));
            long firstMs = s.world.time.elapsedMs();
            awaitFolds(s);

            assertTrue(s.world.time.elapsedMs() - firstMs < 50, "one round has them all");
            assertTrue(firstMs - beganMs > LAG_MS - 1_000, "they wait for more events");
            assertTrue(s.world.time.elapsedMs() - appendedMs <= LAG_MS + 300, "within the lag and a tick");
            s.run(100);
            List<Integer> batches = s.world.redis.seamBatches;
            assertEquals(ROOMS.size(), batches.stream().mapToInt(size -> size).sum());
            assertTrue(batches.size() < ROOMS.size() / 2, batches::toString);
            s.loseRedisWithTheOwner();
            ROOMS.forEach(room -> assertEquals(List.of("0", "1"), s.read(room).events()));
        });
    }

    @Test
    void aLongerChunkDurationDelaysNoEventThatWasSealed() throws Exception {
        play(SERVER, SLOW, s -> {
            fill(s, Map.of());
            appendToAll(s, "1");
            s.run(2_000);
            ROOMS.forEach(room -> s.create(room, Map.of("chunk_duration", "1m")));

            s.run(LAG_MS);

            ROOMS.forEach(room -> assertTrue(isFolded(s, room), room));
        });
    }

    @Test
    void moreBytesThanAJobTakesAreFoldedToo() throws Exception {
        play(SERVER, SLOW, s -> {
            String large = "x".repeat(30 << 10);
            List<String> rooms = IntStream.range(0, 160).mapToObj(i -> "r" + i).toList();
            rooms.forEach(room -> s.create(room, Map.of()));
            rooms.stream()
                    .map(room -> s.site.owner.send(
                            s.appending(room, "application/json", '"' + large + '"', ProducerHeaders.NONE)))
                    .toList()
                    .forEach(s::await);

            s.run(LAG_MS + 500);

            assertTrue(rooms.stream().allMatch(room -> isFolded(s, room)));
            assertTrue(s.world.redis.seamBatches.stream()
                    .allMatch(size -> size * large.length() < (1 << 20) + 2 * large.length()));
            assertEquals(
                    rooms.size(),
                    s.world.redis.seamBatches.stream().mapToInt(size -> size).sum());
        });
    }

    @Test
    void aStreamThatNeedsATrimGetsItAfterTheJob() throws Exception {
        play(SERVER, SLOW, s -> {
            fill(s, Map.of("live_max_events", 1));
            appendToAll(s, "1");
            awaitFolds(s);
            s.run(200);

            for (String room : ROOMS) {
                assertEquals(1, s.world.redis.events(s.kept(room).stripe(0)).size());
                s.assertWhole(room, "0", "1");
            }
        });
    }

    enum Fault {
        FAILING_FORCE,
        FULL_DISK
    }

    @ParameterizedTest
    @EnumSource(Fault.class)
    void aFailedJobPublishesAndTrimsNothing(Fault fault) throws Exception {
        play(SERVER, SLOW, s -> {
            fill(s, Map.of("live_max_events", 1));
            s.site.trouble(60_000);
            appendToAll(s, "1");
            appendToAll(s, "2");
            s.world.failingForcesPercent = fault == Fault.FAILING_FORCE ? 100 : 0;
            s.world.freeBytes = fault == Fault.FULL_DISK ? 1 << 20 : World.ROOMY_BYTES;

            Set<String> reasons = new TreeSet<>();
            for (long ms = 0; ms < 2 * LAG_MS; ms += 50) {
                s.world.time.run(50);
                ROOMS.forEach(room ->
                        reasons.add(s.figures().fold().status(s.kept(room)).reason()));
            }
            reasons.remove("");

            assertTrue(ROOMS.stream().noneMatch(room -> isFolded(s, room)));
            assertEquals(List.of(), s.world.redis.seamBatches);
            if (fault == Fault.FAILING_FORCE) {
                assertEquals(
                        List.of(),
                        reasons.stream()
                                .filter(reason -> !reason.contains("Input/output"))
                                .toList());
                assertFalse(reasons.isEmpty());
            }
            ROOMS.forEach(room ->
                    assertTrue(s.world.redis.events(s.kept(room).stripe(0)).size() >= 2));
            s.world.failingForcesPercent = 0;
            s.world.freeBytes = World.ROOMY_BYTES;
            awaitFolds(s);
            s.loseRedisWithTheOwner();
            ROOMS.forEach(
                    room -> assertEquals(List.of("0", "1", "2"), s.read(room).events()));
        });
    }

    @ParameterizedTest
    @EnumSource(Fault.class)
    void aFaultOfAllStreamsIsLoggedAsOneError(Fault fault) throws Exception {
        play(SERVER, SLOW, s -> {
            fill(s, Map.of());
            s.site.trouble(60_000);
            appendToAll(s, "1");
            try (LogLines log = new LogLines()) {
                s.world.failingForcesPercent = fault == Fault.FAILING_FORCE ? 100 : 0;
                s.world.freeBytes = fault == Fault.FULL_DISK ? 1 << 20 : World.ROOMY_BYTES;
                s.run(LAG_MS + 25_000);

                assertEquals(
                        1,
                        log.with("can't be folded").size(),
                        () -> log.with("fold").toString());
                log.assertHas("further folds have failed");
                assertTrue(log.with("further folds have failed").size() <= (LAG_MS + 25_000) / 10_000);
            }
            s.world.failingForcesPercent = 0;
            s.world.freeBytes = World.ROOMY_BYTES;
            awaitFolds(s);
        });
    }

    enum Meanwhile {
        KILL,
        TAKE_OVER,
        STOP,
        DELETION,
        ERASURE,
        APPEND_AND_FOLD
    }

    @Test
    void aKillAtAnyPointOfAJobLosesNothing() throws Exception {
        nothingIsLostAtAnyPointOfAJob(Meanwhile.KILL);
    }

    @Test
    void anErasureAtAnyPointOfAJobLosesNothingElse() throws Exception {
        nothingIsLostAtAnyPointOfAJob(Meanwhile.ERASURE);
    }

    /** Acts before a job's write, at each of its points, and after each of Redis's commands that follow it. */
    @Slow
    @ParameterizedTest
    @EnumSource(Meanwhile.class)
    void nothingIsLostAtAnyPointOfAJob(Meanwhile meanwhile) throws Exception {
        int[] caught = {0};
        for (int point = -3; point < 12; point++) {
            int at = point;
            play(
                    meanwhile == Meanwhile.TAKE_OVER ? CLUSTER : SERVER,
                    SLOW + " cluster.shards=1".repeat(meanwhile == Meanwhile.TAKE_OVER ? 1 : 0),
                    s -> {
                        fill(s, Map.of("live_max_events", 5));
                        s.site.trouble(60_000);
                        Position secret = s.append("room-0", "<<secret>>");
                        appendToAll(s, "1");
                        Holds.Trap trap = s.world.holds.trap(JobKind.FOLD, at < 0 ? 1_000 : at);
                        switch (at) {
                            case -3 -> s.world.time.run(LAG_MS - 300);
                            case -2 -> s.runUntil("a seam", () -> !s.world.redis.seamBatches.isEmpty());
                            case -1 -> s.world.runUntil("copySeam", 2 * LAG_MS);
                            default -> caught[0] += s.world.time.runUntil(trap::hasCaught, 2 * LAG_MS) ? 1 : 0;
                        }

                        Future<?> request = switch (meanwhile) {
                            case DELETION ->
                                s.site.owner.send(backend -> backend.ingest().delete(new StreamName("room-0")));
                            case ERASURE ->
                                s.site.owner.send(backend ->
                                        backend.erasures().event(new StreamName("room-0"), ErasingClient.text(secret)));
                            case APPEND_AND_FOLD ->
                                s.site.owner
                                        .send(s.appending("room-0", "application/json", "\"2\"", ProducerHeaders.NONE))
                                        .compose(stored -> s.site.owner.send(
                                                backend -> backend.folds().foldNow(new StreamName("room-0"))));
                            default -> Future.succeededFuture();
                        };
                        s.world.time.runUntil(request::isComplete, 100);
                        if (meanwhile == Meanwhile.KILL || meanwhile == Meanwhile.TAKE_OVER) {
                            s.killAndStart();
                        }
                        trap.open();
                        s.await(request);
                        assertTrue(request.succeeded(), () -> at + ": " + request.cause());
                        if (meanwhile == Meanwhile.STOP) {
                            s.stopAndStart();
                        }
                        s.run(30_000);

                        s.stopAndStart();
                        checkRooms(s, meanwhile);
                    });
        }
        assertTrue(caught[0] >= 3, "points of the job: " + caught[0]);
    }

    private static void checkRooms(ShardScene s, Meanwhile meanwhile) throws IOException {
        for (String room : ROOMS.subList(1, ROOMS.size())) {
            s.assertWhole(room, "0", "1");
            s.assertAuditAddsUp(room);
        }
        switch (meanwhile) {
            case DELETION -> assertFalse(s.has("room-0"));
            case ERASURE -> {
                List<String> events = s.read("room-0").events();
                assertEquals(3, events.size());
                assertFalse(events.contains("<<secret>>"));
                assertTrue(s.kept("room-0").erasure().isSwept());
            }
            case APPEND_AND_FOLD -> s.assertWhole("room-0", "0", "<<secret>>", "1", "2");
            default -> s.assertWhole("room-0", "0", "<<secret>>", "1");
        }
    }
}
