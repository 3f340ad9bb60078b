package dev.tidemark.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.Disk;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SpareMemoryTest {
    private static final long MIB = 1 << 20;
    private static final String STATUS = "VmRSS:\t  409600 kB\nRssAnon:\t  204800 kB\n";

    private static String meminfo(long availableMib) {
        return "MemFree:           10240 kB\nMemAvailable:   %d kB\n".formatted(availableMib << 10);
    }

    @Test
    void aBusyMachineHasOnlyItsAvailableMemory() {
        assertEquals(300 * MIB, SpareMemory.bytes(8192 * MIB, meminfo(300), STATUS));
    }

    @Test
    void aContainerHasWhatTheServerLeavesOfItsLimit() {
        assertEquals(312 * MIB, SpareMemory.bytes(512 * MIB, meminfo(30_000), STATUS));
    }

    @Test
    void withoutProcTheLimitCounts() {
        assertEquals(512 * MIB, SpareMemory.bytes(512 * MIB, "", ""));
        assertTrue(SpareMemory.bytes() > 0);
    }

    @Test
    void aServerWithoutRoomPreparesNoClasses(@TempDir Path cache) throws Exception {
        new ServerClasses(cache.resolve("classes"), SpareMemoryTest.class).writeIfRoom(599 * MIB);

        assertEquals(List.of(), Disk.entries(cache));
    }
}
