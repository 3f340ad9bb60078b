package dev.tidemark.livelog;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StripeId;
import io.vertx.core.Future;

/** Creates, blanks and removes a stream's data in Redis. */
public interface LiveLogAdmin {
    /**
     * Makes the keys of a new stream, and its copy in the registry. Existing keys stay; an existing copy is replaced.
     *
     * @param description the stream's description for the registry, JSON
     */
    Future<Void> create(StreamId stream, int stripes, String description);

    /** Removes the keys of one incarnation of a stream, its seam copy and its copy in the registry. No error if any of these is missing. */
    Future<Void> delete(StreamId stream, int stripes);

    /**
     * Replaces a stripe's erased events with blanks, atomically. Entry ids, counts and the key's position stay. Fails if the key has consumer groups
     * of other programs.
     *
     * @param pageEvents the most events that Redis copies in one step; no more than a range may have
     */
    Future<Void> blank(StripeId stripe, Erasure erasure, int pageEvents);

    /** Removes the copy that an interrupted {@link #blank} has left. No error if there is none. */
    Future<Void> dropBlanking(StripeId stripe);
}
