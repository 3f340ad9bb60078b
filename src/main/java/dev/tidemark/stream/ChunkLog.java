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
 * A growing sequence of chunks: the sealed ones, followed by the active one. Chunks are released from the front. Owned by the stripe's keeper; other threads
 * get a {@link ChunkView}.
 */
public final class ChunkLog {
    private static final int CAPACITY_MIN = 4;

    private final Generation generation;
    private final int stripe;
    private final SliceMerge.Order order;
    /** Stands for the active chunk while there is none, and never gets an event. */
    private final ChunkBuilder empty;

    private ChunkBuilder active;
    /** The sealed chunks, at indexes {@code from} to {@code to - 1}. Views share this array, so the part that they see never changes. */
    private Chunk[] sealed = new Chunk[CAPACITY_MIN];

    private int from;
    private int to;
    private long sealedBytes;
    private long sealedEvents;
    private Position floor;
    private long floorOrdinal;

    /**
     * @param floor position above which the log is complete: an id or an entry id, depending on the order
     * @param floorOrdinal ordinal of the newest event at or below the floor
     */
    public ChunkLog(StripeId stripe, SliceMerge.Order order, Position floor, long floorOrdinal) {
        this.floor = floor;
        this.floorOrdinal = floorOrdinal;
        this.generation = stripe.stream().generation();
        this.stripe = stripe.index();
        this.order = order;
        empty = new ChunkBuilder(generation, stripe.index());
        active = empty;
    }

    /**
     * An active chunk with room for a little more than the chunk before it had. Under load, each chunk would otherwise grow step by step to
     * the same size.
     *
     * @param firstBytes the room that the first event needs, which is all that a slow stream's chunk takes
     */
    private ChunkBuilder presizedActive(StreamSettings settings, int firstBytes) {
        if (order != SliceMerge.Order.ID) {
            return ChunkBuilder.inArrivalOrder(generation, stripe);
        }
        if (from == to) {
            return new ChunkBuilder(generation, stripe, 1, firstBytes);
        }
        Chunk before = sealed[to - 1];
        long events = Math.min(settings.chunkMaxEvents(), before.count() + before.count() / 8L);
        long bytes = Math.min(settings.chunkMaxBytes(), before.slabLength() + before.slabLength() / 8L);
        return new ChunkBuilder(generation, stripe, (int) events, (int) Math.max(bytes, firstBytes));
    }

    /** Adds an event at the end. Seals the active chunk first if that is full. True if a chunk begins with the event. */
    @CanIgnoreReturnValue
    public boolean add(Event event, StreamSettings settings) {
        byte[] payload = event.payload();
        int bytes = ChunkBuilder.slabBytesMax(event.type(), payload, 0, payload.length);
        if (active.count() >= settings.chunkMaxEvents() || active.slabLength() + bytes > settings.chunkMaxBytes()) {
            seal();
        }
        boolean begins = active.isEmpty();
        if (begins) {
            active = presizedActive(settings, bytes);
        }
        active.add(event);
        return begins;
    }

    /** Keeps a block that begins with the last event; see {@link Chunk#blocks}. */
    public void keep(byte[] block) {
        active.keep(block);
    }

    /** Seals the active chunk. False if there are no events in it. */
    @CanIgnoreReturnValue
    public boolean seal() {
        if (active.isEmpty()) {
            return false;
        }
        addSealed(active.seal());
        active = empty;
        return true;
    }

    /** Adds a whole chunk at the end. */
    public void add(Chunk chunk) {
        seal();
        addSealed(chunk);
    }

    private void addSealed(Chunk chunk) {
        if (to == sealed.length) {
            moveTo(2 * (to - from));
        }
        sealed[to++] = chunk;
        sealedBytes += chunk.heapBytes();
        sealedEvents += chunk.count();
    }

    /** Copies events to the front, and lowers the floor. They must be all events from their first one up to the floor. */
    public void addOlder(List<Slice> older, StreamSettings settings) {
        List<Chunk> newer = Arrays.asList(sealed).subList(from, to);
        ChunkBuilder newest = active;
        sealed = new Chunk[newer.size() + CAPACITY_MIN];
        from = 0;
        to = 0;
        sealedBytes = 0;
        sealedEvents = 0;
        active = empty;
        for (Slice slice : older) {
            for (int i = slice.from(); i < slice.to(); i++) {
                add(slice.chunk().event(i), settings);
            }
        }
        seal();
        newer.forEach(this::addSealed);
        active = newest;
        floor = oldest().first().previous();
        floorOrdinal = oldest().ordinal(0) - 1;
    }

    /** Moves the sealed chunks to a new array. Views keep the old one unchanged, and chunks that have left can be freed. */
    private void moveTo(int capacity) {
        sealed = Arrays.copyOfRange(sealed, from, from + Math.max(CAPACITY_MIN, capacity));
        to -= from;
        from = 0;
    }

    /** Decides whether the oldest sealed chunk is released. */
    public interface ReleaseRule {
        /** @param freed heap bytes of the chunks that are already released */
        boolean releases(Chunk oldest, long freed);
    }

    /** Releases the oldest sealed chunks, as long as {@code leaving} allows; returns their heap bytes. */
    @CanIgnoreReturnValue
    public long release(ReleaseRule releaseRule) {
        long freed = 0;
        int first = from;
        while (from < to && releaseRule.releases(sealed[from], freed)) {
            freed += sealed[from].heapBytes();
            sealedEvents -= sealed[from].count();
            from++;
        }
        if (from > first) {
            Chunk last = sealed[from - 1];
            floor = ChunkView.end(last, order);
            floorOrdinal = last.ordinal(last.count() - 1);
            sealedBytes -= freed;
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

    public boolean hasActive() {
        return !active.isEmpty();
    }

    public int sealed() {
        return to - from;
    }

    /** The oldest sealed chunk; there must be one. */
    public Chunk oldest() {
        return sealed[from];
    }

    /** Number of events. */
    public long count() {
        return sealedEvents + active.count();
    }

    /** Heap bytes, the active chunk included. */
    public long bytes() {
        return sealedBytes + active.heapBytes();
    }

    public ChunkView view() {
        return new ChunkView(sealed, from, to, active.isEmpty() ? null : active.view(), order);
    }
}
