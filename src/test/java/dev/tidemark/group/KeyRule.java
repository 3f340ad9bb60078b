package dev.tidemark.group;

import dev.tidemark.event.id.Position;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * The promises of {@code order_key}, for the simulations. The pending events come with their states.
 *
 * @param keyOf takes an event's key from its payload
 */
public record KeyRule(Function<Position, Object> keyOf) {
    public static NavigableMap<Position, State> states(PendingPage page) {
        NavigableMap<Position, State> states = new TreeMap<>();
        page.events().forEach(event -> states.put(event.id(), event.state()));
        return states;
    }

    /** The events that forbid a delivery of {@code id}. */
    public List<Position> blockers(Position id, Map<Position, State> pending) {
        Object key = keyOf.apply(id);
        return pending.keySet().stream()
                .filter(other -> !other.equals(id)
                        && (other.isBefore(id) || pending.get(other) == State.HELD)
                        && key.equals(keyOf.apply(other)))
                .toList();
    }

    /** The pending events that a take must get. */
    public List<Position> free(NavigableMap<Position, State> pending, Position position) {
        return pending.headMap(position, true).keySet().stream()
                .filter(id -> pending.get(id) == State.DUE || pending.get(id) == State.WAITING)
                .filter(id -> blockers(id, pending).isEmpty())
                .toList();
    }
}
