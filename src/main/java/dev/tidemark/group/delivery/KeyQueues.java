package dev.tidemark.group.delivery;

import dev.tidemark.event.id.Position;
import dev.tidemark.group.State;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The pending events of a group with {@code order_key}, in one queue for each key. This class enforces the order: an
 * event is delivered only if it is the lowest pending event of its key, and no event of that key is held. One event
 * loop.
 *
 * <p>Keys are hashes. Only the first event of a queue can be in the group's set of due events, from which takes get
 * their events. This class keeps that set up to date after each change.
 */
final class KeyQueues {
    /** Estimated heap of an event that is the only one in its queue. */
    static final int EVENT_BYTES = 190;

    private final Map<Long, Queue> queues = new HashMap<>();
    private final Set<TrackedEvent> due;
    private int waiting;

    /** Number of queues whose first event a consumer has postponed to a later time. */
    private int postponed;

    private static final class Queue {
        final NavigableMap<Position, TrackedEvent> events = new TreeMap<>();

        /** Number of held events; more than one only if a journal has lost records. */
        int held;

        /** True if the first event is scheduled. */
        boolean isPostponed;

        /** This queue's event in the group's set of due events; null if there is none. */
        @Nullable
        TrackedEvent offered;
    }

    /** The first event of a key, and the number of its pending events. */
    record Backlog(Position first, int events) {}

    /** @param due the group's set of due events, to which each key's first event is added once it may be delivered */
    KeyQueues(Set<TrackedEvent> due) {
        this.due = due;
    }

    void add(TrackedEvent tracked) {
        Queue queue = queues.computeIfAbsent(tracked.key, first -> new Queue());
        queue.events.put(tracked.id, tracked);
        count(queue, tracked, 1);
    }

    void remove(TrackedEvent tracked) {
        Queue queue = queueOf(tracked);
        queue.events.remove(tracked.id);
        count(queue, tracked, -1);
        if (queue.events.isEmpty()) {
            queues.remove(tracked.key);
        }
    }

    /** Reports that an event's delay is over. */
    void delayEnded(TrackedEvent tracked) {
        offerFirst(queueOf(tracked));
    }

    private Queue queueOf(TrackedEvent tracked) {
        return Objects.requireNonNull(queues.get(tracked.key));
    }

    /** Updates the counts after an event was added ({@code step} 1) or removed (-1). */
    private void count(Queue queue, TrackedEvent tracked, int step) {
        queue.held += tracked.state.state() == State.HELD ? step : 0;
        waiting += tracked.state.state() == State.WAITING ? step : 0;
        postponed -= queue.isPostponed ? 1 : 0;
        queue.isPostponed =
                !queue.events.isEmpty() && queue.events.firstEntry().getValue().isScheduled();
        postponed += queue.isPostponed ? 1 : 0;
        offerFirst(queue);
    }

    /** Puts the queue's first event into the group's due set if it may be delivered, and takes an outdated one out. */
    private void offerFirst(Queue queue) {
        TrackedEvent first = queue.held > 0 || queue.events.isEmpty()
                ? null
                : queue.events.firstEntry().getValue();
        TrackedEvent next = first == null || queue.isPostponed || first.state.state() == State.DELAYED ? null : first;
        if (next == queue.offered) {
            return;
        }
        if (queue.offered != null) {
            due.remove(queue.offered);
        }
        if (next != null) {
            due.add(next);
        }
        queue.offered = next;
    }

    /** True if no event of the key is held or comes before this one. The event needn't be pending yet. */
    boolean allows(long key, Position id) {
        Queue queue = queues.get(key);
        return queue == null || (queue.held == 0 && !queue.events.firstKey().isBefore(id));
    }

    /** Number of events in {@link State#WAITING}. */
    int waiting() {
        return waiting;
    }

    /** Number of keys that aren't postponed. */
    int size() {
        return queues.size() - postponed;
    }

    /** Number of keys that aren't postponed, and that have an event at or below a position. */
    int sizeThrough(Position position) {
        return (int) queues.values().stream()
                .filter(queue -> !queue.isPostponed && !queue.events.firstKey().isAfter(position))
                .count();
    }

    /** Returns the longest queue. At least one queue must exist. */
    Backlog longest() {
        Queue longest = Collections.max(queues.values(), Comparator.comparingInt(queue -> queue.events.size()));
        return new Backlog(longest.events.firstKey(), longest.events.size());
    }
}
