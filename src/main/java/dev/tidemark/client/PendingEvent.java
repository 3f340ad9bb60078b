package dev.tidemark.client;

import dev.tidemark.client.wire.JsonFields;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** A pending event or dead letter with its last failure. Immutable and thread-safe. */
public final class PendingEvent {
    private final Group.Pending info;
    private final String lastFailure;
    private final @Nullable String key;
    private final OptionalLong dueInMs;

    PendingEvent(JsonFields fields) {
        info = Group.pending(fields);
        lastFailure = fields.text("last_failure", "");
        key = fields.text("key");
        dueInMs = GroupInfo.optional(fields, "due_in_ms");
    }

    /** The event's id, state, consumer and delivery count. */
    public Group.Pending info() {
        return info;
    }

    /** The reason of the last release that had one, such as the message of a handler's exception; else empty. */
    public String lastFailure() {
        return lastFailure;
    }

    /** The first 200 bytes of the event's {@code order_key}; empty if it has none, or if the server couldn't read it in time. */
    public Optional<String> key() {
        return Optional.ofNullable(key);
    }

    /** The time until the event is due; empty if the event isn't waiting for a time. */
    public OptionalLong dueInMs() {
        return dueInMs;
    }

    @Override
    public String toString() {
        return info + " " + lastFailure;
    }
}
