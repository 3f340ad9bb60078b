package dev.tidemark.group.delivery;

import dev.tidemark.event.id.Position;
import dev.tidemark.group.State;
import dev.tidemark.group.journal.DeliveryState;

/** An event that is pending or dead. Compared by identity. */
final class TrackedEvent {

    final Position id;

    /** The hash of the event's key, in a group with {@code order_key}. */
    final long key;

    /**
     * The due time or the end of the last postponement, Unix milliseconds; 0 if the event was never scheduled. A
     * negative value is an error code of {@link DueTime}.
     */
    final long dueMs;

    DeliveryState state;

    /** Monotonic milliseconds: the start of {@code ack_wait} while the event is held, and the end of its delay while it is delayed. */
    long atMs;

    /**
     * The first delivery since the event became pending, or was postponed; Unix milliseconds, and 0 before it. Not
     * stored, so after a load it is the first one that the journal still has.
     */
    long firstGivenMs;

    TrackedEvent(Position id, long key, long dueMs, DeliveryState state) {
        this.dueMs = dueMs;
        this.key = key;
        this.id = id;
        this.state = state;
    }

    /** True if the event waits for its key or its time, and so has no consumer. */
    boolean isWaiting() {
        return state.state() == State.WAITING || state.state() == State.SCHEDULED;
    }

    boolean isScheduled() {
        return state.state() == State.SCHEDULED;
    }

    boolean isHeldBy(String consumer) {
        return state.state() == State.HELD && state.consumer().equals(consumer);
    }
}
