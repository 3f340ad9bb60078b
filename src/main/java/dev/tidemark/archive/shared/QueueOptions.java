package dev.tidemark.archive.shared;

import dev.tidemark.event.id.StreamName;
import java.util.function.Predicate;

/**
 * The settings of a shard's shared queue.
 *
 * @param bytesMax size of the recent part above which a stream's events move to its folder; 0 if all streams fold into
 *     their folders
 * @param isAuto true if the queue begins only once there are many streams, and not at once
 * @param eraseWithinMs time within which the bytes of a removed stream must be gone
 * @param fileBytes size of a file; a compaction for space waits until at least this much is outdated
 * @param isOurs false for the streams of other shards. When a single server becomes a cluster, each shard begins with
 *     that server's whole queue
 */
public record QueueOptions(
        long bytesMax, boolean isAuto, long eraseWithinMs, long fileBytes, Predicate<StreamName> isOurs) {
    public static final QueueOptions NONE = new QueueOptions(0, Long.MAX_VALUE, 0);

    /**
     * Upper limit of {@code eraseWithinMs} for a queue that began automatically. The operator didn't choose that queue,
     * so deleted events must stay in it no longer than in the files in which Redis persists its data.
     */
    private static final long AUTO_ERASE_MS_MAX = 3_600_000;

    /** A queue for all streams, which begins at once. */
    public QueueOptions(long bytesMax, long eraseWithinMs, long fileBytes) {
        this(bytesMax, false, eraseWithinMs, fileBytes, name -> true);
    }

    /** The time within which removed events must be gone from the queue's files. */
    long erasesMs() {
        return isAuto ? Math.min(eraseWithinMs, AUTO_ERASE_MS_MAX) : eraseWithinMs;
    }
}
