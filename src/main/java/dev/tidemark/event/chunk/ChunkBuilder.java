package dev.tidemark.event.chunk;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.EventJson;
import dev.tidemark.event.Headers;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Builds a {@link Chunk} event by event: in id order, in order of arrival ({@link #inArrivalOrder}) or in any order
 * ({@link #inGivenOrder}). One thread owns the builder. Its views are immutable and safe for any thread once published safely, while the
 * owner goes on adding.
 */
public final class ChunkBuilder {
    private static final int EVENTS_AT_FIRST = 16;
    private static final int SLAB_AT_FIRST = 1 << 10;

    /** Unused bytes of a slab that aren't worth a copy. */
    private static final int SLACK_BYTES = 192;

    /** Order that the added events must have. */
    private enum Order {
        ID,
        ARRIVAL,
        GIVEN
    }

    private final Order order;
    private Columns columns;
    private int count;
    private int slabLength;
    private List<byte[]> blocks = List.of();

    /** A builder that takes next to no memory until the first event comes. */
    public ChunkBuilder(Generation generation, int stripe) {
        this(generation, stripe, 0, 0);
    }

    /** A builder with room for so many events and bytes before anything must grow. */
    public ChunkBuilder(Generation generation, int stripe, int events, int slabBytes) {
        this(Order.ID, new Columns(generation, stripe, events, slabBytes));
    }

    private ChunkBuilder(Order order, Columns columns) {
        this.order = order;
        this.columns = columns;
    }

    /** A builder for events of one stripe with rising entry ids. It, too, takes next to no memory until the first event comes. */
    public static ChunkBuilder inArrivalOrder(Generation generation, int stripe) {
        return new ChunkBuilder(Order.ARRIVAL, new Columns(generation, stripe, 0, 0));
    }

    /** A builder for the events that are delivered to a reader, in any order. */
    public static ChunkBuilder inGivenOrder(Generation generation, int events, int slabBytes) {
        return new ChunkBuilder(Order.GIVEN, new Columns(generation, 0, events, slabBytes));
    }

    /** A builder for stripe 0 that writes into a borrowed slab, or into a larger one. Its views are valid until the slab is used again. */
    public static ChunkBuilder over(byte[] slab, Generation generation, int events) {
        return new ChunkBuilder(Order.ID, new Columns(generation, 0, events, slab, 0));
    }

    public Generation generation() {
        return columns.generation;
    }

    public int count() {
        return count;
    }

    public boolean isEmpty() {
        return count == 0;
    }

    public int slabLength() {
        return slabLength;
    }

    /** The time in the id of an event. */
    public long ms(int i) {
        return columns.ms(i);
    }

    /** True if no array must grow for an event that takes so many bytes of the slab. */
    public boolean hasRoom(int slabBytes) {
        return count < columns.capacity() && slabBytes <= columns.slab.length - slabLength;
    }

    /** Bytes on the heap, unused room included. */
    public long heapBytes() {
        return columns.heapBytes(count) + Chunk.bytesOf(blocks);
    }

    /** Keeps a block that begins with the last event; see {@link Chunk#blocks}. */
    public void keep(byte[] block) {
        List<byte[]> more = new ArrayList<>(blocks);
        more.add(block);
        blocks = List.copyOf(more);
    }

    public int payloadBytes() {
        return count == 0 ? 0 : columns.payloadThrough[count - 1];
    }

    /** Greatest number of bytes that an event can take in the slab. */
    public static int slabBytesMax(String type, byte[] source, int from, int length) {
        int json = EventJson.bytesMax(type, source, from, length);
        return ContentType.isJson(type) ? json : json + length;
    }

    public void add(Event event) {
        add(columns.stripe, event);
    }

    /** Adds an event of this builder's stripe or of another one. */
    public void add(int stripe, Event event) {
        byte[] payload = event.payload();
        add(
                stripe,
                event.id(),
                event.entry(),
                event.ordinal(),
                event.time(),
                event.late(),
                event.type(),
                event.extras(),
                payload,
                0,
                payload.length);
    }

    /**
     * Adds an event whose payload is {@code length} bytes of {@code source}, copied.
     *
     * @throws IllegalArgumentException if the event isn't above the last one in this builder's order
     */
    public void add(
            int stripe,
            Position id,
            Position entry,
            long ordinal,
            long time,
            boolean late,
            String type,
            @Nullable EventExtras extras,
            byte[] source,
            int from,
            int length) {
        begin(stripe, id, entry, ordinal, time, type, extras, slabBytesMax(type, source, from, length));
        byte[] slab = columns.slab;
        int flags = flags(late, type, source, from, length);
        int at = slabLength;
        if (!ContentType.isJson(type)) {
            System.arraycopy(source, from, slab, at, length);
            at += length;
        }
        at = EventJson.writeHead(columns.generation, id.ms(), id.seq(), time, late, type, slab, at);
        if (ContentType.isJson(type)) {
            at = EventJson.writeDataKey(slab, at);
            System.arraycopy(source, from, slab, at, length);
            at += length;
            slab[at++] = '}';
        } else {
            at = EventJson.writeEncoded(type, source, from, length, slab, at);
        }
        end(flags, length, at);
    }

    private static int flags(boolean late, String type, byte[] source, int from, int length) {
        int ofPayload = !ContentType.isJson(type)
                ? Columns.PAYLOAD_FIRST
                : ByteScan.hasLineBreak(source, from, from + length) ? Columns.LINE_BREAKS : 0;
        return ofPayload | (late ? Columns.LATE : 0);
    }

    /**
     * Adds an event without writing its JSON. The chunk must be finished by {@link #sealWithoutSlab}.
     *
     * @param slabBytes the room that {@link #add(Event)} would take for the event
     */
    public void addUnwritten(Event event, int slabBytes) {
        byte[] payload = event.payload();
        begin(
                columns.stripe,
                event.id(),
                event.entry(),
                event.ordinal(),
                event.time(),
                event.type(),
                event.extras(),
                0);
        end(flags(event.late(), event.type(), payload, 0, payload.length), payload.length, slabLength + slabBytes);
    }

    /**
     * Adds an event of another chunk in the form that a reader gets: with the reader's cursor, and marked if the event is provisional.
     *
     * @param cursor as {@link Cursor#bytes}
     */
    public void addForReader(Chunk from, int i, byte[] cursor, boolean provisional) {
        int length = from.payloadLength(i);
        int before = ContentType.isJson(from.type(i)) ? 0 : length;
        begin(
                from.stripe(i),
                from.position(i),
                from.entry(i),
                from.ordinal(i),
                from.time(i),
                from.type(i),
                from.extras(i),
                before + EventJson.rewrittenBytesMax(from.jsonLength(i), cursor));
        byte[] slab = columns.slab;
        System.arraycopy(from.slab(), from.payloadStart(i), slab, slabLength, before);
        int jsonStart = slabLength + before;
        int at = EventJson.rewrite(
                from.slab(), from.jsonStart(i), from.jsonLength(i), cursor, provisional, slab, jsonStart);
        int flags = (from.late(i) ? Columns.LATE : 0)
                | (provisional ? Columns.PROVISIONAL : 0)
                | (from.hasLineBreaks(i) ? Columns.LINE_BREAKS : 0)
                | (ContentType.isJson(from.type(i)) ? 0 : Columns.PAYLOAD_FIRST);
        end(flags, length, at);
    }

    /** Everything about an event that isn't in the slab. */
    public record Row(
            int stripe,
            Position id,
            Position entry,
            long ordinal,
            long time,
            String type,
            @Nullable EventExtras extras,
            boolean late,
            boolean provisional,
            boolean lineBreaks) {}

    /** Adds an event whose JSON object is written already. In {@code source}, the payload is that object's last value, or lies before it. */
    public void addCopied(Row row, byte[] source, int payloadStart, int payloadLength, int jsonStart, int jsonLength) {
        int before = payloadStart < jsonStart ? payloadLength : 0;
        begin(row.stripe, row.id, row.entry, row.ordinal, row.time, row.type, row.extras, before + jsonLength);
        int json = slabLength + before;
        System.arraycopy(source, payloadStart, columns.slab, slabLength, before);
        System.arraycopy(source, jsonStart, columns.slab, json, jsonLength);
        int flags = (row.late ? Columns.LATE : 0)
                | (row.provisional ? Columns.PROVISIONAL : 0)
                | (row.lineBreaks ? Columns.LINE_BREAKS : 0)
                | (payloadStart <= jsonStart ? Columns.PAYLOAD_FIRST : 0);
        end(flags, payloadLength, json + jsonLength);
    }

    /** Makes room for an event, and writes everything about it that isn't in the slab. */
    private void begin(
            int stripe,
            Position id,
            Position entry,
            long ordinal,
            long time,
            String type,
            @Nullable EventExtras extras,
            int slabBytes) {
        checkOrder(id, entry);
        if (count == 0) {
            columns.firstMs = id.ms();
            columns.firstSeq = id.seq();
            columns.firstOrdinal = ordinal;
        }
        int headerBytes = Headers.bytes(type);
        makeRoom(
                (id.ms() == columns.firstMs && id.seq() == columns.firstSeq + count ? 0 : Columns.IDS)
                        | (ordinal == columns.firstOrdinal + count ? 0 : Columns.ORDINALS)
                        | (stripe == columns.stripe ? 0 : Columns.STRIPES)
                        | (entry.equals(id) ? 0 : Columns.ENTRY)
                        | (time == Event.NO_TIME ? 0 : Columns.TIME)
                        | (type.equals(ContentType.JSON) ? 0 : Columns.TYPE)
                        | (ReservedType.isNotice(type) ? Columns.NOTICES : 0)
                        | (headerBytes == 0 ? 0 : Columns.HEADERS)
                        | (extras == null ? 0 : Columns.EXTRAS),
                slabBytes);
        Columns to = columns;
        if (to.stripes != null) {
            to.stripes[count] = stripe;
        }
        if (to.ms != null && to.seq != null) {
            to.ms[count] = id.ms();
            to.seq[count] = id.seq();
        }
        if (to.ordinal != null) {
            to.ordinal[count] = ordinal;
        }
        if (to.entryMs != null && to.entrySeq != null) {
            to.entryMs[count] = entry.ms();
            to.entrySeq[count] = entry.seq();
        }
        if (to.time != null) {
            to.time[count] = time;
        }
        if (to.type != null) {
            to.type[count] = type;
        }
        if (to.headersThrough != null) {
            to.headersThrough[count] = to.headerBytes(count) + headerBytes;
        }
        if (to.extras != null) {
            to.extras[count] = extras;
        }
    }

    private void end(int flags, int payloadLength, int end) {
        columns.flags[count] = (byte) flags;
        columns.payloadThrough[count] = payloadBytes() + payloadLength;
        columns.slabThrough[count] = end;
        slabLength = end;
        count++;
    }

    private void checkOrder(Position id, Position entry) {
        if (count == 0 || order == Order.GIVEN) {
            return;
        }
        boolean arrival = order == Order.ARRIVAL;
        Position next = arrival ? entry : id;
        long lastMs = arrival && columns.entryMs != null ? columns.entryMs[count - 1] : columns.ms(count - 1);
        long lastSeq = arrival && columns.entrySeq != null ? columns.entrySeq[count - 1] : columns.seq(count - 1);
        if (Position.compare(next.ms(), next.seq(), lastMs, lastSeq) <= 0) {
            throw new IllegalArgumentException(
                    "a chunk takes rising ids: " + next + " after " + new Position(lastMs, lastSeq));
        }
    }

    private void makeRoom(int optional, int bytes) {
        int wanted = columns.optional | optional;
        boolean eventsFull = count == columns.capacity();
        long needed = (long) slabLength + bytes;
        boolean slabFull = bytes > 0 && needed > columns.slab.length;
        if (!eventsFull && !slabFull && wanted == columns.optional) {
            return;
        }
        if (needed > Integer.MAX_VALUE - 16) {
            throw new IllegalStateException("a chunk's slab can't hold " + needed + " bytes");
        }
        int events = eventsFull ? Math.max(EVENTS_AT_FIRST, count * 2) : columns.capacity();
        long doubled = Math.max(SLAB_AT_FIRST, Math.min(columns.slab.length * 2L, Integer.MAX_VALUE - 16));
        int slab = slabFull ? (int) Math.max(needed, doubled) : columns.slab.length;
        columns = new Columns(columns, events, slabLength, slab, wanted);
    }

    /** Drops the events, and keeps the arrays. No earlier view may be used afterwards. */
    public void clear() {
        count = 0;
        slabLength = 0;
        blocks = List.of();
    }

    /** The events so far. Later additions don't change this chunk. */
    public Chunk view() {
        return new Chunk(columns, count, slabLength, blocks);
    }

    /** Finishes the chunk. Arrays are cut to size unless that would save little. Don't use the builder afterwards. */
    public Chunk seal() {
        boolean fits = isNearly(count, columns.capacity()) && isNearly(slabLength + SLACK_BYTES, columns.slab.length);
        Columns cut = fits ? columns : new Columns(columns, count, slabLength, slabLength, columns.optional);
        return new Chunk(cut, count, slabLength, blocks);
    }

    /**
     * Finishes a chunk that keeps only a block of its events.
     *
     * @param isForFold true if that is one of the {@link Chunk#blocks}
     * @param slab writes the same slab again, on any thread
     */
    public Chunk sealWithoutSlab(byte[] block, boolean isForFold, Function<Chunk, byte[]> slab) {
        return new Chunk(
                new Columns(columns, count, 0, 0, columns.optional),
                count,
                slabLength,
                isForFold ? List.of(block) : List.of(),
                new PackedSlab(isForFold ? 0 : block.length, slab));
    }

    private static boolean isNearly(int used, int room) {
        return room - used <= room / 8;
    }
}
