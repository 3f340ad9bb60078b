package dev.tidemark.keeper.memory;

import dev.tidemark.runtime.ClientMemory;
import io.vertx.core.Future;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The memory that the keepers of all shards of a process share ({@code memory.max}). No shard has a fixed part. Any
 * thread.
 */
public final class MemoryPool {
    /** Time for which all keepers keep room for a refused append. Longer than the pause before its retry. */
    private static final long WANTED_NS = 3_000_000_000L;

    /**
     * The bytes of each running shard, and of each {@link #newShare}. A stopped shard is removed, so bytes that it
     * releases later don't count.
     */
    private volatile AtomicLong[] shares = {};

    /** The memory for readers and consumers, in addition to {@code memory.max}. */
    public final ClientMemory clients;

    /**
     * For each shard, a call that counts the pending events of its groups, even of groups that nobody has used since
     * the start. The keepers don't use this set; the shards' groups do.
     */
    public final Set<Supplier<Future<Void>>> groupCounts = new CopyOnWriteArraySet<>();

    /** For each shard, the estimated heap bytes of its streams' objects. */
    public final Set<AtomicLong> streams = new CopyOnWriteArraySet<>();

    /** For each shard, the bytes of its idempotency keys, which are also a part of its share. */
    final Set<AtomicLong> keys = new CopyOnWriteArraySet<>();

    // The bytes that keepers should keep free for the retry of a refused append, and until when. Guarded by this
    // object.
    private long wanted;
    private long wantedUntilNs;

    /** A pool whose clients have no limit. */
    public MemoryPool() {
        this(ClientMemory.unlimited());
    }

    public MemoryPool(ClientMemory clients) {
        this.clients = clients;
    }

    synchronized void want(long bytes, long nowNs) {
        if (bytes >= wanted(nowNs)) {
            wanted = bytes;
            wantedUntilNs = nowNs + WANTED_NS;
        }
    }

    /** Bytes of the largest append that was refused in the last seconds; 0 if there is none. */
    synchronized long wanted(long nowNs) {
        return nowNs - wantedUntilNs < 0 ? wanted : 0;
    }

    /** Adds a counter for memory that is held outside the keepers. The keepers leave room for its bytes. */
    public AtomicLong newShare() {
        AtomicLong share = new AtomicLong();
        join(share);
        return share;
    }

    synchronized void join(AtomicLong share) {
        shares = Stream.concat(Arrays.stream(shares), Stream.of(share)).toArray(AtomicLong[]::new);
    }

    synchronized void leave(AtomicLong share) {
        shares = Arrays.stream(shares).filter(other -> other != share).toArray(AtomicLong[]::new);
    }

    /** The sum of all counters except {@code share}. */
    long bytesBesides(AtomicLong share) {
        long bytes = 0;
        for (AtomicLong other : shares) {
            bytes += other == share ? 0 : other.get();
        }
        return bytes;
    }
}
