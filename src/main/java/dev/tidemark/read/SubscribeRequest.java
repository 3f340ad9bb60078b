package dev.tidemark.read;

import org.jspecify.annotations.Nullable;

/**
 * A request for a subscription: its starting point, and its treatment of gaps and of a slow subscriber. The starting
 * point is {@code tail} if that is 0 or more, and otherwise {@code after}.
 *
 * @param after the client's text for the position after which to begin: a cursor or an event id. {@code earliest}
 *     begins with the oldest event. {@code latest} and null begin after the newest one
 * @param tail the number of the stream's newest events to deliver before new ones; -1 to begin at {@code after}
 * @param view says if the subscriber gets only final events, or provisional ones too
 * @param closeOnGap true to close the subscription where events are missing; false to report the gap, and continue
 *     after it
 * @param slow the treatment of a subscriber that can't keep up
 */
public record SubscribeRequest(@Nullable String after, int tail, View view, boolean closeOnGap, Slow slow) {
    /** A subscription that reports gaps, and continues after them. */
    public static SubscribeRequest startingAfter(@Nullable String after, View view, Slow slow) {
        return new SubscribeRequest(after, -1, view, false, slow);
    }

    /** The same subscription with another start. */
    public SubscribeRequest resumedAfter(@Nullable String start) {
        return new SubscribeRequest(start, -1, view, closeOnGap, slow);
    }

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
