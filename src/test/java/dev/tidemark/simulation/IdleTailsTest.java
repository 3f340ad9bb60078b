package dev.tidemark.simulation;

import static dev.tidemark.read.ReadMetrics.Origin.ARCHIVE;
import static dev.tidemark.read.ReadMetrics.Origin.LIVE;
import static dev.tidemark.read.ReadMetrics.Origin.MEMORY;
import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.read.ReadMetrics;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.View;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The tail of an idle stream comes from its archive, and is complete only if an opening would find the same. */
class IdleTailsTest {
    private static final StreamName NAME = new StreamName("s");

    private static TailAnswer peek(ShardScene s, int n) {
        return s.call(backend -> backend.reads().peek(NAME, n, View.LIVE, 1 << 20));
    }

    static TailAnswer tail(ShardScene s, int n) {
        return s.call(backend -> backend.reads().tail(NAME, n, View.LIVE, 1 << 20));
    }

    static List<String> events(TailAnswer tail) {
        return tail.events().stream()
                .flatMap(slice -> IntStream.range(slice.from(), slice.to()).mapToObj(slice.chunk()::event))
                .map(event -> new String(event.payload(), StandardCharsets.UTF_8).replace("\"", ""))
                .toList();
    }

    private static void rest(ShardScene s) {
        s.archive("s", "event-1", "event-2", "event-3");
        s.awaitIdle("s");
    }

    @ParameterizedTest
    @EnumSource(Plan.Kind.class)
    void aPeekEqualsATailAndWakesNothing(Plan.Kind kind) throws Exception {
        play(kind, YOUNG, s -> {
            rest(s);
            List<TailAnswer> peeks =
                    IntStream.range(0, 5).mapToObj(n -> peek(s, n)).toList();
            s.run(100);
            assertTrue(s.kept("s").isIdle());
            s.assertWhole("s", "event-1", "event-2", "event-3");
            for (int n = 0; n < peeks.size(); n++) {
                TailAnswer tail = tail(s, n);
                assertTrue(peeks.get(n).complete());
                assertEquals(events(tail), events(peeks.get(n)));
                assertEquals(tail.cursor(), peeks.get(n).cursor());
            }
        });
    }

    @Test
    void peeksKeepNoStreamAwake() throws Exception {
        play(SERVER, YOUNG, s -> {
            s.archive("s", "one");
            for (int i = 0; i < 200 && !s.kept("s").isIdle(); i++) {
                assertEquals(List.of("one"), events(peek(s, 5)));
                s.run(300);
            }
            assertTrue(s.kept("s").isIdle());
            s.append("s", "two");
            assertEquals(List.of("one", "two"), events(peek(s, 5)));
        });
    }

    @Test
    void aPeekIsNotCompleteWithoutRedis() throws Exception {
        play(SERVER, YOUNG, s -> {
            rest(s);
            assertTrue(peek(s, 1).complete());
            s.world.redis.away();
            s.run(100);
            TailAnswer peek = peek(s, 1);
            assertEquals(List.of("event-3"), events(peek));
            assertFalse(peek.complete());
        });
    }

    @Test
    void anOustedOwnersPeekIsNotComplete() throws Exception {
        play(SERVER, YOUNG, s -> {
            rest(s);
            s.world.redis.take();
            assertFalse(peek(s, 0).complete());
            assertEquals(
                    Problem.Kind.UNAVAILABLE,
                    assertThrows(Problem.class, () -> peek(s, 1)).kind());
        });
    }

    @ParameterizedTest
    @CsvSource({"0,1", "1,2"})
    void aPeekAtADamagedPieceIsNotComplete(int newer, int n) throws Exception {
        play(SERVER, YOUNG, s -> {
            rest(s);
            s.kill();
            assertTrue(s.site.owner.machine.damageQueue("event-", newer));
            s.start();
            assertFalse(peek(s, n).complete());
            assertFalse(peek(s, n).complete());
        });
    }

    @Test
    void anInterimOwnerTakesAnOrdinaryTail() throws Exception {
        play(CLUSTER, YOUNG, s -> {
            rest(s);
            s.killAndStartInterim();
            assertTrue(peek(s, 0).complete());
            assertFalse(s.kept("s").isIdle());
        });
    }

    /** Checks a tail, and that all its events come from one place. */
    static void assertTailFrom(ReadMetrics.Origin place, ShardScene s, int n, List<String> all) {
        long before = s.figures().reads().metrics.events(place);
        TailAnswer tail = tail(s, n);
        assertTrue(tail.complete());
        assertEquals(all.subList(Math.max(0, all.size() - n), all.size()), events(tail));
        assertEquals(Math.min(n, all.size()), s.figures().reads().metrics.events(place) - before, "from " + place);
        s.world.time.run(20);
    }

    @Test
    void aRepeatedTailComesFromMemoryUntilNobodyAsks() throws Exception {
        play(SERVER, YOUNG, s -> {
            rest(s);
            List<String> all = List.of("event-1", "event-2", "event-3");
            assertTailFrom(ARCHIVE, s, 2, all);
            assertTailFrom(MEMORY, s, 1, all);
            assertTailFrom(ARCHIVE, s, 5, all);
            for (int n = 0; n < 10; n++) {
                assertTailFrom(MEMORY, s, n, all);
                s.run(500);
            }
            assertTrue(s.kept("s").isIdle());
            s.run(3_000);
            assertEquals(0, s.figures().keepers().memoryBytes());
        });
    }

    @Test
    void aKeptTailEndsWithAnAppendOrADeletion() throws Exception {
        play(SERVER, YOUNG, s -> {
            rest(s);
            assertTailFrom(ARCHIVE, s, 1, List.of("event-3"));
            s.archive("s", "event-4");
            s.awaitIdle("s");
            assertTailFrom(ARCHIVE, s, 1, List.of("event-4"));
            s.delete("s");
            assertEquals(0, s.figures().keepers().memoryBytes());
            assertTrue(Problem.isNotFound(assertThrows(Problem.class, () -> tail(s, 1))));
        });
    }

    @Test
    void aTailReachesFromPiecesIntoTheFolder() throws Exception {
        play(SERVER, YOUNG, s -> {
            List<String> all = s.flood("s", 1_300);
            s.fold("s");
            s.awaitIdle("s");
            rest(s);
            all.addAll(List.of("event-1", "event-2", "event-3"));
            s.stopAndStart();
            assertTailFrom(ARCHIVE, s, 10, all);
            assertTailFrom(ARCHIVE, s, 2_000, all);
            assertTrue(s.kept("s").isIdle());
        });
    }

    /** A young stream whose events are folded and in Redis, and have left memory. */
    private static List<String> retire(ShardScene s) throws IOException {
        s.create("s", Map.of());
        s.archive("s", "a", "b", "c", "d");
        s.runUntil("memory is empty", () -> s.kept("s").snapshot().count() == 0);
        return List.of("a", "b", "c", "d");
    }

    private static void playRetired(ShardScene.Script script) throws Exception {
        play(SERVER, "archive.young_bytes=auto memory.idle_after=1s", s -> {
            IntStream.range(0, s.site.owner.machine.fleetStreams())
                    .forEach(other -> s.create("other-" + other, Map.of()));
            s.run(2_000);
            script.run(s);
        });
    }

    @Test
    void aFirstTailComesFromTheLiveLogIfThatHasIt() throws Exception {
        playRetired(s -> {
            List<String> all = retire(s);
            assertTailFrom(LIVE, s, 10, all);
            assertTailFrom(MEMORY, s, 10, all);
        });
    }

    @Test
    void aHoleInTheLiveLogSendsATailToTheArchive() throws Exception {
        playRetired(s -> {
            List<String> all = retire(s);
            StripeId key = s.kept("s").stripe(0);
            s.world.redis.removeByOthers(key, s.world.redis.events(key).get(2).entry());
            assertTailFrom(ARCHIVE, s, 2, all);
        });
    }

    @Test
    void aSilentRedisSendsATailToTheArchive() throws Exception {
        playRetired(s -> {
            List<String> all = retire(s);
            s.world.redis.holdReplies(FakeLiveLog.Command.values());
            assertTailFrom(ARCHIVE, s, 2, all);
        });
    }
}
