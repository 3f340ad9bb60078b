package dev.tidemark.relay;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.ReadLimits;
import dev.tidemark.read.ReadPage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The last parcels of a relay, numbered from 0. The relay's loop adds; any thread reads and trims. A subscriber's
 * position in the ring is the number of its next parcel.
 */
final class Ring {
    /** Heap of a parcel without its events, roughly. */
    private static final int PARCEL_BYTES = 512;

    /**
     * The end of the ring at one moment.
     *
     * @param end number of the next parcel
     * @param events number of events in all parcels so far
     * @param highest no event so far has a higher id
     */
    record Head(long end, long events, Cursor cursor, Position highest) {}

    /** A position in the ring, and the number of events before it. */
    record Mark(long number, long events) {}

    /** Parcels that are delivered together, and the position after them. */
    record Batch(Parcel parcel, Mark next) {}

    private record Slot(Parcel parcel, long eventsBefore, int events, long jsonBytes, long heapBytes) {}

    private final CursorRules cursorRules;
    /** The bytes of all rings of the node. */
    private final AtomicLong allBytes;

    // Changed under this object's lock.
    private final Map<Long, Slot> slots = new HashMap<>();
    private volatile long first;
    private volatile Head head;
    private long bytes;

    /** The slab of the newest event. Parcels that follow each other often lie in one slab of a keeper, which counts once. */
    private byte @Nullable [] lastSlab;

    Ring(CursorRules cursorRules, Cursor start, AtomicLong allBytes) {
        this.cursorRules = cursorRules;
        this.allBytes = allBytes;
        head = new Head(0, 0, start, start.position());
    }

    Head head() {
        return head;
    }

    /** Number of the oldest parcel that is still here. */
    long first() {
        return first;
    }

    synchronized void add(ReadPage page, Position earliest) {
        Head last = head;
        long jsonBytes = Slice.jsonBytes(page.events());
        long chunkBytes = 0;
        Position highest = Position.max(last.highest, page.cursor().position());
        for (Slice slice : page.events()) {
            chunkBytes += slice.chunk().slab() == lastSlab ? 0 : slice.chunk().heapBytes();
            lastSlab = slice.chunk().slab();
            for (int i = slice.from(); i < slice.to(); i++) {
                highest = Position.max(highest, slice.chunk().position(i));
            }
        }
        Parcel parcel = Parcel.of(cursorRules, last.cursor, page, earliest);
        int events = Slice.count(page.events());
        long heapBytes = PARCEL_BYTES + Math.max(chunkBytes, jsonBytes);
        slots.put(last.end, new Slot(parcel, last.events, events, jsonBytes, heapBytes));
        count(heapBytes);
        head = new Head(last.end + 1, last.events + events, page.cursor(), highest);
    }

    private void count(long more) {
        bytes += more;
        allBytes.addAndGet(more);
    }

    private Slot slot(long number) {
        return Objects.requireNonNull(slots.get(number));
    }

    /** Drops the oldest parcels below a number, until at most {@code bytesMax} are left. */
    synchronized void trim(long below, long bytesMax) {
        long number = first;
        for (; bytes > bytesMax && number < Math.min(below, head.end); number++) {
            count(-slot(number).heapBytes);
            slots.remove(number);
        }
        first = number;
        lastSlab = slots.isEmpty() ? null : lastSlab;
    }

    /** True if the parcels from a number on take at least so many bytes. */
    synchronized boolean holdsFrom(long number, long bytesMin) {
        long sum = 0;
        for (long at = Math.max(number, first); at < head.end && sum < bytesMin; at++) {
            sum += slot(at).heapBytes;
        }
        return sum >= bytesMin;
    }

    /**
     * The newest position from which a reader at this cursor misses nothing; null if the reader needs events that have
     * left the ring.
     */
    synchronized @Nullable Mark markOf(Cursor at) {
        if (cursorRules.covers(at, head.cursor)) {
            return new Mark(head.end, head.events);
        }
        if (first == head.end || !cursorRules.covers(at, slot(first).parcel.before())) {
            return null;
        }
        long covered = first;
        for (long above = head.end; above - covered > 1; ) {
            long middle = (covered + above) >>> 1;
            if (cursorRules.covers(at, slot(middle).parcel.before())) {
                covered = middle;
            } else {
                above = middle;
            }
        }
        return new Mark(covered, slot(covered).eventsBefore);
    }

    /**
     * The parcel with a number, joined with those that follow below {@code end} and fit into a batch; null if that
     * parcel has left the ring.
     */
    synchronized @Nullable Batch batch(long number, long end, ReadLimits limits) {
        if (number < first) {
            return null;
        }
        Slot oldest = slot(number);
        List<Parcel> parcels = new ArrayList<>(List.of(oldest.parcel));
        long events = oldest.events;
        long jsonBytes = oldest.jsonBytes;
        for (long at = number + 1; at < end && !oldest.parcel.hasGaps(); at++) {
            Slot next = slot(at);
            jsonBytes += next.jsonBytes;
            if (events + next.events > limits.batchEvents()
                    || jsonBytes > limits.batchBytes()
                    || next.parcel.hasGaps()) {
                break;
            }
            events += next.events;
            parcels.add(next.parcel);
        }
        return new Batch(Parcel.joined(parcels), new Mark(number + parcels.size(), oldest.eventsBefore + events));
    }
}
