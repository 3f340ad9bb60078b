package dev.tidemark.archive.data;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * Puts all streams into an empty archive folder, or none. The folder itself stays, because it may be a mount point or a
 * link to another disk. All calls block.
 *
 * <p>The streams are written to a subfolder. Renaming the subfolder commits them, and then they move up one by one.
 * After a kill, {@link #settle} undoes the fill or completes it. No stream's folder begins with a dot.
 */
final class ArchiveFill {
    private final Path archive;
    private final Path unfinished;
    private final Path finished;

    ArchiveFill(Path archive) {
        this.archive = archive;
        unfinished = archive.resolve(".unfinished");
        finished = archive.resolve(".finished");
    }

    /** Writes and commits the streams. Call {@link #settle} afterwards, also after a failure. */
    void write(DataDirectory.Archives archives) throws IOException {
        Disk.createDirectories(unfinished);
        archives.write(unfinished);
        Files.move(unfinished, finished, StandardCopyOption.ATOMIC_MOVE);
        Disk.REAL.forceDirectory(archive);
    }

    /** Removes streams that weren't committed, and moves committed ones into place. */
    void settle() throws IOException {
        if (isSettled()) {
            return;
        }
        Disk.deleteTree(unfinished);
        for (Path stream : Disk.entries(finished)) {
            Files.move(stream, archive.resolve(finished.relativize(stream)), StandardCopyOption.ATOMIC_MOVE);
        }
        Disk.REAL.forceDirectory(archive);
        Files.deleteIfExists(finished);
    }

    boolean isSettled() {
        return !Files.exists(unfinished) && !Files.exists(finished);
    }

    /** True if the archive has nothing but streams that weren't committed. */
    boolean isEmpty() throws IOException {
        return Disk.entries(archive).stream().allMatch(unfinished::equals);
    }
}
