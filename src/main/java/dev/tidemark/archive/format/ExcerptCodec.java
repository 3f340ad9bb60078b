package dev.tidemark.archive.format;

import dev.tidemark.archive.StripeCount;
import dev.tidemark.block.Block;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.Producer;
import dev.tidemark.event.RequestMark;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Encodes excerpts, the records of an archive file. {@link Excerpt} decodes them. Each call, such as {@link #block},
 * encodes one excerpt into a reused buffer. The caller then takes it from {@link #bytes()}. Not thread-safe.
 *
 * <p>Numbers are little-endian. The drawings show byte offsets; i32, i64 and u16 are integers of that many bits. A text
 * is a u16 length and then its bytes. A field with a name in brackets is present only if that flag is set.
 *
 * <p>All five kinds begin with the same head of 32 bytes. Its CRC covers the whole excerpt except the CRC itself. Its
 * <i>key</i> is a position. Keys never fall from one excerpt to the next, so that a binary search over all kinds finds a
 * position:
 *
 * <pre>
 *   0       1      2       3      4           8            12        16        24
 *  +-------+------+-------+------+-----------+------------+---------+---------+---------+
 *  |version| kind | flags |  0   |  CRC32C   |   length   | stripe  | key: ms | key: seq|
 *  |   1   |      |       |      | of 0-3, 8-| whole, i32 |   i32   |   i64   |   i64   |
 *  +-------+------+-------+------+-----------+------------+---------+---------+---------+
 *
 *  kind 1, event. The key is the event id. The offsets are those of an event with all optional fields.
 *  32        40          56     64         +2+n    +2+n   +8     +8     +4         +16 each
 *  +---------+-----------+------+-----------+-------------+------+------+----------+---------+---------+
 *  | ordinal | entry id  | time | type      | producer id | epoch| seq  | count of | first,  | payload |
 *  |   i64   | 2 x i64   | i64  | u16, ASCII| u16, UTF-8  | i64  | i64  | voided   | last    | to the  |
 *  |         | [ENTRY]   |[TIME]| [TYPE]    |        [PRODUCER]         |  [VOIDED, i32]     | end     |
 *  +---------+-----------+------+-----------+---------------------------+--------------------+---------+
 *  With flag 64, REQUEST, the request's body hash and ids follow the producer's seq: {@link RequestBytes} draws them.
 *  With flag 128, SEQUENCE, a text (u16, UTF-8) comes before the voided ordinals.
 *
 *  kind 2, missing ordinals: a range of ordinals without events, and the two positions between which they lie. The key
 *  is the id of the event before it. With flag 1, LOST, the events were lost. Without it, the ordinals are void.
 *  32        40       48                 64
 *  +---------+--------+------------------+--------------------+
 *  | first   | last   | after (ms, seq)  | through (ms, seq)  |
 *  | ordinal | ordinal|                  |                    |
 *  +---------+--------+------------------+--------------------+
 *
 *  kind 3, producer checkpoint: all requests that the stream remembers at this place, to recognize their retries. A
 *  search for such requests can begin here. A checkpoint is split into consecutive excerpts, its parts, and is valid
 *  only if all parts are there. The key is the id of the event before it. The stripe is that of the requests, which
 *  {@link RequestBytes} draws.
 *  32       36        40      44
 *  +--------+---------+-------+----------------------+
 *  | number | of how  | count | requests             |
 *  | of the | many    |  i32  |                      |
 *  | part   | parts   |       |                      |
 *  +--------+---------+-------+----------------------+
 *
 *  kind 4, waypoint: the archive's totals so far, so that totals and holes are known without reading everything. Every
 *  roll file begins with a waypoint, and another comes after some thousand events. The key is the id of the event
 *  before it. A cycle is the number of a roll file's day or hour.
 *  32        40        48            56      60
 *  +---------+---------+-------------+-------+---------------------------+
 *  | events  | bytes of| cycle of the| count | stripe i32, last ordinal  |
 *  | so far  | earlier | file before,|  i32  | i64, for each             |
 *  |   i64   | files   | i64, or -1  |       |                           |
 *  +---------+---------+-------------+-------+---------------------------+
 *  These fields follow. A waypoint of an earlier version may end before any of them.
 *  - Two keys, (ms, seq) each: the range to read to restore the requests of producers ({@link ProducerBounds}).
 *  - Four i64 for each stripe above, in the same order ({@link StripeCount}): the ordinals that an earlier version
 *    archived without counting, events, lost ordinals, and void ordinals.
 *  - With flag 2, CYCLE, the cycle of the waypoint's own file, i64, so that a renamed file is noticed.
 *  - With flag 1, GENERATION, the number of the stream's generation, i64, so that another stream's file is noticed.
 *  Flag 4, HOLE, occurs in the copy of a damaged file. The waypoint takes the place of excerpts that couldn't be read.
 *  Its key is the end of their gap, and its totals lack their events.
 *
 *  kind 5, block: some events with rising ids, as a {@link Block} from byte 32 on. The key is the id of the last one,
 *  and the stripe that of the first. Its version is 2, so a reader that doesn't know blocks reports a gap.
 * </pre>
 *
 * Readers skip kinds that they don't know. An excerpt of another version counts as damaged.
 */
public final class ExcerptCodec {
    public static final byte VERSION = 1;

    // The kinds of excerpt.
    static final byte EVENT = 1;
    static final byte MISSING = 2;
    static final byte PRODUCERS = 3;
    public static final byte WAYPOINT = 4;
    static final byte BLOCK = 5;
    static final byte VERSION_OF_BLOCKS = 2;

    /** Flag of an event whose own time was at or below the frontier when it arrived. No field belongs to this flag. */
    static final int LATE = 1;
    /** Flag of an event whose entry id differs from its id. */
    static final int ENTRY = 1 << 1;
    /** Flag of an event whose writer gave it a time. */
    static final int TIME = 1 << 2;
    /** Flag of an event whose content type isn't JSON. */
    static final int TYPE = 1 << 3;
    /** Flag of the first event of a request that has a producer or an idempotency key. */
    static final int PRODUCER = 1 << 4;
    /** Flag of an event that lists the ordinals of refused appends before it. */
    static final int VOIDED = 1 << 5;
    /** Flag of an event with its request's body hash and ids, from which a retry gets the same response. */
    static final int REQUEST = 1 << 6;
    /** Flag of an event with a text by which writers order their requests. Each such text must be above the last. */
    static final int SEQUENCE = 1 << 7;
    /** The flags of the fields that only few events have. */
    static final int EXTRAS = PRODUCER | VOIDED | REQUEST | SEQUENCE;

    /** The only flag of missing ordinals. Each kind has its own flags, so the values repeat. */
    static final int LOST = 1;
    // The flags of a waypoint.
    static final int GENERATION = 1;
    static final int CYCLE = 1 << 1;
    static final int HOLE = 1 << 2;

    // Offsets in the head, and the head's size.
    public static final int CRC_AT = 4;
    public static final int LENGTH_AT = 8;
    static final int STRIPE_AT = 12;
    public static final int KEY_AT = 16;
    public static final int HEAD_BYTES = 32;
    /** Size of an excerpt of missing ordinals. */
    public static final int MISSING_BYTES = 80;
    /** Size of a waypoint up to its list of stripes. */
    static final int WAYPOINT_BYTES = 60;
    /** Size of a waypoint's {@link ProducerBounds}. */
    static final int BOUNDS_BYTES = 32;
    /** Size of one stripe's four counts in a waypoint. */
    static final int COUNT_BYTES = 32;
    /** Size of a checkpoint's part up to its requests. */
    static final int PRODUCERS_BYTES = 44;

    /** First size of a buffer for excerpts. */
    static final int BUFFER_AT_FIRST = 1 << 10;
    /** {@link #trim} keeps a buffer of up to this size. */
    static final int BUFFER_KEPT = 4 << 10;

    /** Greatest size of an event's excerpt besides its payload. A larger one is refused, never cut. */
    public static final int OVERHEAD_BYTES_MAX = 64 << 10;

    private static final VarHandle I64 = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle I32 = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle I16 = MethodHandles.byteArrayViewVarHandle(short[].class, ByteOrder.LITTLE_ENDIAN);

    private final CRC32C crc = new CRC32C();
    private byte[] bytes = new byte[BUFFER_AT_FIRST];
    /** Writes to {@link #bytes}; its position is the end of the last excerpt. */
    private ByteBuffer to = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);

    // The content type that was encoded last, and its bytes. Neighbouring events mostly have the same type.
    private @Nullable String typeText;
    private byte[] typeBytes = new byte[0];

    private void allocate(int capacity) {
        bytes = new byte[capacity];
        to = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    /** Drops a buffer that a large event has made large. */
    public void trim() {
        if (bytes.length > BUFFER_KEPT) {
            allocate(BUFFER_AT_FIRST);
        }
    }

    /** The buffer with the last written excerpt, from 0 to {@link #length}. */
    public byte[] bytes() {
        return bytes;
    }

    public int length() {
        return to.position();
    }

    /** An upper bound of the bytes that an event's excerpt takes. */
    public static int bytesMax(Chunk chunk, int i) {
        return bytesMax(chunk.type(i), chunk.payloadLength(i), chunk.extras(i));
    }

    private static int bytesMax(String type, int payloadLength, @Nullable EventExtras extras) {
        // The head, then ordinal (8), entry id (16), time (8), and the type with its length (2).
        return HEAD_BYTES + 8 + 16 + 8 + 2 + type.length() + payloadLength + (extras == null ? 0 : bytesMax(extras));
    }

    private static int bytesMax(EventExtras extras) {
        Producer producer = extras.producer();
        RequestMark request = extras.request();
        String sequence = extras.sequence();
        // A char takes at most 3 bytes of UTF-8. A producer has 18 bytes besides its id: length, epoch and seq. The
        // void ordinals take 4 bytes for their count, and 16 for each range.
        return (sequence == null ? 0 : 2 + 3 * sequence.length())
                + (producer == null ? 0 : 18 + 3 * producer.id().length())
                + (request == null ? 0 : RequestBytes.bytes(request.ids()))
                + 4
                + 16 * extras.voided().size();
    }

    /** Writes an event. Besides the payload, its excerpt may take {@link #OVERHEAD_BYTES_MAX}. */
    public void event(Chunk chunk, int i) {
        begin(bytesMax(chunk, i));
        Position id = chunk.position(i);
        int flags = describe(
                id,
                chunk.hasOwnEntry(i) ? chunk.entry(i) : id,
                chunk.ordinal(i),
                chunk.time(i),
                chunk.type(i),
                chunk.extras(i));
        to.put(chunk.slab(), chunk.payloadStart(i), chunk.payloadLength(i));
        finish(EVENT, flags | (chunk.late(i) ? LATE : 0), chunk.stripe(i), id.ms(), id.seq());
    }

    /** Writes an event of a block as an excerpt of its own. */
    void event(int stripe, Event event) {
        begin(bytesMax(event.type(), event.payload().length, event.extras()));
        int flags = describe(event.id(), event.entry(), event.ordinal(), event.time(), event.type(), event.extras());
        to.put(event.payload());
        finish(
                EVENT,
                flags | (event.late() ? LATE : 0),
                stripe,
                event.id().ms(),
                event.id().seq());
    }

    /** Writes the fields before an event's payload; returns the flags that announce them. */
    private int describe(
            Position id, Position entry, long ordinal, long time, String type, @Nullable EventExtras extras) {
        int flags = 0;
        to.putLong(ordinal);
        if (!entry.equals(id)) {
            flags |= ENTRY;
            put(entry);
        }
        if (time != Event.NO_TIME) {
            flags |= TIME;
            to.putLong(time);
        }
        if (!type.equals(ContentType.JSON)) {
            flags |= TYPE;
            putText(ascii(type));
        }
        return extras == null ? flags : flags | put(extras);
    }

    /** Writes the events of a block. */
    public void block(Block block) {
        begin(HEAD_BYTES + block.bytes().length);
        to.put(block.bytes());
        finish(BLOCK, 0, block.stripe(), block.last().ms(), block.last().seq());
    }

    /** Writes the rare fields of an event; returns the flags that announce them. */
    private int put(EventExtras extras) {
        int flags = 0;
        Producer producer = extras.producer();
        if (producer != null) {
            flags |= PRODUCER;
            putText(producer.id().getBytes(StandardCharsets.UTF_8));
            to.putLong(producer.epoch()).putLong(producer.seq());
        }
        RequestMark request = extras.request();
        if (request != null) {
            flags |= REQUEST;
            RequestBytes.putMark(to, request.body(), request.ids());
        }
        String sequence = extras.sequence();
        if (sequence != null) {
            flags |= SEQUENCE;
            putText(sequence.getBytes(StandardCharsets.UTF_8));
        }
        if (!extras.voided().isEmpty()) {
            flags |= VOIDED;
            to.putInt(extras.voided().size());
            for (OrdinalRange range : extras.voided()) {
                to.putLong(range.first()).putLong(range.last());
            }
        }
        return flags;
    }

    /**
     * Writes an excerpt of missing ordinals.
     *
     * @param lost true if their events were lost, false if the ordinals are void
     * @param after the position after which their gap begins
     * @param through the last position of their gap
     * @param before the id of the last archived event, which becomes the excerpt's key
     */
    public void missing(
            int stripe, OrdinalRange ordinals, boolean lost, Position after, Position through, Position before) {
        begin(MISSING_BYTES);
        to.putLong(ordinals.first()).putLong(ordinals.last());
        put(after);
        put(through);
        finish(MISSING, lost ? LOST : 0, stripe, before.ms(), before.seq());
    }

    /** Writes a part of a checkpoint; {@code before} is the id of the event before that part. */
    public void producers(ProducerCheckpoint.Part part, Position before) {
        begin(part.bytesMax());
        to.putInt(part.number()).putInt(part.of()).putInt(part.requests().size());
        StoredRequest last = null;
        for (StoredRequest request : part.requests()) {
            RequestBytes.put(to, request, last);
            last = request;
        }
        finish(PRODUCERS, 0, part.stripe(), before.ms(), before.seq());
    }

    /** Number of bytes that a waypoint takes. */
    public static int waypointBytes(int stripes) {
        return WAYPOINT_BYTES + (12 + COUNT_BYTES) * stripes + BOUNDS_BYTES + 16;
    }

    /**
     * Writes a waypoint: the totals of the archive so far.
     *
     * @param generation number of the stream's generation
     */
    public void waypoint(long generation, ArchiveTotals totals) {
        waypoint(generation, totals, 0, totals.last);
    }

    /** Writes a waypoint that stands for unreadable excerpts: readers get a gap up to {@code through}. */
    public void hole(long generation, ArchiveTotals totals, Position through) {
        waypoint(generation, totals, HOLE, through);
    }

    private void waypoint(long generation, ArchiveTotals totals, int flags, Position key) {
        int[] stripes = totals.stripeNumbers();
        begin(waypointBytes(stripes.length));
        to.putLong(totals.events).putLong(totals.earlierBytes).putLong(totals.fileBefore);
        to.putInt(stripes.length);
        for (int stripe : stripes) {
            to.putInt(stripe).putLong(totals.lastOrdinal(stripe));
        }
        put(totals.producers.from());
        put(totals.producers.through());
        for (int stripe : stripes) {
            StripeCount count = totals.of(stripe);
            to.putLong(count.uncounted()).putLong(count.events());
            to.putLong(count.lost()).putLong(count.voided());
        }
        to.putLong(totals.cycle).putLong(generation);
        finish(WAYPOINT, GENERATION | CYCLE | flags, 0, key.ms(), key.seq());
    }

    /** Begins an excerpt of at most {@code room} bytes. */
    private void begin(int room) {
        if (bytes.length < room) {
            allocate(Math.max(room, bytes.length * 2));
        }
        to.clear().position(HEAD_BYTES);
    }

    /** Fills in the head, now that the length is known. {@code ms} and {@code seq} are the key. */
    private void finish(byte kind, int flags, int stripe, long ms, long seq) {
        int end = to.position();
        to.put(0, kind == BLOCK ? VERSION_OF_BLOCKS : VERSION)
                .put(1, kind)
                .put(2, (byte) flags)
                .put(3, (byte) 0);
        to.putInt(LENGTH_AT, end).putInt(STRIPE_AT, stripe);
        to.putLong(KEY_AT, ms).putLong(KEY_AT + 8, seq);
        to.putInt(CRC_AT, crc(crc, bytes, end));
    }

    private void put(Position position) {
        to.putLong(position.ms()).putLong(position.seq());
    }

    private void putText(byte[] text) {
        to.putShort((short) text.length).put(text);
    }

    /** Changes the stripe of an encoded excerpt, and updates its CRC. */
    public static void moveTo(int stripe, byte[] excerpt) {
        I32.set(excerpt, STRIPE_AT, stripe);
        I32.set(excerpt, CRC_AT, crc(new CRC32C(), excerpt, excerpt.length));
    }

    public static int crc(CRC32C crc, byte[] bytes, int length) {
        crc.reset();
        crc.update(bytes, 0, CRC_AT);
        crc.update(bytes, LENGTH_AT, length - LENGTH_AT);
        return (int) crc.getValue();
    }

    static long longAt(byte[] bytes, int at) {
        return (long) I64.get(bytes, at);
    }

    public static int intAt(byte[] bytes, int at) {
        return (int) I32.get(bytes, at);
    }

    static int shortAt(byte[] bytes, int at) {
        return (short) I16.get(bytes, at) & 0xffff;
    }

    private byte[] ascii(String type) {
        if (!type.equals(typeText)) {
            typeText = type;
            typeBytes = type.getBytes(StandardCharsets.ISO_8859_1);
        }
        return typeBytes;
    }
}
