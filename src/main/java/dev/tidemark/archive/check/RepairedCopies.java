package dev.tidemark.archive.check;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.archive.queue.FrameRepair;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Temporary copies of long files after a {@link FrameRepair}. A check must not change the originals, but should find
 * the events that a server would. The calls block.
 */
final class RepairedCopies {
    private static final Logger LOG = LoggerFactory.getLogger(RepairedCopies.class);

    private final ArchiveFolder folder;
    private final Map<Integer, Path> copies = new HashMap<>();

    RepairedCopies(ArchiveFolder folder) {
        this.folder = folder;
    }

    /** Makes a copy if the file is long, and needs a repair. After a failure, the original is checked. */
    void tryRepair(int cycle) {
        try {
            if (FrameRepair.isNeeded(folder.file(cycle), folder.rule(), cycle)) {
                Path copy = Files.createTempFile("tidemark-verify", null);
                try {
                    FrameRepair.runOnCopy(folder.file(cycle), copy, folder.rule(), cycle);
                    copies.put(cycle, copy);
                } finally {
                    if (!has(cycle)) {
                        Files.delete(copy);
                    }
                }
            }
        } catch (IOException e) {
            LOG.debug("no copy of {} can be repaired", folder.file(cycle), e);
        }
    }

    boolean has(int cycle) {
        return copies.containsKey(cycle);
    }

    /** The copy of a file, or else the original. */
    Path file(int cycle) {
        return copies.getOrDefault(cycle, folder.file(cycle));
    }

    void remove() {
        try {
            for (Path copy : copies.values()) {
                Files.deleteIfExists(copy);
            }
        } catch (IOException e) {
            throw Disk.failed("the copy of a file of " + folder + " can't be removed", e);
        }
    }
}
