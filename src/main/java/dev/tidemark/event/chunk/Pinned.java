package dev.tidemark.event.chunk;

import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;

/** Measures and reduces the heap that slices pin. A slice keeps its whole chunk alive, however few of the events it has. */
public final class Pinned {
    /** Heap of an event's columns, roughly. */
    private static final int ROW_BYTES = 64;
    /** Waste that isn't worth a copy. */
    private static final int WASTE_BYTES_MIN = 4 << 10;

    private Pinned() {}

    /** Bytes of the chunks of the slices. Each slab counts once. */
    public static long bytes(List<Slice> slices) {
        if (slices.size() <= 1) {
            return slices.isEmpty() ? 0 : slices.get(0).chunk().readBytes();
        }
        IdentityHashMap<byte[], Chunk> seen = new IdentityHashMap<>(4);
        Chunk last = null;
        long bytes = 0;
        for (Slice slice : slices) {
            Chunk chunk = slice.chunk();
            bytes += chunk != last && seen.put(chunk.slab(), chunk) == null ? chunk.readBytes() : 0;
            last = chunk;
        }
        return bytes;
    }

    /** The same events, slice for slice. They are copied if that frees a fifth of what they pin. Slices must be in id order. */
    public static List<Slice> compact(List<Slice> slices) {
        long headerBytes = 0;
        long slabBytes = 0;
        for (Slice slice : slices) {
            Chunk chunk = slice.chunk();
            headerBytes += chunk.headerBytes(slice.from(), slice.to());
            for (int i = slice.from(); i < slice.to(); i++) {
                slabBytes +=
                        chunk.jsonLength(i) + (chunk.payloadStart(i) < chunk.jsonStart(i) ? chunk.payloadLength(i) : 0);
            }
        }
        int count = Slice.count(slices);
        if (bytes(slices) <= (slabBytes + headerBytes + (long) ROW_BYTES * count) / 4 * 5 + WASTE_BYTES_MIN) {
            return slices;
        }
        ChunkBuilder builder =
                ChunkBuilder.inGivenOrder(slices.get(0).chunk().generation(), count, Math.toIntExact(slabBytes));
        for (Slice slice : slices) {
            for (int i = slice.from(); i < slice.to(); i++) {
                copy(slice.chunk(), i, builder);
            }
        }
        Chunk copy = builder.view();
        List<Slice> copies = new ArrayList<>(slices.size());
        int at = 0;
        for (Slice slice : slices) {
            copies.add(new Slice(copy, at, at + slice.count()));
            at += slice.count();
        }
        return copies;
    }

    private static void copy(Chunk from, int i, ChunkBuilder to) {
        ChunkBuilder.Row row = new ChunkBuilder.Row(
                from.stripe(i),
                from.position(i),
                from.entry(i),
                from.ordinal(i),
                from.time(i),
                from.type(i),
                from.extras(i),
                from.late(i),
                from.provisional(i),
                from.hasLineBreaks(i));
        to.addCopied(
                row, from.slab(), from.payloadStart(i), from.payloadLength(i), from.jsonStart(i), from.jsonLength(i));
    }
}
