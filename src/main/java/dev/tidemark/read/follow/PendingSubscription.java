package dev.tidemark.read.follow;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.Seam;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A placeholder for a subscription whose stream isn't available at once, because the stream is missing or its expiry is
 * being decided. It forwards calls once the real subscription exists. Runs on the subscriber's loop.
 */
public final class PendingSubscription implements Subscription {
    private @Nullable Subscription begun;
    private boolean paused;
    private boolean closed;

    /** Starts the real subscription, unless this one was closed meanwhile. */
    public void begin(Subscriber subscriber, Supplier<Subscription> subscribe) {
        if (closed) {
            return;
        }
        try {
            begun = subscribe.get();
        } catch (Problem refused) {
            closed = true;
            subscriber.closed(refused, NOWHERE);
        }
        if (paused) {
            pause();
        }
    }

    private void pass(Consumer<Subscription> call) {
        if (begun != null) {
            call.accept(begun);
        }
    }

    @Override
    public void drained() {
        pass(Subscription::drained);
    }

    @Override
    public void pause() {
        paused = true;
        pass(Subscription::pause);
    }

    @Override
    public void resume() {
        paused = false;
        pass(Subscription::resume);
    }

    @Override
    public Cursor cursor() {
        return begun == null ? NOWHERE : begun.cursor();
    }

    @Override
    public Seam seam() {
        return begun == null ? Seam.UNKNOWN : begun.seam();
    }

    @Override
    public boolean liveLogReachable() {
        return begun != null && begun.liveLogReachable();
    }

    @Override
    public void close() {
        closed = true;
        pass(Subscription::close);
    }
}
