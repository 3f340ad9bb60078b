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
 * Copies a roll file, and replaces its unreadable excerpts with events from another source, such as the live log. One
 * thread.
 *
 * <p>A <i>hole</i> is a run of unreadable excerpts, which readers get as a gap. The copy is used only if it is
 * complete. A partly filled hole would look intact, so readers would get no gap for the events that are still missing.
 * Complete means that each waypoint, and the file's end, agree with the totals of the excerpts before them. Every
 * excerpt keeps its number, because readers cache numbers. If the events need fewer excerpts than the hole had,
 * waypoints fill the rest. For example, the excerpts 5 to 7 are unreadable, and their events fit into one block. The
 * copy then has that block as excerpt 5, and waypoints as 6 and 7.
 */
final class FileRepair {
    /** Receives the excerpts of the copy. */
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
    /** The counts of the copy so far: its excerpts, its last event, and the ordinals of each stripe. */
    private final ArchiveTotals totals = new ArchiveTotals();

    /**
     * @param from reads the damaged file
     * @param end the archive's totals at the end of that file. They name the file (its cycle), and have the number of
     *     its excerpts and the counts that the copy must reach
     * @param spare events in rising order, among them the unreadable ones
     * @param blocks true if blocks may be written
     */
    FileRepair(ExcerptReader from, ArchiveTotals end, long generation, List<Slice> spare, boolean blocks) {
        this.from = from;
        this.end = end;
        this.generation = generation;
        this.spare = spare;
        this.blocks = blocks;
        totals.cycle = end.cycle;
    }

    /** Writes the copy. Returns false if it is incomplete. */
    boolean run(Copy to) throws IOException {
        for (long at = 0; at >= 0 && at < end.count; ) {
            Found found = from.read(end.cycle, at);
            if (found == Found.EXCERPT) {
                Excerpt next = from.excerpt();
                // totals.count is the number of excerpts in the copy. If it lags, unreadable excerpts were skipped, so
                // fill that hole first. Then a waypoint must agree with what the copy has by now.
                boolean isFilled = totals.count == at || fill(next.before(), at, to);
                if (!isFilled
                        || (at > 0 && next.isWaypoint() && !next.stripesBefore().equals(totals.stripes()))) {
                    return false;
                }
                to.write(next.bytes(), next.length());
                // The 0 stands for the excerpt's end offset in the file, which the comparisons here don't use.
                totals.read(next, 0);
            }
            at = found == Found.NOTHING ? from.jump(end.cycle, at, end.count) : at + 1;
        }
        // Fill a hole at the file's end, and compare the counts there too.
        return (totals.count == end.count || fill(end.last, end.count, to))
                && totals.stripes().equals(end.stripes());
    }

    /**
     * Fills a hole with the spare events up to a position, so that the copy has {@code count} excerpts. Returns false
     * if the events need more excerpts, or if the hole is at the file's start.
     */
    private boolean fill(Position through, long count, Copy to) throws IOException {
        if (totals.count == 0) {
            return false;
        }
        List<Slice> events = Slice.through(Slice.after(spare, totals.last), through);
        // Use as few blocks as possible, because the events must fit into the number of excerpts that the hole had.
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
