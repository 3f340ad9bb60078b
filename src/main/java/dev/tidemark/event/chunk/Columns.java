package dev.tidemark.event.chunk;

import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.id.Generation;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The arrays that back chunks. A {@link ChunkBuilder} fills them from the front and never changes written rows. When an array must grow, the builder makes a
 * new object, so that chunks which share the old one stay valid.
 */
final class Columns {
    static final byte LATE = 1;
    static final byte LINE_BREAKS = 2;
    static final byte PROVISIONAL = 4;

    /** The payload stands before the JSON object. Otherwise it is the object's last value. */
    static final byte PAYLOAD_FIRST = 8;

    /** Size of this object, of the chunk object and of the array headers. */
    private static final long FIXED_BYTES = 360;
    /** Bytes in each row of the columns that are always there. */
    private static final long ROW_BYTES = 2 * Integer.BYTES + 1;
    /** Size of a reference and a text of its own, without headers. */
    private static final long TYPE_BYTES = 72;

    private static final long EXTRAS_BYTES = 64;

    // The columns that only some chunks have, as a bit set.
    static final int STRIPES = 1;
    static final int ENTRY = 2;
    static final int TIME = 4;
    static final int TYPE = 8;
    static final int EXTRAS = 16;
    static final int HEADERS = 32;
    /** No column, but a mark: a row may be a collection's notice. */
    static final int NOTICES = 64;

    /** Without these columns, the ids follow the first one within its millisecond, as in a batch. */
    static final int IDS = 128;

    /** Without this column, the ordinals follow the first one. */
    static final int ORDINALS = 256;

    private static final @Nullable String[] NO_TYPES = {};
    private static final @Nullable EventExtras[] NO_EXTRAS = {};
    private static final long[] NO_LONGS = {};
    private static final int[] NO_INTS = {};
    private static final byte[] NO_BYTES = {};

    final int optional;
    final Generation generation;
    final int stripe;
    /** Stripe of each event; null if all are of {@link #stripe}. */
    final int @Nullable [] stripes;

    // Of the first event. Set once, before any chunk has that row.
    long firstMs;
    long firstSeq;
    long firstOrdinal;

    final long @Nullable [] ms;
    final long @Nullable [] seq;
    final long @Nullable [] entryMs;
    final long @Nullable [] entrySeq;
    final long @Nullable [] ordinal;
    final long @Nullable [] time;

    /** Content type of each event, null for JSON; null if all are JSON. */
    final @Nullable String @Nullable [] type;

    final @Nullable EventExtras @Nullable [] extras;
    final byte[] flags;

    /** Payload bytes of the event and of all before it, so that those of a row of events are known at once. */
    final int[] payloadThrough;

    /** Like {@link #payloadThrough}, for headers; null if no event has any. */
    final int @Nullable [] headersThrough;

    /** The end of each event in the slab. */
    final int[] slabThrough;

    final byte[] slab;

    /** Empty columns. */
    Columns(Generation generation, int stripe, int events, int slabBytes) {
        this(generation, stripe, events, slabBytes == 0 ? NO_BYTES : new byte[slabBytes], IDS);
    }

    /** @param ids {@link #IDS}, or 0 if the events probably are one batch */
    Columns(Generation generation, int stripe, int events, byte[] slab, int ids) {
        this.generation = generation;
        this.stripe = stripe;
        optional = ids;
        stripes = null;
        ms = ids == 0 ? null : events == 0 ? NO_LONGS : new long[events];
        seq = ids == 0 ? null : events == 0 ? NO_LONGS : new long[events];
        entryMs = null;
        entrySeq = null;
        ordinal = null;
        time = null;
        type = null;
        extras = null;
        headersThrough = null;
        flags = events == 0 ? NO_BYTES : new byte[events];
        payloadThrough = events == 0 ? NO_INTS : new int[events];
        slabThrough = events == 0 ? NO_INTS : new int[events];
        this.slab = slab;
    }

    /** The rows of {@code from} in arrays of other sizes, with the optional columns that {@code wanted} names. */
    Columns(Columns from, int events, int slabLength, int slabBytes, int wanted) {
        generation = from.generation;
        stripe = from.stripe;
        optional = wanted;
        firstMs = from.firstMs;
        firstSeq = from.firstSeq;
        firstOrdinal = from.firstOrdinal;
        boolean isSame = events == from.capacity();
        stripes = (wanted & STRIPES) == 0 ? null : resized(from.stripes, events, from.stripe);
        ms = (wanted & IDS) == 0 ? null : resized(from.ms, events, firstMs, 0);
        seq = (wanted & IDS) == 0 ? null : resized(from.seq, events, firstSeq, 1);
        boolean entry = (wanted & ENTRY) != 0;
        entryMs = entry
                ? resized(from.entryMs == null && ms != null ? ms.clone() : from.entryMs, events, firstMs, 0)
                : null;
        entrySeq = entry
                ? resized(from.entrySeq == null && seq != null ? seq.clone() : from.entrySeq, events, firstSeq, 1)
                : null;
        ordinal = (wanted & ORDINALS) == 0 ? null : resized(from.ordinal, events, firstOrdinal, 1);
        time = (wanted & TIME) == 0 ? null : resized(from.time, events, Event.NO_TIME, 0);
        type = (wanted & TYPE) == 0 ? null : Arrays.copyOf(from.type == null ? NO_TYPES : from.type, events);
        extras = (wanted & EXTRAS) == 0 ? null : Arrays.copyOf(from.extras == null ? NO_EXTRAS : from.extras, events);
        headersThrough = (wanted & HEADERS) == 0 ? null : resized(from.headersThrough, events, 0);
        flags = isSame ? from.flags : Arrays.copyOf(from.flags, events);
        payloadThrough = isSame ? from.payloadThrough : Arrays.copyOf(from.payloadThrough, events);
        slabThrough = isSame ? from.slabThrough : Arrays.copyOf(from.slabThrough, events);
        if (slabBytes == from.slab.length) {
            slab = from.slab;
        } else {
            slab = new byte[slabBytes];
            System.arraycopy(from.slab, 0, slab, 0, slabLength);
        }
    }

    private static int[] resized(int @Nullable [] from, int events, int stripe) {
        int[] column = from == null ? new int[events] : Arrays.copyOf(from, events);
        if (from == null) {
            Arrays.fill(column, stripe);
        }
        return column;
    }

    /** A column of a size. If it was absent, it gets the values that its absence stood for. */
    private static long[] resized(long @Nullable [] from, int events, long first, long step) {
        if (from != null) {
            return from.length == events ? from : Arrays.copyOf(from, events);
        }
        long[] column = new long[events];
        Arrays.setAll(column, i -> first + step * i);
        return column;
    }

    /** Number of rows that the arrays have room for. */
    int capacity() {
        return flags.length;
    }

    long ms(int i) {
        return ms == null ? firstMs : ms[i];
    }

    long seq(int i) {
        return seq == null ? firstSeq + i : seq[i];
    }

    long ordinal(int i) {
        return ordinal == null ? firstOrdinal + i : ordinal[i];
    }

    /** Bytes of the headers of the first events. */
    int headerBytes(int count) {
        return headersThrough == null || count == 0 ? 0 : headersThrough[count - 1];
    }

    /** Bytes of the slab that the first events take. */
    int slabBytes(int count) {
        return count == 0 ? 0 : slabThrough[count - 1];
    }

    /** Bytes of the arrays on the heap, filled or not, without {@link #stripes}. An estimate if rows refer to other objects. */
    long heapBytes(int count) {
        long row = ROW_BYTES;
        row += ms == null ? 0 : 2 * Long.BYTES;
        row += entryMs == null ? 0 : 2 * Long.BYTES;
        row += ordinal == null ? 0 : Long.BYTES;
        row += time == null ? 0 : Long.BYTES;
        row += type == null ? 0 : TYPE_BYTES;
        row += extras == null ? 0 : EXTRAS_BYTES;
        row += headersThrough == null ? 0 : Integer.BYTES;
        return FIXED_BYTES + row * capacity() + slab.length + headerBytes(count);
    }
}
