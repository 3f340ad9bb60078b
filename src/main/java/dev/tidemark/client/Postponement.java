package dev.tidemark.client;

import java.time.Duration;

/**
 * Thrown by a {@link Handler} for an event whose time hasn't come, as after a rate limit. The event is delivered again after the delay. This isn't a failure,
 * and the delivery doesn't count.
 */
public final class Postponement extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private static final Duration LONGEST = Duration.ofDays(366);

    private final Duration delay;

    /**
     * Creates a postponement.
     *
     * @param delay time until the next delivery. A negative delay counts as zero, because a due time may pass while the handler runs
     * @throws IllegalArgumentException if the delay is above 366 days
     */
    public Postponement(Duration delay) {
        super("postponed by " + delay, null, false, false);
        if (delay.compareTo(LONGEST) > 0) {
            throw new IllegalArgumentException("a postponement lasts at most 366 days");
        }
        this.delay = delay.isNegative() ? Duration.ZERO : delay;
    }

    /** The time until the event is due. */
    public Duration delay() {
        return delay;
    }
}
