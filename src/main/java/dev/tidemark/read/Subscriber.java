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
    /** The first call. The cursor is usable at once. */
    void hello(StreamId stream, Cursor cursor, Seam seam);

    /**
     * Gives events in order. Followers of one stream at the same position get the same list object, so that its encoding can be shared.
     */
    void events(List<Slice> events);

    void caughtUp(Cursor cursor);

    /**
     * Tells that order is final up to {@code through}, and that everything up to there has been given. Only for streams with provisional
     * events.
     */
    void sealed(Position through);

    void fellBehind(Cursor cursor);

    /** @param earliest the oldest event that can be given */
    void gap(Gap gap, Position earliest);

    /**
     * Tells that the subscription is over: the stream was deleted, a problem came up, or the server stops. A new subscription can resume
     * from {@code cursor}.
     */
    void closed(Problem problem, Cursor cursor);

    /** Like {@link #closed}, because no node can give the stream for now. Even a client that got no hello should come again. */
    default void interrupted(Problem problem, Cursor cursor) {
        closed(problem, cursor);
    }

    /** True if more may be written now. When this becomes true again, the session calls {@link Subscription#drained}. */
    boolean writable();

    /** Comes before a page is read from storage. Null if others go first; the session then calls {@link Subscription#drained} later. */
    default @Nullable Turn turn() {
        return Turn.FREE;
    }

    /** The leave to read one page. */
    interface Turn {
        Turn FREE = () -> true;

        /** False if the page comes too late, and must be read again when the subscriber is writable. */
        boolean end();
    }
}
