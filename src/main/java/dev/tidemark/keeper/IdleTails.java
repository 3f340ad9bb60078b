package dev.tidemark.keeper;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.chunk.Pinned;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.runtime.Clock;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The tails that readers have found in the archives of idle streams. So a repeated tail comes from memory, and its stream stays idle. They
 * count for {@code memory.max}, and leave first. On the event loop of the streams' keeper.
 */
final class IdleTails {
    /** The objects of a stream that its tail keeps alive. */
    private static final int STREAM_BYTES = 2 << 10;

    private record Kept(long bytes, long sinceNs) {}

    private final MemoryRelief memory;
    private final Clock clock;

    /** The oldest first. */
    private final Map<KeeperStream, Kept> kept = new LinkedHashMap<>();

    IdleTails(MemoryRelief memory, Clock clock) {
        this.memory = memory;
        this.clock = clock;
    }

    /** Keeps events if they are the stream's newest, and more than are here. */
    void keep(KeeperStream stream, List<Slice> newest) {
        if (!stream.isIdleAndWhole()
                || !newest.get(newest.size() - 1).last().equals(stream.idling().last)
                || Slice.count(newest) <= Slice.count(stream.idleTail())) {
            return;
        }
        long bytes = STREAM_BYTES + Pinned.bytes(newest);
        if (memory.budget.hasSpare(bytes)) {
            drop(stream);
            kept.put(stream, new Kept(bytes, clock.monotonicNs()));
            memory.changed(bytes);
            stream.idling().tail = newest;
        }
    }

    /** Gives the bytes that are free now. */
    @CanIgnoreReturnValue
    long drop(KeeperStream stream) {
        Kept gone = kept.remove(stream);
        if (gone == null) {
            return 0;
        }
        stream.idling().tail = List.of();
        memory.changed(-gone.bytes);
        return gone.bytes;
    }

    /** Drops the oldest tails, and gives their bytes. */
    long free(long wanted) {
        long freed = 0;
        while (freed < wanted && !kept.isEmpty()) {
            freed += drop(kept.keySet().iterator().next());
        }
        return freed;
    }

    /** Drops the tails that nobody has read for one to two times so long. */
    void expire(long idleMs) {
        long nowNs = clock.monotonicNs();
        while (!kept.isEmpty()) {
            Map.Entry<KeeperStream, Kept> oldest = kept.entrySet().iterator().next();
            KeeperStream stream = oldest.getKey();
            Kept tail = oldest.getValue();
            if (nowNs - tail.sinceNs < idleMs * 1_000_000) {
                return;
            }
            if (stream.published(0).takeReadDepth() == 0) {
                drop(stream);
            } else {

                kept.remove(stream);
                kept.put(stream, new Kept(tail.bytes, nowNs));
            }
        }
    }
}
