package dev.tidemark.event.filter;

import dev.tidemark.event.Finish;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import java.util.ArrayList;
import java.util.List;

/** Applies a {@link Filter} to many events, without garbage for each. One thread at a time. */
public final class Sieve {
    private final Condition condition;
    private final Payload payload;

    private long skippedEvents;
    private long skippedBytes;
    private long incomparable;

    public Sieve(Filter filter) {
        condition = filter.condition;
        payload = new Payload(filter.paths);
    }

    /** True if the payload, {@code length} bytes of {@code source}, matches. A finish and a notice pass every filter, and a blank none. */
    public boolean passes(String type, byte[] source, int from, int length) {
        if (Finish.is(type) || ReservedType.isNotice(type)) {
            return true;
        }
        if (ReservedType.isErased(type)) {
            return false;
        }
        payload.load(type, source, from, from + length);
        boolean passes = condition.holds(payload);
        payload.unload();
        incomparable += !passes && payload.incomparable ? 1 : 0;
        return passes;
    }

    /** True if an event of a chunk matches. */
    public boolean passes(Chunk chunk, int index) {
        return passes(
                FieldPairs.typeOf(chunk, index), chunk.slab(), chunk.payloadStart(index), chunk.payloadLength(index));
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

    /** Bytes that were counted since the last {@link #takeSkipped}. */
    public long skippedBytes() {
        return skippedBytes;
    }

    /** The {@link Skipped#incomparable} among the events that haven't passed since the last call. */
    public long takeIncomparable() {
        long taken = incomparable;
        incomparable = 0;
        return taken;
    }

    /** The events that were counted since the last call. */
    public Skipped takeSkipped() {
        Skipped skipped = new Skipped(skippedEvents, skippedBytes, takeIncomparable());
        skippedEvents = 0;
        skippedBytes = 0;
        return skipped;
    }
}
