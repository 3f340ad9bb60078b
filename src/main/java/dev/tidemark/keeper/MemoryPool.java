package dev.tidemark.keeper;

import dev.tidemark.runtime.ClientMemory;
import io.vertx.core.Future;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The memory that the keepers of all shards of a process share ({@code memory.max}). Each takes what it needs. Any thread. */
public final class MemoryPool {
    /** Time for which all keepers keep room for a refused append. Longer than the pause before its retry. */
    private static final long WANTED_NS = 3_000_000_000L;

    /** The bytes of each running shard. A shard that has left counts no more, whatever it still gives back. */
    private volatile AtomicLong[] shares = {};

    /** The memory for readers and consumers, which comes on top. */
    public final ClientMemory clients;

    /** For each shard, a call that counts the pending events of its groups, also of those that nobody has used since the start. */
    public final Set<Supplier<Future<Void>>> groupCounts = new CopyOnWriteArraySet<>();

    /** The heap bytes that the streams of each shard count for. */
    final Set<AtomicLong> streams = new CopyOnWriteArraySet<>();

    // Guarded by this object.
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

    /** Bytes of the greatest append that was refused lately; 0 if there is none. */
    synchronized long wanted(long nowNs) {
        return nowNs - wantedUntilNs < 0 ? wanted : 0;
    }

    /** A counter for bytes that others than keepers hold. The keepers leave room for these. */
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

    /** The bytes of all shards but one. */
    long bytesBesides(AtomicLong share) {
        long bytes = 0;
        for (AtomicLong other : shares) {
            bytes += other == share ? 0 : other.get();
        }
        return bytes;
    }
}
