package dev.tidemark.archive.shared;

/**
 * Decides how long the bytes of a removed stream may wait for a compaction. A compaction copies the whole queue, so
 * many removals should share one. But the compaction must also end within the promised time. The wait is a quarter of
 * that time, and grows to at most 50 minutes while compactions are known to be quick. Used only by the thread that runs
 * {@link QueueUpkeep#tend}.
 */
final class CompactionPace {
    private static final long WAIT_MS_MAX = 50 * 60_000;
    /** Time for the tier to delete the old segments, and for a restart. */
    private static final long SPARE_MS = 10 * 60_000;
    /** Safety factor: the next compaction may take this many times as long as the last one. */
    private static final int SLOWER = 4;
    /** The last compaction says nothing about a queue that has grown by this factor. */
    private static final int LARGER = 2;

    private final long promisedMs;

    private long beganMs;
    private long beganBytes;

    // Duration and size of the last complete compaction of this process, including its upload. Both are 0 if there was
    // none.
    private long tookMs;
    private long copiedBytes;

    /** @param promisedMs time within which removed events must be gone */
    CompactionPace(long promisedMs) {
        this.promisedMs = promisedMs;
    }

    /** @param liveBytes bytes that a compaction would copy now */
    long waitMs(long liveBytes) {
        // longestMs is the longest wait that still leaves time for a slow compaction. It applies only while the queue
        // is less than twice as large as at the last compaction. For example, with a promise of 60 minutes and a last
        // compaction of 1 minute, the wait is 46 minutes. Without such a measurement it is 15 minutes.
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
