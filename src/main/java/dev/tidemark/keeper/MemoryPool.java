package dev.tidemark.keeper;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/** The memory that the keepers of all shards of a process share ({@code memory.max}). Each takes what it needs. Any thread. */
public final class MemoryPool {
    /** The bytes of each running shard. A shard that has left counts no more, whatever it still gives back. */
    private volatile AtomicLong[] shares = {};

    synchronized void join(AtomicLong share) {
        shares = Stream.concat(Arrays.stream(shares), Stream.of(share)).toArray(AtomicLong[]::new);
    }

    synchronized void leave(AtomicLong share) {
        shares = Arrays.stream(shares).filter(other -> other != share).toArray(AtomicLong[]::new);
    }

    /** The bytes of all shards but one. */
    long bytesBesides(AtomicLong share) {
        long bytes = 0;
        for (AtomicLong other : shares) {
            bytes += other == share ? 0 : other.get();
        }
        return bytes;
    }
}
