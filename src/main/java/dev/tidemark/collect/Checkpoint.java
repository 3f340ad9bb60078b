package dev.tidemark.collect;

import dev.tidemark.event.Event;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;

/**
 * The positions of all sources after one copy. Stored as events of a journal, in big-endian order:
 *
 * <pre>
 *   collection's generation (8) | through (16) | serial (8) | part (4) | parts (4) | entries of {@link Positions} (24 each)
 * </pre>
 *
 * @param serial distinguishes the parts of one attempt from those of another
 */
record Checkpoint(Generation collection, Position through, long serial, LongBuffer entries) {
    static final int ENTRY_BYTES = Positions.LONGS * Long.BYTES;

    private static final int HEAD_BYTES = 40;
    private static final int PART_ENTRIES = 1_024;
    private static final int PART_LONGS = PART_ENTRIES * Positions.LONGS;

    int parts() {
        return entries.limit() / PART_LONGS + 1;
    }

    NewEvent part(int number) {
        int from = number * PART_LONGS;
        int longs = Math.min(PART_LONGS, entries.limit() - from);
        ByteBuffer bytes = ByteBuffer.allocate(HEAD_BYTES + longs * Long.BYTES);
        bytes.putLong(collection.number())
                .putLong(through.ms())
                .putLong(through.seq())
                .putLong(serial)
                .putInt(number)
                .putInt(parts());
        bytes.asLongBuffer().put(entries.slice(from, longs));
        return new NewEvent(bytes.array(), "application/octet-stream", Event.NO_TIME, null);
    }

    /** Reads parts from the newest to the oldest, until they form a complete checkpoint. */
    static final class Search {
        private final Generation collection;
        private long serial;
        private int nextPart = -1;

        Positions positions = new Positions();
        Position through = Position.ZERO;
        boolean isWhole;

        Search(Generation collection) {
            this.collection = collection;
        }

        void take(byte[] payload) {
            ByteBuffer bytes = ByteBuffer.wrap(payload);
            if (isWhole || payload.length < HEAD_BYTES || bytes.getLong() != collection.number()) {
                return;
            }
            Position partThrough = new Position(bytes.getLong(), bytes.getLong());
            long partSerial = bytes.getLong();
            int part = bytes.getInt();
            if (part == bytes.getInt() - 1) {
                positions = new Positions();
                positions.reserve(part * PART_ENTRIES);
                through = partThrough;
                serial = partSerial;
                nextPart = part;
            }
            if (part == nextPart && partSerial == serial && partThrough.equals(through)) {
                positions.raise(bytes.asLongBuffer());
                isWhole = nextPart-- == 0;
            }
        }
    }
}
