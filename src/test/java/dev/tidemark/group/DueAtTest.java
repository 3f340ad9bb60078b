package dev.tidemark.group;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.group.Settle.Verb;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The rules of a group with {@code due_at}. */
class DueAtTest extends OneGroup {
    private static final long FAR_MS = 2_208_988_800_000L;

    @BeforeEach
    void keepAllEvents() {
        world.settings = StreamSettings.DEFAULT;
    }

    private void jobs(Object... times) {
        for (Object time : times) {
            world.append(("{'at':" + time + "}").replace('\'', '"').getBytes(UTF_8), 0);
        }
    }

    @Test
    void aDueJobPassesManyScheduledOnesUpToTheLimit() {
        IntStream.range(0, 50_000).forEach(i -> jobs(FAR_MS + i));
        jobs("null");
        create("due_at", "@.at");
        assertEquals("50001x1", take("x", 9));
        settle(Verb.ACK, "x", 50_001);
        restart();
        assertEquals("", take("x", 9));
        assertEquals(
                List.of(50_000L, 0L, 0L, ""),
                List.of(show().scheduledCount(), show().oldestPendingMs(), show().mismatches(), show().trouble()));
        IntStream.range(0, 50_000).forEach(i -> jobs(FAR_MS));
        jobs(0);
        assertEquals("", take("x", 9));
        assertTrue(show().trouble().contains("100000"), show()::trouble);
        settle(Verb.ACK, "x", 1);
        assertEquals("100002x1", take("x", 9));
    }

    @Test
    void jobsWakeEarliestFirstWithinMaxPending() {
        jobs(FAR_MS);
        create("due_at", "@.at", "max_pending", 1);
        assertEquals("", take("x", 9));
        long nowMs = FAR_MS - show().scheduled().nextDueInMs();
        jobs(nowMs + 3_000, nowMs + 2_000, nowMs + 1_000);
        assertEquals("", take("x", 9));
        now(groups.move(id, Start.EARLIEST));
        assertEquals("", take("x", 9));
        assertEquals(1, settle(Verb.ACK, "x", 4));
        elapse(1_999);
        assertEquals("", take("x", 9));
        Claim any = new Claim(Claim.Kind.ANY, "c", List.of(), Position.ZERO, 9, 9_999, 0, true, null, null, null);
        assertEquals(List.of(), now(groups.claim(id, any)).events());
        elapse(2_001);
        assertEquals("3x1", take("x", 9));
        // Job 3 counts from its delivery, and job 2 from its due time.
        assertEquals(1_000, show().oldestPendingMs());
        settle(Verb.ACK, "x", 3);
        assertEquals("2x1", take("x", 9));
        assertEquals(0, show().mismatches());
    }

    @Test
    void jobsThatNoTakeHasPassedAreBehindOnlyOnceTheyAreDue() {
        jobs(FAR_MS, world.wallMs() + 3_600_000, FAR_MS);
        create("due_at", "@.at");
        elapse(3_000_000);
        assertEquals(1, show().behindMs());
        elapse(605_000);
        assertEquals(5_000, show().behindMs());
    }

    @Test
    void eventsThatTheFilterLeavesOutAreNeverDue() {
        jobs(0, FAR_MS);
        create("due_at", "@.at", "filter", "@.at > 0");
        elapse(3_000_000);
        assertEquals(1, show().behindMs());
    }

    @Test
    void allSpellingsMeanOneMoment() {
        jobs(
                FAR_MS,
                FAR_MS / 1_000,
                "2208988800.0",
                "2208988799.9991",
                "'Sun Jan 01 2040 01:00:00 GMT+0100 (Central European Standard Time)'",
                "'2040-01-01T00:00:00.000Z'",
                "'2040-01-01 01:00:00.000000+01:00'",
                "'2040-01-01T01:00+01:00[Europe/Paris]'",
                "'2039-12-31 19:00:00-05'");
        create("due_at", "@.at");
        assertEquals("", take("x", 9));
        assertEquals(9, show().scheduledCount());
        assertEquals(
                1,
                pending(false).stream()
                        .map(PendingPage.Event::dueInMs)
                        .distinct()
                        .count());
    }

    @ParameterizedTest
    @CsvSource(
            quoteCharacter = '`',
            value = {
                "'2040-01-01T00:00:00', no zone",
                "1800, neither",
                "208001010900, neither",
                "'208001010900', neither",
                "2080010109, neither",
                "3101010900, neither",
                "20800101090, neither",
                "true, neither",
                "{}, neither",
                "'', neither",
                "9999999999, 2090"
            })
    void aWrongTimeMakesADeadLetter(String time, String cause) {
        jobs(time, 0);
        create("due_at", "@.at");
        assertEquals("2x1", take("x", 1));
        PendingPage.Event dead = pending(true).get(0);
        assertEquals("due_at", dead.reason());
        assertTrue(dead.failure().contains(cause), dead::failure);
        assertTrouble(cause);
        settle(Verb.RETRY, "", 1);
        restart();
        assertEquals("1x1", take("x", 9));
    }

    @Test
    void aMistypedPathShowsAndIsFixedAtCreation() {
        world.append(10);
        create("due_at", "@.at");
        assertEquals(10, now(ask("x", 99, 0, Take.Mode.PLAIN)).deliveries().size());
        assertTrue(show().trouble().contains("path of due_at"), show()::trouble);
        assertThrows(Problem.class, () -> create("due_at", "@.n"));
        assertThrows(Problem.class, () -> create("ordered", true));
    }
}
