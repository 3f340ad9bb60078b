package dev.tidemark.read;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Problem;

/**
 * Brings a {@link StreamSubscription} its events, and keeps the subscriber's position. A shard supplies from its memory
 * and storage, a cluster from a relay's ring. Runs on the subscriber's loop.
 */
public interface Supply {
    /**
     * Does what is possible now: reads history while the subscription catches up, and delivers new events while it
     * follows. Also called during a pause, in which nothing may be delivered or kept.
     */
    void step();

    /** True if a follower's next event has left the tail, which is the part of the stream that needs no read. */
    boolean hasLostTail();

    /** Prepares to read history again, from the subscriber's position. */
    void leaveTail();

    /** See {@link Subscription#cursor}. */
    Cursor cursor();

    /** See {@link Subscription#seam}. */
    Seam seam();

    /** See {@link Subscription#liveLogReachable}. */
    boolean liveLogReachable();

    /** Adds what the supply knows of a problem that ends the subscription. */
    default Problem explained(Problem problem) {
        return problem;
    }

    /** Gives back everything that was held for the subscription. Called once. */
    void close();
}
