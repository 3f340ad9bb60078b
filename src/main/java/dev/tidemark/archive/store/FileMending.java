package dev.tidemark.archive.store;

import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.ExcerptCodec;
import dev.tidemark.archive.queue.ExcerptReader;
import dev.tidemark.archive.queue.ExcerptReader.Found;
import dev.tidemark.archive.store.SliceBlocks.Piece;
import dev.tidemark.block.Block;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import java.io.IOException;
import java.util.List;

/**
 * Copies a roll file, with events from elsewhere in the place of its unreadable excerpts. The copy counts only if it is whole: each
 * waypoint, and the end, must have the totals of what stands before it. Every excerpt keeps its number, because readers remember numbers.
 * So waypoints fill what the events don't need of a hole. One thread.
 */
final class FileMending {
    /** Takes the excerpts of the copy. */
    interface Copy {
        void write(byte[] excerpt, int length) throws IOException;
    }

    private final ExcerptReader from;
    private final ArchiveTotals end;
    private final long generation;
    private final List<Slice> spare;
    private final boolean blocks;
    private final ExcerptCodec codec = new ExcerptCodec();
    private final Excerpt written = new Excerpt();
    private final ArchiveTotals totals = new ArchiveTotals();

    /**
     * @param end the end of the file
     * @param spare events in rising order, among them the unreadable ones
     * @param blocks true if blocks may be written
     */
    FileMending(ExcerptReader from, ArchiveTotals end, long generation, List<Slice> spare, boolean blocks) {
        this.from = from;
        this.end = end;
        this.generation = generation;
        this.spare = spare;
        this.blocks = blocks;
        totals.cycle = end.cycle;
    }

    /** False if the copy isn't whole. */
    boolean run(Copy to) throws IOException {
        for (long at = 0; at >= 0 && at < end.count; ) {
            Found found = from.read(end.cycle, at);
            if (found == Found.EXCERPT) {
                Excerpt next = from.excerpt();
                boolean isFilled = totals.count == at || fill(next.before(), at, to);
                if (!isFilled
                        || (at > 0 && next.isWaypoint() && !next.stripesBefore().equals(totals.stripes()))) {
                    return false;
                }
                to.write(next.bytes(), next.length());
                totals.read(next, 0);
            }
            at = found == Found.NOTHING ? from.jump(end.cycle, at, end.count) : at + 1;
        }
        return (totals.count == end.count || fill(end.last, end.count, to))
                && totals.stripes().equals(end.stripes());
    }

    /** Writes the spare events up to a position as the excerpts below {@code count}. False if they need more. */
    private boolean fill(Position through, long count, Copy to) throws IOException {
        if (totals.count == 0) {
            return false;
        }
        List<Slice> events = Slice.through(Slice.after(spare, totals.last), through);
        for (Piece piece : blocks ? SliceBlocks.fewest(events) : List.of(new Piece(events, null))) {
            Block block = piece.block();
            if (block != null) {
                codec.block(block);
                write(to);
                continue;
            }
            for (Slice slice : piece.events()) {
                for (int i = slice.from(); i < slice.to(); i++) {
                    codec.event(slice.chunk(), i);
                    write(to);
                }
            }
        }
        while (totals.count < count) {
            codec.waypoint(generation, totals);
            write(to);
        }
        return totals.count == count;
    }

    private void write(Copy to) throws IOException {
        System.arraycopy(codec.bytes(), 0, written.room(codec.length()), 0, codec.length());
        if (!written.check(codec.length())) {
            throw new IllegalStateException("an excerpt can't be read back");
        }
        to.write(codec.bytes(), codec.length());
        totals.read(written, 0);
    }
}
