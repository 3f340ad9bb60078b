package dev.tidemark.keeper.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class MemoryPoolTest {
    private static final long MIB = 1 << 20;

    private final MemoryPool pool = new MemoryPool();
    private final List<MemoryBudget> shards =
            Stream.generate(() -> new MemoryBudget(120 * MIB, pool)).limit(12).toList();

    @BeforeEach
    void join() {
        shards.forEach(MemoryBudget::join);
    }

    private RefusalReason take(int shard, long mib) {
        return shards.get(shard).reserveRoom(mib * MIB, 0, 0, new MemoryBudget.Share());
    }

    @Test
    void oneShardMayTakeWhatTheOthersDoNotNeed() {
        assertNull(take(0, 50));
        assertNull(take(0, 50));
        assertEquals(RefusalReason.MEMORY, take(1, 30));
        assertNull(take(1, 10));
        assertEquals(10 * MIB, shards.get(1).ownBytes());
        assertEquals(10 * MIB, shards.get(2).left());
    }

    @Test
    void aShardThatHasLeftCountsNoMoreWhateverItStillGivesBack() {
        assertNull(take(0, 100));
        shards.get(0).leave();
        assertEquals(120 * MIB, shards.get(1).left());
        shards.get(0).changed(-40 * MIB);
        assertEquals(0, shards.get(1).bytes());
    }
}
