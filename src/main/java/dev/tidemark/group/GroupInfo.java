package dev.tidemark.group;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A group at one moment.
 *
 * @param position the last event that was given out or passed; zero before the first
 * @param firstPending the lowest pending id; zero if there is none. The same goes for {@code lastPending}
 * @param behind number of events above the position; null if the stream's ordinals don't tell, or if the stream can't be read now
 * @param behindMs age of the oldest event above the position; 0 if there is none, and null if that isn't known
 * @param read number of the stream's events up to the position; null like {@code behind}
 * @param consumers by name; empty in a list of groups
 * @param trouble why takes give nothing new, in words; empty if nothing is wrong
 * @param oldestPendingMs age of the lowest pending event; 0 if there is none, and null if that isn't known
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
     * The pending events that wait for their time.
     *
     * @param nextDueInMs null if there is none
     * @param firstOther as in {@link Waiting}. The same goes for {@code lastOther}
     */
    public record Scheduled(long count, @Nullable Long nextDueInMs, Position firstOther, Position lastOther) {}

    public long scheduledCount() {
        return scheduled == null ? 0 : scheduled.count;
    }

    /**
     * The pending events that have never been delivered.
     *
     * @param passed number of those up to the position. The others, which only a move back leaves, count for {@code behind}
     * @param firstOther the lowest id of the other pending events; zero if there is none, and in a list of groups. The same goes for {@code lastOther}
     */
    public record Waiting(long count, long passed, Position firstOther, Position lastOther) {}

    public long waitingCount() {
        return waiting == null ? 0 : waiting.count;
    }

    public long passedWaitingCount() {
        return waiting == null ? 0 : waiting.passed;
    }

    /** @param idleMs time since its last call */
    public record Consumer(String name, long pending, long idleMs) {}

    /** The same group after a time in which nothing has happened. */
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

    /** True if somebody has to act: the group has dead letters, or can't deliver. */
    public boolean isInTrouble() {
        return dead > 0 || !trouble.isEmpty();
    }

    /** Number of passed events that are accounted for not at all, or twice; must be 0. */
    public long mismatches() {
        return Math.abs(tally.passed() - tally.acknowledged() - tally.filtered() - tally.missed() - pending - dead);
    }
}
