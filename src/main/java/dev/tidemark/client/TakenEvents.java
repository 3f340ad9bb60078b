package dev.tidemark.client;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The events of one take, until the server knows their outcome. Shared by the two threads of a {@link WorkerLoop}. */
final class TakenEvents {
    /** The events without an outcome, in their order. The handler may be at work on the first one. */
    private final Map<String, Event> open = new LinkedHashMap<>();

    private final Set<String> handled = new LinkedHashSet<>();

    TakenEvents(List<Event> events) {
        events.forEach(event -> open.put(event.id(), event));
    }

    /** The next event to work on; null if there is none. */
    synchronized @Nullable Event next() {
        return open.isEmpty() ? null : open.values().iterator().next();
    }

    synchronized void succeeded(Event event) {
        open.remove(event.id());
        handled.add(event.id());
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
