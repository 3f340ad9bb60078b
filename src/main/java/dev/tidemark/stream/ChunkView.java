package dev.tidemark.stream;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A {@link ChunkLog} at one moment. Its events never change, but more of them count as sealed as time passes. Any thread. */
public final class ChunkView {
    static final ChunkView EMPTY =
            new ChunkView(new Chunk[0], 0, 0, null, SliceMerge.Order.ID, 0, 0, 0, SealClock.NEVER);

    /** Shared with later views, which only add chunks from {@link #to} on. */
    private final Chunk[] closed;

    private final int from;
    private final int to;
    private final @Nullable Chunk active;
    private final SliceMerge.Order order;
    private final int marked;
    private final long unsealedSinceNs;
    private final long durationMs;
    private final SealClock clock;

    /**
     * @param closed closed chunks at indexes {@code from} to {@code to - 1}, none empty
     * @param active the events that the active chunk holds now; null if there are none
     * @param marked number of these events that are sealed whatever the time
     * @param unsealedSinceNs monotonic time at which the next one was added
     * @param durationMs the stream's {@code chunk_duration} at that time
     */
    public ChunkView(
            Chunk[] closed,
            int from,
            int to,
            @Nullable Chunk active,
            SliceMerge.Order order,
            int marked,
            long unsealedSinceNs,
            long durationMs,
            SealClock clock) {
        this.closed = closed;
        this.from = from;
        this.to = to;
        this.active = active;
        this.order = order;
        this.marked = marked;
        this.unsealedSinceNs = unsealedSinceNs;
        this.durationMs = durationMs;
        this.clock = clock;
    }

    /** Number of chunks, the active one included. */
    int size() {
        return active == null ? to - from : to - from + 1;
    }

    Chunk get(int i) {
        return i < to - from || active == null ? closed[from + i] : active;
    }

    /** The time until all events are sealed; 0 if they are now. */
    long sealsInMs() {
        return active == null || marked == active.count()
                ? 0
                : clock.sealsInMs(active.ms(marked), unsealedSinceNs, durationMs);
    }

    /** The position up to which all events are sealed now. */
    Position sealedThrough() {
        return active == null || sealsInMs() == 0
                ? Position.MAX
                : active.position(marked).previous();
    }

    /** The position at which a chunk ends: an id or an entry id, depending on the order. */
    static Position end(Chunk chunk, SliceMerge.Order order) {
        return order == SliceMerge.Order.ID ? chunk.last() : chunk.entry(chunk.count() - 1);
    }

    /** Index of the first chunk with an event above {@code key}, which is an id or an entry id; {@link #size} if there is none. */
    int firstAfter(Position key) {
        int low = 0;
        int high = size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (end(get(middle), order).isAfter(key)) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    /**
     * The oldest events above {@code key}: at most {@code eventsMax}, up to and including the event that reaches {@code bytesMax} of JSON.
     */
    List<Slice> after(Position key, int eventsMax, long bytesMax) {
        List<Slice> slices = List.of();
        int wanted = eventsMax;
        long room = bytesMax;
        for (int c = firstAfter(key); c < size() && wanted > 0 && room > 0; c++) {
            Chunk chunk = get(c);
            int start = order == SliceMerge.Order.ID ? chunk.firstAfter(key) : chunk.firstArrivedAfter(key);
            int end = start;
            while (end < chunk.count() && wanted > 0 && room > 0) {
                room -= chunk.jsonLength(end);
                wanted--;
                end++;
            }
            // Most results have one slice.
            if (end > start && slices.isEmpty()) {
                slices = List.of(new Slice(chunk, start, end));
            } else if (end > start) {
                slices = slices.size() == 1 ? new ArrayList<>(slices) : slices;
                slices.add(new Slice(chunk, start, end));
            }
        }
        return slices;
    }
}
