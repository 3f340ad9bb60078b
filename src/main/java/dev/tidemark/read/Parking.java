package dev.tidemark.read;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.Lease;
import dev.tidemark.runtime.MemoryUse;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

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

    final Reads reads;
    final long idleMs;
    final EventLoop loop;
    private final ClientMemory memory;

    /**
     * For each stream and cursor, the callbacks that wake the subscriptions there. Each entry has exactly one running
     * or queued {@link #poll}, which alone removes the entry.
     */
    private final Map<ParkedAt, Set<Runnable>> waiting = new HashMap<>();

    /** @param idleMs time without an event after which a subscription parks */
    public Parking(Reads reads, long idleMs, ClientMemory memory, EventLoop loop) {
        this.reads = reads;
        this.idleMs = idleMs;
        this.memory = memory;
        this.loop = loop;
    }

    /** Number of parked subscriptions. */
    public int count() {
        return waiting.values().stream().mapToInt(Set::size).sum();
    }

    /**
     * Runs {@code wake} once, when a subscription from the cursor may have something to deliver. Run the result to
     * cancel the wait.
     */
    Runnable park(StreamName name, Cursor cursor, Runnable wake) {
        Set<Runnable> all = waiting.computeIfAbsent(new ParkedAt(name, cursor), parkedAt -> {
            loop.post(() -> poll(parkedAt));
            return new LinkedHashSet<>();
        });
        all.add(wake);
        return () -> all.remove(wake);
    }

    /** Waits once on behalf of all subscriptions at a cursor, and then either wakes them or waits again. */
    private void poll(ParkedAt parkedAt) {
        Set<Runnable> all = Objects.requireNonNull(waiting.get(parkedAt));
        if (all.isEmpty()) {
            waiting.remove(parkedAt);
            return;
        }
        Lease call = memory.lease(MemoryUse.SUBSCRIPTIONS);
        call.hold(CALL_BYTES);
        reads.await(parkedAt.name, parkedAt.cursor, POLL_MS).otherwise(Quiet.NO).onSuccess(quiet -> {
            call.release();
            // No seam means that the stream may have something after the cursor, or that the call failed.
            if (quiet.seam() == null) {
                waiting.remove(parkedAt);
                List.copyOf(all).forEach(Runnable::run);
            } else {
                poll(parkedAt);
            }
        });
    }
}
