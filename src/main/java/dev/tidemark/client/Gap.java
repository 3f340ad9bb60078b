package dev.tidemark.client;

import dev.tidemark.client.wire.JsonFields;
import org.jspecify.annotations.Nullable;

/**
 * A report of missing events, which the server can't deliver.
 *
 * @param from id of the first missing position; null if unknown
 * @param to id of the last missing position; null if unknown
 * @param reason {@code expired} (pruned), {@code lost}, {@code skipped} (the subscriber was too slow and had chosen {@link Follow.Slow#SKIP}), {@code damaged}
 *     or {@code reset}
 * @param earliest id of the oldest event that still exists; null if the server doesn't name it
 * @param events number of missing events; 0 if the server doesn't know it exactly
 * @param member the member of a spread stream whose events are missing; {@link #NO_MEMBER} if the gap isn't that of one member
 */
public record Gap(
        @Nullable String from,
        @Nullable String to,
        String reason,
        @Nullable String earliest,
        long events,
        int member) {
    /** The {@link #member} of a gap in the whole stream. */
    public static final int NO_MEMBER = -1;

    static Gap of(JsonFields fields) {
        return new Gap(
                fields.text("from"),
                fields.text("to"),
                fields.text("reason", "unknown"),
                fields.text("earliest"),
                fields.number("events", 0),
                (int) fields.number("member", NO_MEMBER));
    }

    TidemarkException refusedByDefault() {
        return TidemarkException.of(
                TidemarkException.GAP,
                "events are missing from " + from + " to " + to + " (" + reason + "); take gaps to go on behind them",
                false,
                null);
    }
}
