package dev.tidemark.read;

import dev.tidemark.runtime.EventLoop;
import io.vertx.core.Promise;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Shares one connection among its subscriptions. Those that wait for its buffer get one batch each, in a rotating order. Only a few start or
 * read history at a time, so the connection needs no queue of events. On the connection's event loop.
 */
public final class ConnectionTurns {
    private static final int READS_MAX = 4;
    private static final int STARTS_MAX = 32;
    /** Time after which a turn passes on, so that an unreachable shard blocks nobody. */
    private static final long LAPSE_MS = 1_000;
    /** Subscriptions that are served before the event loop can do other work. */
    private static final int ROUND_MAX = 256;

    private final BooleanSupplier isWritable;
    private final EventLoop loop;
    private final Line reads = new Line(READS_MAX);
    private final Line starts = new Line(STARTS_MAX);
    private final Set<Subscription> writers = new LinkedHashSet<>();

    /** The subscription that may write one batch now, although others wait. */
    private @Nullable Subscription served;

    private boolean isRoundDue;

    public ConnectionTurns(BooleanSupplier isWritable, EventLoop loop) {
        this.isWritable = isWritable;
        this.loop = loop;
    }

    // ---- for subscriptions. After a refusal, each gets a call of Subscription.drained in its turn.

    boolean mayWrite(Subscription one) {
        boolean may = isWritable.getAsBoolean() && (writers.isEmpty() || one.equals(served));
        if (!may) {
            writers.add(one);
        }
        return may;
    }

    void wrote() {
        served = null;
    }

    /** @param hasWoken true for the first events after a parking, which go before histories */
    Subscriber.@Nullable Turn toRead(Subscription one, boolean hasWoken) {
        return reads.take(one, hasWoken);
    }

    Subscriber.@Nullable Turn toStart(Subscription one, boolean hasWoken) {
        return starts.take(one, hasWoken);
    }

    void leave(Subscription one) {
        writers.remove(one);
        reads.remove(one);
        starts.remove(one);
    }

    // ---- rounds

    /** Tells that the connection may take more. */
    public void drained() {
        if (!isRoundDue && isWritable.getAsBoolean() && (!writers.isEmpty() || reads.isReady() || starts.isReady())) {
            isRoundDue = true;
            loop.postInTurn(this::round);
        }
    }

    private void round() {
        isRoundDue = false;
        starts.callNext();
        reads.callNext();
        for (int left = Math.min(ROUND_MAX, writers.size());
                left > 0 && !writers.isEmpty() && isWritable.getAsBoolean();
                left--) {
            serve(takeFirst(writers));
        }
        drained();
    }

    private void serve(Subscription one) {
        served = one;
        one.drained();
        served = null;
    }

    private static Subscription takeFirst(Set<Subscription> waiting) {
        Subscription first = waiting.iterator().next();
        waiting.remove(first);
        return first;
    }

    /** Some turns of one kind, and the subscriptions that wait for them. */
    private final class Line {
        private final Set<Subscription> waiting = new LinkedHashSet<>();
        /** Those of them that go first. */
        private final Set<Subscription> urgent = new LinkedHashSet<>();

        private int free;
        private @Nullable Subscription called;

        Line(int turns) {
            free = turns;
        }

        boolean isReady() {
            return free > 0 && !waiting.isEmpty();
        }

        void callNext() {
            for (int left = free; left > 0 && isReady() && isWritable.getAsBoolean(); left--) {
                called = takeFirst(urgent.isEmpty() ? waiting : urgent);
                remove(called);
                serve(called);
                called = null;
            }
        }

        void remove(Subscription one) {
            waiting.remove(one);
            urgent.remove(one);
        }

        Subscriber.@Nullable Turn take(Subscription one, boolean isUrgent) {
            if (free == 0 || !isWritable.getAsBoolean() || !(waiting.isEmpty() || one.equals(called))) {
                waiting.add(one);
                if (isUrgent) {
                    urgent.add(one);
                }
                return null;
            }
            free--;
            called = null;
            Promise<Void> over = Promise.promise();
            Runnable cancel = loop.schedule(LAPSE_MS, over::tryComplete);
            over.future().onComplete(ended -> {
                cancel.run();
                free++;
                drained();
            });
            return () -> over.tryComplete() || isWritable.getAsBoolean();
        }
    }
}
