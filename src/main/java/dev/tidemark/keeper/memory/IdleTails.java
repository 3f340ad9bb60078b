package dev.tidemark.keeper.memory;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.chunk.Pinned;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.runtime.Clock;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Caches the tails that readers have read from the archives of idle streams. So a repeated tail comes from memory, and
 * its stream stays idle. The cache counts towards {@code memory.max}, and is freed first. Runs on the event loop of the
 * streams' keeper.
 */
public final class IdleTails {
    /** Heap bytes of the stream's objects, which a cached tail keeps alive. */
    private static final int STREAM_BYTES = 2 << 10;

    private record CachedTail(long bytes, long sinceNs) {}

    private final MemoryEviction memory;
    private final Clock clock;

    /** The cached tails, oldest first. */
    private final Map<KeeperStream, CachedTail> cached = new LinkedHashMap<>();

    IdleTails(MemoryEviction memory, Clock clock) {
        this.memory = memory;
        this.clock = clock;
    }

    /** Caches events if they end with the stream's newest one, outnumber the cached ones, and fit into spare memory. */
    public void keep(KeeperStream stream, List<Slice> newest) {
        if (!stream.isIdleAndWhole()
                || !newest.get(newest.size() - 1).last().equals(stream.idleState().last)
                || Slice.count(newest) <= Slice.count(stream.idleTail())) {
            return;
        }
        long bytes = STREAM_BYTES + Pinned.bytes(newest);
        if (memory.budget.hasSpare(bytes)) {
            drop(stream);
            cached.put(stream, new CachedTail(bytes, clock.monotonicNs()));
            memory.changed(bytes);
            stream.idleState().tail = newest;
        }
    }

    /** Drops a stream's tail, and returns the freed bytes. */
    @CanIgnoreReturnValue
    public long drop(KeeperStream stream) {
        CachedTail gone = cached.remove(stream);
        if (gone == null) {
            return 0;
        }
        stream.idleState().tail = List.of();
        memory.changed(-gone.bytes);
        return gone.bytes;
    }

    /** Drops the oldest tails until {@code wanted} bytes are freed or none is left. Returns the freed bytes. */
    long free(long wanted) {
        long freed = 0;
        while (freed < wanted && !cached.isEmpty()) {
            freed += drop(cached.keySet().iterator().next());
        }
        return freed;
    }

    /** Drops the tails that nobody has read for between one and two times {@code idleMs}. */
    public void expire(long idleMs) {
        long nowNs = clock.monotonicNs();
        while (!cached.isEmpty()) {
            Map.Entry<KeeperStream, CachedTail> oldest =
                    cached.entrySet().iterator().next();
            KeeperStream stream = oldest.getKey();
            CachedTail tail = oldest.getValue();
            if (nowNs - tail.sinceNs < idleMs * 1_000_000) {
                return;
            }
            // takeReadDepth() is 0 if nobody has read the tail since the last check. Otherwise the tail gets another
            // period.
            if (stream.published(0).takeReadDepth() == 0) {
                drop(stream);
            } else {

                cached.remove(stream);
                cached.put(stream, new CachedTail(tail.bytes, nowNs));
            }
        }
    }
}
