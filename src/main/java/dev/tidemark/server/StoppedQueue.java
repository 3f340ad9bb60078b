package dev.tidemark.server;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.check.ArchiveCheck;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.shared.SharedFiles;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.CheckProgress;
import dev.tidemark.event.Finding;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.tier.backup.Restore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The rows of the shared queue in a data directory that must not be changed. An opening of the queue may repair its files, so the rows are
 * read from a temporary copy of the index and of the entries that the index may lack.
 *
 * @param streams the streams that have a row
 * @param bases see {@link SharedQueue#bases}
 * @param deleted the streams whose tombstones are in the queue
 */
record StoppedQueue(List<StreamId> streams, Map<StreamId, ArchiveCount> bases, Set<StreamId> deleted) {
    static final StoppedQueue NONE = new StoppedQueue(List.of(), Map.of(), Set.of());

    /**
     * Reads the rows from a temporary copy. Blocking I/O.
     *
     * @param root {@code <data>/archive}
     * @param own the records of the queue's entries and of its index
     */
    static StoppedQueue read(Path root, List<StreamRecord> own) throws IOException {
        Path scratch = Files.createTempDirectory("tidemark-verify");
        try (DataDirectory data = openLike(root, scratch)) {
            String indexedBelow = indexedBelow(root, own);
            for (StreamRecord record : own) {
                boolean isIndex = record.id().name().equals(StreamName.SHARED_INDEX);
                copy(root, data.archive(), record.id(), isIndex ? "" : indexedBelow);
            }
            try (Archive archives = new Archive(data.archive(), Restore.LIMITS)) {
                return of(new SharedFiles(data, new StreamRecords(data.archive()), archives).openIfThere(own));
            }
        } finally {
            Disk.deleteTree(scratch);
        }
    }

    /**
     * Opens the copy with the original's format. Otherwise the log would report that a directory has got a new format.
     */
    private static DataDirectory openLike(Path root, Path scratch) throws IOException {
        Path id = root.resolveSibling("id");
        if (Files.exists(id)) {
            Files.write(scratch.resolve("id"), Files.readAllBytes(id));
        }
        return DataDirectory.open(scratch);
    }

    private static StoppedQueue of(SharedQueue queue) {
        return new StoppedQueue(
                queue.catalog().streams(all -> true).stream()
                        .map(StreamRecord::id)
                        .toList(),
                queue.catalog().bases(),
                queue.catalog().tombstones().stream().map(StreamRecord::id).collect(Collectors.toSet()));
    }

    /** The name of the oldest file of entries that is needed beside the index; empty if all are. */
    private static String indexedBelow(Path root, List<StreamRecord> own) throws IOException {
        for (StreamRecord record : own) {
            if (record.id().name().equals(StreamName.SHARED_INDEX) && isGood(root, record)) {
                List<String> files = rollFiles(Archive.folderOf(root, record.id()));
                // A kill may have left the newest file empty.
                return files.size() < 2 ? "" : files.get(files.size() - 2);
            }
        }
        return "";
    }

    private static boolean isGood(Path root, StreamRecord record) {
        try (ArchiveCheck check = ArchiveCheck.of(root, record)) {
            CheckProgress progress;
            do {
                progress = check.next();
                if (progress.findings().stream().anyMatch(Finding::isDamage)) {
                    return false;
                }
            } while (!progress.end());
            return true;
        }
    }

    private static List<String> rollFiles(Path folder) throws IOException {
        return Disk.entries(folder).stream()
                .map(file -> String.valueOf(file.getFileName()))
                .filter(name -> name.endsWith(RollFiles.SUFFIX))
                .sorted(Comparator.comparingInt(name -> RollFiles.HOURLY.cycleOf(name)))
                .toList();
    }

    private static void copy(Path root, Path scratchRoot, StreamId id, String oldest) throws IOException {
        Path to = Files.createDirectories(Archive.folderOf(scratchRoot, id));
        for (Path file : Disk.entries(Archive.folderOf(root, id))) {
            String name = String.valueOf(file.getFileName());
            boolean isOlder = !oldest.isEmpty()
                    && name.endsWith(RollFiles.SUFFIX)
                    && RollFiles.HOURLY.cycleOf(name) < RollFiles.HOURLY.cycleOf(oldest);
            if (!isOlder && Files.isRegularFile(file)) {
                // Unlike a copy of the file, this one is writable even if the original isn't.
                try (InputStream bytes = Files.newInputStream(file)) {
                    Files.copy(bytes, to.resolve(name));
                }
            }
        }
    }
}
