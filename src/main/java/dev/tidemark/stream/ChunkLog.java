package dev.tidemark.stream;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.event.settings.StreamSettings;
import java.util.Arrays;
import java.util.List;

/**
 * A growing sequence of chunks: the closed ones, followed by the active one. Chunks are released from the front. Owned by the stripe's keeper; other threads
 * get a {@link ChunkView}.
 *
 * <p>The events of closed chunks are sealed, and so are those of the active chunk up to a <i>mark</i>. The rest counts as sealed once the
 * {@link SealClock} says so. A busy stream's chunk is closed when it is sealed. A slow stream's takes further events until it is full,
 * because a chunk for each event would take more heap than the events.
 */
public final class ChunkLog {
    /** Number of events in a slow stream's chunk. */
    public static final int SLOW_EVENTS = 4;

    private static final int SLOW_BYTES_MAX = 8 << 10;
    private static final int CAPACITY_MIN = 4;

    private final SealClock clock;
    private final Generation generation;
    private final int stripe;
    private final SliceMerge.Order order;
    /** Stands for the active chunk while there is none, and never gets an event. */
    private final ChunkBuilder empty;

    private ChunkBuilder active;

    /** The mark: the number of the active chunk's events that {@link #seal} has sealed. */
    private int marked;

    /** Monotonic time at which the first event after the mark was added. */
    private long unsealedSinceNs;

    /** The stream's {@code chunk_duration} at that time. */
    private long durationMs;
    /** The closed chunks, at indexes {@code from} to {@code to - 1}. Views share this array, so the part that they see never changes. */
    private Chunk[] closed = new Chunk[CAPACITY_MIN];

    private int from;
    private int to;
    private long closedBytes;
    private long closedEvents;
    private Position floor;
    private long floorOrdinal;

    /**
     * @param floor position above which the log is complete: an id or an entry id, depending on the order
     * @param floorOrdinal ordinal of the newest event at or below the floor
     */
    public ChunkLog(StripeId stripe, SliceMerge.Order order, Position floor, long floorOrdinal, SealClock clock) {
        this.clock = clock;
        this.floor = floor;
        this.floorOrdinal = floorOrdinal;
        this.generation = stripe.stream().generation();
        this.stripe = stripe.index();
        this.order = order;
        empty = new ChunkBuilder(generation, stripe.index());
        active = empty;
    }

    /**
     * An active chunk with room for a little more than the chunk before it had, if that load goes on. Each chunk would otherwise grow step by
     * step to the same size.
     *
     * @param firstBytes the room that the first event needs, which is all that a stream's first chunk takes
     * @param wasFull true if the chunk before had no room for that event
     */
    private ChunkBuilder presizedActive(StreamSettings settings, Event first, int firstBytes, boolean wasFull) {
        if (order != SliceMerge.Order.ID) {
            return ChunkBuilder.inArrivalOrder(generation, stripe);
        }
        if (from == to) {
            return new ChunkBuilder(generation, stripe, 1, firstBytes);
        }
        Chunk before = closed[to - 1];
        long events = before.count() + before.count() / 8L;
        long bytes = before.slabLength() + before.slabLength() / 8L;
        long slowBytes = firstBytes + (SLOW_EVENTS - 1L) * before.slabLength() / before.count();
        if (events <= SLOW_EVENTS && slowBytes <= SLOW_BYTES_MAX) {
            events = SLOW_EVENTS;
            bytes = slowBytes;
        } else if (!wasFull && !continuesLoad(before, first)) {
            return new ChunkBuilder(generation, stripe, 1, firstBytes);
        }
        return new ChunkBuilder(generation, stripe, (int) Math.min(settings.chunkMaxEvents(), events), (int)
                Math.max(Math.min(settings.chunkMaxBytes(), bytes), firstBytes));
    }

    /** True if the pause before an event is short, compared with the time that the chunk before it spans. */
    private static boolean continuesLoad(Chunk before, Event next) {
        long lastMs = before.last().ms();
        return 2 * (next.id().ms() - lastMs) < lastMs - before.ms(0);
    }

    /** Adds an event at the end. Closes the active chunk first if that is full. */
    public void add(Event event, StreamSettings settings) {
        byte[] payload = event.payload();
        int bytes = ChunkBuilder.slabBytesMax(event.type(), payload, 0, payload.length);
        boolean isFull = !active.isEmpty()
                && (active.count() >= settings.chunkMaxEvents()
                        || active.slabLength() + bytes > settings.chunkMaxBytes());
        if (isFull || (marked == active.count() && !active.hasRoom(bytes))) {
            close();
        }
        if (active.isEmpty()) {
            active = presizedActive(settings, event, bytes, isFull);
        }
        if (marked == active.count()) {
            unsealedSinceNs = clock.monotonicNs();
            durationMs = settings.chunkDurationMs();
        }
        active.add(event);
    }

    /** Keeps a block that begins with the last event; see {@link Chunk#blocks}. */
    public void keep(byte[] block) {
        active.keep(block);
    }

    /** Seals all events. False if nothing has changed. */
    @CanIgnoreReturnValue
    public boolean seal() {
        if (marked == active.count()) {
            return false;
        }
        marked = active.count();
        if (marked >= SLOW_EVENTS || active.heapBytes() > SLOW_BYTES_MAX || order != SliceMerge.Order.ID) {
            close();
        }
        return true;
    }

    /** Catches up with the clock. Call this before further events are added, which must not count as sealed too. */
    @CanIgnoreReturnValue
    public boolean sealIfDue() {
        return marked < active.count() && isAllSealed() && seal();
    }

    private boolean isAllSealed() {
        return marked == active.count() || clock.sealsInMs(active.ms(marked), unsealedSinceNs, durationMs) == 0;
    }

    /** Closes the active chunk if all its events are sealed, so that it can be released. False if nothing has changed. */
    @CanIgnoreReturnValue
    public boolean closeIfSealed() {
        boolean closes = !active.isEmpty() && isAllSealed();
        if (closes) {
            close();
        }
        return closes;
    }

    private void close() {
        if (!active.isEmpty()) {
            // A slow stream's chunk is soon released, so cutting it to size would only make garbage.
            addClosed(
                    active.count() > 1 && active.heapBytes() <= SLOW_BYTES_MAX && isFull()
                            ? active.view()
                            : active.seal());
            active = empty;
            marked = 0;
        }
    }

    private boolean isFull() {
        return !active.hasRoom(2 * active.slabLength() / active.count());
    }

    /** Adds a whole chunk at the end. */
    public void add(Chunk chunk) {
        close();
        addClosed(chunk);
    }

    private void addClosed(Chunk chunk) {
        if (to == closed.length) {
            moveTo(2 * (to - from));
        }
        closed[to++] = chunk;
        closedBytes += chunk.heapBytes();
        closedEvents += chunk.count();
    }

    /** Copies events to the front, and lowers the floor. They must be all events from their first one up to the floor. */
    public void addOlder(List<Slice> older, StreamSettings settings) {
        List<Chunk> newer = Arrays.asList(closed).subList(from, to);
        ChunkBuilder newest = active;
        int newestMarked = marked;
        long newestSinceNs = unsealedSinceNs;
        long newestDurationMs = durationMs;
        closed = new Chunk[newer.size() + CAPACITY_MIN];
        from = 0;
        to = 0;
        closedBytes = 0;
        closedEvents = 0;
        active = empty;
        marked = 0;
        for (Slice slice : older) {
            for (int i = slice.from(); i < slice.to(); i++) {
                add(slice.chunk().event(i), settings);
            }
        }
        close();
        newer.forEach(this::addClosed);
        active = newest;
        marked = newestMarked;
        unsealedSinceNs = newestSinceNs;
        durationMs = newestDurationMs;
        floor = closed[from].first().previous();
        floorOrdinal = closed[from].ordinal(0) - 1;
    }

    /** Moves the closed chunks to a new array. Views keep the old one unchanged, and chunks that have left can be freed. */
    private void moveTo(int capacity) {
        closed = Arrays.copyOfRange(closed, from, from + Math.max(CAPACITY_MIN, capacity));
        to -= from;
        from = 0;
    }

    /** Decides whether the oldest closed chunk is released. */
    public interface ReleaseRule {
        /** @param freed heap bytes of the chunks that are already released */
        boolean releases(Chunk oldest, long freed);
    }

    /** Releases the oldest closed chunks, as long as {@code leaving} allows; returns their heap bytes. */
    @CanIgnoreReturnValue
    public long release(ReleaseRule releaseRule) {
        long freed = 0;
        int first = from;
        while (from < to && releaseRule.releases(closed[from], freed)) {
            freed += closed[from].heapBytes();
            closedEvents -= closed[from].count();
            from++;
        }
        if (from > first) {
            Chunk last = closed[from - 1];
            floor = ChunkView.end(last, order);
            floorOrdinal = last.ordinal(last.count() - 1);
            closedBytes -= freed;
            moveTo(to - from);
        }
        return freed;
    }

    /**
     * Lowers the floor to the start of a range that has no events left, if the floor lies within that range.
     *
     * @param ordinal ordinal of the newest event below the range
     */
    public void lowerFloorAcross(Gap range, long ordinal) {
        if (floor.isAfter(range.from()) && !floor.isAfter(range.to())) {
            floor = range.from();
            floorOrdinal = ordinal;
        }
    }

    public Position floor() {
        return floor;
    }

    public long floorOrdinal() {
        return floorOrdinal;
    }

    /** The time by which the log is ranked for eviction: the end of its oldest chunk, or the start if that still grows. */
    public long oldestMs() {
        return from < to ? closed[from].ms(closed[from].count() - 1) : active.isEmpty() ? Long.MAX_VALUE : active.ms(0);
    }

    /** The last event of the oldest chunk; {@link Position#MAX} if there is none whose events are all sealed. */
    public Position oldestEnd() {
        if (from < to) {
            return closed[from].last();
        }
        return !active.isEmpty() && isAllSealed() ? active.view().last() : Position.MAX;
    }

    /** Number of events. */
    public long count() {
        return closedEvents + active.count();
    }

    /** Heap bytes, the active chunk included. */
    public long bytes() {
        return closedBytes + active.heapBytes();
    }

    public ChunkView view() {
        return new ChunkView(
                closed,
                from,
                to,
                active.isEmpty() ? null : active.view(),
                order,
                marked,
                unsealedSinceNs,
                durationMs,
                clock);
    }
}
