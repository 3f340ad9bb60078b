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

    /** Size of this object, of the chunk object and of the array headers. */
    private static final long FIXED_BYTES = 360;
    /** Bytes in each row of the columns that are always there. */
    private static final long ROW_BYTES = 3 * Long.BYTES + 4 * Integer.BYTES + 1;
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

    final long[] ms;
    final long[] seq;
    final long @Nullable [] entryMs;
    final long @Nullable [] entrySeq;
    final long[] ordinal;
    final long @Nullable [] time;
    /** Content type of each event, null for JSON; null if all are JSON. */
    final @Nullable String @Nullable [] type;

    final @Nullable EventExtras @Nullable [] extras;
    final byte[] flags;
    final int[] payloadStart;
    /** Payload bytes of the event and of all before it, so that those of a row of events are known at once. */
    final int[] payloadThrough;

    /** Like {@link #payloadThrough}, for headers; null if no event has any. */
    final int @Nullable [] headersThrough;

    final int[] jsonStart;
    final int[] jsonLength;
    final byte[] slab;

    /** Empty columns. */
    Columns(Generation generation, int stripe, int events, int slabBytes) {
        this(generation, stripe, events, slabBytes == 0 ? NO_BYTES : new byte[slabBytes]);
    }

    Columns(Generation generation, int stripe, int events, byte[] slab) {
        this.generation = generation;
        this.stripe = stripe;
        optional = 0;
        stripes = null;
        ms = events == 0 ? NO_LONGS : new long[events];
        seq = events == 0 ? NO_LONGS : new long[events];
        entryMs = null;
        entrySeq = null;
        ordinal = events == 0 ? NO_LONGS : new long[events];
        time = null;
        type = null;
        extras = null;
        headersThrough = null;
        flags = events == 0 ? NO_BYTES : new byte[events];
        payloadStart = events == 0 ? NO_INTS : new int[events];
        payloadThrough = events == 0 ? NO_INTS : new int[events];
        jsonStart = events == 0 ? NO_INTS : new int[events];
        jsonLength = events == 0 ? NO_INTS : new int[events];
        this.slab = slab;
    }

    /** The rows of {@code from} in arrays of other sizes, with the optional columns that {@code wanted} names. */
    Columns(Columns from, int events, int slabLength, int slabBytes, int wanted) {
        generation = from.generation;
        stripe = from.stripe;
        optional = wanted;
        boolean isSame = events == from.ms.length;
        stripes = (wanted & STRIPES) == 0 ? null : resized(from.stripes, events, from.stripe);
        ms = isSame ? from.ms : Arrays.copyOf(from.ms, events);
        seq = isSame ? from.seq : Arrays.copyOf(from.seq, events);
        boolean entry = (wanted & ENTRY) != 0;
        entryMs = entry ? Arrays.copyOf(from.entryMs == null ? from.ms : from.entryMs, events) : null;
        entrySeq = entry ? Arrays.copyOf(from.entrySeq == null ? from.seq : from.entrySeq, events) : null;
        ordinal = isSame ? from.ordinal : Arrays.copyOf(from.ordinal, events);
        time = (wanted & TIME) == 0 ? null : resized(from.time, events);
        type = (wanted & TYPE) == 0 ? null : Arrays.copyOf(from.type == null ? NO_TYPES : from.type, events);
        extras = (wanted & EXTRAS) == 0 ? null : Arrays.copyOf(from.extras == null ? NO_EXTRAS : from.extras, events);
        headersThrough = (wanted & HEADERS) == 0 ? null : resized(from.headersThrough, events, 0);
        flags = isSame ? from.flags : Arrays.copyOf(from.flags, events);
        payloadStart = isSame ? from.payloadStart : Arrays.copyOf(from.payloadStart, events);
        payloadThrough = isSame ? from.payloadThrough : Arrays.copyOf(from.payloadThrough, events);
        jsonStart = isSame ? from.jsonStart : Arrays.copyOf(from.jsonStart, events);
        jsonLength = isSame ? from.jsonLength : Arrays.copyOf(from.jsonLength, events);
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

    private static long[] resized(long @Nullable [] from, int events) {
        long[] column = from == null ? new long[events] : Arrays.copyOf(from, events);
        if (from == null) {
            Arrays.fill(column, Event.NO_TIME);
        }
        return column;
    }

    /** Bytes of the headers of the first events. */
    int headerBytes(int count) {
        return headersThrough == null || count == 0 ? 0 : headersThrough[count - 1];
    }

    /** Bytes of the arrays on the heap, filled or not, without {@link #stripes}. An estimate if rows refer to other objects. */
    long heapBytes(int count) {
        long row = ROW_BYTES;
        row += entryMs == null ? 0 : 2 * Long.BYTES;
        row += time == null ? 0 : Long.BYTES;
        row += type == null ? 0 : TYPE_BYTES;
        row += extras == null ? 0 : EXTRAS_BYTES;
        row += headersThrough == null ? 0 : Integer.BYTES;
        return FIXED_BYTES + row * ms.length + slab.length + headerBytes(count);
    }
}
