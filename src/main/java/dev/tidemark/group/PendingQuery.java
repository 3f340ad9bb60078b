package dev.tidemark.group;

import dev.tidemark.event.id.Position;
import org.jspecify.annotations.Nullable;

/**
 * A request for a list of pending or dead events.
 *
 * @param dead true lists the dead letters, and false the pending events
 * @param from the lowest id, inclusive
 * @param through the highest id, inclusive
 * @param consumer null for all
 * @param idleMsMin leaves out events that were delivered more recently
 * @param limit at most {@link GroupLimits#TRACKED_MAX}
 * @param withWaiting false leaves out the events in {@link State#WAITING} and {@link State#SCHEDULED}
 * @param withKeys true to read the events' keys, in a group with {@code order_key}
 */
public record PendingQuery(
        boolean dead,
        Position from,
        Position through,
        @Nullable String consumer,
        long idleMsMin,
        int limit,
        boolean withWaiting,
        boolean withKeys) {
    public PendingQuery(
            boolean dead,
            Position from,
            Position through,
            @Nullable String consumer,
            long idleMsMin,
            int limit,
            boolean withWaiting) {
        this(dead, from, through, consumer, idleMsMin, limit, withWaiting, /* withKeys= */ false);
    }

    /** Creates a request that lists only events that have been delivered. */
    public PendingQuery(
            boolean dead, Position from, Position through, @Nullable String consumer, long idleMsMin, int limit) {
        this(dead, from, through, consumer, idleMsMin, limit, /* withWaiting= */ false);
    }

    public PendingQuery {
        GroupLimits.checkRange("limit", limit, 0, GroupLimits.TRACKED_MAX, "");
    }
}
