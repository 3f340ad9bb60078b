package dev.tidemark.loadtest.compare.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ManyClusterFiguresTest {
    private static final double TIMED_OUT = Double.POSITIVE_INFINITY;

    @Test
    void pausesAreMediansAndAPauseThatTimedOutHasNoRatio() {
        TakeOvers.Kills few = new TakeOvers.Kills(
                100,
                List.of(new NodeKill.Waits(1, 2, 3), new NodeKill.Waits(9, 1, 1), new NodeKill.Waits(1, 1, 4)),
                List.of(new NodeKill.Waits(1, 1, TIMED_OUT)));
        TakeOvers.Kills many = new TakeOvers.Kills(
                100_000, List.of(new NodeKill.Waits(3, 2, 5)), List.of(new NodeKill.Waits(1, TIMED_OUT, TIMED_OUT)));
        assertEquals(
                List.of(
                        "| 100 | there | 2.00 | 1.00 | 1.00 | 1.00 | 3.00 |",
                        "| 100,000 | there | 3.00 | 1.50 | 3.00 | 2.00 | 5.00 |",
                        "| 100 | away | 1.00 | 0.50 | 1.00 | 1.00 | timed out after 8 |",
                        "| 100,000 | away | timed out after 8 |  | 1.00 | timed out after 8 | timed out after 8 |"),
                TakeOvers.table(few, many).toString().lines().skip(2).toList());
    }

    @Test
    void aTierWithoutAStopMarkNeedsTheLastEventOfEachStream() {
        Set<String> objects = Set.of("s/a/1/log/2026-01-01/20-0_0-0_0.seg", "s/b/1/log/2026-01-01/10-0_0-0_0.seg");
        assertTrue(SlowStreams.hasEverything(objects, Map.of("a", 20L, "b", 9L)));
        assertFalse(SlowStreams.hasEverything(objects, Map.of("a", 20L, "b", 11L)));
        assertFalse(SlowStreams.hasEverything(objects, Map.of("c", 1L)));
        assertTrue(SlowStreams.hasEverything(Set.of("owner/0000000002--stopped"), Map.of("c", 1L)));
    }
}
