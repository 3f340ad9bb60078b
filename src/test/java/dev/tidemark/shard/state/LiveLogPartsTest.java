package dev.tidemark.shard.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class LiveLogPartsTest {
    private static final long MIB = 1 << 20;

    @Test
    void aContainerThatIsTooSmallForTheDefaultsGetsAWarning() {
        assertTrue(
                LiveLogParts.memoryShortage(1024 * MIB, 256 * MIB, 1024 * MIB).contains("lower redis.maxmemory"));
        assertEquals("", LiveLogParts.memoryShortage(1024 * MIB, 256 * MIB, 256 * MIB));
        assertEquals("", LiveLogParts.memoryShortage(2048 * MIB, 512 * MIB, 1024 * MIB));
    }
}
