package dev.tidemark.http.follow;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.http.exchange.ProblemJson;
import dev.tidemark.http.json.JsonOut;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The output of a follow session: a WebSocket or an event stream. Used on the connection's event loop. */
interface FollowOutput {
    /** @param batch true for several events in a frame, where there are frames */
    void events(List<Slice> events, boolean batch);

    /**
     * Writes any other message.
     *
     * @param type its type
     * @param message the whole JSON object, type included
     * @param cursor the follower's position, sent as the message's id in an event stream; null to send none
     */
    void message(String type, JsonOut message, @Nullable Cursor cursor);

    /** True if more may be written now. */
    boolean writable();

    /** False once the output has ended, or the client has disconnected. */
    boolean isOpen();

    /**
     * Reports a problem and closes.
     *
     * @param cursor position to resume from; null if there is nothing to resume
     */
    void fail(ProblemJson problem, @Nullable Cursor cursor);

    /** Closes after the last message, in a way that keeps the client from reconnecting. */
    void finished();

    /** Keeps a client that resumes after the finish from reconnecting, before anything was written. Returns false if this output can't do that. */
    default boolean refuseResume() {
        return false;
    }

    /** Reports a problem before anything else was written, in a way that lets browsers reconnect by themselves. Then closes. */
    void failForNow(ProblemJson problem);

    /** Requests a visit of the session at the next tick, because a deadline may have come nearer. */
    void wake();
}
