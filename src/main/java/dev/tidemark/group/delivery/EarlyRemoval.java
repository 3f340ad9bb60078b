package dev.tidemark.group.delivery;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Warns if a stream's age limit or lifetime ends before a job is due. A job is an event that waits for its time,
 * because of {@code delay}, {@code due_at} or a postponement. Limits of size can't be foreseen.
 */
final class EarlyRemoval {
    private EarlyRemoval() {}

    /**
     * Returns the warning; empty if there is none.
     *
     * @param next the first event above the group's position; null if there is none
     */
    static String of(JournaledGroups journaled, Group group, @Nullable Position next) {
        StreamSettings stream = journaled.source.settings();
        long delayMs = group.settings.delayMs();
        // The age limits remove each event a fixed time after its own, so they matter if a job waits that long.
        for (Setting limit : List.of(Setting.EVENT_MAX_AGE, Setting.ARCHIVE_MAX_AGE)) {
            long ageMs = (Long) stream.value(limit);
            if (ageMs != Units.NONE && (delayMs >= ageMs || outlasts(group, ageMs))) {
                return warning(limit, stream, "may remove jobs");
            }
        }
        // The latest known due time: of the last scheduled event, or of the next event under the group's delay.
        long lastDueMs = Math.max(
                group.scheduled.isEmpty() ? 0 : group.scheduled.last().dueMs,
                delayMs > 0 && next != null && next.hasTime() ? next.ms() + delayMs : 0);
        if (stream.expireAtMs() != Units.NONE && lastDueMs >= stream.expireAtMs()) {
            return warning(Setting.EXPIRE_AT, stream, "deletes it with its jobs");
        }
        // expire_after counts from the stream's last use. Estimate that by the newest event if the group has passed
        // all, and else by now.
        long appendedMs = next == null && group.position.hasTime()
                ? group.position.ms()
                : journaled.ports.clock().wallMs();
        return stream.expireAfterMs() != Units.NONE
                        && Math.max(delayMs, lastDueMs - appendedMs) >= stream.expireAfterMs()
                ? warning(Setting.EXPIRE_AFTER, stream, "may delete it with its jobs")
                : "";
    }

    /** True if a scheduled event will be at least {@code ageMs} old when it is due. */
    private static boolean outlasts(Group group, long ageMs) {
        if (group.scheduled.isEmpty()) {
            return false;
        }
        // Go from the latest due time downwards. No event is older than the first pending one, so the search can stop
        // once even that one would be young enough.
        long oldestMs = group.pending.firstKey().ms();
        return group.scheduled.descendingSet().stream()
                .takeWhile(tracked -> tracked.dueMs - oldestMs >= ageMs)
                .anyMatch(tracked -> tracked.id.hasTime() && tracked.dueMs - tracked.id.ms() >= ageMs);
    }

    private static String warning(Setting limit, StreamSettings stream, String effect) {
        return "the stream's " + limit.key() + " of " + limit.format(stream.value(limit)) + " " + effect
                + " before they are due; raise " + limit.key();
    }
}
