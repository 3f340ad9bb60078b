package dev.tidemark.read;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.Lease;
import dev.tidemark.runtime.MemoryUse;
import dev.tidemark.runtime.TimingWheel;
import dev.tidemark.stream.FollowerClaims;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds the parked subscriptions of one event loop. A parked subscription is only a cursor that waits for the next
 * event, which lets its stream become idle. Subscriptions at the same cursor share one call of {@link Reads#await}.
 */
public final class Parking {
    /**
     * Longest wait of one call. A change that no keeper reports, such as an unreachable Redis, is noticed within this
     * time.
     */
    private static final long POLL_MS = 20_000;
    /** Heap that is reserved for each call, because a call may outlast its subscriptions. */
    private static final int CALL_BYTES = 1 << 10;

    private record ParkedAt(StreamName name, Cursor cursor) {}

    private final Reads reads;
    final long idleNs;
    final TimingWheel wheel;
    final EventLoop loop;
    private final ClientMemory memory;
    private final IntConsumer subscribers;
    /** Number of parked subscriptions on shared connections. */
    private int shared;

    /**
     * For each stream and cursor, the subscriptions there. Each entry has exactly one running
     * or queued {@link #poll}, which alone removes the entry.
     */
    private final Map<ParkedAt, Set<ParkingSubscription>> waiting = new HashMap<>();

    public Parking(Reads reads, ManyStreamPorts ports, ClientMemory memory, EventLoop loop, TimingWheel wheel) {
        this.reads = reads;
        this.idleNs = ports.idleMs() * 1_000_000;
        this.subscribers = ports.subscribers();
        this.wheel = wheel;
        this.memory = memory;
        this.loop = loop;
    }

    /**
     * Starts a subscription that has a connection of its own. One that asks to skip or be closed when it is slow never
     * parks, because a subscription that wakes reads at its own pace.
     *
     * @param subscribe starts an ordinary subscription to the stream
     */
    public Subscription subscribe(
            StreamName name,
            SubscribeRequest request,
            Subscriber subscriber,
            BiFunction<SubscribeRequest, Subscriber, Subscription> subscribe) {
        return request.slow() == SubscribeRequest.Slow.ARCHIVE
                ? new ParkingSubscription(name, request, subscriber, subscribe, null, this)
                : subscribe.apply(request, subscriber);
    }

    /** Number of parked subscriptions on shared connections. */
    public int count() {
        return shared;
    }

    /** Counts subscriptions that park or wake. One with its own connection still counts as a subscriber. */
    void count(boolean isAlone, int more) {
        if (isAlone) {
            subscribers.accept(more);
        } else {
            shared += more;
        }
    }

    /** Asks, without a wait, if a stream ends at a cursor and allows parking. A null cursor asks where it ends. */
    Future<Quiet> check(StreamName name, @Nullable Cursor cursor) {
        return reads.await(name, cursor, 0, FollowerClaims.NOBODY).otherwise(Quiet.NO);
    }

    /**
     * Reports each poll's result to a subscription, until the stream may have something after the cursor. Run the
     * result to cancel the wait.
     */
    Runnable park(StreamName name, Cursor cursor, ParkingSubscription one) {
        Set<ParkingSubscription> all = waiting.computeIfAbsent(new ParkedAt(name, cursor), parkedAt -> {
            loop.post(() -> poll(parkedAt, FollowerClaims.newFollower()));
            return new LinkedHashSet<>(2);
        });
        all.add(one);
        return () -> all.remove(one);
    }

    /**
     * Waits once on behalf of all subscriptions at a cursor, and then either wakes them or waits again.
     *
     * @param follower stands for these subscriptions in the stream's claims
     */
    private void poll(ParkedAt parkedAt, long follower) {
        Set<ParkingSubscription> all = Objects.requireNonNull(waiting.get(parkedAt));
        if (all.isEmpty()) {
            waiting.remove(parkedAt);
            return;
        }
        Lease call = memory.lease(MemoryUse.SUBSCRIPTIONS);
        call.hold(CALL_BYTES);
        reads.await(parkedAt.name, parkedAt.cursor, POLL_MS, follower)
                .otherwise(Quiet.NO)
                .onSuccess(quiet -> {
                    call.release();
                    // No seam means that the stream may have something after the cursor, or that the call failed.
                    if (quiet.seam() == null) {
                        waiting.remove(parkedAt);
                        wake(parkedAt.name, follower, List.copyOf(all));
                    } else {
                        for (ParkingSubscription one : all) {
                            one.stillAt(quiet.seam());
                        }
                        if (all.isEmpty()) {
                            reads.release(parkedAt.name, follower);
                        }
                        poll(parkedAt, follower);
                    }
                });
    }

    /** Wakes subscriptions, and gives up the claim once each has its events or a claim of its own. */
    private void wake(StreamName name, long follower, List<ParkingSubscription> all) {
        AtomicInteger waking = new AtomicInteger(all.size() + 1);
        Runnable over = () -> {
            if (waking.decrementAndGet() == 0) {
                reads.release(name, follower);
            }
        };
        all.forEach(one -> one.wake(over));
        over.run();
    }
}
