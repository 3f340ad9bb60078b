package dev.tidemark.event.id;

/**
 * The ordinals of adopted events. Their lower 32 bits mirror Redis's own counter {@code entries-added}; the upper bits number the blocks:
 *
 * <pre>
 *  block 0, 2, 4 …   the lower bits are those of the counter
 *  block 1, 3, 5 …   the counter wasn't known, as with Redis 6.2; the lower bits only go up
 * </pre>
 *
 * Within a block, the difference between two ordinals shows how many entries are in between. From one block to another, that number is unknown. The newest
 * event alone is enough to go on counting after a kill.
 */
public final class EntryCount {
    private static final long BLOCK = 1L << 32;

    private EntryCount() {}

    /** True if the lower bits of the ordinal are those of Redis's counter. */
    public static boolean isKnown(long ordinal) {
        return (ordinal & BLOCK) == 0;
    }

    /** True if the counter was known at all times, from the first entry up to this ordinal. */
    public static boolean isKnownThrough(long ordinal) {
        return ordinal < BLOCK;
    }

    /** Number of entries between two neighbours; -1 if unknown. */
    public static long between(long before, long after) {
        return before / BLOCK == after / BLOCK ? after - before - 1 : -1;
    }

    /** The ordinal that is some steps on. At the end of a block, the next one of the same kind begins. */
    public static long plus(long ordinal, long steps) {
        long sum = ordinal + steps;
        return sum / BLOCK == ordinal / BLOCK ? sum : sum + BLOCK;
    }

    /**
     * Number of entries that were added since an ordinal with a known counter; negative if the counter has fallen.
     *
     * @param added the counter now
     */
    public static long since(long ordinal, long added) {
        return (int) (added - ordinal);
    }

    /** The ordinal for the next entry if the counter is known from here on, and the entry is number {@code added}. */
    public static long known(long ordinal, long added) {
        long block = ordinal / BLOCK;
        return (block + 2 - block % 2) * BLOCK + (added & (BLOCK - 1));
    }

    /** The ordinal for the next entry if the counter isn't known from here on. */
    public static long unknown(long ordinal) {
        long block = ordinal / BLOCK;
        return (block + 1 + block % 2) * BLOCK + 1;
    }
}
