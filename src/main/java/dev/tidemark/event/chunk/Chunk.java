package dev.tidemark.event.chunk;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.EventJson;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Immutable events, in id order unless the {@link ChunkBuilder} was made for another. All lie in one byte slab with offsets into it, so
 * that an event is sent from there and costs no heap object of its own. Safe for any thread once published safely.
 *
 * <p>The slab holds the JSON object of each event (see {@code EventJson}). A payload that isn't JSON stands before its object, as it came.
 * Arrays are handed out uncopied, so callers must only read them.
 */
public final class Chunk {
    private final Columns columns;
    private final int count;
    private final int slabLength;
    private final List<byte[]> blocks;
    /** Cached, because every search of a stream's chunks compares it. Threads may race, as a position is immutable. */
    private @Nullable Position last;

    /** Null if the columns have the slab. */
    private final @Nullable PackedSlab packed;

    Chunk(Columns columns, int count, int slabLength, List<byte[]> blocks) {
        this(columns, count, slabLength, blocks, null);
    }

    Chunk(Columns columns, int count, int slabLength, List<byte[]> blocks, @Nullable PackedSlab packed) {
        this.packed = packed;
        this.blocks = blocks;
        this.columns = columns;
        this.count = count;
        this.slabLength = slabLength;
    }

    public Generation generation() {
        return columns.generation;
    }

    /** Number of events. */
    public int count() {
        return count;
    }

    /** Number of used bytes in the slab. */
    public int slabLength() {
        return slabLength;
    }

    /** Bytes on the heap: the slab and the columns as allocated, used or not. */
    public long heapBytes() {
        return columns.heapBytes(count) + bytesOf(blocks) + (packed == null ? 0 : packed.heapBytes);
    }

    /** Like {@link #heapBytes}, while a reader holds the unpacked slab. */
    long readBytes() {
        return heapBytes() + (packed == null ? 0 : slabLength);
    }

    static long bytesOf(List<byte[]> blocks) {
        long bytes = 0;
        for (int i = 0; i < blocks.size(); i++) {
            bytes += blocks.get(i).length;
        }
        return bytes;
    }

    /** The blocks of the live log that begin with an event of this chunk, oldest first. The fold needn't compress their events again. */
    public List<byte[]> blocks() {
        return blocks;
    }

    /** The slab itself, not a copy; callers must only read it. */
    public byte[] slab() {
        return packed == null ? columns.slab : packed.of(this);
    }

    public long ms(int i) {
        return columns.ms(i);
    }

    public long seq(int i) {
        return columns.seq(i);
    }

    /** Position of the event id. */
    public Position position(int i) {
        return new Position(columns.ms(i), columns.seq(i));
    }

    /** True if an event's id lies above a position. */
    public boolean isAfter(int i, Position position) {
        return Position.compare(columns.ms(i), columns.seq(i), position.ms(), position.seq()) > 0;
    }

    /** True if an event's entry id differs from its id. */
    public boolean hasOwnEntry(int i) {
        return columns.entryMs != null
                && columns.entrySeq != null
                && (columns.entryMs[i] != columns.ms(i) || columns.entrySeq[i] != columns.seq(i));
    }

    /** Position of the entry id. */
    public Position entry(int i) {
        return columns.entryMs == null || columns.entrySeq == null
                ? position(i)
                : new Position(columns.entryMs[i], columns.entrySeq[i]);
    }

    public Position first() {
        return position(0);
    }

    public Position last() {
        Position known = last;
        if (known == null) {
            known = position(count - 1);
            last = known;
        }
        return known;
    }

    /** Stripe of an event. */
    public int stripe(int i) {
        return columns.stripes == null ? columns.stripe : columns.stripes[i];
    }

    public long ordinal(int i) {
        return columns.ordinal(i);
    }

    /** Claimed time in Unix milliseconds, or {@link Event#NO_TIME}. */
    public long time(int i) {
        return columns.time == null ? Event.NO_TIME : columns.time[i];
    }

    public boolean late(int i) {
        return (columns.flags[i] & Columns.LATE) != 0;
    }

    /** True if the JSON object is marked as provisional: the event's position in the order isn't final yet. */
    public boolean provisional(int i) {
        return (columns.flags[i] & Columns.PROVISIONAL) != 0;
    }

    public String type(int i) {
        String type = columns.type == null ? null : columns.type[i];
        return type == null ? ContentType.JSON : type;
    }

    /** False if no event is a collection's notice. */
    boolean mayHaveNotice() {
        return (columns.optional & Columns.NOTICES) != 0;
    }

    public @Nullable EventExtras extras(int i) {
        return columns.extras == null ? null : columns.extras[i];
    }

    /** Ordinals of refused appends that the event carries; see {@link EventExtras}. */
    public List<OrdinalRange> voided(int i) {
        EventExtras extras = extras(i);
        return extras == null ? List.of() : extras.voided();
    }

    public int payloadStart(int i) {
        return isPayloadFirst(i) ? columns.slabBytes(i) : columns.slabThrough[i] - 1 - payloadLength(i);
    }

    private boolean isPayloadFirst(int i) {
        return (columns.flags[i] & Columns.PAYLOAD_FIRST) != 0;
    }

    public int payloadLength(int i) {
        return payloadBytes(i, i + 1);
    }

    /** Payload bytes of the events from {@code from} to before {@code to}. */
    int payloadBytes(int from, int to) {
        int before = from == 0 ? 0 : columns.payloadThrough[from - 1];
        return to == from ? 0 : columns.payloadThrough[to - 1] - before;
    }

    int headerBytes(int from, int to) {
        return columns.headerBytes(to) - columns.headerBytes(from);
    }

    /** See {@link Event#bytes}. */
    public int eventBytes(int i) {
        return payloadLength(i) + headerBytes(i, i + 1);
    }

    /** A copy of the payload. */
    public byte[] payload(int i) {
        int start = payloadStart(i);
        return java.util.Arrays.copyOfRange(slab(), start, start + payloadLength(i));
    }

    /** Start of the event's JSON object in the slab. */
    public int jsonStart(int i) {
        return columns.slabBytes(i) + (isPayloadFirst(i) ? payloadLength(i) : 0);
    }

    public int jsonLength(int i) {
        return columns.slabThrough[i] - jsonStart(i);
    }

    /** True if the JSON object has raw line breaks (between tokens of the payload). Line formats turn them into spaces. */
    public boolean hasLineBreaks(int i) {
        return (columns.flags[i] & Columns.LINE_BREAKS) != 0;
    }

    public Event event(int i) {
        return new Event(position(i), entry(i), ordinal(i), time(i), late(i), type(i), extras(i), payload(i));
    }

    /** Index of the first event above {@code position}; {@link #count()} if there is none. */
    public int firstAfter(Position position) {
        int low = 0;
        int high = count;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (isAfter(middle, position)) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    /** Like {@link #firstAfter}, by entry ids, for chunks in order of arrival. */
    public int firstArrivedAfter(Position entry) {
        return first(i -> entry(i).isAfter(entry));
    }

    private int first(IntPredicate isAfter) {
        int low = 0;
        int high = count;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (isAfter.test(middle)) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    /** Offset in the slab of the cursor's text in an event's JSON object. */
    public int cursorAt(int i) {
        return EventJson.cursorAt(slab(), jsonStart(i));
    }

    /** Length of the cursor's text in an event's JSON object. */
    public int cursorLength(int i) {
        return EventJson.cursorLength(slab(), jsonStart(i));
    }

    /** The cursor after an event, as its JSON object names it. */
    public Cursor cursor(int i) {
        String text = new String(slab(), cursorAt(i), cursorLength(i), StandardCharsets.US_ASCII);
        return Objects.requireNonNull(Cursor.parseOrNull(text), text);
    }

    public Slice slice() {
        return new Slice(this, 0, count);
    }

    @Override
    public String toString() {
        return count == 0 ? "empty chunk" : "chunk of " + count + " events, " + first() + " to " + last();
    }
}
