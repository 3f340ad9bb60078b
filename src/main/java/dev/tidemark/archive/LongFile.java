package dev.tidemark.archive;

import dev.tidemark.event.id.Position;

/**
 * A roll file with the events of several days.
 *
 * @param firstDayMs the start of the day in its name
 * @param last its last event
 */
public record LongFile(long firstDayMs, Position last) {}
