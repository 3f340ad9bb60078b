package dev.tidemark.read;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;

/**
 * A running subscription, held by its <i>session</i>, the code that serves the client's connection. Used on the context
 * that subscribed.
 */
public interface Subscription {
    /** A placeholder for the cursor of a subscription that hasn't found its stream. No client resumes from it. */
    Cursor NOWHERE = new Cursor(Seam.UNKNOWN.generation(), Position.ZERO);

    /** Reports that the session's full connection has room again, so that the delivery can continue. */
    void drained();

    /** Stops the delivery until {@link #resume}. The subscription keeps its position. */
    void pause();

    void resume();

    /** The subscriber's position: everything up to there has been delivered. */
    Cursor cursor();

    /** The current seam, for heartbeats. */
    Seam seam();

    /** True if the live log can be reached; heartbeats say {@code ok} or {@code away}. */
    boolean liveLogReachable();

    /** Ends the subscription; the subscriber isn't called any more. */
    void close();
}
