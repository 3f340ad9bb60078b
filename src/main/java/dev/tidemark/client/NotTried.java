package dev.tidemark.client;

/**
 * Thrown by a {@link Handler} that can't begin its work, for a reason that would fail every event. The worker ends with
 * {@link TidemarkException#SUBSCRIBER_FAILED} and this exception's cause, and the event's delivery doesn't count.
 */
public final class NotTried extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public NotTried(Throwable cause) {
        super(cause);
    }
}
