package dev.tidemark.read.follow;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.Seam;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;

/** The subscription to a stream that doesn't exist. Closed as soon as the session has it. */
public final class RefusedSubscription implements Subscription {
    private boolean closed;

    public void start(Subscriber subscriber, Problem problem) {
        if (!closed) {
            closed = true;
            subscriber.closed(problem, cursor());
        }
    }

    @Override
    public void drained() {}

    @Override
    public void pause() {}

    @Override
    public void resume() {}

    @Override
    public Cursor cursor() {
        return NOWHERE;
    }

    @Override
    public Seam seam() {
        return Seam.UNKNOWN;
    }

    @Override
    public boolean liveLogReachable() {
        return false;
    }

    @Override
    public void close() {
        closed = true;
    }
}
