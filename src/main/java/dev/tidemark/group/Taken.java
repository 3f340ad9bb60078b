package dev.tidemark.group;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import java.util.List;

/**
 * The response to a {@link Take}.
 *
 * @param events first the pending events that were due, in id order, and then the new ones
 * @param deliveries one number for each event, in the same order, and not one for each slice: how often it has been
 *     delivered, this time included
 * @param gaps the missing events that the group has passed with this take
 * @param more true if the next take may find something at once, although this one has no events: it had {@code max} 0,
 *     or a filter hasn't reached the stream's end yet
 * @param finished true if the group has passed the stream's finish, and nothing is pending. Such a take doesn't wait
 */
public record Taken(
        Generation generation,
        List<Slice> events,
        List<Integer> deliveries,
        List<Gap> gaps,
        boolean more,
        boolean finished) {}
