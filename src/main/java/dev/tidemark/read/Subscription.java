package dev.tidemark.read;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;

/** A running subscription, held by its session. Used on the context that subscribed. */
public interface Subscription {
    /** The cursor of a subscription that hasn't found its stream. Nobody resumes with this one. */
    Cursor NOWHERE = new Cursor(Seam.UNKNOWN.generation(), Position.ZERO);

    /** Tells that the session can take more. */
    void drained();

    void pause();

    void resume();

    /** The place of the subscriber: everything up to there has been given. */
    Cursor cursor();

    /** The present seam, for heartbeats. */
    Seam seam();

    /** True if the live log can be reached; heartbeats say {@code ok} or {@code away}. */
    boolean liveLogReachable();

    /** Ends the subscription; the subscriber isn't called any more. */
    void close();
}
