package dev.tidemark.archive.shared;

import dev.tidemark.event.id.StreamName;
import java.util.function.Predicate;

/**
 * The settings of a shard's shared queue.
 *
 * <p>Stored format 6 brought the queue. Format 8 adds pieces, so that a fold needn't rewrite the stream's earlier
 * events.
 *
 * @param youngBytes the value of {@link #bytesMax} if a queue is wanted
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
     * Upper limit of {@code eraseWithinMs} for a queue that began automatically. The operator didn't choose that queue,
     * so deleted events must stay in it no longer than in the files in which Redis persists its data.
     */
    private static final long AUTO_ERASE_MS_MAX = 3_600_000;

    /** The ways to set {@code archive.young_bytes}. */
    public enum Choice {
        /** The operator has set a size, so the queue begins at once; or has turned the queue off, with a size of 0. */
        SIZE,
        /** The queue begins once there are many streams. */
        AUTO,
        /** The option isn't set. That means {@link #AUTO} if {@code isNewData} is true, and otherwise no queue. */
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

    /** True if the queue should use format 8. Older releases can't read that, so older data gets it only with AUTO. */
    public boolean wantsPieces() {
        return bytesMax() > 0 && (isNewData || choice == Choice.AUTO);
    }

    /** The time within which removed events must be gone from the queue's files. */
    long erasesMs() {
        return isAuto() ? Math.min(eraseWithinMs, AUTO_ERASE_MS_MAX) : eraseWithinMs;
    }
}
