package dev.tidemark.event;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.tidemark.event.id.Position;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ErasureTest {
    private static Position at(long ms) {
        return new Position(ms, 0);
    }

    private static Erasure changed(Erasure erasure, Random random, long nowMs) {
        Position event = at(1 + random.nextInt(40));
        return switch (random.nextInt(6)) {
            case 0 -> erasure.raised(event, event.ms(), event.next(), nowMs, Aged.Cause.values()[random.nextInt(3)]);
            case 1 -> erasure.requestedThrough(event, event);
            case 2 -> erasure.requested(event);
            default -> erasure.with(event, nowMs);
        };
    }

    /** Otherwise the uploader would hold a record back for good. */
    @Test
    void laterAndMergedErasuresLackNoRequest() {
        Random random = new Random(1);
        for (int run = 0; run < 5_000; run++) {
            Erasure own = Erasure.NONE;
            Erasure other = Erasure.NONE;
            for (int step = 1; step <= 4; step++) {
                Erasure before = own;
                own = changed(own, random, step);
                other = changed(other, random, step);
                assertFalse(own.lacksRequestsOf(before), own + " after " + before);
                Erasure both = own.withRequestsOf(other, step);
                assertFalse(both.lacksRequestsOf(other) || both.lacksRequestsOf(own), own + " with " + other);
            }
        }
    }

    @Test
    void agedEventsThatARestoreHasBroughtBackStay() {
        Erasure aged = Erasure.NONE.with(at(3), 100).raised(at(9), 9, at(10), 200, Aged.Cause.EVENT_MAX_AGE);
        Erasure both = Erasure.NONE.withRequestsOf(aged, 50);
        assertEquals(Position.ZERO, both.through());
        assertEquals(Map.of(at(3), 201L), both.singles());
        assertFalse(aged.lowered(Position.ZERO, 0, Position.ZERO).lacksRequestsOf(aged));
    }
}
