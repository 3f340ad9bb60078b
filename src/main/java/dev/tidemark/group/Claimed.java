package dev.tidemark.group;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import java.util.List;

/**
 * The response to a {@link Claim}.
 *
 * @param events one slice for each event, in the order of the request's ids, or else by id. An id that is listed twice
 *     comes twice
 * @param gone pending events that the stream no longer has, by id
 * @param next the first pending event that wasn't checked; zero if there is none
 */
public record Claimed(List<Slice> events, List<Position> gone, Position next) {}
