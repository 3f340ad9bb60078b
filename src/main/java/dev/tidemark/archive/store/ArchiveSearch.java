package dev.tidemark.archive.store;

import dev.tidemark.archive.queue.ExcerptAddress;
import dev.tidemark.archive.queue.ExcerptReader;
import dev.tidemark.archive.queue.ExcerptReader.Found;
import dev.tidemark.archive.queue.SearchMarks;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the excerpt for a position: first the file, by its range of ids, and then the excerpt, by binary search. One
 * thread.
 *
 * <p>An excerpt's <i>key</i> is its event's id, or for other kinds the id of the event before it. A <i>hole</i> is a
 * run of unreadable excerpts. A {@link ReaderLease} is one reader's access to the files, and a <i>cycle</i> is the
 * number of a file's day or hour.
 */
public final class ArchiveSearch {
    /** The distance between entries of a file's index, in excerpts. After damage, reading can resume at an entry. */
    private static final int SPACING = 256;

    /** Maximum number of excerpts in a damaged range that are tried one by one. */
    private static final int HOLE_STEPS_MAX = 1_024;

    private final ReaderLease lease;
    private final ExcerptReader reader;

    public ArchiveSearch(ReaderLease lease) {
        this.lease = lease;
        reader = lease.reader();
    }

    /**
     * The address at which a read of everything above {@code after} starts: just after the last readable event at or
     * below {@code after}. So the read also meets the holes and the records of missing ordinals that follow that event.
     * If the event isn't the last of its block, the read starts with the block.
     */
    public ExcerptAddress startAfter(Position after) {
        // Most reads continue an earlier one, whose end address is cached.
        ExcerptAddress hint = lease.marks().addressAfter(after);
        if (hint != null) {
            return hint;
        }
        ExcerptAddress above = firstAbove(after);
        int file = lease.fileOf(above.cycle());
        // The first excerpt with a higher key is a block that begins at or below `after`, so start with that block.
        if (above.index() < lease.count(file)
                && reader.read(above.cycle(), above.index()) == Found.EXCERPT
                && !reader.excerpt().firstKey().isAfter(after)) {
            return above;
        }
        return beforeHoles(file, above.index());
    }

    /** Entry id of the event with this ordinal, which lies above {@code after}; {@link Position#ZERO} if it isn't there. */
    Position entryOf(int stripe, long ordinal, Position after) {
        List<Position> entries = new ArrayList<>();
        lease.find(
                startAfter(after),
                excerpt -> excerpt.anyPart(part -> part.hasEvents()
                        && part.compareKey(after) > 0
                        && part.stripe() == stripe
                        && part.ordinal() == ordinal
                        && entries.add(part.entry())));
        return entries.isEmpty() ? Position.ZERO : entries.get(0);
    }

    /**
     * The address of the file's first excerpt with a key above {@code after}, or of an unreadable excerpt before that
     * one. The file's end if there is none.
     */
    ExcerptAddress firstAbove(Position after) {
        return firstAbove(after, false);
    }

    /**
     * Like {@link #firstAbove(Position)}.
     *
     * @param marksAll true to cache the key of every probed excerpt, which helps an archive with many searches for
     *     single events
     */
    ExcerptAddress firstAbove(Position after, boolean marksAll) {
        int file = lease.fileAt(after);
        int cycle = lease.cycle(file);
        long count = lease.count(file);
        long low = 0;
        long high = count;
        while (low < high) {
            long middle = roundest(low, high);
            // A mark is an excerpt that many searches probe. Its key is cached.
            boolean isMark = marksAll || SearchMarks.isMark(middle, count);
            long probe = middle;
            Position key = isMark ? lease.marks().find(cycle, middle) : null;
            if (key == null) {
                // If the middle is unreadable, the next readable excerpt stands in for it. If there is none, the search
                // continues in the lower half.
                probe = readable(cycle, middle, high, after);
                key = probe < 0 ? null : reader.excerpt().key();
                if (key != null && isMark && probe == middle) {
                    lease.marks().remember(cycle, middle, key);
                }
            }
            if (key != null && key.compareTo(after) <= 0) {
                low = probe + 1;
            } else {
                high = middle;
            }
        }
        return new ExcerptAddress(cycle, low);
    }

    /**
     * Finds a readable excerpt that the binary search can probe instead of excerpt {@code start}. Returns its number,
     * below {@code high}, and leaves it in the reader; negative if none is found.
     *
     * <p>Usually this is the first readable excerpt. A long hole is crossed with the file's index instead, which may
     * skip readable excerpts. That does no harm if the key after the jump is at or below {@code after}, because the
     * search then continues above that excerpt anyway.
     */
    private long readable(int cycle, long start, long high, Position after) {
        long near = firstReadable(cycle, start, Math.min(high, start + SPACING + 1));
        if (near >= 0) {
            return near;
        }
        long afterHole = reader.jump(cycle, start + SPACING, high);
        if (afterHole >= 0 && reader.excerpt().compareKey(after) <= 0) {
            return afterHole;
        }
        // The jump has failed, or has landed above `after`. It may have passed over the wanted excerpt, so try the
        // skipped ones one by one.
        long end = afterHole < 0 ? high : afterHole;
        return firstReadable(cycle, start + SPACING + 1, Math.min(end, start + HOLE_STEPS_MAX));
    }

    private long firstReadable(int cycle, long start, long end) {
        for (long at = start; at < end; at++) {
            if (reader.read(cycle, at) == Found.EXCERPT) {
                return at;
            }
        }
        return -1;
    }

    /**
     * The number in {@code [low, high)} that ends in the most zero bits, not counting {@code low} unless it is the only
     * one. For 100 and 200, that is 128, or 10000000 in binary. A binary search that splits there needs no more steps
     * than one that takes the middle. But all searches probe the same excerpts, however the file grows, so their keys
     * can be cached. Most of these excerpts are in the queue library's index, so they are reached without a scan.
     */
    public static long roundest(long low, long high) {
        long last = high - 1;
        // Keep the bits of `last` down to the highest one in which it differs from `low`, and clear the rest.
        return low == last ? low : last & -Long.highestOneBit(low ^ last);
    }

    /** Steps back from excerpt {@code start} to the address just after the nearest readable event. */
    private ExcerptAddress beforeHoles(int file, long start) {
        int cycle = lease.cycle(file);
        long at = start;
        long step = SPACING;
        while (at > 0) {
            Found found = reader.read(cycle, at - 1);
            if (found == Found.EXCERPT && reader.excerpt().hasEvents()) {
                return new ExcerptAddress(cycle, at);
            }
            if (found == Found.EXCERPT) {
                at--;
            } else {
                // Cross a hole along the file's index, in growing steps: single steps could be too many.
                at = Math.max(0, at - step) / SPACING * SPACING;
                step *= 2;
            }
        }
        return file > 0 ? beforeMissing(file) : new ExcerptAddress(cycle, 0);
    }

    /**
     * Steps back over records of missing ordinals and checkpoints at the end of the previous file, because they belong
     * to a read that starts with this file.
     */
    private ExcerptAddress beforeMissing(int file) {
        int cycle = lease.cycle(file - 1);
        long count = lease.count(file - 1);
        long at = count;
        while (at > 0
                && reader.read(cycle, at - 1) == Found.EXCERPT
                && (reader.excerpt().isMissing() || reader.excerpt().isProducers())) {
            at--;
        }
        return at == count ? new ExcerptAddress(lease.cycle(file), 0) : new ExcerptAddress(cycle, at);
    }
}
