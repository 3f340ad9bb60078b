package dev.tidemark.relay;

import dev.tidemark.read.ReadPage;
import dev.tidemark.read.Seam;
import io.vertx.core.Future;

/**
 * Reads a stream without end, page by page, and continues across take-overs. Belongs to one event loop.
 *
 * <p>A reader at a cursor has an event if its id is at or below the cursor's position, or if its entry id is at or
 * below the floor of its part. The part is the stripe or member: 0 if there is only one, else {@link
 * dev.tidemark.event.id.EventId#node}. A spread stream with an acceptance window has a second row of floors, one for
 * each member; the reader also has the events whose ids are at or below these.
 */
public interface Feed {
    /**
     * The next events and gaps, in the order in which a subscriber gets them. Each event has the cursor after it. A gap
     * comes before the first event above its beginning. {@link ReadPage#bounded} means that there is nothing more for
     * now. The position of the page's cursor is a frontier: order is final up to there. One call at a time. After a
     * retryable failure the next call continues at the same position.
     *
     * @param waitMs longest wait for new events if there are none; 0 not to wait
     */
    Future<ReadPage> next(int eventsMax, long bytesMax, long waitMs);

    /** Number of members of which the feed reads a page at the same time. */
    default int members() {
        return 1;
    }

    /** Heap of the events that the feed has read ahead. */
    default long keptBytes() {
        return 0;
    }

    /** The newest seam that came with a page; the start's seam before that. */
    Seam seam();

    /** False while the stream's owner or its live log can't be reached. */
    boolean isReachable();

    /** Ends the feed. A call under way may never complete. */
    void close();
}
