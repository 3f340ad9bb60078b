package dev.tidemark.group;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.group.Settle.Verb;
import io.vertx.core.Future;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A pause, odd due times, and a delay after a wrong clock. */
class SteeringTest extends OneGroup {
    private static final long DAY_MS = 86_400_000;

    private int claim(Claim.Kind kind, String consumer, int... ordinals) {
        Claim claim =
                new Claim(kind, consumer, ids(ordinals), Position.ZERO, 9, Long.MAX_VALUE, 0, true, null, null, null);
        return now(groups.claim(id, claim)).events().size();
    }

    @Test
    void aPausedGroupDeliversNothingAndAcceptsAcknowledgements() {
        append("abcd");
        create();
        assertEquals("1x1 2x1", take("x", 2));
        create("paused", true);
        assertTrouble("paused=false");
        assertEquals(1, settle(Verb.ACK, "x", 1));
        elapse(60_000);
        restart();
        create("ack_wait", "1s");
        elapse(2_000);
        assertEquals("", take("y", 9));
        Future<Taken> waiting = ask("y", 9, 30_000, Take.Mode.PLAIN);
        append("e");
        elapse(5_000);
        assertFalse(waiting.isComplete());
        create("paused", false);
        assertEquals("2x2 3x1 4x1 5x1", text(now(waiting)));
        assertEquals("", show().trouble());
        assertFalse(show().settings().written().containsKey("paused"));
    }

    @Test
    void aPauseStopsATakeThatWaitsAlready() {
        append("a");
        world.stepClock(world.position(1).ms() - world.wallMs());
        create("delay", "2s", "filter", "@.key != 'z'");
        Future<Taken> waiting = ask("x", 9, 10_000, Take.Mode.PLAIN);
        elapse(1_000);
        create("paused", true);
        elapse(10_000);
        assertEquals("", text(now(waiting)));
        assertFalse(waiting.result().more());
    }

    @Test
    void inAPauseOnlyTheHolderGetsAnEventByAClaim() {
        append("ab");
        create("ack_wait", "none");
        assertEquals("1x1", take("x", 1));
        create("paused", true);
        assertEquals(
                List.of(0, 0, 0, 0, 1, 1),
                List.of(
                        claim(Claim.Kind.ANY, "y"),
                        claim(Claim.Kind.ANY, "x"),
                        claim(Claim.Kind.LISTED, "y", 1),
                        claim(Claim.Kind.FORCED, "y", 2),
                        claim(Claim.Kind.LISTED, "x", 1),
                        claim(Claim.Kind.OWN, "x")));
    }

    @ParameterizedTest
    @CsvSource({"1209600000,1x1,years before", "2592000000,'',decades after"})
    void anOddDueTimeIsKeptAndReported(long at, String delivered, String warning) {
        world.append(("{\"at\":" + at + "}").getBytes(UTF_8), 0);
        create("due_at", "@.at");
        assertEquals(delivered, take("x", 9));
        assertTrouble(warning);
        assertFalse(show().trouble().contains(Long.toString(at)));
        settle(Verb.ACK, "x", 1);
        elapse(3_600_001);
        assertEquals("", show().trouble());
    }

    @Test
    void aDueTimeWithinAYearOrTenIsNotOdd() {
        append("a");
        for (long days : List.of(-365L, 3_650L)) {
            world.append(("{\"at\":" + (world.position(1).ms() + days * DAY_MS) + "}").getBytes(UTF_8), 0);
        }
        create("due_at", "@.at");
        assertEquals("1x1 2x1", take("x", 9));
        assertFalse(show().trouble().contains("its event"), show()::trouble);
    }

    @Test
    void idsAheadOfTheClockWaitOneDelayFromTheirSighting() {
        append("a".repeat(3_000));
        world.stepClock(world.position(1).ms() - 40 * DAY_MS - world.wallMs());
        create("delay", "2s", "max_pending", 5_000);
        assertEquals("", take("x", 5_000));
        elapse(1_000);
        append("b");
        assertEquals("", take("x", 5_000));
        assertEquals(1, show().behindMs());
        elapse(1_500);
        assertEquals(500, show().behindMs());
        assertTrue(take("x", 5_000).endsWith(" 3000x1"));
        Future<Taken> waiting = ask("x", 9, 30_000, Take.Mode.PLAIN);
        elapse(499);
        assertFalse(waiting.isComplete());
        elapse(1);
        assertEquals("3001x1", text(now(waiting)));
    }

    @Test
    void manySightingsMakeNoJobEarlyAndNoneMuchLater() {
        append("a");
        world.stepClock(world.position(1).ms() - 40 * DAY_MS - world.wallMs());
        create("delay", "1000s", "max_pending", 5_000, "ack_wait", "none");
        for (int second = 0; second < 1_600; second++) {
            var unused = take("x", 5_000);
            long due = Math.max(0, second - 999);
            long delivered = show().pending();
            assertTrue(delivered <= due && delivered >= due - 4, delivered + " of " + due);
            elapse(1_000);
            append("a");
        }
    }
}
