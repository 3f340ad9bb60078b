package dev.tidemark.search;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import java.util.HashMap;
import java.util.Map;

/**
 * The provisional matches that a tail has seen and left out. A subscription can't begin above the frontier, so it meets
 * them again, among events with such ids that have arrived since. Each stripe's events arrive in the order of their
 * entry ids, so one id for each stripe distinguishes the two kinds.
 */
public final class OlderMatches {
    private final Map<Integer, Position> arrivedThrough = new HashMap<>();
    private Position highest = Position.ZERO;

    /** Records a match that is left out. All matches that stay in the tail have higher ids. */
    void add(Chunk chunk, int i) {
        highest = Position.max(highest, chunk.position(i));
        arrivedThrough.merge(stripe(chunk, i), chunk.entry(i), Position::max);
    }

    boolean has(Chunk chunk, int i) {
        return !chunk.position(i).isAfter(highest)
                && !chunk.entry(i).isAfter(arrivedThrough.getOrDefault(stripe(chunk, i), Position.ZERO));
    }

    /** The stripe that an event's id names, which is the member in a spread stream. */
    private static int stripe(Chunk chunk, int i) {
        return chunk.generation().isAdopted()
                ? 0
                : EventId.of(chunk.position(i)).node();
    }
}
