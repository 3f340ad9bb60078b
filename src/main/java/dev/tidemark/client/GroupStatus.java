package dev.tidemark.client;

import dev.tidemark.client.wire.JsonFields;
import java.util.OptionalLong;

/** A consumer group with the state of its pending events. Immutable; any thread. */
public final class GroupStatus {
    private final GroupInfo info;
    private final long waiting;
    private final OptionalLong oldestPendingMs;

    GroupStatus(JsonFields fields) {
        info = GroupInfo.of(fields);
        waiting = fields.number("waiting", 0);
        oldestPendingMs = GroupInfo.optional(fields, "oldest_pending_ms");
    }

    /** Settings, position, counts and consumers. */
    public GroupInfo info() {
        return info;
    }

    /** The number of pending events that wait for an earlier one of their {@link GroupInfo#orderKey key}. */
    public long waiting() {
        return waiting;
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
