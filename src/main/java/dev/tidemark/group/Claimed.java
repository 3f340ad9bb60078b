package dev.tidemark.group;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import java.util.List;

/**
 * The response to a {@link Claim}.
 *
 * @param events the events that the consumer has got, one slice for each. They are in the order of the request's ids,
 *     or else by id. An id that is listed twice comes twice
 * @param gone the ids of pending events that the stream no longer has, in rising order
 * @param next the first pending event that wasn't checked, where the client's next claim continues;
 *     {@link Position#ZERO} if all were checked
 */
public record Claimed(List<Slice> events, List<Position> gone, Position next) {}
