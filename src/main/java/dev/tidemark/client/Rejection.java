package dev.tidemark.client;

import java.util.Objects;

/** Thrown by a {@link Handler} for an event that no further try can help. The event becomes a dead letter at once. */
public final class Rejection extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** @param reason is kept with the dead letter: its first 200 bytes, with spaces for control characters */
    public Rejection(String reason) {
        super(reason);
    }

    /** The reason in the form that the server takes. */
    String reason() {
        return Reasons.plain(Objects.requireNonNullElse(getMessage(), ""));
    }
}
