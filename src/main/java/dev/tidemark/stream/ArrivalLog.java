package dev.tidemark.stream;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.event.settings.StreamSettings;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Holds the acknowledged events of a stripe with an acceptance window: the provisional events by id, and, for followers, the newest events in the order of
 * arrival. Owned by the stripe's keeper; other threads use {@link #view}.
 */
public final class ArrivalLog {
    /** Bytes of final arrivals that stay for followers. */
    private static final long KEPT_BYTES = 512 << 10;

    private final TreeMap<Position, Event> provisional = new TreeMap<>();
    private final ChunkLog chunks;
    private long provisionalBytes;
    private Position droppedMax;
    private Position last;
    /** The chunk that was measured last, and the highest event id in it. */
    private @Nullable Chunk measured;

    private Position measuredMax = Position.ZERO;

    /** @param start entry id; arrivals at or below it aren't known here, and all of them are final */
    public ArrivalLog(StripeId stripe, Position start) {
        droppedMax = start;
        last = start;
        chunks = new ChunkLog(stripe, SliceMerge.Order.ARRIVAL, start, 0, SealClock.NEVER);
    }

    /** Adds an acknowledged event as the newest arrival. */
    public void add(Event event, StreamSettings settings) {
        chunks.add(event, settings);
        last = event.entry();
        provisional.put(event.id(), event);
        provisionalBytes += weight(event);
    }

    /** Heap bytes of an event in the map of provisional events, roughly. */
    private static long weight(Event event) {
        return 160L + event.bytes();
    }

    /** Removes the events at or below the frontier, and returns them in id order. */
    public List<Event> settle(Position frontier) {
        Map<Position, Event> passed = provisional.headMap(frontier, true);
        List<Event> settled = List.copyOf(passed.values());
        passed.clear();
        settled.forEach(event -> provisionalBytes -= weight(event));
        return settled;
    }

    /** Releases the oldest final arrivals that followers don't need. */
    public void release(Position streamFrontier) {
        if (chunks.bytes() > KEPT_BYTES) {
            release(streamFrontier, KEPT_BYTES);
        }
    }

    /** Releases all final arrivals; returns their bytes. */
    @CanIgnoreReturnValue
    public long releaseAll(Position streamFrontier) {
        chunks.seal();
        return release(streamFrontier, 0);
    }

    /**
     * Releases the oldest arrivals that aren't needed.
     *
     * @param streamFrontier frontier of the whole stream; arrivals above it stay
     * @param keepBytes bytes of the newest arrivals that stay although they are final
     */
    @CanIgnoreReturnValue
    private long release(Position streamFrontier, long keepBytes) {
        long before = chunks.bytes();
        return chunks.release((oldest, freed) -> {
            boolean leaves = before - freed - oldest.heapBytes() >= keepBytes
                    && !highest(oldest).isAfter(streamFrontier);
            droppedMax = leaves ? Position.max(droppedMax, measuredMax) : droppedMax;
            return leaves;
        });
    }

    private Position highest(Chunk chunk) {
        if (chunk != measured) {
            measured = chunk;
            measuredMax = Position.ZERO;
            for (int i = 0; i < chunk.count(); i++) {
                measuredMax = Position.max(measuredMax, chunk.position(i));
            }
        }
        return measuredMax;
    }

    /** The id up to which events must become final so that the rest takes at most {@code bytesMax}; {@link Position#ZERO} if none must. */
    public Position excess(long bytesMax) {
        long excess = provisionalBytes - bytesMax;
        Position through = Position.ZERO;
        for (Event event : provisional.values()) {
            if (excess <= 0) {
                break;
            }
            excess -= weight(event);
            through = event.id();
        }
        return through;
    }

    /** True if an event becomes final with this frontier. */
    public boolean hasAtOrBelow(Position frontier) {
        return !provisional.isEmpty() && !provisional.firstKey().isAfter(frontier);
    }

    public boolean hasProvisional() {
        return !provisional.isEmpty();
    }

    public long provisionalBytes() {
        return provisionalBytes;
    }

    /** Bytes of all events held here. */
    public long bytes() {
        return chunks.bytes() + provisionalBytes;
    }

    /** Entry id of the newest arrival. */
    public Position last() {
        return last;
    }

    public View view() {
        return new View(chunks.view(), chunks.floor(), droppedMax, last);
    }

    /**
     * The newest arrivals at one moment. Immutable; any thread.
     *
     * @param chunks in the order of arrival
     * @param floor entry id; all later arrivals are here
     * @param droppedMax highest event id among the arrivals at or below the floor
     * @param last entry id of the newest arrival
     */
    record View(ChunkView chunks, Position floor, Position droppedMax, Position last) {
        /** True if all events are here that arrived after {@code entry} and have an id above {@code through}. */
        boolean covers(Position entry, Position through) {
            return entry.compareTo(floor) >= 0 || droppedMax.compareTo(through) <= 0;
        }

        /** Adds the events with an id above {@code position}, each as a slice of its own, in no order. */
        void addAbove(Position position, List<Slice> slices) {
            // An event's id is never above its entry id.
            for (int c = chunks.firstAfter(position); c < chunks.size(); c++) {
                Chunk chunk = chunks.get(c);
                for (int i = 0; i < chunk.count(); i++) {
                    if (Position.compare(chunk.ms(i), chunk.seq(i), position.ms(), position.seq()) > 0) {
                        slices.add(new Slice(chunk, i, i + 1));
                    }
                }
            }
        }
    }
}
