package dev.tidemark.read;

import org.jspecify.annotations.Nullable;

/**
 * A request for a subscription: its starting point, and its treatment of gaps and of a slow subscriber.
 *
 * @param after cursor or event id as sent, or {@code earliest} or {@code latest}; null with {@code tail}
 * @param tail number of newest events to begin with; -1 if the client didn't ask for that
 * @param view the events to see
 * @param closeOnGap true to close at a gap instead of going on after it
 * @param slow the treatment of a subscriber that can't keep up
 */
public record SubscribeRequest(@Nullable String after, int tail, View view, boolean closeOnGap, Slow slow) {
    /** The treatment of a subscriber that can't keep up. */
    public enum Slow {
        /** Serve the subscriber from storage at its own pace. */
        ARCHIVE,
        /** Jump to the tail, and report the skipped events as a gap. */
        SKIP,
        /** Close the subscription with a cursor. */
        CLOSE
    }
}
