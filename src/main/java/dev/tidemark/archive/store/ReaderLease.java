package dev.tidemark.archive.store;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.queue.ExcerptAddress;
import dev.tidemark.archive.queue.ExcerptReader;
import dev.tidemark.archive.queue.OpenQueue;
import dev.tidemark.archive.queue.SearchMarks;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A reader's hold on an open archive, in its state of one moment. One thread; must be closed. */
public final class ReaderLease implements AutoCloseable {
    private final OpenQueue queue;
    private final int[] cycles;
    private final ArchiveView view;
    private final OpenFiles files;
    private final ExcerptReader reader;
    private final int count;

    /**
     * @param queue stays open until this lease is closed
     * @param cycles those that have a file, rising; never changes
     */
    ReaderLease(OpenQueue queue, int[] cycles, ArchiveView view, OpenFiles files) {
        this.queue = queue;
        this.cycles = cycles;
        this.view = view;
        this.files = files;
        count = fileOf(view.end().cycle + 1);
        queue.retain();
        reader = queue.borrow();
    }

    OpenQueue queue() {
        return queue;
    }

    public ExcerptReader reader() {
        return reader;
    }

    SearchMarks marks() {
        return queue.marks();
    }

    ArchiveView view() {
        return view;
    }

    /** Number of files that hold something up to the view's end. */
    int files() {
        return count;
    }

    int cycle(int file) {
        return cycles[file];
    }

    /** The file with that cycle, or the first above it. */
    int fileOf(int cycle) {
        int at = Arrays.binarySearch(cycles, cycle);
        return at >= 0 ? at : -at - 1;
    }

    /**
     * The last file that goes on behind an event at or below a position. Ids rise through all files, so the starts of a few files tell. Most
     * ids are times, so the search begins with the file of that time and the one behind it.
     */
    int fileAt(Position position) {
        int guess = fileOf(files.cycleOf(position) + 1) - 1;
        int low = 0;
        int high = count;
        for (int tries = 0; low + 1 < high; tries++) {
            int middle = tries < 2 ? Math.max(low + 1, Math.min(guess + tries, high - 1)) : (low + high) >>> 1;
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
        boolean hasOther = before == null && reader.find(cycles[file], 0, count(file), excerpt -> true);
        return hasOther ? reader.excerpt().firstKey() : before;
    }

    /** Number of excerpts of a file up to the view's end. */
    long count(int file) {
        return isNewest(file) ? view.end().count : queue.heads().count(cycles[file], reader);
    }

    /** True if the oldest file is still there, so that none was pruned since. */
    boolean hasOldest() {
        return cycles.length == 0 || files.has(cycles[0]);
    }

    boolean isNewest(int file) {
        return cycles[file] == view.end().cycle;
    }

    /** The id of the last event before the file; null if that can't be read. */
    @Nullable
    Position lastBefore(int file) {
        return queue.heads().lastBefore(cycles[file], reader);
    }

    /**
     * Reads on from a place to the first excerpt that is wanted, and passes over unreadable ones.
     *
     * @return true if there is one; {@link #reader} has it then
     */
    @CanIgnoreReturnValue
    public boolean find(ExcerptAddress start, Predicate<Excerpt> wanted) {
        long from = start.index();
        for (int file = fileOf(start.cycle()); file < count; file++) {
            if (reader.find(cycles[file], from, count(file), wanted)) {
                return true;
            }
            from = 0;
        }
        return false;
    }

    /** Reads all parts of excerpts from a place on with keys up to {@code through}, and passes over unreadable ones. */
    public void each(ExcerptAddress start, Position through, Consumer<Excerpt> taker) {
        find(
                start,
                excerpt -> excerpt.anyPart(part -> {
                    if (part.compareKey(through) > 0) {
                        return true;
                    }
                    taker.accept(part);
                    return false;
                }));
    }

    /**
     * The gap that a record of lost events tells. Only ordinals of adopted streams tell how many there are. In others, one can stand for a
     * loss that was merely possible.
     */
    public Gap loss(Excerpt lost) {
        Position after = lost.missingAfter();
        Position through = lost.missingThrough();
        return files.isAdopted() ? Gap.lost(after, through, lost.ordinals()) : new Gap(after, through, Gap.Reason.LOST);
    }

    /** Reports an unreadable part of a file, for the people who look after the disk. */
    void damaged(int file, String what) {
        if (files.has(cycles[file])) {
            files.damaged(files.name(cycles[file]), what);
        }
    }

    @Override
    public void close() {
        queue.giveBack(reader);
        queue.release();
    }
}
