package dev.tidemark.event.filter;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.List;

/** Applies a {@link Filter} or another {@link Selection} to many events, without garbage for each. One thread at a time. */
public final class Sieve {
    /** So many events may pass in any page, whose ends always do. */
    private static final int FEW_EVENTS = 32;

    private final Selection selection;

    /** Erased events pass unseen, so that nothing is collected from their payloads. */
    private Erasure erasure = Erasure.NONE;

    /** The events that were left out of the pages that the reader gets. */
    private Skipped kept = Skipped.NONE;

    private boolean wasSparse = true;

    // The counts of the page that the archive is reading.
    private long skippedEvents;
    private long skippedBytes;
    private long incomparable;

    public Sieve(Filter filter) {
        this(new FilterSelection(filter));
    }

    public Sieve(Selection selection) {
        this.selection = selection;
    }

    /** Lets the erased events pass, which the reader then replaces. */
    public void passErased(Erasure current) {
        erasure = current;
    }

    /** True if an event is selected. See {@link Selection#wants}. */
    public boolean passes(long ms, long seq, String type, byte[] source, int from, int length) {
        if (!erasure.isEmpty() && erasure.covers(new Position(ms, seq), type, source, from, length)) {
            return true;
        }
        boolean passes = selection.wants(ms, seq, type, source, from, length);
        incomparable += !passes && selection.wasIncomparable() ? 1 : 0;
        return passes;
    }

    /** True if an event of a chunk is selected. */
    public boolean passes(Chunk chunk, int index) {
        return passes(
                chunk.ms(index),
                chunk.seq(index),
                FieldPairs.typeOf(chunk, index),
                chunk.slab(),
                chunk.payloadStart(index),
                chunk.payloadLength(index));
    }

    /** See {@link Selection#mayWant}. */
    public boolean mayPass(Position first, Position last) {
        return selection.mayWant(first, last);
    }

    /** The runs of events that match; the same list if all do. */
    public List<Slice> keep(List<Slice> events) {
        return keep(events, -1);
    }

    /**
     * Like {@link #keep}, but the last event in reading order stays in any case. A reader's cursor moves on by that event.
     *
     * @param descending true if the events are read from the end
     */
    public List<Slice> thin(List<Slice> events, boolean descending) {
        return keep(events, descending ? 0 : Slice.count(events) - 1);
    }

    /** @param staying number of the event that needn't match */
    private List<Slice> keep(List<Slice> events, int staying) {
        List<Slice> kept = new ArrayList<>(0);
        int number = 0;
        for (Slice slice : events) {
            Chunk chunk = slice.chunk();
            int run = slice.from();
            for (int i = run; i < slice.to(); i++, number++) {
                if (number != staying && !passes(chunk, i)) {
                    add(kept, chunk, run, i);
                    run = i + 1;
                }
            }
            add(kept, chunk, run, slice.to());
        }
        return Slice.count(kept) == number ? events : kept;
    }

    private static void add(List<Slice> kept, Chunk chunk, int from, int to) {
        if (to > from) {
            kept.add(new Slice(chunk, from, to));
        }
    }

    /** Counts events that the caller has left out before they became part of a chunk. */
    public void skip(long events, long bytes) {
        skippedEvents += events;
        skippedBytes += bytes;
    }

    /** True unless more than a small part of the last page that was kept has passed. */
    public boolean wasSparse() {
        return wasSparse;
    }

    /**
     * Confirms that the reader gets the page that was sifted last. Returns the bytes that were left out of it.
     *
     * @param passed number of the page's events
     */
    public long keepPage(int passed) {
        wasSparse = passed <= FEW_EVENTS + skippedEvents / Skipped.DISCOUNT;
        long bytes = skippedBytes;
        kept = kept.plus(new Skipped(skippedEvents, skippedBytes, incomparable));
        selection.keep();
        discardPage();
        return bytes;
    }

    /** Forgets all that was sifted since {@link #keepPage}. */
    public void discardPage() {
        skippedEvents = 0;
        skippedBytes = 0;
        incomparable = 0;
        selection.discard();
    }

    /** The {@link Skipped#incomparable} among the events that haven't passed since the last call. */
    public long takeIncomparable() {
        long taken = incomparable;
        incomparable = 0;
        return taken;
    }

    /** The events that were left out of the pages that were kept since the last call. */
    public Skipped takeSkipped() {
        Skipped skipped = kept;
        kept = Skipped.NONE;
        return skipped;
    }
}
