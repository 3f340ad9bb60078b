package dev.tidemark.block;

import dev.tidemark.event.id.Position;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Some events, compressed together. {@link BlockWriter} makes a block, and {@link BlockRows} reads one. Immutable. Numbers are
 * little-endian.
 *
 * <pre>
 *   0       1      2       4         8       12         16       20        28         44        60       76
 *  +-------+------+-------+---------+-------+----------+--------+---------+----------+---------+--------+------+
 *  |version| codec|columns| CRC32C  | count | length of| stripe | ordinal | id       | entry id| last id| body |
 *  |   1   |0 none|  u16  | of all  |  i32  | the body,|  i32   |   i64   | 2 x i64  | 2 x i64 | 2 x i64|      |
 *  |       |1 zstd|       | others  |       | inflated |<------- of the first event ---------->|        |      |
 *  +-------+------+-------+---------+-------+----------+--------+---------+----------+---------+--------+------+
 * </pre>
 *
 * The inflated body has one column after the other, each with a value for every event. Numbers there are zigzag varints. A column in
 * brackets is left out unless its bit is set.
 *
 * <pre>
 *   lengths          of the payloads
 *   ids              ms minus the ms before; seq, minus the next seq if the ms is the same. The first id counts from 0-0
 *   [1 entry ids]    in the same way; without the column, they are the ids
 *   [2 ordinals]     stripe; ordinal minus the next ordinal. Without the column, ordinals follow each other in one stripe
 *   [4 times]        claimed time minus the id's ms, minus that difference of the event before
 *   [8 late]         1 or 0
 *   [16 types]       0 for the type of the event before (at first JSON), else length and ASCII
 *   [32 extras]      see {@link ExtrasBytes}
 *   payloads         the bytes as they came
 * </pre>
 */
public final class Block {
    /** Greatest length of an inflated body. Checked before anything is allocated. */
    public static final int INFLATED_BYTES_MAX = 1 << 20;

    /** Inflated size from which a pack compresses well enough for the archive. The fold joins smaller ones. */
    public static final int KEPT_BYTES_MIN = 16 << 10;

    public static final int HEAD_BYTES = 76;

    static final byte VERSION = 1;
    static final byte NONE = 0;
    static final byte ZSTD = 1;

    static final int ENTRIES = 1;
    static final int ORDINALS = 1 << 1;
    static final int TIMES = 1 << 2;
    static final int LATE = 1 << 3;
    static final int TYPES = 1 << 4;
    static final int EXTRAS = 1 << 5;

    static final int CRC_AT = 4;
    /** Bytes that an event takes in the body at least: length, ms and seq. */
    private static final int ROW_BYTES_MIN = 3;

    private static final Pool<byte[]> BODIES = new Pool<>(() -> new byte[96 << 10], dropped -> {});

    /** The block lies in this array, from {@link #from} to before {@link #to}. */
    final byte[] bytes;

    final int from;
    final int to;
    final boolean compressed;
    final int columns;
    final int inflatedBytes;
    private final int count;
    private final int stripe;
    private final long firstOrdinal;
    private final Position first;
    private final Position firstEntry;
    private final Position last;

    /** @throws IllegalArgumentException if a position is negative */
    Block(byte[] bytes, int from, int to) {
        this.bytes = bytes;
        this.from = from;
        this.to = to;
        ByteBuffer head = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        compressed = head.get(from + 1) == ZSTD;
        columns = head.getChar(from + 2);
        count = head.position(from + CRC_AT + 4).getInt();
        inflatedBytes = head.getInt();
        stripe = head.getInt();
        firstOrdinal = head.getLong();
        first = new Position(head.getLong(), head.getLong());
        firstEntry = new Position(head.getLong(), head.getLong());
        last = new Position(head.getLong(), head.getLong());
    }

    /**
     * Parses a block; null if the version, the CRC or the header is wrong.
     *
     * @param bytes not copied, so nobody may change them
     */
    public static @Nullable Block of(byte[] bytes) {
        return within(bytes, 0, bytes.length);
    }

    /** Like {@link #of}, for a part of a buffer. The block is valid until the buffer changes, but see {@link #detached}. */
    public static @Nullable Block within(byte[] bytes, int from, int to) {
        if (to - from < HEAD_BYTES
                || bytes[from] != VERSION
                || (bytes[from + 1] != NONE && bytes[from + 1] != ZSTD)
                || crc(bytes, from, to)
                        != ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).getInt(from + CRC_AT)) {
            return null;
        }
        try {
            Block block = new Block(bytes, from, to);
            return block.isPossible() ? block : null;
        } catch (IllegalArgumentException negative) {
            return null;
        }
    }

    private boolean isPossible() {
        int stored = to - from - HEAD_BYTES;
        return columns < 2 * EXTRAS
                && inflatedBytes <= INFLATED_BYTES_MAX
                && (compressed ? stored < inflatedBytes : stored == inflatedBytes)
                && count > 0
                && count <= inflatedBytes / ROW_BYTES_MIN
                && stripe >= 0
                && firstOrdinal > 0
                && firstOrdinal + count > 0;
    }

    static int crc(byte[] bytes) {
        return crc(bytes, 0, bytes.length);
    }

    private static int crc(byte[] bytes, int from, int to) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, from, CRC_AT);
        crc.update(bytes, from + CRC_AT + 4, to - from - CRC_AT - 4);
        return (int) crc.getValue();
    }

    /** The block as it is stored, not a copy; callers must only read it. */
    public byte[] bytes() {
        return detached().bytes;
    }

    /** This block, in an array of its own. */
    public Block detached() {
        return to - from == bytes.length ? this : new Block(Arrays.copyOfRange(bytes, from, to), 0, to - from);
    }

    /** Number of events. */
    public int count() {
        return count;
    }

    /** Length of the body before compression: a little more than the payloads. */
    public int inflatedBytes() {
        return inflatedBytes;
    }

    /** Stripe of the first event. */
    public int stripe() {
        return stripe;
    }

    public long firstOrdinal() {
        return firstOrdinal;
    }

    /** Id of the first event. */
    public Position first() {
        return first;
    }

    /** Entry id of the first event. */
    public Position firstEntry() {
        return firstEntry;
    }

    /** Id of the last event. */
    public Position last() {
        return last;
    }

    /** True if all events are of one stripe, and their ordinals follow each other. */
    public boolean isOneRun() {
        return !has(ORDINALS);
    }

    /** True if an event has a producer, or carries voided ordinals. */
    public boolean hasExtras() {
        return has(EXTRAS);
    }

    boolean has(int column) {
        return (columns & column) != 0;
    }

    /** Inflates the events; null if the body isn't what the head says. */
    public @Nullable BlockRows rows() {
        return rowsIn(new byte[inflatedBytes]);
    }

    /** Like {@link #rows}, in a borrowed array: the rows are valid only during the call. False if there are none. */
    public boolean lendRows(Consumer<BlockRows> use) {
        byte[] borrowed = BODIES.take();
        BlockRows rows = inflatedBytes > borrowed.length ? rows() : rowsIn(borrowed);
        if (rows != null) {
            use.accept(rows);
        }
        BODIES.giveBack(borrowed);
        return rows != null;
    }

    private @Nullable BlockRows rowsIn(byte[] body) {
        try {
            return new BlockRows(this, body);
        } catch (IllegalArgumentException damaged) {
            return null;
        }
    }

    @Override
    public String toString() {
        return "block of " + count + " events, " + first + " to " + last;
    }
}
