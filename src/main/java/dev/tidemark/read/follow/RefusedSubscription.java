package dev.tidemark.read.follow;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.Seam;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import java.util.List;

/** The subscription to a stream that doesn't exist. Closed as soon as the session has it. */
public final class RefusedSubscription implements Subscription {
    /** Stands in for a generation, because a stream that doesn't exist has none. Nobody resumes with this one. */
    private static final Generation NONE = new Generation(1);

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
        return new Cursor(NONE, Position.ZERO);
    }

    @Override
    public Seam seam() {
        Position none = Position.ZERO;
        return new Seam(
                none,
                none,
                none,
                none,
                none,
                0,
                0,
                0,
                0,
                0,
                0,
                0,
                new Seam.LastFold("none", 0, ""),
                0,
                List.of(),
                NONE,
                List.of());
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
