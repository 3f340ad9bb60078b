package dev.tidemark.archive.store;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.RollRule;
import dev.tidemark.archive.queue.ExcerptAddress;
import dev.tidemark.archive.queue.ExcerptReader;
import dev.tidemark.archive.queue.SearchMarks;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A reader's access to an archive. It holds the list of files and the {@link ArchiveView} of one moment, so the reader
 * sees a fixed end while the fold appends. A {@code file} argument is an index into that list. One thread; must be
 * closed.
 *
 * <p>Unlike a shard's lease, this one has no time limit. A <i>cycle</i> is the number of a roll file's day or hour.
 */
public abstract class ReaderLease implements AutoCloseable {
    final int[] cycles;
    private final ArchiveView view;
    private final boolean adopted;
    private final int count;

    /** @param cycles the cycles that have a file, ascending; never modified */
    ReaderLease(int[] cycles, ArchiveView view, boolean adopted) {
        this.cycles = cycles;
        this.view = view;
        this.adopted = adopted;
        count = fileOf(view.end().cycle + 1);
    }

    public abstract ExcerptReader reader();

    /** The caches that speed up the search for a position. */
    abstract SearchMarks marks();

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
    final int fileOf(int cycle) {
        int at = Arrays.binarySearch(cycles, cycle);
        return at >= 0 ? at : -at - 1;
    }

    /**
     * The file in which a search for a position begins: the last file whose preceding event is at or below the
     * position.
     */
    abstract int fileAt(Position position);

    /** Number of excerpts of a file up to the view's end. */
    abstract long count(int file);

    boolean isNewest(int file) {
        return cycles[file] == view.end().cycle;
    }

    /** The id of the last event before the file; null if that can't be read. */
    abstract @Nullable Position lastBefore(int file);

    /**
     * The offset at which an older file ends. It is computed from the totals, except for a long file: a sweep may have
     * shrunk that a lot since the next file began.
     *
     * @param before the totals before the file
     * @param after the totals before the next file
     */
    final long end(int file, RollRule rule, ArchiveTotals before, ArchiveTotals after) {
        boolean isRead = rule.isLong(cycles[file], after.last)
                && reader().read(cycles[file], count(file) - 1) == ExcerptReader.Found.EXCERPT;
        return isRead ? reader().end() : after.earlierBytes - before.earlierBytes;
    }

    /** The id of the last event up to the end of a file; null if that can't be read. */
    final @Nullable Position last(int file) {
        return isNewest(file) ? view.end().last : lastBefore(file + 1);
    }

    /**
     * Reads from an address to the first excerpt that matches, and skips unreadable ones.
     *
     * @return true if one was found; {@link #reader} then holds it
     */
    @CanIgnoreReturnValue
    public boolean find(ExcerptAddress start, Predicate<Excerpt> wanted) {
        long from = start.index();
        for (int file = fileOf(start.cycle()); file < count; file++) {
            if (reader().find(cycles[file], from, count(file), wanted)) {
                return true;
            }
            from = 0;
        }
        return false;
    }

    /**
     * Passes all excerpts from an address up to the key {@code through} to a consumer, with blocks split into their
     * parts. Skips unreadable excerpts.
     */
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
     * Converts a record of lost events into a gap. The gap has a count only for adopted streams. In other streams, one
     * ordinal can stand for a loss that was merely possible.
     */
    public Gap loss(Excerpt lost) {
        Position after = lost.missingAfter();
        Position through = lost.missingThrough();
        return adopted ? Gap.lost(after, through, lost.ordinals()) : new Gap(after, through, Gap.Reason.LOST);
    }

    /** Reports an unreadable part of a file to the operator. */
    abstract void damaged(int file, String what);

    @Override
    public abstract void close();
}
