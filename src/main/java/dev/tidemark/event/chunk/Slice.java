package dev.tidemark.event.chunk;

import dev.tidemark.event.ReservedType;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * A run of events inside a chunk.
 *
 * @param chunk chunk that holds them
 * @param from index of the first
 * @param to index after the last
 */
public record Slice(Chunk chunk, int from, int to) {
    public Slice {
        if (from < 0 || to < from || to > chunk.count()) {
            throw new IllegalArgumentException("no slice " + from + " to " + to + " of " + chunk);
        }
    }

    public int count() {
        return to - from;
    }

    public boolean isEmpty() {
        return to == from;
    }

    public Position first() {
        return chunk.position(from);
    }

    public Position last() {
        return position(to - 1);
    }

    /** The id at an index of the chunk. The chunk's last id is always the same object. */
    public Position position(int i) {
        return i == chunk.count() - 1 ? chunk.last() : chunk.position(i);
    }

    /** Bytes of the events' JSON objects. */
    public long jsonBytes() {
        long bytes = 0;
        for (int i = from; i < to; i++) {
            bytes += chunk.jsonLength(i);
        }
        return bytes;
    }

    /** Bytes of the events' payloads, with their headers. */
    public long payloadBytes() {
        return (long) chunk.payloadBytes(from, to) + chunk.headerBytes(from, to);
    }

    /** The part above {@code position}. */
    public Slice after(Position position) {
        int start = Math.min(Math.max(from, chunk.firstAfter(position)), to);
        return new Slice(chunk, start, to);
    }

    /** The part at or below {@code position}. */
    public Slice through(Position position) {
        int end = Math.max(Math.min(to, chunk.firstAfter(position)), from);
        return new Slice(chunk, from, end);
    }

    // ---- lists of slices: none empty, in id order

    /** The events above {@code position}; the same list if these are all. */
    public static List<Slice> after(List<Slice> slices, Position position) {
        boolean all = slices.isEmpty() || slices.get(0).chunk.isAfter(slices.get(0).from, position);
        return all ? slices : parts(slices, slice -> slice.after(position));
    }

    /** The events at or below {@code position}; the same list if these are all. */
    public static List<Slice> through(List<Slice> slices, Position position) {
        boolean all = slices.isEmpty() || !slices.get(slices.size() - 1).last().isAfter(position);
        return all ? slices : parts(slices, slice -> slice.through(position));
    }

    /** True if each event's id is above the one before it, and the first one above {@code position}. */
    public static boolean rises(List<Slice> slices, Position position) {
        long ms = position.ms();
        long seq = position.seq();
        for (int s = 0; s < slices.size(); s++) {
            Slice slice = slices.get(s);
            for (int i = slice.from; i < slice.to; i++) {
                if (Position.compare(slice.chunk.ms(i), slice.chunk.seq(i), ms, seq) <= 0) {
                    return false;
                }
                ms = slice.chunk.ms(i);
                seq = slice.chunk.seq(i);
            }
        }
        return true;
    }

    private static List<Slice> parts(List<Slice> slices, UnaryOperator<Slice> part) {
        List<Slice> parts = new ArrayList<>(slices.size());
        for (Slice slice : slices) {
            Slice kept = part.apply(slice);
            if (!kept.isEmpty()) {
                parts.add(kept);
            }
        }
        return parts;
    }

    /** Number of events in all slices. */
    public static int count(List<Slice> slices) {
        int count = 0;
        for (int i = 0; i < slices.size(); i++) {
            count += slices.get(i).count();
        }
        return count;
    }

    /** Bytes of all events' JSON objects. */
    public static long jsonBytes(List<Slice> slices) {
        long bytes = 0;
        for (int i = 0; i < slices.size(); i++) {
            bytes += slices.get(i).jsonBytes();
        }
        return bytes;
    }

    /** True if an event is a collection's notice. Looks only at the events of chunks that have one. */
    public static boolean hasNotice(List<Slice> slices) {
        for (Slice slice : slices) {
            for (int i = slice.from; i < slice.to && slice.chunk.mayHaveNotice(); i++) {
                if (ReservedType.isNotice(slice.chunk.type(i))) {
                    return true;
                }
            }
        }
        return false;
    }
}
