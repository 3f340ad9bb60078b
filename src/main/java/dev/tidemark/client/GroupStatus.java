package dev.tidemark.client;

import dev.tidemark.client.wire.JsonFields;
import java.util.OptionalLong;

/** A consumer group with the state of its pending events. Immutable and thread-safe. */
public final class GroupStatus {
    private final GroupInfo info;
    private final long waiting;
    private final long scheduled;
    private final OptionalLong nextDueInMs;
    private final OptionalLong oldestPendingMs;

    GroupStatus(JsonFields fields) {
        info = GroupInfo.of(fields);
        waiting = fields.number("waiting", 0);
        scheduled = fields.number("scheduled", 0);
        nextDueInMs = GroupInfo.optional(fields, "next_due_in_ms");
        oldestPendingMs = GroupInfo.optional(fields, "oldest_pending_ms");
    }

    /** The group's settings, position, counts and consumers. */
    public GroupInfo info() {
        return info;
    }

    /** The number of pending events that wait for an earlier one of their {@link GroupInfo#orderKey key}. */
    public long waiting() {
        return waiting;
    }

    /** The number of pending events that wait for the time of {@code due_at} or of a postponement. */
    public long scheduled() {
        return scheduled;
    }

    /** The time until the next scheduled event is due; empty if there is none. */
    public OptionalLong nextDueInMs() {
        return nextDueInMs;
    }

    /** The age of the oldest pending event; empty if the server doesn't report one. */
    public OptionalLong oldestPendingMs() {
        return oldestPendingMs;
    }

    @Override
    public String toString() {
        return info + ", waiting " + waiting;
    }
}
