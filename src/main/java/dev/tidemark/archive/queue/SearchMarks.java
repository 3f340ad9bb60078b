package dev.tidemark.archive.queue;

import dev.tidemark.event.id.Position;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Two caches that speed up finding a position in an open archive. One has the keys of the excerpts that most binary
 * searches probe. A search then needn't map those parts of the file again, which is its greatest cost. The other has
 * the addresses at which recent reads ended, so that a reader who continues needn't search at all. Nothing below W
 * changes while a queue is open. Any thread; an evicted entry only costs a read.
 *
 * <p>A <i>mark</i> is one cached pair of an excerpt's address and its key, the position by which excerpts are sorted.
 */
public final class SearchMarks {
    private static final int SLOTS = 4_096;
    private static final int READS = 64;
    /**
     * A file is divided into at most this many equal ranges of at least {@link #PART_MIN} excerpts. The first excerpt
     * of each range is worth caching.
     */
    private static final int PARTS_MAX = 2_048;

    private static final long PART_MIN = 4_096;

    /** Remembers nothing, for excerpts in memory. */
    public static final SearchMarks NONE = new SearchMarks(false);

    private record Mark(ExcerptAddress address, Position key) {}

    /**
     * The first cache, a hash table whose entries overwrite each other. Null until its first entry, because most
     * archives are opened only to write a few events.
     */
    private volatile @Nullable AtomicReferenceArray<Mark> marks;

    /** The second cache. Here a mark pairs the last event of a read with the address at which the next read begins. */
    private final AtomicReferenceArray<Mark> reads = new AtomicReferenceArray<>(READS);

    private final boolean remembers;

    public SearchMarks() {
        this(true);
    }

    private SearchMarks(boolean remembers) {
        this.remembers = remembers;
    }

    /**
     * True if an excerpt's key is worth caching, because binary searches in a file of {@code count} excerpts often
     * probe it.
     */
    public static boolean isMark(long number, long count) {
        // The marks are the multiples of a power of two, chosen so that a file has at most PARTS_MAX of them.
        long part = Math.max(PART_MIN, Long.highestOneBit(count) / (PARTS_MAX / 2));
        return (number & (part - 1)) == 0;
    }

    public void remember(int cycle, long number, Position key) {
        if (!remembers) {
            return;
        }
        AtomicReferenceArray<Mark> known = marks;
        if (known == null) {
            known = new AtomicReferenceArray<>(SLOTS);
            marks = known;
        }
        known.set(slot(cycle, number, SLOTS), new Mark(new ExcerptAddress(cycle, number), key));
    }

    /** The key of an excerpt, or null if that isn't remembered. */
    @Nullable
    public Position find(int cycle, long number) {
        AtomicReferenceArray<Mark> known = marks;
        Mark mark = known == null ? null : known.get(slot(cycle, number, SLOTS));
        return mark != null && mark.address.index() == number && mark.address.cycle() == cycle ? mark.key : null;
    }

    /** Records that a read ended with event {@code last}, and the address at which the next read begins. */
    public void readThrough(Position last, ExcerptAddress next) {
        if (remembers) {
            reads.set(slot(last.ms(), last.seq(), READS), new Mark(next, last));
        }
    }

    /** The address after the event with which a read ended, or null if that isn't cached. */
    @Nullable
    public ExcerptAddress addressAfter(Position last) {
        Mark read = reads.get(slot(last.ms(), last.seq(), READS));
        return read != null && read.key.equals(last) ? read.address : null;
    }

    private static int slot(long one, long other, int slots) {
        int hash = Long.hashCode((other + 1) * 0x9e3779b97f4a7c15L + one * 0xbf58476d1ce4e5b9L);
        return (hash ^ (hash >>> 15)) & (slots - 1);
    }
}
