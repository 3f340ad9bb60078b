package dev.tidemark.event.chunk;

import java.lang.ref.WeakReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The slab of a chunk that is kept compressed. It is written for a reader, and stays until the next garbage collection. Any thread. */
final class PackedSlab {
    /** Heap that the chunk doesn't count otherwise. */
    final int heapBytes;

    private final Function<Chunk, byte[]> write;
    private volatile @Nullable WeakReference<byte[]> written;

    PackedSlab(int heapBytes, Function<Chunk, byte[]> write) {
        this.heapBytes = heapBytes;
        this.write = write;
    }

    byte[] of(Chunk chunk) {
        WeakReference<byte[]> known = written;
        byte[] slab = known == null ? null : known.get();
        if (slab == null) {
            slab = write.apply(chunk);
            written = new WeakReference<>(slab);
        }
        return slab;
    }
}
