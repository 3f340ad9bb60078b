package dev.tidemark.catalog;

import dev.tidemark.event.id.Position;

/**
 * A loss in a stripe, with the ends that were first reported. The archive gets a gap only with the next event, so later openings read both ends from here.
 *
 * @param from position below all lost events
 * @param through position at or above all lost events up to the ordinal
 * @param ordinal the highest missing one
 * @param isPassedOver true if that ordinal was left free, for an unknown number of events at the stripe's end
 */
public record StoredLoss(int stripe, Position from, Position through, long ordinal, boolean isPassedOver) {}
