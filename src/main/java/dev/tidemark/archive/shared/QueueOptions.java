package dev.tidemark.archive.shared;

import dev.tidemark.event.id.StreamName;
import java.util.function.Predicate;

/**
 * The settings of a shard's shared queue.
 *
 * @param youngBytes see {@link #bytesMax}
 * @param choice the way in which the operator has set {@code archive.young_bytes}
 * @param isNewData true unless the data is of a release without format 8, and hasn't got that since
 * @param eraseWithinMs how soon the bytes of a removed stream are gone
 * @param fileBytes size of a file; a compaction for space waits until so much is outdated
 * @param isOurs false for the streams of other shards. A cluster that was a single server begins with that server's whole queue in each shard
 */
public record QueueOptions(
        long youngBytes,
        Choice choice,
        boolean isNewData,
        long eraseWithinMs,
        long fileBytes,
        Predicate<StreamName> isOurs) {
    public static final QueueOptions NONE = new QueueOptions(0, Long.MAX_VALUE, 0);

    /** Nobody has chosen a queue that begins by itself, so deleted events stay no longer than in Redis's file. */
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

    /** A stream with a larger recent part moves; 0 if all streams fold into their folders. */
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
