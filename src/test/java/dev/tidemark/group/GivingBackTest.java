package dev.tidemark.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.group.Settle.Verb;
import dev.tidemark.runtime.MemoryUse;
import io.vertx.core.Future;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Releases that name a failure or untried events, and consumers that leave. */
class GivingBackTest extends OneGroup {
    private Groups.Settled fail(int ordinal, String why, Settle.Rest rest) {
        return now(groups.settle(id, new Settle(Verb.RELEASE, "x", ids(ordinal), 0L, why, false, rest)));
    }

    @Test
    void anUntriedEventKeepsItsDeliveries() {
        append("ab");
        create("max_deliveries", 1);
        assertEquals("1x1 2x1", take("x", 9));
        assertEquals(
                0,
                now(groups.settle(id, Settle.untried("y", ids(1), Settle.Rest.STAYS)))
                        .count());
        now(groups.settle(id, Settle.untried("x", ids(2), Settle.Rest.STAYS)));
        restart();
        assertEquals("2x1", take("y", 9));
    }

    @Test
    void aFailureInAnOrderedGroupCostsOnlyThatEvent() {
        append("abc");
        create("ordered", true);
        take("x", 9);
        fail(1, "", Settle.Rest.UNTRIED);
        assertEquals("1x2 2x1 3x1", take("x", 9));
        now(groups.settle(id, Settle.untried("x", ids(2), Settle.Rest.STAYS)));
        assertEquals("2x1 3x2", take("x", 9));
    }

    @Test
    void aDeadLetterHasTheLastFailure() {
        append("a");
        create("max_deliveries", 3);
        for (String why : List.of("first", "second", "")) {
            take("x", 1);
            assertEquals(why.isEmpty() ? 1 : 0, fail(1, why, Settle.Rest.STAYS).dead());
            restart();
        }
        PendingPage.Event letter = pending(true).get(0);
        assertEquals(List.of("max_deliveries", "second"), List.of(letter.reason(), letter.failure()));
        assertTrue(process.memory.bytes(MemoryUse.PENDING) > GroupLimits.TRACKED_BYTES);
        settle(Verb.ACK, "", 1);
        assertEquals(0, process.memory.bytes(MemoryUse.PENDING));
    }

    @Test
    void aConsumerThatLeavesLosesNoEvent() {
        append("ab");
        create();
        take("x", 9);
        settle(Verb.RELEASE, "x", 1);
        Future<Taken> waiting = ask("x", 1, 9_000, Take.Mode.PLAIN);
        assertEquals(
                1,
                now(groups.settle(id, Settle.untried("x", ids(), Settle.Rest.LEAVES_FOR_GOOD)))
                        .count());
        assertEquals("", text(now(waiting)));
        restart();
        assertEquals(0, show().consumerCount());
        assertEquals("2x1", take("y", 9));
        elapse(1_000);
        assertEquals("1x2", take("y", 9));
    }

    @Test
    void allWaitingTakesOfALeavingConsumerEndAndItsEventsGoToAnother() {
        append("ab");
        create();
        take("x", 9);
        List<Future<Taken>> waiting = Stream.of("x", "x", "y", "x")
                .map(consumer -> ask(consumer, 1, 9_000, Take.Mode.PLAIN))
                .toList();

        now(groups.settle(id, Settle.untried("x", ids(), Settle.Rest.LEAVES)));

        assertEquals(
                List.of("", "", "1x1", ""),
                waiting.stream().map(take -> text(now(take))).toList());
    }

    @Test
    void theOldestPendingEventAgesAcrossDeliveries() {
        append("a");
        create("ack_wait", "1s");
        assertEquals(0, show().oldestPendingMs());
        take("x", 1);
        long before = show().oldestPendingMs();
        elapse(5_000);
        assertEquals("1x2", take("x", 1));
        assertEquals(before + 5_000, show().oldestPendingMs());
        assertEquals(0, show().behindMs());
    }

    @Test
    void anOldEventIsPendingOnlySinceItsFirstDelivery() {
        append("a");
        append("b");
        create("ack_wait", "1h");
        elapse(86_400_000);
        assertEquals("1x1", take("x", 1));
        assertEquals(0, show().oldestPendingMs());
        settle(Verb.REJECT, "x", 1);
        elapse(60_000);
        assertEquals("2x1", take("x", 1));
        elapse(5_000);
        settle(Verb.RETRY, "", 1);
        assertEquals(5_000, show().oldestPendingMs(), "the retried event is younger than the held one");
        settle(Verb.ACK, "x", 2);
        elapse(2_000);
        assertEquals(2_000, show().oldestPendingMs(), "an event that no worker takes ages too");
    }
}
