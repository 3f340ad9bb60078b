package dev.tidemark.stream;

import dev.tidemark.event.id.Position;

/**
 * A loss that a start found in a stripe: events that were acknowledged, and are neither archived nor in the live log. No later event gets a
 * position within the loss. The fold finds such a loss, too, if files of the archive go away while the server runs.
 *
 * @param from position below all lost events
 * @param through position at or above all lost events
 * @param lastOrdinal no lost event has a higher ordinal
 * @param newest position at or above all events up to that ordinal, lost or not
 * @param archived W at the start. A loss that the archive had up to there is an older one
 */
public record StartLoss(Position from, Position through, long lastOrdinal, Position newest, Position archived) {
    /** A loss that may be the same as any that the archive knows. */
    public StartLoss(Position from, Position through, long lastOrdinal, Position newest) {
        this(from, through, lastOrdinal, newest, Position.ZERO);
    }

    /** The losses of two stripes as one loss of their stream. */
    public StartLoss and(StartLoss other) {
        return new StartLoss(
                Position.min(from, other.from),
                Position.max(through, other.through),
                Math.max(lastOrdinal, other.lastOrdinal),
                Position.max(newest, other.newest),
                Position.min(archived, other.archived));
    }
}
