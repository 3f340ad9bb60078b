package dev.tidemark.stream;

import io.vertx.core.Future;

/** The wait for live followers that comes before a removal of events. Any event loop. */
public interface FollowerWait {
    /** False if the stream certainly has no live follower. */
    boolean mayExist(LiveStream stream);

    /**
     * Completes when the stream's live followers have all events that are acknowledged by now, or after a few seconds.
     * Never fails.
     */
    Future<Void> await(LiveStream stream);

    /** Completes with a removal that never fails, or after a fraction of the longest {@link #await}. */
    Future<Void> briefly(Future<Void> removal);
}
