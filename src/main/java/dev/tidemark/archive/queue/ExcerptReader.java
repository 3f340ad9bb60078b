package dev.tidemark.archive.queue;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.RollFileHeader;
import java.util.Arrays;
import java.util.function.Predicate;

/**
 * Reads excerpts by file and number. Sequential reads are cheap. The reader never moves to another file by itself.
 * Damage is returned as a {@link Found}, while an error of the system throws an {@link ArchiveException}. One thread at
 * a time.
 *
 * <p>A file is named by its <i>cycle</i>, the number of its day or hour. A <i>hole</i> is a run of unreadable excerpts.
 * The file's <i>index</i> has the offset of every n-th excerpt, so a read can resume after a hole.
 */
public abstract class ExcerptReader {
    /** Results of a read. */
    public enum Found {
        /** An excerpt, in {@link #excerpt}. */
        EXCERPT,
        /** An excerpt whose CRC or form is wrong; the next one may be good. */
        DAMAGED,
        /** The end of the file, or what looks like it. */
        NOTHING
    }

    /** Every roll file's index has an entry for each multiple of this excerpt number. */
    private static final int INDEX_SPACING = 256;
    /** Greatest number of such multiples that {@link #jump} tries. */
    private static final int JUMPS_MAX = 256;
    /** Greatest number of excerpts that {@link #back} reads in one group. */
    private static final int GROUP_MAX = 4_096;

    // Each read() of a subclass sets these four: the excerpt, its number in the file, and its byte offsets.
    final Excerpt excerpt = new Excerpt();
    long number;
    long start;
    long end;
    private boolean passedHole;

    ExcerptReader() {}

    /** The excerpt that was read last. */
    public Excerpt excerpt() {
        return excerpt;
    }

    /** The number of that excerpt in its file. */
    public long number() {
        return number;
    }

    /** True if {@link #find} has skipped something unreadable since the last call. */
    public boolean takeHole() {
        boolean passed = passedHole;
        passedHole = false;
        return passed;
    }

    /** The file offset at which the last excerpt read begins. */
    public long start() {
        return start;
    }

    /** The file offset at which the last excerpt read ends. */
    public long end() {
        return end;
    }

    /** Reads the excerpt with this number, counted from 0, in the file of a cycle. */
    public abstract Found read(int cycle, long number);

    /**
     * Crosses a hole with the file's index. Returns the number of a readable excerpt after {@code number}; -1 if none
     * is found below {@code count}.
     */
    public long jump(int cycle, long number, long count) {
        long step = INDEX_SPACING;
        long at = (number / INDEX_SPACING + 1) * INDEX_SPACING;
        // First try the multiples of 16 up to the next multiple of 256. A file for blocks has index entries there. In
        // other files, these excerpts are found only if the damage isn't in the way.
        int fine = RollFileHeader.SPACING_OF_BLOCKS;
        for (long near = (number / fine + 1) * fine; near < Math.min(at, count); near += fine) {
            long good = goodFrom(cycle, near, Math.min(near + fine, count));
            if (good >= 0) {
                return good;
            }
        }
        // Then try the multiples of 256. After 16 failures the step doubles each time, so that a huge hole costs few
        // reads.
        for (int i = 0; i < JUMPS_MAX && at < count; i++) {
            long good = goodFrom(cycle, at, Math.min(at + INDEX_SPACING, count));
            if (good >= 0) {
                return good;
            }
            at += step;
            step = i < 16 ? step : step * 2;
        }
        return -1;
    }

    /**
     * The number of the first readable excerpt from {@code start} on; -1 if there is none below {@code end}. Skips
     * damaged excerpts whose lengths are intact.
     */
    private long goodFrom(int cycle, long start, long end) {
        for (long at = start; at < end; at++) {
            Found found = read(cycle, at);
            if (found != Found.DAMAGED) {
                return found == Found.EXCERPT ? at : -1;
            }
        }
        return -1;
    }

    /**
     * Finds the excerpt that lies about {@code distance} events before excerpt {@code end}. Each excerpt counts with
     * its <i>span</i>: a block with its number of events, and any other or unreadable excerpt as 1. For example, with
     * blocks of 100 events, {@code end} 10 and {@code distance} 250, the result is 8. Excerpts 8 and 9 span 200, and
     * one more would exceed the distance.
     *
     * @return the lowest number from which the excerpts below {@code end} span at most {@code distance}; 0 if the whole
     *     file up to {@code end} does
     */
    public long back(int cycle, long end, long distance) {
        long left = distance;
        long high = end;
        // Excerpts can only be read forward. So go back in groups of growing size, read each group's spans, and
        // subtract them from the newest down.
        for (int group = RollFileHeader.SPACING_OF_BLOCKS; high > 0; group = Math.min(2 * group, GROUP_MAX)) {
            long low = (high - 1) / group * group;
            int[] spans = new int[(int) (high - low)];
            Arrays.fill(spans, 1);
            var unused = find(cycle, low, high, found -> {
                spans[(int) (number - low)] = found.span();
                return false;
            });
            for (int i = spans.length - 1; i >= 0; i--) {
                left -= spans[i];
                if (left < 0) {
                    return low + i + 1;
                }
            }
            high = low;
        }
        return 0;
    }

    /**
     * Reads forward in a file to the first excerpt that matches, and skips unreadable ones.
     *
     * @return true if there is one from {@code start} on and below {@code count}; {@link #excerpt} then returns it
     */
    public boolean find(int cycle, long start, long count, Predicate<Excerpt> wanted) {
        long at = start;
        while (at >= 0 && at < count) {
            Found found = read(cycle, at);
            if (found == Found.EXCERPT && wanted.test(excerpt)) {
                return true;
            }
            passedHole |= found != Found.EXCERPT;
            at = found == Found.NOTHING ? jump(cycle, at, count) : at + 1;
        }
        return false;
    }
}
