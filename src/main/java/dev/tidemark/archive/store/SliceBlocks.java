package dev.tidemark.archive.store;

import dev.tidemark.archive.format.ExcerptCodec;
import dev.tidemark.block.Block;
import dev.tidemark.block.BlockWriter;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Groups the events of a slice into excerpts. A block that was already compressed for the live log is reused. Other
 * events are compressed here, except for very large ones, and for runs of only one or two. One thread.
 */
final class SliceBlocks {
    /**
     * Payload bytes at which a block ends. A larger block compresses little better, and a read must decompress all of
     * it.
     */
    private static final int BLOCK_BYTES = 64 << 10;

    /** The smallest number of events that are compressed into a block. */
    private static final int EVENTS_MIN = 3;
    /** The length and the padding that the queue library adds to an excerpt. */
    private static final int FRAME_BYTES = 8;

    /**
     * Consecutive events of the slice. Unrelated to the pieces of the shared queue.
     *
     * @param block these events, compressed; null if each is written as its own excerpt
     */
    record Piece(List<Slice> events, @Nullable Block block) {
        /** The greatest number of bytes that the piece takes in a file. */
        long bytesMax() {
            if (block != null) {
                return (long) ExcerptCodec.HEAD_BYTES + block.bytes().length + FRAME_BYTES;
            }
            long sum = 0;
            for (Slice slice : events) {
                for (int i = slice.from(); i < slice.to(); i++) {
                    sum += ExcerptCodec.bytesMax(slice.chunk(), i) + FRAME_BYTES;
                }
            }
            return sum;
        }
    }

    private final BlockWriter writer;
    private final List<Piece> pieces = new ArrayList<>();
    /**
     * The events that are in no piece yet. The first {@code writer.count()} of them are already in the writer, for the
     * block that is being built.
     */
    private final Deque<Slice> rest;

    private final int blockBytes;
    private final boolean reusesBlocks;

    private SliceBlocks(List<Slice> slices, BlockWriter writer, int blockBytes, boolean reusesBlocks) {
        this.reusesBlocks = reusesBlocks;
        this.blockBytes = blockBytes;
        rest = new ArrayDeque<>(slices);
        this.writer = writer;
    }

    /** The pieces of slices whose ids rise. */
    static List<Piece> of(List<Slice> slices) {
        return of(slices, BLOCK_BYTES, true);
    }

    /** The pieces with blocks that are as large as possible. */
    static List<Piece> fewest(List<Slice> slices) {
        return of(slices, Integer.MAX_VALUE, true);
    }

    /** Like {@link #fewest}, but also joins the blocks of the live log, which may be small. */
    static List<Piece> full(List<Slice> slices) {
        return of(slices, Integer.MAX_VALUE, false);
    }

    private static List<Piece> of(List<Slice> slices, int blockBytes, boolean reusesBlocks) {
        int count = Slice.count(slices);
        if (count > 0 && count < EVENTS_MIN && !hasBlocks(slices)) {
            return List.of(new Piece(slices, null));
        }
        try (BlockWriter writer = BlockWriter.borrow()) {
            SliceBlocks cut = new SliceBlocks(slices, writer, blockBytes, reusesBlocks);
            cut.all(slices);
            return cut.pieces;
        }
    }

    private static boolean hasBlocks(List<Slice> slices) {
        for (Slice slice : slices) {
            if (!slice.chunk().blocks().isEmpty()) {
                return true;
            }
        }
        return false;
    }

    private void all(List<Slice> slices) {
        // The number of events at the start of the current slice that a reused block of the previous slice has covered.
        int taken = 0;
        for (Slice slice : slices) {
            Map<Integer, Block> kept = reusesBlocks ? kept(slice.chunk()) : Map.of();
            int i = slice.from() + taken;
            while (i < slice.to()) {
                Block block = kept.isEmpty() ? null : kept.get(i);
                // The event begins a block that was compressed for the live log, and the slices have all of that
                // block's events. End the block that is being built, and use the existing one as it is.
                if (block != null && follows(block)) {
                    finish();
                    pieces.add(new Piece(take(block.count()), block));
                    i += block.count();
                } else {
                    add(slice.chunk(), i++);
                }
            }
            // A reused block may reach into the next slice, whose first events are then done.
            taken = i - slice.to();
        }
        finish();
    }

    /** The blocks from the live log that a chunk has kept in memory, by the index of their first event in the chunk. */
    private static Map<Integer, Block> kept(Chunk chunk) {
        Map<Integer, Block> kept = new HashMap<>();
        for (byte[] bytes : chunk.blocks()) {
            Block block = Block.of(bytes);
            if (block != null) {
                kept.put(chunk.firstAfter(block.first().previous()), block);
            }
        }
        return kept;
    }

    /**
     * True if the next events are exactly those of a block. Comparing the first and last ids is enough, because only
     * streams with one stripe keep blocks.
     */
    private boolean follows(Block block) {
        return block.first().equals(idAt(writer.count()))
                && block.last().equals(idAt(writer.count() + block.count() - 1));
    }

    /** The id at an index of {@link #rest}; null if there are fewer events. */
    private @Nullable Position idAt(int index) {
        int left = index;
        for (Slice slice : rest) {
            if (left < slice.count()) {
                return slice.chunk().position(slice.from() + left);
            }
            left -= slice.count();
        }
        return null;
    }

    /** Removes the first {@code count} events from {@link #rest}, and returns them. */
    private List<Slice> take(int count) {
        List<Slice> taken = new ArrayList<>();
        for (int left = count; left > 0; ) {
            Slice slice = rest.remove();
            if (slice.count() > left) {
                rest.addFirst(new Slice(slice.chunk(), slice.from() + left, slice.to()));
                slice = new Slice(slice.chunk(), slice.from(), slice.from() + left);
            }
            taken.add(slice);
            left -= slice.count();
        }
        return taken;
    }

    /** Adds an event to the block that is being built. An event that is too large for a block becomes its own piece. */
    private void add(Chunk chunk, int i) {
        if (!BlockWriter.takes(chunk.payloadLength(i), chunk.type(i), chunk.extras(i))) {
            finish();
            pieces.add(new Piece(take(1), null));
            return;
        }
        writer.add(chunk, i);
        if (!writer.hasRoom() || (writer.payloadBytes() >= blockBytes && writer.count() >= EVENTS_MIN)) {
            finish();
        }
    }

    /** Turns the events in the writer into a piece: a block, or single excerpts if there are too few. */
    private void finish() {
        int count = writer.count();
        if (count > 0) {
            pieces.add(new Piece(take(count), count < EVENTS_MIN ? null : writer.finish()));
            writer.clear();
        }
    }
}
