package dev.tidemark.archive.shared;

import dev.tidemark.event.id.StreamName;
import java.util.function.Predicate;

/**
 * The settings of a shard's shared queue.
 *
 * <p>Stored format 6 brought the queue. Format 8 adds pieces, so that a fold needn't rewrite the stream's earlier
 * events.
 *
 * @param youngBytes see {@link #bytesMax}
 * @param choice how the operator has set {@code archive.young_bytes}
 * @param isNewData true if the data directory was created by a release that knows format 8, or already uses that format
 * @param eraseWithinMs time within which the bytes of a removed stream must be gone
 * @param fileBytes size of a file; a compaction for space waits until at least this much is outdated
 * @param isOurs false for the streams of other shards. When a single server becomes a cluster, each shard begins with
 *     that server's whole queue
 */
public record QueueOptions(
        long youngBytes,
        Choice choice,
        boolean isNewData,
        long eraseWithinMs,
        long fileBytes,
        Predicate<StreamName> isOurs) {
    public static final QueueOptions NONE = new QueueOptions(0, Long.MAX_VALUE, 0);

    /**
     * Limit of the erase time for a queue that began automatically. The operator didn't choose that queue, so deleted
     * events must stay no longer than they would in Redis's file.
     */
    private static final long AUTO_ERASE_MS_MAX = 3_600_000;

    public enum Choice {
        /** A size, or none. */
        SIZE,
        /** The queue begins once there are many streams. */
        AUTO,
        /** Like {@link #AUTO} for new data, and none for other data. */
        DEFAULT
    }

    /** A queue that stays in format 6. */
    public QueueOptions(long youngBytes, long eraseWithinMs, long fileBytes) {
        this(youngBytes, Choice.SIZE, false, eraseWithinMs, fileBytes, name -> true);
    }

    public QueueOptions forNewData() {
        return new QueueOptions(youngBytes, choice, true, eraseWithinMs, fileBytes, isOurs);
    }

    /**
     * Size of the recent part above which a stream's events move to its folder; 0 if all streams fold into their
     * folders.
     */
    public long bytesMax() {
        return choice == Choice.DEFAULT && !isNewData ? 0 : youngBytes;
    }

    public boolean isAuto() {
        return choice != Choice.SIZE && bytesMax() > 0;
    }

    /** True if format 8 may begin. */
    public boolean wantsPieces() {
        return bytesMax() > 0 && (isNewData || choice == Choice.AUTO);
    }

    long erasesMs() {
        return isAuto() ? Math.min(eraseWithinMs, AUTO_ERASE_MS_MAX) : eraseWithinMs;
    }
}
