package dev.tidemark.livelog;

import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import java.util.List;

/**
 * Entries of one range call, in the order that was asked for.
 *
 * @param events the keeper's own entries
 * @param foreign number of entries that were skipped because they aren't the keeper's (no ordinal, or not readable as an event)
 * @param last entry id of the last entry examined, foreign ones included; the next page continues there. The start of the range if there was none
 * @param full true if the page ended because it has enough entries or bytes, so that there may be more
 */
public record LiveLogPage(List<Event> events, int foreign, Position last, boolean full) {}
