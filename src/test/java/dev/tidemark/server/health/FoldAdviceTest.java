package dev.tidemark.server.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class FoldAdviceTest {
    private static final String BEHIND = "folds are behind";

    @Test
    void autoIsAdvisedOnlyIfManyStreamsOfOlderDataAreBehind() {
        assertTrue(FoldAdvice.after(BEHIND, 1_000, true).matches(BEHIND + "; .*archive.young_bytes: auto.*"));
        assertEquals(BEHIND, FoldAdvice.after(BEHIND, 999, true));
        assertEquals(BEHIND, FoldAdvice.after(BEHIND, 1_000, false));
        assertEquals("", FoldAdvice.after("", 1_000, true));
    }
}
