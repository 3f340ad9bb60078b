package dev.tidemark.archive.shared;

import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.store.PayloadRead;
import dev.tidemark.block.Block;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A cache of decompressed blocks of the shared queue. A block has the pieces of about a hundred streams, and a client
 * that reads many streams needs all of them. Verification always reads the disk, and only saves the decompression if
 * the disk has the same bytes. Any thread.
 */
final class RecentBlocks {
    // The estimated heap that a cached block needs besides its data: a fixed amount, and some for each entry.
    private static final int FIXED_BYTES = 200;
    private static final int ENTRY_BYTES = 16;

    /** One decompressed block. The queue's entry {@code entries[i]} lies in {@code body}, from {@code starts[i]} on. */
    private static final class Inflated {
        final long[] entries;
        final int[] starts;
        final int[] lengths;
        final byte[] body;

        /** The block as the file had it. */
        final byte[] stored;

        @SuppressWarnings("ByteBufferBackingArray") // the starts have the offset
        Inflated(byte[] stored, List<PayloadRead.Payload> block) {
            this.stored = stored;
            entries = new long[block.size()];
            starts = new int[block.size()];
            lengths = new int[block.size()];
            body = block.get(0).bytes().array();
            for (int i = 0; i < entries.length; i++) {
                ByteBuffer bytes = block.get(i).bytes();
                entries[i] = block.get(i).id().ms();
                starts[i] = bytes.arrayOffset() + bytes.position();
                lengths[i] = bytes.remaining();
            }
        }

        long heapBytes() {
            return FIXED_BYTES + stored.length + body.length + (long) ENTRY_BYTES * entries.length;
        }

        @Nullable
        ByteBuffer find(long entry) {
            int i = Arrays.binarySearch(entries, entry);
            return i < 0 ? null : ByteBuffer.wrap(body, starts[i], lengths[i]);
        }
    }

    private final NavigableMap<Long, Inflated> byFirstEntry = new TreeMap<>();
    private final Deque<Inflated> oldestFirst = new ArrayDeque<>();
    private long bytes;
    private long bytesMax;

    /** Drops all blocks, and sets the limit for the next ones. */
    synchronized void reset(long limitBytes) {
        byFirstEntry.clear();
        oldestFirst.clear();
        bytes = 0;
        bytesMax = limitBytes;
    }

    /** The bytes of an entry, which nobody may change; null if its block isn't here. */
    synchronized @Nullable ByteBuffer find(long entry) {
        Map.Entry<Long, Inflated> block = byFirstEntry.floorEntry(entry);
        return block == null ? null : block.getValue().find(entry);
    }

    /** Caches the entries of one excerpt, and returns the bytes of {@code entry}; null if the excerpt lacks it. */
    @Nullable
    ByteBuffer add(Excerpt excerpt, long entry) {
        Block packed = excerpt.block();
        byte[] stored = packed == null ? new byte[0] : packed.bytes();
        Inflated known = beginningWith(excerpt.firstKey().ms());
        if (known != null && Arrays.equals(known.stored, stored)) {
            return known.find(entry);
        }
        List<PayloadRead.Payload> block = PayloadRead.of(excerpt);
        Inflated inflated = new Inflated(stored, block);
        if (block.size() > 1) {
            keep(inflated);
        }
        return inflated.find(entry);
    }

    private synchronized @Nullable Inflated beginningWith(long entry) {
        return byFirstEntry.get(entry);
    }

    private synchronized void keep(Inflated block) {
        if (byFirstEntry.putIfAbsent(block.entries[0], block) == null) {
            oldestFirst.add(block);
            bytes += block.heapBytes();
        }
        while (bytes > bytesMax) {
            Inflated oldest = oldestFirst.remove();
            byFirstEntry.remove(oldest.entries[0]);
            bytes -= oldest.heapBytes();
        }
    }
}
