package dev.tidemark.shard;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.shared.SharedFiles;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Generation;
import dev.tidemark.runtime.Clock;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.TierListing;
import dev.tidemark.tier.backup.Restore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * A summary of the young streams in a tier's copy of the shared queue, for a process that doesn't own the tier.
 *
 * @param streams the number of young streams without a folder
 * @param adopted the records of the young streams that are adopted
 */
public record CopiedQueue(int streams, List<StreamRecord> adopted) {
    public static final CopiedQueue NONE = new CopiedQueue(0, List.of());

    /**
     * Fetches the queue and reads it. Blocking I/O.
     *
     * @param scratch a directory that doesn't exist, and is removed again
     */
    public static CopiedQueue of(ObjectStore store, Path scratch) throws IOException {
        try (DataDirectory data = DataDirectory.open(scratch)) {
            Restore restore = new Restore(store, restored -> {});
            // Restore only the queue, with all its entries (MAX_VALUE). The other streams are passed off as deleted, so
            // that the restore skips them.
            var unused = restore.run(
                    data.archive(),
                    TierListing.of(store),
                    record -> record.id().name().isShared() ? record : record.tombstone(),
                    record -> Long.MAX_VALUE);
            try (Archive archive = new Archive(data.archive(), Restore.LIMITS, Clock.system()::wallMs)) {
                SharedQueue queue = new SharedFiles(data, new StreamRecords(data.archive()), archive)
                        .openIfThere(restore.records());
                return new CopiedQueue(withoutFolders(queue), queue.catalog().streams(Generation::isAdopted));
            }
        } finally {
            Disk.deleteTree(scratch);
        }
    }

    private static int withoutFolders(SharedQueue queue) {
        return (int) queue.catalog().streams(all -> true).stream()
                .filter(record ->
                        !record.id().name().isJournal() && !queue.catalog().hasFolder(record.id()))
                .count();
    }
}
