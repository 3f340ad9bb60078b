package dev.tidemark.group.delivery;

import dev.tidemark.event.id.Position;
import dev.tidemark.runtime.Lease;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds erased events among the scheduled ones, after an erasure. This matters if other events wait for them: in the
 * order of a key or group, or for room in a full group. Erased events become due at once, so that a take drops them.
 * One event loop.
 */
final class ErasedJobs {
    private static final int IDS_AT_ONCE = 100;

    private final JournaledGroups journaled;
    private final Group group;
    private final PendingActions actions;

    /**
     * The stream's count of erasures when the last round began. A round checks all scheduled events, batch by batch.
     */
    private long erasures;

    /** The last id that the current round has read; null between rounds. */
    private @Nullable Position reached;

    ErasedJobs(JournaledGroups journaled, Group group, PendingActions actions) {
        this.journaled = journaled;
        this.group = group;
        this.actions = actions;
    }

    /** True if scheduled events may hold up others, and some of them weren't checked since the last erasure. */
    boolean hasWork() {
        // The second line asks if scheduled events hold up others, or a round is running anyway. The third asks if
        // there is something to check: the rest of a round, a new erasure, or events that the last round has missed.
        return !group.scheduled.isEmpty()
                && (group.keys != null || group.settings.ordered() || reached != null || isFull())
                && (reached != null || erasures != journaled.source.erasures() || !group.mayBeErased.isEmpty());
    }

    /** True if no later job can be delivered until a scheduled one leaves. */
    boolean isFull() {
        return group.roomToSchedule() == 0;
    }

    /** Checks the next batch of events. Never fails: events that can't be read keep their due time. */
    Future<Void> step(Lease room) {
        // No round is running or needed. Check only the events that were postponed after the last round began.
        if (reached == null && erasures == journaled.source.erasures()) {
            List<Position> late = group.mayBeErased.stream().limit(IDS_AT_ONCE).toList();
            return check(late, room)
                    .andThen(read -> late.subList(0, read.result()).forEach(group.mayBeErased::remove))
                    .mapEmpty();
        }
        // Begin a round.
        if (reached == null) {
            // The round checks only events that are scheduled when it gets to them. An event that is held now may be
            // postponed later. These two fields of the group make PendingActions remember such an event.
            erasures = journaled.source.erasures();
            group.erasureCheckedThrough = group.pending.isEmpty() ? Position.ZERO : group.pending.lastKey();
            group.mayBeErased.clear();
        }
        List<Position> ids = group.pending.tailMap(reached == null ? Position.ZERO : reached, false).values().stream()
                .filter(TrackedEvent::isScheduled)
                .limit(IDS_AT_ONCE)
                .map(tracked -> tracked.id)
                .toList();
        // The round ends with a batch that is short and was read completely.
        return check(ids, room)
                .andThen(read -> reached =
                        read.result() == ids.size() && ids.size() < IDS_AT_ONCE ? null : ids.get(read.result() - 1))
                .mapEmpty();
    }

    /**
     * Reads these events, and ends the wait of erased and missing ones. Returns how many of the first ids were checked.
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
