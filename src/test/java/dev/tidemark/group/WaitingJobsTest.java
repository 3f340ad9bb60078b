package dev.tidemark.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.group.Settle.Verb;
import dev.tidemark.runtime.MemoryUse;
import io.vertx.core.Future;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** The settings {@code delay} and {@code max_waiting}, and what a group says when waiting jobs block it. */
class WaitingJobsTest extends OneGroup {

    @Test
    void aFailingKeyHoldsUpNoOther() {
        append("a".repeat(20_000) + "b");
        create("order_key", "@.key");
        assertEquals("1x1", take("x", 9));
        settle(Verb.RELEASE, "x", 1);
        assertWarning("set max_waiting");
        assertFalse(process.groups.warnings().toString().contains("'a'"));
        assertTrouble("of the key 'a'");
        create("max_waiting", 5_000);
        assertEquals("", take("x", 9));
        assertTrouble("raise max_waiting");
        create("max_waiting", 20_000);
        restart();
        assertEquals("20001x1", take("x", 9));
        assertEquals("", show().trouble());
        assertEquals(0, show().mismatches());
    }

    @Test
    void maxPendingStillLimitsTheWorkAlsoAfterAMoveBack() {
        append("aabcd");
        create("order_key", "@.key", "max_pending", 2, "max_waiting", 9);
        assertEquals("1x1 3x1", take("x", 9));
        assertEquals("", take("y", 9));
        settle(Verb.ACK, "x", 1, 2, 3);
        assertEquals("4x1 5x1", take("x", 9));
        settle(Verb.RELEASE, "x", 4, 5);
        now(groups.move(id, Start.EARLIEST));
        assertEquals("1x1 3x1", take("x", 9));
    }

    @Test
    void aCrowdedServerKeepsRoomForOtherGroups() {
        append("aaab");
        create("order_key", "@.key", "max_pending", 2, "max_waiting", 9);
        process.memory
                .lease(MemoryUse.PENDING)
                .hold(GroupLimits.PROCESS_TRACKED_MAX / 5 * 4 * GroupLimits.TRACKED_BYTES);
        assertEquals("1x1", take("x", 9));
        assertTrouble("three quarters");
    }

    @Test
    void delayedEventsThatBlockOthersAreNamed() {
        append("ab");
        create("max_pending", 2);
        assertEquals("1x1 2x1", take("x", 9));
        now(groups.settle(id, new Settle(Verb.RELEASE, "x", ids(1, 2), 1_800_000L, "")));
        assertEquals("", show().trouble());
        append("c");
        assertTrouble("due in 30m; raise max_pending");
        assertWarning("due in 30m");
        create("max_pending", 3);
        assertEquals(List.of(), process.groups.warnings());
    }

    @Test
    void aMistypedPathShows() {
        append("abcdefghij");
        create("order_key", "@.n");
        assertEquals("1x1", take("x", 9));
        assertTrouble("10 events have no key");
        world.append(1);
        assertEquals("11x1", take("x", 9));
        assertEquals("", show().trouble());
    }

    @Test
    void aChangedDelayCountsForEventsThatWereReadAhead() {
        append("abbc");
        create("order_key", "@.key", "filter", "@.key != 'c'");
        assertEquals("1x1", take("x", 1));
        create("delay", "366d");
        Future<Taken> take = ask("x", 9, 9_000, Take.Mode.PLAIN);
        elapse(1_000);
        assertFalse(take.isComplete());
        create("delay", null);
        assertEquals("2x1", text(now(take)));
    }

    @Test
    void listsShowKeysAndTheFirstEventShowsAWrongPath() {
        world.append(1);
        create("order_key", "@.key");
        assertEquals("1x1", take("x", 9));
        assertTrouble("the last event has no key at the path of order_key, @.key");
        append("ab".repeat(150));
        assertEquals("2x1 3x1", take("x", 9));
        PendingQuery all = new PendingQuery(false, Position.ZERO, Position.MAX, null, 0, 999, true, true);
        assertEquals(
                "null" + "ab".repeat(150),
                now(groups.pending(id, all)).events().stream()
                        .map(PendingPage.Event::key)
                        .collect(Collectors.joining()));
    }

    @Test
    void wrongUseIsRefused() {
        append("a");
        assertThrows(Problem.class, () -> create("max_waiting", 5));
        assertThrows(Problem.class, () -> create("delay", "367d"));
        assertThrows(Problem.class, () -> create("delay", "soon"));
        create("delay", "1h");
        assertThrows(Problem.class, () -> now(ask("x", 1, 0, Take.Mode.NO_ACK)));
    }
}
