package dev.tidemark.read;

import dev.tidemark.event.id.Position;

/**
 * A range of a stream between two positions. Neither position needs to be the id of an event.
 *
 * @param after exclusive; {@link Position#ZERO} to begin at the earliest event, without a gap for events that retention
 *     has already removed
 * @param through inclusive; {@link Position#MAX} for the tail
 * @param limit the maximum number of events wanted; {@link Long#MAX_VALUE} for no limit
 * @param descending true for newest first
 */
public record PositionRange(Position after, Position through, long limit, boolean descending) {}
