package dev.tidemark.archive.format;

/**
 * Finds the part of a long file that a power loss can't have torn. Each day begins with a force, so a readable event proves that all earlier
 * days were forced. One thread.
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

    /** Takes the good excerpts of the file in order, from any place on. */
    public void take(Excerpt excerpt, long number) {
        if (excerpt.hasEvents() && rule.isLong(day, excerpt.firstKey())) {
            forced = afterLast;
        }
        day = rule.lastCycleOf(cycle, excerpt.key());
        afterLast = number + 1;
    }

    /** Number of excerpts that were forced at least. */
    public long forced() {
        return forced;
    }
}
