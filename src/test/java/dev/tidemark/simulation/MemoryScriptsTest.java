package dev.tidemark.simulation;

import static dev.tidemark.read.ReadMetrics.Origin.MEMORY;
import static dev.tidemark.simulation.IdleTailsTest.assertTailFrom;
import static dev.tidemark.simulation.IdleTailsTest.tail;
import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.LiveLogException;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Memory keeps folded events as deep as they are read, and a full Redis slows writers down. */
class MemoryScriptsTest {
    private static final String SMALL_CHUNKS = FOLDERS + " streams.defaults.chunk_max_events=10";

    private static long held(ShardScene s) {
        s.world.time.run(20);
        return s.kept("s").snapshot().count();
    }

    private static List<String> fill(ShardScene s, Map<String, Object> settings) {
        s.create("s", settings);
        List<String> all = s.flood("s", 500);
        s.fold("s");
        return all;
    }

    @Test
    void memoryFollowsTheDeepestTail() throws Exception {
        play(SERVER, SMALL_CHUNKS + " memory.idle_after=5s", s -> {
            List<String> all = fill(s, Map.of());
            assertEquals(20, held(s));
            assertTailFrom(MEMORY, s, 10, all);

            all.addAll(s.flood("s", 10));
            assertTrue(tail(s, 200).complete());
            assertEquals(200, held(s));
            assertTailFrom(MEMORY, s, 200, all);
            all.addAll(fill(s, Map.of()));
            assertEquals(200, held(s));

            for (int seconds = 0; seconds < 14; seconds++) {
                assertTailFrom(MEMORY, s, 50, all);
                s.run(1_000);
            }
            assertEquals(50, held(s));
            s.assertWhole("s", all);
        });
    }

    @Test
    void aRepeatedRangeBringsItsEventsBack() throws Exception {
        play(SERVER, SMALL_CHUNKS, s -> {
            List<String> all = fill(s, Map.of());
            assertEquals(20, held(s));
            assertEquals(all, s.read("s").events());
            assertEquals(20, held(s));
            assertEquals(all, s.read("s", true).events());
            assertEquals(500, held(s));
            s.assertWhole("s", all);
        });
    }

    @Test
    void eventsAroundALossStayOutOfMemory() throws Exception {
        play(SERVER, SMALL_CHUNKS, s -> {
            s.archive("s", "before");
            Position lost = s.append("s", "lost");
            s.loseRedisWithTheOwner();
            List<String> all = s.flood("s", 50);
            all.add(0, "before");
            s.fold("s");
            s.stopAndStart();
            for (int reads = 0; reads < 3; reads++) {
                s.assertLacks("s", lost, all.toArray(String[]::new));
                s.run(20);
            }
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aChosenCapacityHoldsWithoutReaders(boolean asDefault) throws Exception {
        play(SERVER, SMALL_CHUNKS + (asDefault ? " streams.defaults.tail_capacity=65536" : ""), s -> {
            List<String> all = fill(s, asDefault ? Map.of() : Map.of("tail_capacity", 65_536));
            assertEquals(500, held(s));
            s.stopAndStart();
            assertTailFrom(MEMORY, s, 500, all);
        });
    }

    @Test
    void anOpeningLoadsAShortTailOnlyForAReaderAndKnowsTheLiveLog() throws Exception {
        play(SERVER, FOLDERS, s -> {
            List<String> all = fill(s, Map.of());
            s.stopAndStart();
            all.addAll(s.flood("s", 1));
            assertEquals(1, held(s));
            assertEquals(501, s.figures().reads().knownSeam(s.kept("s")).liveEvents());
            s.assertWhole("s", all);
            s.stopAndStart();
            assertTailFrom(MEMORY, s, 10, all);
            assertEquals(16, held(s));
        });
    }

    @Test
    void anInterimOwnerKeepsFoldedEvents() throws Exception {
        play(CLUSTER, SMALL_CHUNKS, s -> {
            List<String> all = fill(s, Map.of());
            s.run(70_000);
            s.killAndStartInterim();
            all.addAll(s.flood("s", 1));
            assertTailFrom(MEMORY, s, 400, all);
        });
    }

    @Test
    void unreadBatchesStayCompressedAndOutliveRedis() throws Exception {
        play(SERVER, FOLDERS + " memory.max=1MiB redis.pack=on", s -> {
            s.world.redis.packs.from(10, 40_000);
            // The first batch begins the format of packs.
            s.flood("other", 10);
            s.run(2_000);
            s.create("s", Map.of());
            List<String> all = IntStream.range(0, 2_000)
                    .mapToObj(number -> number + "x".repeat(300))
                    .toList();
            for (int from = 0; from < all.size(); from += 200) {
                s.appendAll("s", all.subList(from, from + 200), ProducerHeaders.NONE);
            }
            assertEquals(all.size(), held(s));
            assertTrue(s.figures().keepers().memoryBytes() < 250 * all.size());
            assertTailFrom(MEMORY, s, 1_000, all);
            s.emptyRedis();
            s.fold("s");
            s.stopAndStart();
            assertEquals(all, s.read("s").events());
        });
    }

    private static Future<?> appendToFullRedis(ShardScene s) throws IOException {
        s.append("s", "first");
        s.world.redisReports.isFull = true;
        s.run(1_000);
        Future<?> append = s.site.owner.send(s.appending("s", "text/plain", "x".repeat(20_000), ProducerHeaders.NONE));
        s.run(1_500);
        return append;
    }

    @Test
    void anAppendWaitsUntilRedisHasRoom() throws Exception {
        play(SERVER, FOLDERS, s -> {
            Future<?> append = appendToFullRedis(s);
            assertFalse(append.isComplete());
            s.world.redisReports.isFull = false;
            s.await(append);
            s.assertWhole("s", "first", "x".repeat(20_000));
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {ShardScene.YOUNG, FOLDERS})
    void anAppendThatCreatesItsStreamWaitsTooButNotForEver(String settings) throws Exception {
        play(SERVER, settings + " streams.auto_create=true", s -> {
            s.world.redis.refuseNext(FakeLiveLog.Command.CREATE_STREAM, LiveLogException.Kind.OUT_OF_MEMORY, 3);
            s.call(s.appending("s", "text/plain", "a", ProducerHeaders.NONE));
            s.assertWhole("s", "a");
            s.world.redis.refuseNext(FakeLiveLog.Command.CREATE_STREAM, LiveLogException.Kind.OUT_OF_MEMORY, 100);
            Future<?> refused = s.site.owner.send(s.appending("t", "text/plain", "a", ProducerHeaders.NONE));
            s.run(2_100);
            assertTrue(refused.failed());
        });
    }

    @Test
    void theWaitCanBeTurnedOff() throws Exception {
        play(
                SERVER,
                FOLDERS + " memory.append_wait=0",
                s -> assertTrue(appendToFullRedis(s).failed()));
    }

    @Test
    void theWaitsForTheCreationAndForTheEventsShareOneLimit() throws Exception {
        play(SERVER, "streams.auto_create=true", s -> {
            s.world.redis.refuseNext(FakeLiveLog.Command.CREATE_STREAM, LiveLogException.Kind.OUT_OF_MEMORY, 6);
            s.world.redis.refuseNext(FakeLiveLog.Command.APPEND, LiveLogException.Kind.OUT_OF_MEMORY, 100);
            assertRefusedAfterOneWait(s);
        });
    }

    private static void assertRefusedAfterOneWait(ShardScene s) throws IOException {
        Future<?> append = s.site.owner.send(s.appending("s", "text/plain", "x", ProducerHeaders.NONE));
        s.run(1_800);
        assertFalse(append.isComplete());
        s.run(600);
        assertTrue(append.failed());
    }

    @Test
    void appendsThatWakeTheirStreamWaitInOrderButNotForEver() throws Exception {
        play(SERVER, ShardScene.YOUNG, s -> {
            s.append("s", "a");
            s.awaitIdle("s");
            s.world.redis.refuseNext(FakeLiveLog.Command.CREATE_STREAM, LiveLogException.Kind.OUT_OF_MEMORY, 6);
            Future<?> first = s.site.owner.send(s.appending("s", "text/plain", "b", ProducerHeaders.NONE));
            s.run(200);
            assertFalse(first.isComplete());
            s.call(s.appending("s", "text/plain", "c", ProducerHeaders.NONE));
            s.assertWhole("s", "a", "b", "c");
            s.awaitIdle("s");
            s.world.redis.refuseNext(FakeLiveLog.Command.CREATE_STREAM, LiveLogException.Kind.OUT_OF_MEMORY, 100);
            assertRefusedAfterOneWait(s);
        });
    }

    @Test
    void aSlowStreamKeepsItsLastChunkUntilSomebodyReadsIt() throws Exception {
        play(SERVER, FOLDERS, s -> {
            List<String> all = new ArrayList<>();
            for (int i = 0; i < 30; i++) {
                all.add("event " + i);
                s.archive("s", all.get(i));
                if (i == 14) {
                    assertEquals(3, held(s), "one chunk, after a first event and others of four");
                    assertEquals(
                            all.subList(5, 15), ScriptedClient.texts(tail(s, 10).events()));
                    assertEquals(10, held(s));
                }
                if (i >= 14) {
                    assertTailFrom(MEMORY, s, 10, all);
                }
            }
        });
    }

    @Test
    void aQuietRoomKeepsFoldedEventsOnlyForAFollowerThatLacksThem() throws Exception {
        play(SERVER, FOLDERS, s -> {
            s.append("s", "a");
            var page = new ManyFollowsTest.Client(s).page("s", "latest");
            Runnable trickle = () -> List.of("b", "c", "d").forEach(event -> {
                s.append("s", event);
                s.fold("s");
                s.world.time.run(4_000);
            });
            page.are("hello caught_up");
            trickle.run();
            trickle.run();
            assertEquals(3, held(s), "the newest chunk, after one of four events");

            page.client.connection.loop.post(page.subscription::pause);
            trickle.run();
            assertEquals(6, held(s));
            page.client.connection.loop.post(page.subscription::resume);
            page.are("hello caught_up b c d b c d b c d");
        });
    }
}
