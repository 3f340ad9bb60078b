package dev.tidemark.search;

import dev.tidemark.event.ReservedType;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.FieldPairs;
import dev.tidemark.event.filter.Selection;
import dev.tidemark.read.ReadPage;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Turns each event of a scan into a small row, exactly once. An archive does that on its worker, and renders no JSON.
 * The events that pages still have are read on the caller's thread.
 *
 * @param <R> a row
 */
final class Harvest<R> implements Selection {
    /** Reads a row from an event; see {@link Selection#wants}. Returns null to leave the event out. */
    @FunctionalInterface
    interface Reader<R> {
        @Nullable
        R read(long ms, long seq, String type, byte[] source, int from, int length);
    }

    private final Reader<R> reader;
    private List<R> rows = new ArrayList<>();

    /** Number of rows that belong to pages which the caller gets. */
    private int kept;

    Harvest(Reader<R> reader) {
        this.reader = reader;
    }

    @Override
    public boolean wants(long ms, long seq, String type, byte[] source, int from, int length) {
        // A notice must reach the page, which reports its gap.
        if (ReservedType.is(type)) {
            return true;
        }
        add(reader.read(ms, seq, type, source, from, length));
        return false;
    }

    private void add(@Nullable R row) {
        if (row != null) {
            rows.add(row);
        }
    }

    @Override
    public void keep() {
        kept = rows.size();
    }

    @Override
    public void discard() {
        rows.subList(kept, rows.size()).clear();
    }

    /** The rows of the page that was just read, in no order. */
    List<R> of(ReadPage page) {
        discard();
        for (Slice slice : page.events()) {
            Chunk chunk = slice.chunk();
            for (int i = slice.from(); i < slice.to(); i++) {
                add(reader.read(
                        chunk.ms(i),
                        chunk.seq(i),
                        FieldPairs.typeOf(chunk, i),
                        chunk.slab(),
                        chunk.payloadStart(i),
                        chunk.payloadLength(i)));
            }
        }
        List<R> all = rows;
        rows = new ArrayList<>(all.size());
        kept = 0;
        return all;
    }
}
