package dev.tidemark.block;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.Headers;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Position;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Collects events and makes blocks of them. A writer is borrowed for its buffers, by one thread at a time. */
public final class BlockWriter implements AutoCloseable {
    /** Greatest {@link #bytesMax} of an event in a block. So any block has room for some events. */
    private static final int EVENT_BYTES_MAX = Block.INFLATED_BYTES_MAX / 4;
    /** Greatest size of an event's numbers. */
    private static final int ROW_BYTES_MAX = 11 * ColumnWriter.NUMBER_BYTES_MAX;

    private static final Pool<BlockWriter> SPARE = new Pool<>(BlockWriter::new, writer -> {});

    private final ColumnWriter lengths = new ColumnWriter();
    private final ColumnWriter ids = new ColumnWriter();
    private final ColumnWriter entries = new ColumnWriter();
    private final ColumnWriter ordinals = new ColumnWriter();
    private final ColumnWriter times = new ColumnWriter();
    private final ColumnWriter late = new ColumnWriter();
    private final ColumnWriter types = new ColumnWriter();
    private final ColumnWriter extras = new ColumnWriter();
    private final ColumnWriter payloads = new ColumnWriter();
    /** In the order of their bits. */
    private final List<ColumnWriter> optional = List.of(entries, ordinals, times, late, types, extras);

    private int count;
    private int columns;
    private int headerBytes;
    private long bytesMax;
    private int firstStripe;
    private long firstOrdinal;
    private Position first = Position.ZERO;
    private Position firstEntry = Position.ZERO;
    private Position last = Position.ZERO;
    private long lastOrdinal;
    private long lastAhead;
    private String lastType = ContentType.JSON;

    private BlockWriter() {}

    /** An empty writer, which the caller must close. */
    public static BlockWriter borrow() {
        return SPARE.take();
    }

    /** An upper bound of the bytes that an event takes in an inflated block. */
    private static long bytesMax(int payloadLength, String type, @Nullable EventExtras extras) {
        // A blank fits into what the numbers of a minted event leave unused. So a block has room for the blanks of its
        // events.
        return (long) ROW_BYTES_MAX
                + (ReservedType.isErased(type) ? 0 : payloadLength + type.length())
                + (extras == null ? 0 : ExtrasBytes.bytesMax(extras));
    }

    /** True if an event is small enough for blocks. */
    public static boolean takes(int payloadLength, String type, @Nullable EventExtras extras) {
        return bytesMax(payloadLength, type, extras) <= EVENT_BYTES_MAX;
    }

    /** False if the block must be finished before another event is added. */
    public boolean hasRoom() {
        return bytesMax + EVENT_BYTES_MAX <= Block.INFLATED_BYTES_MAX;
    }

    /** Number of events in the present block. */
    public int count() {
        return count;
    }

    /** Bytes of the payloads so far, with the headers that differ from those of the event before. */
    public int payloadBytes() {
        return payloads.length() + headerBytes;
    }

    /** Adds an event. The caller must check {@link #takes} and {@link #hasRoom} first. */
    public void add(int stripe, Event event) {
        byte[] payload = event.payload();
        addPosition(stripe, event.id(), event.entry(), event.ordinal());
        describe(event.time(), event.late(), event.type(), event.extras(), payload.length);
        payloads.bytes(payload, 0, payload.length);
    }

    /** Adds an event of a chunk, like {@link #add(int, Event)}. */
    public void add(Chunk chunk, int i) {
        Position id = chunk.position(i);
        addPosition(chunk.stripe(i), id, chunk.hasOwnEntry(i) ? chunk.entry(i) : id, chunk.ordinal(i));
        describe(chunk.time(i), chunk.late(i), chunk.type(i), chunk.extras(i), chunk.payloadLength(i));
        payloads.bytes(chunk.slab(), chunk.payloadStart(i), chunk.payloadLength(i));
    }

    private void addPosition(int stripe, Position id, Position entry, long ordinal) {
        if (count == 0) {
            firstStripe = stripe;
            firstOrdinal = ordinal;
            first = id;
            firstEntry = entry;
        }
        columns |= entry.equals(id) ? 0 : Block.ENTRIES;
        columns |= stripe == firstStripe && ordinal == firstOrdinal + count ? 0 : Block.ORDINALS;
        ids.position(id.ms(), id.seq());
        entries.position(entry.ms(), entry.seq());
        ordinals.number(stripe);
        ordinals.number(ordinal - lastOrdinal - 1);
        lastOrdinal = ordinal;
        last = id;
        count++;
    }

    private void describe(long time, boolean isLate, String type, @Nullable EventExtras more, int length) {
        bytesMax += bytesMax(length, type, more);
        if (bytesMax > Block.INFLATED_BYTES_MAX) {
            throw new IllegalArgumentException("a block has no room for event " + last);
        }
        columns |= (time == Event.NO_TIME ? 0 : Block.TIMES)
                | (isLate ? Block.LATE : 0)
                | (more == null ? 0 : Block.EXTRAS);
        lengths.number(length);
        times.number(time - last.ms() - lastAhead);
        lastAhead = time - last.ms();
        late.number(isLate ? 1 : 0);
        if (type.equals(lastType)) {
            types.number(0);
        } else {
            columns |= Block.TYPES;
            types.text(type);
            headerBytes += Headers.bytes(type);
            lastType = type;
        }
        ExtrasBytes.write(more, extras);
    }

    /** Makes a block of the events so far, at least one, and begins the next block. */
    public Block finish() {
        return finish(0);
    }

    /** Like {@link #finish()}, for a block in the live log. The archive recompresses small blocks, so those are compressed for speed rather than size. */
    public Block finishPack() {
        return finish(Block.KEPT_BYTES_MIN);
    }

    private Block finish(int quickBelowBytes) {
        if (count == 0) {
            throw new IllegalStateException("a block without events");
        }
        List<ColumnWriter> body = new ArrayList<>(List.of(lengths, ids));
        for (int bit = 0; bit < optional.size(); bit++) {
            if ((columns & (1 << bit)) != 0) {
                body.add(optional.get(bit));
            }
        }
        body.add(payloads);
        int inflated = body.stream().mapToInt(ColumnWriter::length).sum();
        byte[] bytes = Zstd.deflate(
                Block.HEAD_BYTES,
                inflated,
                inflated < quickBelowBytes,
                to -> body.forEach(column -> column.copyTo(to)));
        ByteBuffer head = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        head.put(Block.VERSION).put(bytes.length - Block.HEAD_BYTES < inflated ? Block.ZSTD : Block.NONE);
        head.putChar((char) columns).putInt(0).putInt(count).putInt(inflated);
        head.putInt(firstStripe).putLong(firstOrdinal);
        for (Position position : List.of(first, firstEntry, last)) {
            head.putLong(position.ms()).putLong(position.seq());
        }
        head.putInt(Block.CRC_AT, Block.crc(bytes));
        clear();
        return new Block(bytes, 0, bytes.length);
    }

    /** Forgets the events of the present block. */
    public void clear() {
        lengths.clear();
        ids.clear();
        optional.forEach(ColumnWriter::clear);
        payloads.clear();
        count = 0;
        columns = 0;
        headerBytes = 0;
        bytesMax = 0;
        lastOrdinal = 0;
        lastAhead = 0;
        lastType = ContentType.JSON;
    }

    @Override
    public void close() {
        clear();
        SPARE.giveBack(this);
    }
}
