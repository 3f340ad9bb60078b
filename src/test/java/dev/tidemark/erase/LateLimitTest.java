package dev.tidemark.erase;

import static dev.tidemark.event.settings.FileBounds.DAY_MS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.FileBounds;
import org.junit.jupiter.api.Test;

class LateLimitTest {
    private static final FileBounds THREE_DAYS = new FileBounds(4 << 20, 3);
    private static final long AGE_MS = 30 * DAY_MS;
    /** The start of a span. */
    private static final long START_MS = 20_001 * DAY_MS;

    @Test
    void aFileWithinOneSpanIsLeftToPruning() {
        assertEquals(
                new LateLimit(Position.ZERO, Long.MAX_VALUE),
                LateLimit.of(THREE_DAYS, START_MS, START_MS + 3 * DAY_MS - 1, AGE_MS, START_MS + 400 * DAY_MS));
    }

    @Test
    void eventsStayForTheAgeAndAtMostASpanMoreUntilOnlyTheLastSpanIsLeft() {
        long lastMs = START_MS + 364 * DAY_MS;
        long oldestMs = START_MS;
        long nowMs = lastMs + 5_000;
        int erasures = 0;
        while (nowMs != Long.MAX_VALUE) {
            assertTrue(erasures == 0 || nowMs - oldestMs <= AGE_MS + 3 * DAY_MS);
            LateLimit late = LateLimit.of(THREE_DAYS, oldestMs, lastMs, AGE_MS, nowMs);
            assertTrue(late.through().ms() >= oldestMs && late.through().ms() < nowMs - AGE_MS);
            oldestMs = late.through().ms() + 1;
            assertEquals(
                    new LateLimit(Position.ZERO, late.nextMs()),
                    LateLimit.of(THREE_DAYS, oldestMs, lastMs, AGE_MS, late.nextMs() - 1));
            nowMs = late.nextMs();
            erasures++;
        }
        assertEquals(START_MS + 363 * DAY_MS, oldestMs);
        assertEquals(11, erasures);
    }
}
