package dev.tidemark.archive.format;

/**
 * Finds out how many excerpts at the start of a long file were certainly fsynced. A power loss can have torn only the
 * excerpts after those. An unreadable excerpt among the fsynced ones is damage instead. One thread.
 *
 * <p>A long file has the events of several days. The writer fsyncs the file before it adds the first event of a new
 * day. So a readable event proves that all earlier days are on disk. For example, excerpts 0 to 9 are from Monday, and
 * excerpt 10 is from Tuesday. Once {@link #take} has seen excerpts 9 and 10, {@link #forced} returns 10.
 *
 * <p>Days are given as <i>cycles</i>, which count the days since 1970.
 */
public final class EarlierDays {
    private final RollRule rule;
    /** The file's first day. */
    private final int cycle;

    private long forced;

    /** The day of the last excerpt that was added. */
    private int day;
    /** The number of that excerpt, plus 1. */
    private long afterLast;

    public EarlierDays(RollRule rule, int cycle) {
        this.rule = rule;
        this.cycle = cycle;
        day = cycle;
    }

    /**
     * Adds the next readable excerpt of the file. The caller may begin in the middle of the file.
     *
     * @param number the excerpt's number in the file, from 0
     */
    public void take(Excerpt excerpt, long number) {
        if (excerpt.hasEvents() && rule.isLong(day, excerpt.firstKey())) {
            // This excerpt is from a later day than the previous one. So everything up to that one was fsynced.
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
