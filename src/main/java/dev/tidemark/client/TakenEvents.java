package dev.tidemark.client;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The events of one take, until the server knows their outcome. Shared by the two threads of a {@link WorkerLoop}. */
final class TakenEvents {
    /** The events without an outcome, in their order. The handler may be at work on the first one. */
    private final Map<String, Event> open = new LinkedHashMap<>();

    private final Set<String> handled = new LinkedHashSet<>();

    TakenEvents(List<Event> events) {
        events.forEach(event -> open.put(event.id(), event));
    }

    /** The next events to work on, at most so many. */
    synchronized List<Event> next(int most) {
        return open.values().stream().limit(most).toList();
    }

    synchronized void succeeded(List<Event> events) {
        for (Event event : events) {
            open.remove(event.id());
            handled.add(event.id());
        }
    }

    /** Removes events that the worker doesn't hold any more. */
    synchronized void drop(Collection<String> ids) {
        ids.forEach(open::remove);
    }

    synchronized void acknowledged(List<String> ids) {
        ids.forEach(handled::remove);
    }

    synchronized List<String> open() {
        return List.copyOf(open.keySet());
    }

    /** Ids of the events that are done, and not known to be acknowledged. */
    synchronized List<String> handled() {
        return List.copyOf(handled);
    }
}
