package dev.tidemark.read.merge;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import io.vertx.core.Future;

/** A read of a stream, page by page. Used on one context, with one call at a time. */
public interface PagedRead {
    /**
     * Reads the next page. Fails with a {@link dev.tidemark.event.id.Problem} if the stream is gone or the archive
     * can't be read. If the page already has events or gaps at that point, it is returned, and the next call fails. So
     * nothing that the cursor has passed is lost, and a failed call can be repeated.
     *
     * @param eventsMax the maximum number of events of the page
     * @param bytesMax the page ends with the event that reaches this many bytes of JSON
     */
    Future<MergePage> next(int eventsMax, long bytesMax);

    /**
     * The cursor to continue from, at most {@code max}. A rising read has returned all events and gaps up to the
     * cursor, and a falling read all from the cursor on.
     */
    Cursor cursor(Position max);
}
