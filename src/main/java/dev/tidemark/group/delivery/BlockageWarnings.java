package dev.tidemark.group.delivery;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.Units;
import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.Tally;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the warnings that explain why a group delivers no new events, and which setting helps.
 *
 * <p>The usual cause is that pending events which no consumer works on fill a limit. Such an event is <i>delayed</i>
 * (released, with a pause before its next delivery), <i>scheduled</i> (not due before a set time; the texts call it a
 * job), or <i>waiting</i> in the <i>queue</i> of its {@code order_key}, after earlier events of that key. The limits
 * are {@code max_pending}, {@code max_waiting}, and the caps on pending and dead events for each group and for the
 * process. Each {@code room} method of {@link Group} returns how many more events one of these limits allows.
 */
final class BlockageWarnings {
    /**
     * Number of events without a key that indicates a mistyped path. A group that has passed fewer events in all warns
     * sooner.
     */
    private static final int KEYLESS_MIN = 10;

    private BlockageWarnings() {}

    /** Joins the texts that aren't empty. */
    static String join(String... texts) {
        return Stream.of(texts).filter(text -> !text.isEmpty()).collect(Collectors.joining("; "));
    }

    /**
     * A cheap test that lets callers skip the read for {@link #of}: false if the group has nothing that could block it.
     */
    static boolean isPossible(Group group) {
        return !group.scheduled.isEmpty()
                || group.settings.delayMs() > 0
                || isMostlyDelayed(group)
                || isFullOfWaiting(group);
    }

    /**
     * Describes the limit that holds events back; empty if there is none.
     *
     * @param hasMore true if the stream has events above the group's position
     * @param keys the texts of keys by event id, which may include the key of the {@link #blockingQueue}
     */
    static String of(JournaledGroups journaled, Group group, boolean hasMore, Map<Position, String> keys) {
        KeyQueues.Backlog queue = blockingQueue(group);
        String full = fullness(journaled, group);
        // No key is to blame. A cap comes first; delayed and scheduled events matter only if new events wait for them.
        if (queue == null) {
            return full.isEmpty() && hasMore ? delays(journaled, group) : full;
        }
        String key = keys.get(queue.first());
        TrackedEvent first = Objects.requireNonNull(group.pending.get(queue.first()));
        String longest = "the longest queue has " + queue.events() + " events, and begins with "
                + journaled.source.id().generation().idText(first.id)
                + (key == null ? "" : " of the key '" + Problem.quote(key) + "'")
                + (first.isScheduled() ? ", which is " + dueIn(journaled, group, first) : "");
        return full.isEmpty() ? longQueue(group, longest) : join(full, longest);
    }

    /** Describes why the group has no room for more pending or dead events; empty if it has room. */
    static String fullness(JournaledGroups journaled, Group group) {
        if (group.roomToTrack() > 0) {
            return "";
        }
        return "takes give nothing new, because "
                + (group.trackedCount() >= GroupLimits.TRACKED_MAX
                        ? "the group has " + GroupLimits.TRACKED_MAX
                        : "all groups of the server have nearly " + GroupLimits.PROCESS_TRACKED_MAX)
                + " pending and dead events; "
                + (group.scheduled.isEmpty()
                        ? "acknowledge some, or retry the dead ones"
                        : scheduled(journaled, group) + "; acknowledge some, or use delay or several streams");
    }

    /** Warns that all events lack the path of {@code order_key} or {@code due_at}; empty if that isn't so. */
    static String wrongPath(Group group) {
        Tally tally = group.tally;
        // The number of events whose path was looked up. Stay silent if any had a value there, or if too few were seen.
        long all = tally.passed() - tally.filtered() - tally.missed();
        if (group.hasSeenKey || group.keyless < Math.max(1, Math.min(KEYLESS_MIN, all))) {
            return "";
        }
        String lack = group.keys == null
                ? "no time at the path of due_at, " + group.settings.dueAt() + ", so nothing is scheduled"
                : "no key at the path of order_key, " + group.settings.orderKey() + ", so events go one at a time";
        return "the last " + (group.keyless == 1 ? "event has " : group.keyless + " events have ")
                + Problem.visible(lack) + "; if the path is wrong, create another group";
    }

    /** Warns of a dead letter that no handler has seen, because its due time is invalid; empty if there is none. */
    static String wrongTime(JournaledGroups journaled, Group group) {
        // A negative dueMs is DueTime's error code for a value that isn't a valid time.
        return group.settings.dueAt() == null
                ? ""
                : group.dead.values().stream()
                        .filter(tracked -> tracked.dueMs < 0 && tracked.state.deliveries() == 0)
                        .findFirst()
                        .map(tracked -> "a job is a dead letter, as " + DueTime.fault(tracked.dueMs) + "; the first is "
                                + journaled.source.id().generation().idText(tracked.id))
                        .orElse("");
    }

    /**
     * Warns that an ordered group is blocked, because a consumer has postponed an event and later ones exist; else
     * empty.
     *
     * @param hasMore true if the stream has events above the group's position
     */
    static String postponedTurn(JournaledGroups journaled, Group group, boolean hasMore) {
        TrackedEvent awaited = group.awaited();
        return awaited == null || (!hasMore && group.pending.higherKey(awaited.id) == null)
                ? ""
                : "later events wait for a postponed one, because the group is ordered; "
                        + journaled.source.id().generation().idText(awaited.id) + " is "
                        + dueIn(journaled, group, awaited)
                        + "; with order_key, only its key would wait";
    }

    /** Returns the longest queue of a key, if waiting events fill a limit; otherwise null. */
    static KeyQueues.@Nullable Backlog blockingQueue(Group group) {
        KeyQueues.Backlog longest = group.keys != null && isFullOfWaiting(group) ? group.keys.longest() : null;
        return longest == null || longest.events() < 2 ? null : longest;
    }

    /**
     * True if events wait for their key, and the group can't pass another event. A group that has merely reached its
     * number of keys doesn't count: its consumers are busy, and no queue is to blame.
     */
    private static boolean isFullOfWaiting(Group group) {
        // Pending events that are in none of the four sets wait for their key. Unlike keys.waiting(), this includes
        // events that were delivered before, such as a retried dead letter. Only "above 0" matters below, so the
        // overlap of the two counts does no harm.
        int queued = group.pending.size()
                - group.held.size()
                - group.delayed.size()
                - group.due.size()
                - group.scheduled.size();
        return group.keys != null
                && group.keys.waiting() + queued > 0
                && (group.roomToTrack() == 0 || (group.roomToPass() == 0 && group.roomForKeys() > 0));
    }

    /** True if delayed events use at least half of {@code max_pending}. */
    private static boolean isMostlyDelayed(Group group) {
        return 2 * group.delayed.size() >= group.settings.pendingMax();
    }

    /** Names the limit that waiting events have filled. {@code longest} describes the longest queue of a key. */
    private static String longQueue(Group group, String longest) {
        String limit = "max_waiting";
        String advice = "raise max_waiting";
        if (group.settings.waitingMax() == 0) {
            limit = "max_pending";
            advice = "raise max_pending, or set max_waiting";
        } else if (group.isServerCrowded()) {
            limit = "three quarters of the server's room for " + GroupLimits.PROCESS_TRACKED_MAX
                    + " pending and dead events, above which max_waiting doesn't count";
            advice = "raise max_pending";
        }
        return "no new keys are delivered, because waiting events fill " + limit + "; " + longest + "; " + advice
                + "; if that event is stuck, acknowledge it, or end its wait with groups retry --delayed";
    }

    /** Warns that scheduled or delayed events fill {@code max_pending}; empty if they don't. */
    private static String delays(JournaledGroups journaled, Group group) {
        if (!group.scheduled.isEmpty() && group.roomToSchedule() == 0) {
            return "no new events are delivered, because the server has used three quarters of its room for "
                    + GroupLimits.PROCESS_TRACKED_MAX
                    + " pending and dead events, so scheduled ones count for max_pending; "
                    + scheduled(journaled, group)
                    + "; raise max_pending, or use delay";
        }

        // Both calls return the room left under max_pending, which a group with order_key counts differently.
        boolean isFull = group.keys == null ? group.roomToWake() == 0 : group.roomToPass() == 0;
        if (!isFull || !isMostlyDelayed(group)) {
            return "";
        }
        return "no new events are delivered, because max_pending is full; " + group.delayed.size()
                + " are delayed, and the next is " + dueIn(journaled, group, group.delayed.first())
                + "; raise max_pending, or schedule jobs with postpone, due_at or delay";
    }

    private static String scheduled(JournaledGroups journaled, Group group) {
        return group.scheduled.size() + " are scheduled, and the next is "
                + dueIn(journaled, group, group.scheduled.first());
    }

    /** Describes the time until an event is due, rounded up to a unit that is easy to read. */
    private static String dueIn(JournaledGroups journaled, Group group, TrackedEvent tracked) {
        long ms = Math.max(1, group.dueAtMs(tracked) - journaled.ports.nowMs());
        // Days, hours or minutes, whichever is the largest to fit five times; otherwise seconds.
        long unitMs = LongStream.of(86_400_000, 3_600_000, 60_000)
                .filter(unit -> ms >= 5 * unit)
                .findFirst()
                .orElse(1_000);
        return "due in " + Units.formatDuration((ms + unitMs - 1) / unitMs * unitMs);
    }
}
