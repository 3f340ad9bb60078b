package dev.tidemark.read.follow;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.merge.ReaderPosition;
import dev.tidemark.stream.SliceMerge;
import dev.tidemark.stream.StreamSnapshot;
import dev.tidemark.stream.StripeSnapshot;
import java.util.ArrayList;
import java.util.List;

/**
 * The next events for a reader that follows in the order of arrival. Immutable.
 *
 * @param events the events as they are delivered: each with its cursor, and marked if it is provisional
 * @param readerPosition the reader's position after them, with a floor for each stripe
 * @param more true if the snapshot has more events
 */
record ArrivalPage(List<Slice> events, ReaderPosition readerPosition, boolean more) {
    /** First size of the buffer (slab) into which the page's events are copied, in bytes. */
    private static final int SLAB_AT_FIRST = 4 << 10;

    /**
     * Reads the next arrivals from a snapshot, which must have them in memory.
     *
     * @param place the reader's position, with a floor for each stripe
     * @param bound events above this position are left out
     */
    static ArrivalPage after(
            Generation generation,
            StreamSnapshot snapshot,
            ReaderPosition place,
            Position bound,
            int eventsMax,
            long bytesMax) {
        Position through = place.through();
        // The arrival floors: for each stripe, the entry id of the last arrival that the reader has passed.
        List<Position> reached = new ArrayList<>(place.floors());
        List<List<Slice>> arrivals = new ArrayList<>();
        for (int s = 0; s < reached.size(); s++) {
            arrivals.add(snapshot.stripes().get(s).arrivedAfter(reached.get(s), eventsMax, bytesMax));
        }
        SliceMerge merge = SliceMerge.rising(arrivals, SliceMerge.Order.ARRIVAL);
        ChunkBuilder given = ChunkBuilder.inGivenOrder(generation, 16, SLAB_AT_FIRST);
        while (given.count() < eventsMax && given.slabLength() < bytesMax && merge.next()) {
            Chunk chunk = merge.chunk();
            int i = merge.event();
            // Move the floor for every arrival, also for one that is left out below. An event at or below "through" was
            // delivered already, in id order.
            reached.set(merge.source(), chunk.entry(i));
            Position id = chunk.position(i);
            if (id.isAfter(through) && !id.isAfter(bound)) {
                // Each event gets a cursor of its own, because its id alone doesn't say which arrivals came before it.
                byte[] cursor = new Cursor(generation, through, reached).bytes();
                given.addForReader(chunk, i, cursor, id.isAfter(snapshot.frontier()));
            }
        }
        // A stripe without further arrivals moves its floor to its end.
        boolean more = false;
        for (int s = 0; s < reached.size(); s++) {
            StripeSnapshot stripe = snapshot.stripes().get(s);
            if (stripe.arrivedAfter(reached.get(s), 1, 1).isEmpty()) {
                reached.set(s, Position.max(reached.get(s), stripe.arrivedThrough()));
            } else {
                more = true;
            }
        }
        List<Slice> events = given.isEmpty() ? List.of() : List.of(given.view().slice());
        // The position may move up to the frontier only once the reader has all arrivals. Until then, an undelivered
        // arrival may have an id below the frontier.
        Position end = more ? through : Position.max(through, snapshot.frontier());
        return new ArrivalPage(events, new ReaderPosition(end, reached), more);
    }
}
