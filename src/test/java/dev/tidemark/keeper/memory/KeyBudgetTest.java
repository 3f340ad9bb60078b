package dev.tidemark.keeper.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class KeyBudgetTest {
    private static final long QUOTA = 16_000;

    private final MemoryPool pool = new MemoryPool();
    private final MemoryBudget shard = joined();

    private MemoryBudget joined() {
        MemoryBudget budget = new MemoryBudget(QUOTA / 5 * 8, pool);
        budget.join();
        return budget;
    }

    /** The bytes that a new client gets in a stream that holds some. */
    private long takeAll(long ofStream, boolean onlyAppends) {
        long[] taken = {0};
        while (shard.keys.hasRoomFor(10, ofStream + taken[0], () -> taken[0], onlyAppends)) {
            shard.keys.changed(10);
            taken[0] += 10;
        }
        return taken[0];
    }

    @Test
    void oneClientLeavesRoomForOthersAndOneStreamForOtherStreams() {
        assertEquals(14_000, takeAll(0, false));
        assertEquals(1_000, takeAll(14_000, false));
        assertEquals(0, takeAll(15_000, false));
        assertEquals(500, takeAll(0, false));
    }

    @Test
    void aSenderThatOnlyAppendsTakesHalfOfWhatIsFree() {
        assertEquals(8_000, takeAll(0, true));
        assertEquals(4_000, takeAll(8_000, true));
    }

    @Test
    void theKeysOfAllRunningShardsCountAlsoAgainstEvents() {
        MemoryBudget other = joined();
        other.keys.changed(13_000);
        assertEquals(3_000, shard.keys.left());
        assertEquals(13_000, shard.bytes());
        assertTrue(shard.keys.isShort());
        other.leave();
        assertEquals(QUOTA, shard.keys.left());
    }
}
