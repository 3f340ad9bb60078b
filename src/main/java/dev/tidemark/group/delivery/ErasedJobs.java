package dev.tidemark.group.delivery;

import dev.tidemark.event.id.Position;
import dev.tidemark.runtime.Lease;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds erased events among a group's scheduled events, the <i>jobs</i>. One event loop.
 *
 * <p>A group notices that an event is erased only when it reads the payload for a delivery. For a job, that may be
 * months away. Until then, the job may hold up other events: the later ones of its order key or of its ordered group,
 * or all new ones if the group is full. So after each erasure in the stream, a <i>round</i> reads all scheduled events,
 * batch by batch. An erased one becomes due at once. The next take then finds the blank, and acknowledges it.
 */
final class ErasedJobs {
    private static final int IDS_AT_ONCE = 100;

    private final JournaledGroups journaled;
    private final Group group;
    private final PendingActions actions;

    /** The stream's count of erasures when the last round began. */
    private long erasures;

    /** The last id that the current round has read; null between rounds. */
    private @Nullable Position roundPosition;

    ErasedJobs(JournaledGroups journaled, Group group, PendingActions actions) {
        this.journaled = journaled;
        this.group = group;
        this.actions = actions;
    }

    /** True if scheduled events may hold up others, and some of them weren't checked since the last erasure. */
    boolean hasWork() {
        // Scheduled events can hold up others with order_key, in an ordered group, or in a full group. A round that has
        // begun is finished in any case. There is something to check if a round is running, if there was a new erasure,
        // or if the last round has missed events.
        return !group.scheduled.isEmpty()
                && (group.keys != null || group.settings.ordered() || roundPosition != null || isFull())
                && (roundPosition != null || erasures != journaled.source.erasures() || !group.mayBeErased.isEmpty());
    }

    /** True if no later job can be delivered until a scheduled one leaves. */
    boolean isFull() {
        return group.roomToSchedule() == 0;
    }

    /**
     * Checks the next batch of events. Never fails: events that can't be read keep their due time.
     *
     * @param room the memory lease for the read
     */
    Future<Void> step(Lease room) {
        // No round is running or needed. Check only the events that were postponed after the last round began.
        if (roundPosition == null && erasures == journaled.source.erasures()) {
            List<Position> late = group.mayBeErased.stream().limit(IDS_AT_ONCE).toList();
            return check(late, room)
                    .andThen(read -> late.subList(0, read.result()).forEach(group.mayBeErased::remove))
                    .mapEmpty();
        }
        // Begin a round.
        if (roundPosition == null) {
            // The round checks only events that are scheduled when it gets to them. An event that is held now may be
            // postponed after the round has gone past it. So PendingActions adds each postponed event up to
            // erasureCheckedThrough to mayBeErased.
            erasures = journaled.source.erasures();
            group.erasureCheckedThrough = group.pending.isEmpty() ? Position.ZERO : group.pending.lastKey();
            group.mayBeErased.clear();
        }
        List<Position> ids =
                group.pending.tailMap(roundPosition == null ? Position.ZERO : roundPosition, false).values().stream()
                        .filter(TrackedEvent::isScheduled)
                        .limit(IDS_AT_ONCE)
                        .map(tracked -> tracked.id)
                        .toList();
        // The round ends with a batch that is short and was read completely.
        return check(ids, room)
                .andThen(read -> roundPosition =
                        read.result() == ids.size() && ids.size() < IDS_AT_ONCE ? null : ids.get(read.result() - 1))
                .mapEmpty();
    }

    /**
     * Reads these events, and makes the erased and missing ones due. The read may stop early, so this returns the
     * number of ids, from the start of the list, that were checked.
     */
    private Future<Integer> check(List<Position> ids, Lease room) {
        return Fetch.of(journaled, ids, ReadAhead.PAGE_BYTES, room)
                .map(found -> {
                    found.gone.keySet().forEach(this::bringForward);
                    found.events.values().stream()
                            .filter(event -> ReadAhead.isBlank(event, 0))
                            .forEach(event -> bringForward(event.first()));
                    return found.events.size() + found.gone.size();
                })
                .otherwise(ids.size());
    }

    private void bringForward(Position id) {
        TrackedEvent tracked = group.pending.get(id);
        if (tracked != null && tracked.isScheduled() && journaled.has(group)) {
            actions.bringForward(tracked);
            actions.makeScheduledDue();
        }
    }
}
