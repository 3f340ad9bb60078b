package dev.tidemark.archive.queue;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.format.RollRule;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FrameRepairTest {
    /** A busy stream's header looks unclear during each write, and always beyond 4 GiB. */
    @Test
    void aFileThatIsTooLargeToBeLongIsNotReadIntoTheHeap(@TempDir Path directory) throws IOException {
        Path file = Files.createFile(directory.resolve("busy"));
        ArchiveFiles.write(file, FrameRepair.FILE_BYTES_MAX + 100, new byte[] {1});
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();

        long before = threads.getCurrentThreadAllocatedBytes();
        assertFalse(FrameRepair.run(file, new RollRule(RollFiles.DAILY, true), 0));
        long allocated = threads.getCurrentThreadAllocatedBytes() - before;
        assertTrue(allocated < FrameRepair.FILE_BYTES_MAX / 2, allocated + " bytes");
    }
}
