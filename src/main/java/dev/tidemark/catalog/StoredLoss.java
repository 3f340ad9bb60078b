package dev.tidemark.catalog;

import dev.tidemark.event.id.Position;

/**
 * A gap in a stripe, as the opening that found it has announced it. The archive gets a gap only with the next event, so later openings take
 * both ends from here.
 *
 * @param from position below all lost events
 * @param through position at or above all lost events up to the ordinal
 * @param ordinal the highest missing one
 * @param isPassedOver true if that ordinal was left free, for an unknown number of events at the stripe's end
 */
public record StoredLoss(int stripe, Position from, Position through, long ordinal, boolean isPassedOver) {}
