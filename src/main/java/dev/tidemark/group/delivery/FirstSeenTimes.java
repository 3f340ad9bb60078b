package dev.tidemark.group.delivery;

import dev.tidemark.event.id.Position;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Records when a group with {@code delay} first saw events whose ids are ahead of the clock. Such an id says nothing
 * about the event's age, so the delay counts from that sighting. Not stored: after a load, these events wait once more.
 * One event loop.
 *
 * <p>For example, the clock is set back by an hour, so the stream's ids stay an hour ahead. With a delay of a minute,
 * an event would wait 61 minutes by its id. It waits one minute from the time when the group first saw it.
 */
final class FirstSeenTimes {
    /** Ids may be this far ahead of the clock in normal operation, after bursts and starts. */
    private static final long AHEAD_MS_MAX = 15_000;

    /**
     * The delay is divided into this many intervals. Only the last sighting of each interval is kept, which bounds
     * their number.
     */
    private static final int PARTS = 256;

    /** Each position with a wall time at which the stream had reached it. Both rise. */
    private final NavigableMap<Position, Long> seen = new TreeMap<>();

    /** Records that the stream has all events up to {@code newest} at this time. */
    void recordSeen(Group group, Position newest, long wallMs) {
        // The group has passed these positions, so their times aren't needed any more.
        seen.headMap(group.position, true).clear();
        if (!seen.isEmpty() && seen.lastEntry().getValue() > wallMs) {
            // The clock was set back again.
            seen.replaceAll((position, ms) -> Math.min(ms, wallMs));
        }
        boolean isAhead = newest.hasTime() && newest.ms() > wallMs + AHEAD_MS_MAX;
        // Record nothing for ordinary ids, for passed ones, and for those that an earlier sighting covers.
        if (!isAhead || !newest.isAfter(group.position) || seen.ceilingKey(newest) != null) {
            return;
        }
        long partMs = group.settings.delayMs() / PARTS + 1;
        // If the last sighting is in the same interval, replace it. Its events then wait up to one interval longer.
        if (!seen.isEmpty() && seen.lastEntry().getValue() / partMs == wallMs / partMs) {
            seen.pollLastEntry();
        }
        seen.put(newest, wallMs);
        if (seen.size() > 2 * PARTS) {
            // Drop the oldest sighting. The next one is also older than the delay, so no event is delayed by this.
            seen.pollFirstEntry();
        }
    }

    /** Returns the time from which an event's delay counts. It never falls from one id to the next. */
    long sinceMs(Position id) {
        // The first sighting at or above an id is the earliest known time at which the event existed.
        Map.Entry<Position, Long> sighting = seen.ceilingEntry(id);
        return sighting == null ? id.ms() : Math.min(id.ms(), sighting.getValue());
    }
}
