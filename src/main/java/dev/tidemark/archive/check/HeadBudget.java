package dev.tidemark.archive.check;

import java.util.function.LongSupplier;

/**
 * Limits how fast {@link QuickCheck} reads the heads of roll files (header and first waypoint), so that years of files
 * don't occupy the disk after a start. Any thread.
 */
public final class HeadBudget {
    /** Heads that may be read without waiting, which covers a small archive. */
    public static final int FIRST = 5_000;

    public static final int PER_SECOND = 200;

    private final LongSupplier wallMs;

    // Guarded by this.
    private long left;
    private long second;
    private long spent;

    public HeadBudget(LongSupplier wallMs) {
        this(FIRST, wallMs);
    }

    HeadBudget(long first, LongSupplier wallMs) {
        this.wallMs = wallMs;
        left = first;
    }

    public static HeadBudget unlimited() {
        return new HeadBudget(Long.MAX_VALUE, () -> 0);
    }

    /** True if no head may be read before the next second. */
    public synchronized boolean isEmpty() {
        long now = wallMs.getAsLong() / 1_000;
        if (now != second) {
            second = now;
            left = Math.max(left, PER_SECOND);
        }
        return left == 0;
    }

    /** True if one more head may be read, which is then counted. */
    synchronized boolean take() {
        if (isEmpty()) {
            return false;
        }
        left--;
        spent++;
        return true;
    }

    /** Number of heads that were read so far. */
    public synchronized long spent() {
        return spent;
    }
}
