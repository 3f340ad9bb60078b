package dev.tidemark.stream;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import io.vertx.core.Future;
import java.util.List;

/** The queries that a tail sends to the keepers of a stream's stripes, each on its own event loop. Any thread; futures complete on the caller's context. */
public interface StripeTails {
    /** Phase one: the ids of the newest {@code n} events of a stripe at or below {@code top}. */
    Future<StripeNewest> newest(LiveStream stream, int stripe, int n, Position top);

    /**
     * Phase two: copies of the events of a stripe with these ids, in id order. Events that have left memory since phase one are missing.
     *
     * @param ids rising
     */
    Future<Chunk> payloads(LiveStream stream, int stripe, List<Position> ids);

    /**
     * Passes events that a read has found below memory to the keeper of a one-stripe stream, so that the next read finds them in memory.
     *
     * @param newest not empty; the keeper keeps them only if they reach up to the events in its memory
     */
    void cacheTail(LiveStream stream, List<Slice> newest);

    /**
     * True if an append to an idle stream would come here: its keeper is connected to Redis, still has the prefix, and was alive within this
     * many milliseconds.
     */
    default boolean isInCharge(LiveStream stream, long withinMs) {
        return false;
    }

    /**
     * A stripe's part of a tail.
     *
     * @param ids ids of its newest events in memory, rising
     * @param frontier the stripe's frontier
     * @param floor position above which the stripe's memory is complete
     * @param tail the stripe's newest event
     * @param arrived entry id of the stripe's newest arrival
     */
    record StripeNewest(List<Position> ids, Position frontier, Position floor, Position tail, Position arrived) {
        /** The part that a snapshot shows. */
        public static StripeNewest of(StripeSnapshot snapshot, int n, Position top) {
            return new StripeNewest(
                    snapshot.newestIds(n, top),
                    snapshot.frontier(),
                    snapshot.floor(),
                    snapshot.tail(),
                    snapshot.arrivedThrough());
        }
    }
}
