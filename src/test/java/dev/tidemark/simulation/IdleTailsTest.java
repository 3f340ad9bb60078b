package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.View;
import java.nio.charset.StandardCharsets;
import java.util.List;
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

    private static TailAnswer tail(ShardScene s, int n) {
        return s.call(backend -> backend.reads().tail(NAME, n, View.LIVE, 1 << 20));
    }

    private static List<String> events(TailAnswer tail) {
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
            assertFalse(peek(s, 1).complete());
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
}
