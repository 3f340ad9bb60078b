package dev.tidemark.client;

import java.util.Objects;

/** Thrown by a {@link Handler} for an event that no further try can help. The event becomes a dead letter at once. */
public final class Rejection extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates a rejection.
     *
     * @param reason stored with the dead letter: the first 200 bytes, with spaces for control characters
     */
    public Rejection(String reason) {
        super(reason);
    }

    /** The reason in the form that the server takes. */
    String reason() {
        return Reasons.plain(Objects.requireNonNullElse(getMessage(), ""));
    }
}
