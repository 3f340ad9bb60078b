package dev.tidemark.stream;

import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The events of one stripe that a keeper holds in memory at one moment. Immutable, so any thread can read it without asking the keeper. Contains every
 * acknowledged event of the stripe above {@code floor}, up to {@code tail}.
 *
 * @param chunks in id order
 * @param arrivals the newest arrivals, in a stripe with an acceptance window; only they have the events above the frontier
 * @param countFinal number of events in all chunks
 * @param floor position above which memory is complete
 * @param floorOrdinal ordinal of the newest event at or below the floor; means nothing in a stripe with an acceptance window
 * @param tail id of the newest acknowledged event, in memory or not; {@link Position#ZERO} if there never was one
 * @param frontier position up to which order is final; at or above {@code tail} in a stripe without acceptance window
 * @param lastOrdinal ordinal of the newest acknowledged event
 * @param losses those of an adopted stream may end above {@code tail}
 * @param isOpen true if the stripe has been opened; otherwise all other components are meaningless
 */
public record StripeSnapshot(
        ChunkView chunks,
        ArrivalLog.@Nullable View arrivals,
        long countFinal,
        Position floor,
        long floorOrdinal,
        Position tail,
        Position frontier,
        long lastOrdinal,
        Losses losses,
        boolean isOpen) {
    /** The snapshot of a stripe that hasn't been opened: nothing is known. */
    public static final StripeSnapshot COLD = new StripeSnapshot(
            ChunkView.EMPTY, null, 0, Position.ZERO, 0, Position.ZERO, Position.ZERO, 0, Losses.NONE, false);

    /** The snapshot of an open stripe without a loss, whose events up to {@code tail} have all left memory. */
    public static StripeSnapshot emptyAt(Position tail, long lastOrdinal) {
        return new StripeSnapshot(
                ChunkView.EMPTY, null, 0, tail, lastOrdinal, tail, tail, lastOrdinal, Losses.NONE, true);
    }

    /** True if all events above {@code position} are here. */
    public boolean covers(Position position) {
        return isOpen && position.compareTo(floor) >= 0;
    }

    /** Number of events in memory, provisional ones included. */
    public long count() {
        return countFinal + (arrivals == null ? 0 : provisional().size());
    }

    /** Number of events in memory above {@code position}, provisional ones included. */
    public long countAfter(Position position) {
        return sumAfter(position, Slice::count)
                + (arrivals == null ? 0 : provisional().size());
    }

    /** Payload bytes in memory above {@code position}. */
    public long payloadBytesAfter(Position position) {
        return sumAfter(position, Slice::payloadBytes);
    }

    private long sumAfter(Position position, ToLongFunction<Slice> metric) {
        long sum = 0;
        for (int i = chunks.size() - 1; i >= 0 && chunks.get(i).last().isAfter(position); i--) {
            sum += metric.applyAsLong(chunks.get(i).slice().after(position));
        }
        return sum;
    }

    /** Bytes of the JSON objects above {@code position}, sealed or not, with the payloads that stand before them. */
    public long slabBytesAfter(Position position) {
        long bytes = 0;
        for (int i = chunks.size() - 1; i >= 0 && chunks.get(i).last().isAfter(position); i--) {
            Chunk chunk = chunks.get(i);
            int first = chunk.firstAfter(position);
            bytes += chunk.slabLength() - Math.min(chunk.jsonStart(first), chunk.payloadStart(first));
        }
        return bytes;
    }

    /** Time in the id of the oldest sealed event above {@code position}, Unix milliseconds; {@link Long#MAX_VALUE} if there is none. */
    public long oldestSealedMsAfter(Position position) {
        int first = chunks.firstAfter(position);
        if (first == chunks.size()) {
            return Long.MAX_VALUE;
        }
        Chunk chunk = chunks.get(first);
        int oldest = chunk.firstAfter(position);
        return chunk.isAfter(oldest, chunks.sealedThrough()) ? Long.MAX_VALUE : chunk.ms(oldest);
    }

    /** Like {@link #oldestSealedMsAfter}, but includes the events that aren't sealed. */
    public long oldestMsAfter(Position position) {
        int first = chunks.firstAfter(position);
        if (first == chunks.size()) {
            return Long.MAX_VALUE;
        }
        Chunk chunk = chunks.get(first);
        return chunk.ms(chunk.firstAfter(position));
    }

    /** The newest {@code n} events in memory, or all if there are fewer, in rising order. */
    public List<Slice> newest(int n) {
        List<Slice> slices = new ArrayList<>();
        int wanted = n;
        for (int i = chunks.size() - 1; i >= 0 && wanted > 0; i--) {
            Chunk chunk = chunks.get(i);
            int taken = Math.min(wanted, chunk.count());
            slices.add(new Slice(chunk, chunk.count() - taken, chunk.count()));
            wanted -= taken;
        }
        Collections.reverse(slices);
        return slices;
    }

    /**
     * The oldest events in memory above {@code position}: at most {@code eventsMax}, up to and including the event that reaches
     * {@code bytesMax} of JSON.
     */
    public List<Slice> after(Position position, int eventsMax, long bytesMax) {
        return chunks.after(position, eventsMax, bytesMax);
    }

    /** The newest events in memory below {@code before} and at or above {@code lowest}, in rising order; bounds as in {@link #after}. */
    public List<Slice> before(Position before, Position lowest, int eventsMax, long bytesMax) {
        List<Slice> slices = new ArrayList<>();
        int wanted = eventsMax;
        long room = bytesMax;
        for (int c = chunks.size() - 1; c >= 0 && wanted > 0 && room > 0; c--) {
            Chunk chunk = chunks.get(c);
            int end = chunk.firstAfter(before.previous());
            int start = end;
            while (start > 0
                    && wanted > 0
                    && room > 0
                    && chunk.position(start - 1).compareTo(lowest) >= 0) {
                start--;
                room -= chunk.jsonLength(start);
                wanted--;
            }
            if (end > start) {
                slices.add(new Slice(chunk, start, end));
            }
            if (start > 0) {
                break;
            }
        }
        Collections.reverse(slices);
        return slices;
    }

    /** Position of the event with that ordinal; null if memory doesn't hold the event. */
    public @Nullable Position positionOf(long ordinal) {
        int low = 0;
        int high = chunks.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            Chunk chunk = chunks.get(middle);
            if (chunk.ordinal(chunk.count() - 1) >= ordinal) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        if (low == chunks.size()) {
            return null;
        }
        Chunk chunk = chunks.get(low);
        for (int i = 0; i < chunk.count(); i++) {
            if (chunk.ordinal(i) == ordinal) {
                return chunk.position(i);
            }
        }
        return null;
    }

    // ---- arrivals, and provisional events ----

    /** Ids of the newest {@code n} events at or below {@code top}, provisional ones included, rising. */
    List<Position> newestIds(int n, Position top) {
        List<Position> ids = new ArrayList<>(Math.min(n, 1_024));
        Position bound = top.equals(Position.MAX) ? top : top.next();
        for (Slice slice : before(bound, Position.ZERO, n, Long.MAX_VALUE)) {
            for (int i = slice.from(); i < slice.to(); i++) {
                ids.add(slice.chunk().position(i));
            }
        }
        if (arrivals != null) {
            provisional().stream()
                    .map(Slice::first)
                    .filter(id -> !id.isAfter(top))
                    .forEach(ids::add);
        }
        return ids.subList(Math.max(0, ids.size() - n), ids.size());
    }

    /**
     * Copies the events with these ids, as far as memory holds them.
     *
     * @param ids rising
     */
    public Chunk copy(Generation generation, int stripe, List<Position> ids) {
        Map<Position, Slice> above = new HashMap<>();
        if (arrivals != null) {
            provisional().forEach(slice -> above.put(slice.first(), slice));
        }
        ChunkBuilder copied = new ChunkBuilder(generation, stripe, Math.max(1, ids.size()), 4 << 10);
        for (Position id : ids) {
            Slice slice = above.get(id);
            if (slice == null) {
                List<Slice> next = after(id.previous(), 1, 1);
                slice = next.isEmpty() || !next.get(0).first().equals(id) ? null : next.get(0);
            }
            if (slice != null) {
                copied.add(slice.chunk().event(slice.from()));
            }
        }
        return copied.view();
    }

    /** True if the stripe has an acceptance window. Events above the frontier are then held only in the arrivals. */
    public boolean hasWindow() {
        return arrivals != null;
    }

    /** Entry id of the newest acknowledged event. */
    public Position arrivedThrough() {
        return arrivals == null ? tail : arrivals.last();
    }

    /** True if memory holds all events that arrived after {@code entry} and have an id above {@code through}. */
    public boolean coversArrivals(Position entry, Position through) {
        return isOpen
                && (arrivals == null
                        ? entry.compareTo(floor) >= 0 || floor.compareTo(through) <= 0
                        : arrivals.covers(entry, through));
    }

    /** The events that arrived after {@code entry}, in the order of arrival; bounds as in {@link #after}. */
    public List<Slice> arrivedAfter(Position entry, int eventsMax, long bytesMax) {
        return arrivals == null
                ? after(entry, eventsMax, bytesMax)
                : arrivals.chunks().after(entry, eventsMax, bytesMax);
    }

    public List<Slice> provisional() {
        return tail.isAfter(frontier) ? aboveAll(frontier) : List.of();
    }

    /** The events above {@code position}, final or not, each in a slice of its own, in id order. */
    public List<Slice> aboveAll(Position position) {
        List<Slice> above = new ArrayList<>();
        for (Slice slice : after(position, Integer.MAX_VALUE, Long.MAX_VALUE)) {
            for (int i = slice.from(); i < slice.to(); i++) {
                above.add(new Slice(slice.chunk(), i, i + 1));
            }
        }
        if (arrivals != null) {
            arrivals.addAbove(Position.max(position, frontier), above);
            above.sort(Comparator.comparing(Slice::first));
        }
        return above;
    }

    public @Nullable Event find(Position id) {
        List<Slice> next = after(id.previous(), 1, 1);
        if (!next.isEmpty() && next.get(0).first().equals(id)) {
            return next.get(0).chunk().event(next.get(0).from());
        }
        if (arrivals != null && id.isAfter(frontier)) {
            for (Slice slice : aboveAll(frontier)) {
                if (slice.first().equals(id)) {
                    return slice.chunk().event(slice.from());
                }
            }
        }
        return null;
    }
}
