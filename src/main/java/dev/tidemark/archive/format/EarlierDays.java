package dev.tidemark.archive.format;

/**
 * Finds the part of a long file that a power loss can't have torn. Each day begins with an fsync, so a readable event
 * shows that all earlier days were fsynced. One thread.
 *
 * <p>A <i>cycle</i> is the number of a day. The file's cycle is its first day.
 */
public final class EarlierDays {
    private final RollRule rule;
    private final int cycle;
    private long forced;

    // The day of the last good excerpt, and the number after that excerpt.
    private int day;
    private long afterLast;

    public EarlierDays(RollRule rule, int cycle) {
        this.rule = rule;
        this.cycle = cycle;
        day = cycle;
    }

    /** Adds the next readable excerpt of the file. The first one may lie anywhere. */
    public void take(Excerpt excerpt, long number) {
        if (excerpt.hasEvents() && rule.isLong(day, excerpt.firstKey())) {
            forced = afterLast;
        }
        day = rule.lastCycleOf(cycle, excerpt.key());
        afterLast = number + 1;
    }

    /** Number of excerpts that are known to be fsynced. */
    public long forced() {
        return forced;
    }
}
