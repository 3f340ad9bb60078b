package dev.tidemark.archive.store;

import dev.tidemark.archive.queue.ExcerptReader;
import dev.tidemark.archive.queue.OpenQueue;
import dev.tidemark.archive.queue.RollFileReader;
import dev.tidemark.archive.queue.SearchMarks;
import dev.tidemark.event.id.Position;
import org.jspecify.annotations.Nullable;

/**
 * A {@link ReaderLease} that reads roll files through the queue library, and keeps them open until it is closed.
 *
 * <p>The queue library is Chronicle Queue. A <i>cycle</i> is the number of a roll file's day or hour, and a
 * {@code file} argument is an index into the list of cycles.
 */
final class FileLease extends ReaderLease {
    private final OpenQueue queue;
    private final OpenFiles files;
    private final RollFileReader reader;

    /**
     * @param queue stays open until this lease is closed
     * @param cycles the cycles that have a file, ascending; never modified
     */
    FileLease(OpenQueue queue, int[] cycles, ArchiveView view, OpenFiles files) {
        super(cycles, view, files.isAdopted());
        this.queue = queue;
        this.files = files;
        queue.retain();
        reader = queue.borrow();
    }

    OpenQueue queue() {
        return queue;
    }

    @Override
    public ExcerptReader reader() {
        return reader;
    }

    @Override
    SearchMarks marks() {
        return queue.marks();
    }

    /**
     * Finds the file by a binary search over the files' first ids. Most ids are times, so the search begins with the
     * file of that time.
     */
    @Override
    int fileAt(Position position) {
        int guess = fileOf(files.cycleOf(position) + 1) - 1;
        int low = 0;
        int high = files();
        for (int tries = 0; low + 1 < high; tries++) {
            // The first two probes are the guessed file and the next one, which usually settles the search. Later
            // probes take the middle.
            int middle = tries < 2 ? Math.max(low + 1, Math.min(guess + tries, high - 1)) : (low + high) >>> 1;
            // If nothing of a file can be read, the next readable file stands in for it.
            int readable = middle;
            Position start = startOf(readable);
            while (start == null && ++readable < high) {
                start = startOf(readable);
            }
            if (start == null || start.isAfter(position)) {
                high = middle;
            } else {
                low = readable;
            }
        }
        return low;
    }

    /** The last id before a file, or the first one that can be read in it; null if there is none. */
    private @Nullable Position startOf(int file) {
        Position before = lastBefore(file);
        boolean hasOther = before == null && reader.find(cycle(file), 0, count(file), excerpt -> true);
        return hasOther ? reader.excerpt().firstKey() : before;
    }

    @Override
    long count(int file) {
        return isNewest(file) ? view().end().count : countOfCycle(cycle(file));
    }

    /** Number of excerpts in a file that is no longer appended to. */
    long countOfCycle(int cycle) {
        return queue.heads().count(cycle, reader);
    }

    /** True if the lease's oldest file still exists, which means that nothing was pruned since the lease began. */
    boolean hasOldest() {
        return cycles.length == 0 || files.has(cycles[0]);
    }

    @Override
    @Nullable
    Position lastBefore(int file) {
        return queue.heads().lastBefore(cycle(file), reader);
    }

    @Override
    void damaged(int file, String what) {
        if (files.has(cycle(file))) {
            files.damagedInside(files.name(cycle(file)), what);
        }
    }

    @Override
    public void close() {
        queue.giveBack(reader);
        queue.release();
    }
}
