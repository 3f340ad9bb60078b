package dev.tidemark.block;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.filter.FieldPairs;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The events of a {@link Block}, inflated. Immutable. */
public final class BlockRows {
    private final Block block;
    private final byte[] body;
    /** Start of each payload in the body, and the end of the last one. */
    private final int[] starts;

    private final long[] ms;
    private final long[] seq;
    private final long[] entryMs;
    private final long[] entrySeq;
    // Columns that the block doesn't have are empty.
    private final int[] stripes;
    private final long[] ordinals;
    private final long[] times;
    private final boolean[] late;
    private final String[] types;
    private final @Nullable EventExtras[] extras;

    /**
     * @param body gets the inflated body; may be longer than that
     * @throws IllegalArgumentException if the body isn't what the head says
     */
    BlockRows(Block block, byte[] body) {
        this.block = block;
        int stored = block.from + Block.HEAD_BYTES;
        int length = block.inflatedBytes;
        this.body = body;
        if (block.compressed) {
            Zstd.inflate(block.bytes, stored, block.to, body, length);
        } else {
            System.arraycopy(block.bytes, stored, body, 0, length);
        }
        ColumnReader from = new ColumnReader(body, length);
        int count = block.count();
        starts = new int[count + 1];
        for (int i = 0; i < count; i++) {
            starts[i + 1] = starts[i] + from.upTo(length - starts[i]);
        }
        ms = new long[count];
        seq = new long[count];
        from.positions(ms, seq);
        entryMs = block.has(Block.ENTRIES) ? new long[count] : ms;
        entrySeq = block.has(Block.ENTRIES) ? new long[count] : seq;
        if (block.has(Block.ENTRIES)) {
            from.positions(entryMs, entrySeq);
        }
        stripes = new int[rowsOf(Block.ORDINALS)];
        ordinals = new long[stripes.length];
        times = new long[rowsOf(Block.TIMES)];
        late = new boolean[rowsOf(Block.LATE)];
        types = new String[rowsOf(Block.TYPES)];
        extras = new @Nullable EventExtras[rowsOf(Block.EXTRAS)];
        readOptional(from);
        ColumnReader.check(from.at() + starts[count] == length);
        for (int i = 0; i <= count; i++) {
            starts[i] += from.at();
        }
        ColumnReader.check(id(0).equals(block.first())
                && entry(0).equals(block.firstEntry())
                && id(count - 1).equals(block.last())
                && stripe(0) == block.stripe()
                && ordinal(0) == block.firstOrdinal());
    }

    private int rowsOf(int column) {
        return block.has(column) ? block.count() : 0;
    }

    private void readOptional(ColumnReader from) {
        long ordinal = 0;
        for (int i = 0; i < ordinals.length; i++) {
            stripes[i] = from.upTo(Integer.MAX_VALUE);
            ordinal += from.number() + 1;
            ColumnReader.check(ordinal > 0);
            ordinals[i] = ordinal;
        }
        long ahead = 0;
        for (int i = 0; i < times.length; i++) {
            ahead += from.number();
            times[i] = ms[i] + ahead;
        }
        for (int i = 0; i < late.length; i++) {
            late[i] = from.upTo(1) == 1;
        }
        String type = ContentType.JSON;
        for (int i = 0; i < types.length; i++) {
            String other = from.text();
            type = other.isEmpty() ? type : other;
            types[i] = type;
        }
        for (int i = 0; i < extras.length; i++) {
            extras[i] = ExtrasBytes.read(from);
        }
    }

    public Block block() {
        return block;
    }

    public int count() {
        return ms.length;
    }

    public Position id(int i) {
        return new Position(ms[i], seq[i]);
    }

    public long ms(int i) {
        return ms[i];
    }

    /** Entry id of an event. */
    public Position entry(int i) {
        return new Position(entryMs[i], entrySeq[i]);
    }

    public int stripe(int i) {
        return stripes.length == 0 ? block.stripe() : stripes[i];
    }

    public long ordinal(int i) {
        return ordinals.length == 0 ? block.firstOrdinal() + i : ordinals[i];
    }

    private long time(int i) {
        return times.length == 0 ? Event.NO_TIME : times[i];
    }

    private boolean late(int i) {
        return late.length > 0 && late[i];
    }

    public String type(int i) {
        return types.length == 0 ? ContentType.JSON : types[i];
    }

    public @Nullable EventExtras extras(int i) {
        return extras.length == 0 ? null : extras[i];
    }

    public int payloadLength(int i) {
        return starts[i + 1] - starts[i];
    }

    /** The payload of an event, without a copy. Nobody may change it. */
    public ByteBuffer payload(int i) {
        return ByteBuffer.wrap(body, starts[i], payloadLength(i));
    }

    /** Index of the first event with an id above {@code position}, in a block whose ids rise; {@link #count} if there is none. */
    public int firstAfter(Position position) {
        int i = 0;
        while (i < ms.length && Position.compare(ms[i], seq[i], position.ms(), position.seq()) <= 0) {
            i++;
        }
        return i;
    }

    /** An event, with a copy of its payload. */
    public Event event(int i) {
        byte[] payload = Arrays.copyOfRange(body, starts[i], starts[i + 1]);
        return new Event(id(i), entry(i), ordinal(i), time(i), late(i), type(i), extras(i), payload);
    }

    /** True if an event matches the sieve's filter. */
    public boolean passes(Sieve sieve, Generation stream, int i) {
        return sieve.passes(ms[i], seq[i], FieldPairs.typeIn(stream, type(i)), body, starts[i], payloadLength(i));
    }

    /** Adds an event to a chunk. */
    public void addTo(ChunkBuilder chunk, int i) {
        Position id = id(i);
        Position entry = block.has(Block.ENTRIES) ? entry(i) : id;
        chunk.add(
                stripe(i),
                id,
                entry,
                ordinal(i),
                time(i),
                late(i),
                type(i),
                extras(i),
                body,
                starts[i],
                payloadLength(i));
    }
}
