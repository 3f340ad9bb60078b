package dev.tidemark.fold;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.stream.LiveStream;

/** The bounds that retention sets for a live log. Retention only decides; the fold trims, and never above W. */
@FunctionalInterface
public interface TrimBounds {
    /** The part of a live log that retention wants to keep at a given time. */
    Bounds of(StreamSettings settings, long nowMs);

    /** The payload bytes of archived events from which a stream's next fold trims them all, whatever its limits allow. No cycle is due for that alone. */
    default long archivedBytesMax(LiveStream stream) {
        return Long.MAX_VALUE;
    }

    /**
     * The limits for one trim. Each is a maximum, so the one that keeps the fewest events decides.
     *
     * @param keepEvents number of newest events to keep; {@link Long#MAX_VALUE} for no bound
     * @param keepBytes payload bytes of newest events to keep; {@link Long#MAX_VALUE} for no bound
     * @param keepFrom position below which entries should go; {@link Position#ZERO} for no bound
     */
    record Bounds(long keepEvents, long keepBytes, Position keepFrom) {
        /** The divisor for {@link #slackEvents}: with 6,400 events to keep, the slack is 100. */
        private static final int STEPS = 64;

        /** Number of events by which a live log may be too long, where an exact trim would cost much more. */
        public long slackEvents() {
            return keepEvents / STEPS;
        }
    }
}
