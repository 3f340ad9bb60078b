package dev.tidemark.client;

import dev.tidemark.client.wire.JsonFields;

/** A pending event or dead letter with its last failure. Immutable; any thread. */
public final class PendingEvent {
    private final Group.Pending info;
    private final String lastFailure;

    PendingEvent(JsonFields fields) {
        info = Group.pending(fields);
        lastFailure = fields.text("last_failure", "");
    }

    /** Id, state, consumer and deliveries. */
    public Group.Pending info() {
        return info;
    }

    /** The reason of the last release that had one, such as the message of a handler's exception; else empty. */
    public String lastFailure() {
        return lastFailure;
    }

    @Override
    public String toString() {
        return info + " " + lastFailure;
    }
}
