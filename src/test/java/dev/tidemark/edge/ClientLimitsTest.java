package dev.tidemark.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.Problem;
import org.junit.jupiter.api.Test;

class ClientLimitsTest {
    private final FakeClock clock = FakeClock.atStart();
    private final ClientLimits limits = new ClientLimits(2, 1_000, new FilterLimit(FilterLimit.DEFAULT), clock);

    @Test
    void subscriptionsAreCountedForEachClient() {
        limits.subscribe("a");
        limits.subscribe("a");
        limits.subscribe("b");
        Problem problem = assertThrows(Problem.class, () -> limits.subscribe("a"));
        assertEquals("limits.subscriptions", problem.fields().get("limit"));
        assertThrows(Problem.class, () -> limits.subscribe("a"));
        limits.unsubscribe("a");
        limits.subscribe("a");
    }

    @Test
    void whoHasUsedTooManyBytesWaitsUntilTheyArePaid() {
        limits.used("a", 900);
        limits.checkBytes("a");
        limits.used("a", 3_100);
        Problem problem = assertThrows(Problem.class, () -> limits.checkBytes("a"));
        assertEquals(4L, problem.fields().get("retry_after"));
        limits.checkBytes("b");
        clock.advanceMs(2_900);
        assertThrows(Problem.class, () -> limits.checkBytes("a"));
        clock.advanceMs(200);
        limits.checkBytes("a");
        clock.advanceMs(60_000);
        limits.used("a", 1_000);
        limits.checkBytes("a");
    }
}
