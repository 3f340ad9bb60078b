package dev.tidemark.read;

import dev.tidemark.runtime.EventLoop;
import io.vertx.core.Promise;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Shares one connection fairly among its subscriptions. Subscriptions that wait for room in the connection's buffer
 * write one batch each, in rotation. A subscription also needs a <i>permit</i> to start or to read history. There are
 * only a few permits, so the connection needs no queue of events. Runs on the connection's event loop.
 *
 * <p>When a refused subscription may try again, the scheduler calls its {@link Subscription#drained}, and the
 * subscription repeats its request. A <i>round</i> is one task of the event loop that makes these calls.
 */
public final class ConnectionScheduler {
    private static final int READS_MAX = 4;
    private static final int STARTS_MAX = 32;
    /**
     * Time after which a permit that wasn't returned is freed, so that an unreachable shard blocks no other
     * subscription.
     */
    private static final long LAPSE_MS = 1_000;
    /** Maximum number of subscriptions that are served before the event loop can do other work. */
    private static final int ROUND_MAX = 256;

    private final BooleanSupplier isWritable;
    private final EventLoop loop;
    private final Permits reads = new Permits(READS_MAX);
    private final Permits starts = new Permits(STARTS_MAX);

    /** The subscriptions that wait for room in the connection's buffer, in the order in which they are served. */
    private final Set<Subscription> writers = new LinkedHashSet<>();

    /** The subscription that may write one batch now, although others wait. */
    private @Nullable Subscription served;

    private boolean isRoundDue;

    public ConnectionScheduler(BooleanSupplier isWritable, EventLoop loop) {
        this.isWritable = isWritable;
        this.loop = loop;
    }

    // ---- for subscriptions. A refused one is queued, and Subscription.drained is called when it may try again.

    /** Returns true if the subscription may write a batch now. Otherwise it joins the end of the queue of writers. */
    boolean mayWrite(Subscription one) {
        // While others wait, only the subscription whose turn it is may write, so that none jumps the queue.
        boolean may = isWritable.getAsBoolean() && (writers.isEmpty() || one.equals(served));
        if (!may) {
            writers.add(one);
        }
        return may;
    }

    /** True unless the connection is blocked. */
    boolean hasRoom() {
        return isWritable.getAsBoolean();
    }

    /** Reports that a batch was written. This ends the writer's turn, so it must queue up again if others wait. */
    void wrote() {
        served = null;
    }

    /**
     * Takes a permit to read a page of history, or queues the subscription and returns null.
     *
     * @param hasWoken true if the subscription was parked just before; it then goes before those that read history
     */
    Subscriber.@Nullable ReadPermit toRead(Subscription one, boolean hasWoken) {
        return reads.take(one, hasWoken);
    }

    /** Like {@link #toRead}, for the permit to start a subscription. */
    Subscriber.@Nullable ReadPermit toStart(Subscription one, boolean hasWoken) {
        return starts.take(one, hasWoken);
    }

    void leave(Subscription one) {
        writers.remove(one);
        reads.remove(one);
        starts.remove(one);
    }

    // ---- rounds

    /** Reports that the connection may have room again, and schedules a round for the waiting subscriptions. */
    public void drained() {
        if (!isRoundDue && isWritable.getAsBoolean() && (!writers.isEmpty() || reads.isReady() || starts.isReady())) {
            isRoundDue = true;
            loop.postSlice(this::round);
        }
    }

    private void round() {
        isRoundDue = false;
        starts.callNext();
        reads.callNext();
        // Serve at most as many writers as wait now. A writer with more to write queues up again during this loop, and
        // gets its next turn in the next round.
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

    /** A fixed number of permits, for reads or for starts, and the subscriptions that wait for one. */
    private final class Permits {
        private final Set<Subscription> waiting = new LinkedHashSet<>();
        /** The subscriptions that go first, because they were parked. Each of them is in {@link #waiting} too. */
        private final Set<Subscription> urgent = new LinkedHashSet<>();

        private int free;

        /** The subscription that was just taken from the queue, and so may get a permit although others wait. */
        private @Nullable Subscription called;

        Permits(int turns) {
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

        /** Returns a permit, or queues the subscription and returns null. */
        Subscriber.@Nullable ReadPermit take(Subscription one, boolean isUrgent) {
            // Refuse if no permit is free, if the connection's buffer is full, or if others wait and it isn't this
            // subscription's turn.
            if (free == 0 || !isWritable.getAsBoolean() || !(waiting.isEmpty() || one.equals(called))) {
                waiting.add(one);
                if (isUrgent) {
                    urgent.add(one);
                }
                return null;
            }
            free--;
            called = null;
            // The permit becomes free exactly once: when its holder returns it, or when it lapses, whichever comes
            // first.
            Promise<Void> over = Promise.promise();
            Runnable cancel = loop.schedule(LAPSE_MS, over::tryComplete);
            over.future().onComplete(ended -> {
                cancel.run();
                free++;
                drained();
            });
            // The holder runs this to return the permit, and learns if it may use its page. tryComplete is false if the
            // permit has lapsed already. The page may then still be used, as long as the connection has room.
            return () -> over.tryComplete() || isWritable.getAsBoolean();
        }
    }
}
