package dev.tidemark.read;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The receiving end of a subscription: a WebSocket or SSE session. Always called on the context that subscribed. */
public interface Subscriber {
    /**
     * The first call. It names the stream, the cursor at which the subscription begins, and the stream's status. A
     * client can resume from that cursor even before any event has come.
     */
    void hello(StreamId stream, Cursor cursor, Seam seam);

    /**
     * Delivers events in order. Followers of one stream at the same position get the same list object, so that they can
     * share its encoding.
     */
    void events(List<Slice> events);

    /** Reports that the subscription has reached the stream's end, and now gets new events as they come. */
    void caughtUp(Cursor cursor);

    /**
     * Reports that the order is final up to {@code through}, and that all events up to there have been delivered. Only
     * streams with provisional events call this.
     */
    void sealed(Position through);

    /** Reports that the subscriber no longer keeps up with new events. {@link #caughtUp} follows once it does again. */
    void fellBehind(Cursor cursor);

    /**
     * Reports missing events.
     *
     * @param earliest the oldest event that can still be read
     */
    void gap(Gap gap, Position earliest);

    /**
     * Reports that the subscription is over: the stream was deleted, an error occurred, or the server stops. A new
     * subscription can resume from {@code cursor}.
     */
    void closed(Problem problem, Cursor cursor);

    /** True if more may be written now. When this becomes true again, the session calls {@link Subscription#drained}. */
    boolean writable();

    /**
     * Asks for permission to read a page from storage. Returns null if other subscriptions of the connection go first;
     * the session then calls {@link Subscription#drained} later.
     */
    default @Nullable ReadPermit requestRead() {
        return ReadPermit.FREE;
    }

    /** A permit to read one page. */
    interface ReadPermit {
        ReadPermit FREE = () -> true;

        /**
         * Gives the permit back. Returns false if the page came too late, and must be read again when the subscriber is
         * writable.
         */
        boolean end();
    }
}
