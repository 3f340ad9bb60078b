package dev.tidemark.archive.shared;

/**
 * Decides how long a removal waits for its compaction. A compaction copies the whole queue, so many removals should share one, and yet it
 * must end within the promised time. The wait is a quarter of that time. It grows to most of an hour while compactions are known to be quick.
 * Of the one thread that tends the queue.
 */
final class CompactionPace {
    private static final long WAIT_MS_MAX = 50 * 60_000;
    /** Time for the tier to delete the old segments, and for a restart. */
    private static final long SPARE_MS = 10 * 60_000;
    /** The next compaction may take so many times as long as the last one. */
    private static final int SLOWER = 4;
    /** The last compaction says nothing about a queue that has grown by this factor. */
    private static final int LARGER = 2;

    private final long promisedMs;

    private long beganMs;
    private long beganBytes;

    // Of the last complete compaction of this process, with its upload. No bytes if there was none.
    private long tookMs;
    private long copiedBytes;

    /** @param promisedMs time within which removed events must be gone */
    CompactionPace(long promisedMs) {
        this.promisedMs = promisedMs;
    }

    /** @param liveBytes bytes that a compaction would copy now */
    long waitMs(long liveBytes) {
        long longestMs = Math.min(WAIT_MS_MAX, promisedMs - SPARE_MS) - SLOWER * tookMs;
        return Math.max(promisedMs / 4, liveBytes < LARGER * copiedBytes ? longestMs : 0);
    }

    void began(long wallMs, long liveBytes) {
        beganMs = wallMs;
        beganBytes = liveBytes;
    }

    void completed(long wallMs) {
        tookMs = Math.abs(wallMs - beganMs);
        copiedBytes = beganBytes;
    }
}
