package dev.tidemark.livelog.redis;

import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * The heartbeats of a {@link PrefixOwner}, and the time after each in which no other node takes the shard. An owner that is paused or cut off doesn't learn of
 * a take-over, so it calls a read complete only within that time.
 *
 * <p>A replica that lacks a heartbeat may be promoted, and another node may take the shard there. So if the replicas have a witness, such a heartbeat counts
 * only after the tier has shown no later owner. Any thread.
 */
final class Lease {
    /** Heartbeats in each lease. One heartbeat may be late by as long as the pause between two. */
    private static final int BEATS = 2;

    private final PrefixOwner owner;
    private final Replicas replicas;
    private final Clock clock;

    // At most one count of replicas, one vote and one listing of the tier at a time, because each may take longer than
    // the pause between heartbeats.
    private final AtomicBoolean counting = new AtomicBoolean();
    private final AtomicBoolean voting = new AtomicBoolean();
    private final AtomicBoolean listing = new AtomicBoolean();

    /** The last heartbeat that the timer has sent. */
    private volatile Future<?> last = Future.succeededFuture();

    /** Time at which the newest write that Redis has confirmed was sent. A response may be of any age. */
    private final AtomicLong sentNs;

    Lease(PrefixOwner owner, Replicas replicas, Clock clock) {
        this.owner = owner;
        this.replicas = replicas;
        this.clock = clock;
        sentNs = new AtomicLong(clock.monotonicNs());
    }

    /**
     * Starts the periodic heartbeats, which never overlap.
     *
     * @param beat calls {@link #beat} on any connection
     * @return the timer
     */
    long startHeartbeats(Vertx vertx, Supplier<Future<?>> beat) {
        return vertx.setPeriodic(owner.leaseMs() / BEATS, timer -> {
            if (last.isComplete()) {
                last = beat.get();
            }
        });
    }

    /** Sends a write after the heartbeat under way, which could otherwise undo the write from another connection. */
    Future<Void> afterBeat(Supplier<Future<Void>> write) {
        return last.transform(ended -> write.get());
    }

    /** Sends a claim or a heartbeat. If that succeeds, the lease counts from now, unless the replicas have a witness. */
    Future<Void> renew(Supplier<Future<Void>> write) {
        long nowNs = clock.monotonicNs();
        return write.get().onSuccess(confirmed -> {
            if (!replicas.haveWitness()) {
                countFrom(nowNs);
            }
        });
    }

    /**
     * Sends a heartbeat, and then counts the replicas that have it. So missing and returning replicas are noticed even without appends.
     *
     * @param redis the connection of the write
     * @param afterCount runs after each count, unless it still runs
     * @return completes before the count
     */
    Future<Void> beat(Supplier<Future<Void>> write, Replicas.Commands redis, Supplier<Future<?>> afterCount) {
        long nowNs = clock.monotonicNs();
        return renew(write).onSuccess(written -> {
            if (replicas.isLagging()) {
                askTier(nowNs);
            }
            if ((replicas.areWanted() || replicas.haveWitness()) && counting.compareAndSet(false, true)) {
                replicas.count(redis)
                        .onSuccess(all -> {
                            if (all) {
                                countFrom(nowNs);
                            } else {
                                askTier(nowNs);
                            }
                            if (voting.compareAndSet(false, true)) {
                                afterCount.get().onComplete(ended -> voting.set(false));
                            }
                        })
                        .onComplete(ended -> counting.set(false));
            }
        });
    }

    private void askTier(long beatNs) {
        if (replicas.haveWitness() && sentNs.get() != beatNs && listing.compareAndSet(false, true)) {
            owner.confirmTerm()
                    .onSuccess(ours -> {
                        countFrom(beatNs);
                        replicas.termConfirmed();
                    })
                    .onComplete(ended -> listing.set(false));
        }
    }

    private void countFrom(long beatNs) {
        sentNs.accumulateAndGet(beatNs, Math::max);
    }

    /** True if another process has the prefix, or may have it by now. */
    boolean isLost() {
        return owner.isTaken()
                || (owner.isChosen()
                        && clock.monotonicNs() - sentNs.get() > TimeUnit.MILLISECONDS.toNanos(owner.leaseMs()));
    }
}
