package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.backend.Backend;
import dev.tidemark.event.Finding;
import dev.tidemark.event.Limits;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.read.Verification;
import dev.tidemark.read.View;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.support.build.Slow;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Inputs above the sizes of a shard's pages, batches and waves. */
@Slow
class InnerLimitsTest {
    private static List<String> names(int count) {
        return IntStream.range(0, count).mapToObj(i -> "s" + i).toList();
    }

    /** Sends the requests side by side. */
    private static void forAll(
            ShardScene s, List<String> names, Function<String, Function<Backend, Future<?>>> request) {
        s.await(Future.all(names.stream()
                .map(name -> s.site.send(name, backend -> request.apply(name).apply(backend)))
                .toList()));
    }

    /** Each stream gets its name as its event. */
    private static void createAll(ShardScene s, List<String> names, Map<String, Object> settings) {
        forAll(s, names, name -> backend -> backend.ingest().put(new StreamName(name), settings));
        forAll(s, names, name -> s.appending(name, "application/json", '"' + name + '"', ProducerHeaders.NONE)::apply);
    }

    private static Future<List<?>> firstFaults(Verification check) {
        return check.next().compose(step -> {
            List<Finding> faults = step.findings().stream()
                    .filter(found -> found.kind() != Finding.Kind.NOTE)
                    .toList();
            return step.end() || !faults.isEmpty() ? Future.succeededFuture(faults) : firstFaults(check);
        });
    }

    private static void assertWholeInEachWay(ShardScene s, List<String> events) {
        StreamName name = new StreamName("s");
        s.assertWhole("s", events);
        assertEquals(s.read("s"), s.read("s", true), "descending");
        assertEquals(events.size(), s.<Long>call(backend -> backend.reads().length(name)));
        assertEquals(List.of(), s.call(backend -> backend.reads().verify(name).compose(InnerLimitsTest::firstFaults)));
        var tail = s.call(backend -> backend.reads().tail(name, Limits.TAIL_MAX, View.LIVE, 32 << 20));
        assertEquals(Math.min(Limits.TAIL_MAX, events.size()), Slice.count(tail.events()));
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 1})
    void moreEventsThanASliceAreWholeInRedisOnDiskAndInTheTier(int stripes) throws Exception {
        play(SERVER_WITH_TIER, FOLDERS, s -> {
            s.create("s", Map.of("stripes", stripes, "tail_capacity", 1));
            List<String> events = new ArrayList<>();
            for (List<String> connections : List.of(List.of("a"), List.of("b", "c", "d"))) {
                // No fold has room, so the next owner finds the events only in Redis.
                s.world.freeBytes = 40L << 20;
                for (String connection : connections) {
                    s.connection = connection;
                    events.addAll(s.flood("s", events.isEmpty() ? Limits.SLICE_EVENTS_MAX + 1_100 : 1_300));
                    s.run(10);
                }
                s.killAndStart();
                assertWholeInEachWay(s, events);
                s.world.freeBytes = World.ROOMY_BYTES;
                s.run(10_000);
                s.fold("s");
            }
            s.stop();
            s.startFromTier();
            assertWholeInEachWay(s, events);
        });
    }

    @Test
    void moreBytesThanASliceAreWholeOnDiskAndInTheTier() throws Exception {
        play(SERVER_WITH_TIER, "", s -> {
            s.create("s", Map.of("tail_capacity", 1));
            List<String> events = Stream.generate(
                            () -> s.world.random.longs(1_400).boxed().toList().toString())
                    .limit(Limits.SLICE_BYTES_MAX / 28_000)
                    .toList();
            s.world.freeBytes = 40L << 20;
            events.forEach(event -> s.append("s", event));
            s.kill();
            s.world.freeBytes = World.ROOMY_BYTES;
            s.start();
            s.fold("s");
            assertWholeInEachWay(s, events);
            s.stop();
            // A start from the tier fetches only the newest file.
            s.world.time.run(2 * 86_400_000);
            s.start();
            s.archive("s", "last");
            s.stop();
            s.startFromTier();
            assertWholeInEachWay(
                    s, Stream.concat(events.stream(), Stream.of("last")).toList());
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"SERVER_WITH_TIER", "CLUSTER"})
    void aStopSavesMoreClosedFoldersThanOneWave(Plan.Kind kind) throws Exception {
        play(kind, FOLDERS, s -> {
            List<String> names = names(66);
            createAll(s, names, Map.of());
            s.killAndStart();
            s.stop();
            s.startFromTier();
            s.killAndStart();
            names.forEach(name -> s.assertWhole(name, name));
        });
    }

    @Test
    void moreYoungStreamsThanOneWaveRestGetTheirEndsAndExpire() throws Exception {
        play(CLUSTER, YOUNG + " tier.max_lag=6s", s -> {
            List<String> names = names(530);
            createAll(s, names, Map.of("expire_after", "1m"));
            s.run(30_000);
            assertEquals(names.size(), s.figures().idleStreams().getAsInt());
            s.killAndStartInterim();
            assertEquals(names, names.stream().filter(s::has).toList());
            s.world.failingRequestsPercent = 0;
            s.run(90_000);
            assertEquals(List.of(), names.stream().filter(s::has).toList());
            assertEquals(names.size(), s.objects("deleted/").size());
        });
    }

    @Test
    void aRedisThatHasLostMoreStreamsThanOneWaveHearsOfAllAgain() throws Exception {
        play(CLUSTER, "archive.young_bytes=2KiB", s -> {
            FakeLiveLog.Image older = s.world.redis.image();
            createAll(s, names(40), Map.of());
            s.world.redis.restore(older);
            s.run(20_000);
            names(40).forEach(name -> assertNotNull(s.world.redis.registry().get(new StreamName(name)), name));
        });
    }

    @Test
    void aWindowOfManyPagesOutlivesAKill() throws Exception {
        play(SERVER, "", s -> {
            s.create("s", Map.of("acceptance_window", "1m"));
            List<String> events = s.flood("s", 5_100);
            s.killAndStart();
            assertWholeInEachWay(s, events);
        });
    }

    @Test
    void aFollowerAndASearchPassMoreEventsThanOneTurn() throws Exception {
        play(SERVER, "", s -> {
            History stream = s.create(StreamKind.PLAIN);
            for (int i = 0; i < 7; i++) {
                s.await(s.writers.flood(stream));
            }
            s.killAndStart();
            Follower follower = new Follower(s.world, s.site, stream);
            follower.follow(60_000);
            Future<Boolean> isWhole = new Readers(s.world, s.site).read(stream, Position.ZERO, false, View.LIVE, true);
            s.await(isWhole);
            assertTrue(isWhole.result());
            s.run(60_000);
            follower.pass(Position.MAX);
        });
    }

    @Test
    void aKeyIsRememberedBehindManyPagesAndBehindACheckpoint() throws Exception {
        play(SERVER, FOLDERS, s -> {
            Position id = s.appendOnce("s", "once");
            s.world.freeBytes = 40L << 20;
            s.flood("s", 10_100);
            s.killAndStart();
            assertEquals(id, s.appendOnce("s", "once"), "from Redis");
            s.world.freeBytes = World.ROOMY_BYTES;
            s.awaitTrim("s");
            s.killAndStart();
            assertEquals(id, s.appendOnce("s", "once"), "from the archive");
        });
    }

    @Test
    void aRestartedRedisGetsMoreEndsThanOneWave() throws Exception {
        play(CLUSTER, YOUNG, s -> {
            names(20).forEach(name -> s.create(name, Map.of()));
            names(20).forEach(s::awaitIdle);
            s.world.redis.restore(s.world.redis.image());
            s.run(15_000);
            s.killAndStartInterim();
            assertEquals(names(20), names(20).stream().filter(s::has).toList());
        });
    }
}
