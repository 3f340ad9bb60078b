package dev.tidemark.livelog.redis;

import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * The beats of a {@link PrefixOwner}, and the time after each in which no other node takes the shard. An owner that is paused or cut off
 * hears nothing of a take-over, so it calls a read complete only within that time. Any thread.
 */
final class Lease {
    /** One beat may be late by as long as the pause between two. */
    private static final int BEATS = 2;

    private final PrefixOwner owner;
    private final Clock clock;

    /** The last beat of the timer. */
    private volatile Future<?> last = Future.succeededFuture();

    /** Time at which the newest write that Redis has confirmed was sent. A response may be of any age. */
    private final AtomicLong sentNs;

    Lease(PrefixOwner owner, Clock clock) {
        this.owner = owner;
        this.clock = clock;
        sentNs = new AtomicLong(clock.monotonicNs());
    }

    /**
     * Beats from now on, one at a time.
     *
     * @param beat calls {@link #renew} with a beat on any connection
     * @return the timer
     */
    long keep(Vertx vertx, Supplier<Future<?>> beat) {
        return vertx.setPeriodic(owner.leaseMs() / BEATS, timer -> {
            if (last.isComplete()) {
                last = beat.get();
            }
        });
    }

    /** Sends a write that a beat under way on another connection would undo. */
    Future<Void> afterBeat(Supplier<Future<Void>> write) {
        return last.transform(ended -> write.get());
    }

    /** Sends a claim or a beat. The lease counts from now if that succeeds. */
    Future<Void> renew(Supplier<Future<Void>> write) {
        long nowNs = clock.monotonicNs();
        return write.get().onSuccess(confirmed -> sentNs.accumulateAndGet(nowNs, Math::max));
    }

    /** True if another process has the prefix, or may have it by now. */
    boolean isLost() {
        return owner.isTaken()
                || (owner.isChosen()
                        && clock.monotonicNs() - sentNs.get() > TimeUnit.MILLISECONDS.toNanos(owner.leaseMs()));
    }
}
