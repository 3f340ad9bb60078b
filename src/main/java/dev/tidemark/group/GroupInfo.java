package dev.tidemark.group;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The status of a group at one moment.
 *
 * @param position the last event that was delivered or skipped; zero before the first
 * @param firstPending the lowest pending id; zero if there is none. The same goes for {@code lastPending}
 * @param behind number of events after the position; null if the stream's ordinals don't show it, or if the stream
 *     can't be read now
 * @param behindMs age of the oldest event after the position; 0 if there is none, and null if that isn't known
 * @param read number of the stream's events up to the position; null whenever {@code behind} is
 * @param consumers sorted by name; empty in a list of groups
 * @param trouble a text that explains why takes deliver nothing new; empty if nothing is wrong
 * @param oldestPendingMs longest time since a pending event's first delivery; 0 if there is none, and null if that isn't known
 * @param waiting null unless the group has {@code order_key}
 * @param scheduled null unless the group has {@code due_at} or scheduled events
 */
public record GroupInfo(
        GroupId id,
        Generation generation,
        GroupSettings settings,
        Position position,
        long pending,
        long dead,
        Position firstPending,
        Position lastPending,
        Tally tally,
        @Nullable Long behind,
        @Nullable Long behindMs,
        @Nullable Long read,
        int consumerCount,
        List<Consumer> consumers,
        String trouble,
        @Nullable Long oldestPendingMs,
        @Nullable Waiting waiting,
        @Nullable Scheduled scheduled) {

    /**
     * A summary of the pending events that wait for their due time.
     *
     * @param nextDueInMs null if there is none
     * @param firstOther the lowest id of the pending events that are neither scheduled nor waiting; zero if there is
     *     none, and in a list of groups. The same goes for {@code lastOther}
     */
    public record Scheduled(long count, @Nullable Long nextDueInMs, Position firstOther, Position lastOther) {}

    public long scheduledCount() {
        return scheduled == null ? 0 : scheduled.count;
    }

    /**
     * A summary of the pending events that wait for their key, and have never been delivered.
     *
     * @param passed how many of them lie at or below the position. The others exist only after the group was moved
     *     back, and count for {@code behind}
     * @param firstOther the lowest id of the other pending events; zero if there is none, and in a list of groups. The
     *     same goes for {@code lastOther}
     */
    public record Waiting(long count, long passed, Position firstOther, Position lastOther) {}

    public long waitingCount() {
        return waiting == null ? 0 : waiting.count;
    }

    public long passedWaitingCount() {
        return waiting == null ? 0 : waiting.passed;
    }

    /** @param idleMs time since the consumer's last call */
    public record Consumer(String name, long pending, long idleMs) {}

    /** Returns this status as it would be after {@code ms} without any change. */
    public GroupInfo later(long ms) {
        Long older = behindMs == null || behindMs == 0 ? behindMs : Long.valueOf(behindMs + ms);
        return new GroupInfo(
                id,
                generation,
                settings,
                position,
                pending,
                dead,
                firstPending,
                lastPending,
                tally,
                behind,
                older,
                read,
                consumerCount,
                consumers,
                trouble,
                oldestPendingMs,
                waiting,
                scheduled);
    }

    /** True if the group needs an operator: it has dead letters, or can't deliver. */
    public boolean isInTrouble() {
        return dead > 0 || !trouble.isEmpty();
    }

    /** Number of passed events that are not accounted for, or are counted twice; must be 0. */
    public long mismatches() {
        return Math.abs(tally.passed() - tally.acknowledged() - tally.filtered() - tally.missed() - pending - dead);
    }
}
