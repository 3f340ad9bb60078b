package dev.tidemark.archive.check;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.event.id.StreamName;
import java.io.IOException;

/**
 * Finds roll files that were put back after their archive had continued without them. The later files count their
 * events as lost, so searches and totals can't include such a file. The calls block.
 */
public final class PutBackFiles {
    private PutBackFiles() {}

    /** Puts such files aside, where health names them. */
    public static void putAside(ArchiveFolder folder) throws IOException {
        int[] cycles = folder.cycles();
        if (cycles.length < 2) {
            return;
        }
        CheckedFiles files = new CheckedFiles(folder, Archive.EXCERPT_BYTES_CEILING);
        CheckedFiles.Start next = files.start(cycles[cycles.length - 1]);
        for (int i = cycles.length - 2; i >= 0; i--) {
            CheckedFiles.Start file = files.start(cycles[i]);
            if (isSkipped(folder, file, next)) {
                folder.moveAside(folder.file(cycles[i]), ArchiveFolder.DAMAGED);
            } else {
                next = file;
            }
        }
    }

    /**
     * True if the waypoint of {@code next} neither names {@code file} nor counts its events. The shared queue has its
     * own repairs.
     */
    static boolean isSkipped(ArchiveFolder folder, CheckedFiles.Start file, CheckedFiles.Start next) {
        return isPlain(file)
                && isPlain(next)
                && next.before().fileBefore < file.cycle()
                && next.before().events <= file.before().events
                && !isShared(folder);
    }

    /** True if a file has the right name, and its first waypoint could be read. */
    private static boolean isPlain(CheckedFiles.Start start) {
        return start.isUsable() && start.content() == start.cycle() && start.before().count > 0;
    }

    private static boolean isShared(ArchiveFolder folder) {
        var name = Disk.directoryOf(folder.path());
        return name.endsWith(StreamName.SHARED_QUEUE.diskName()) || name.endsWith(StreamName.SHARED_INDEX.diskName());
    }
}
