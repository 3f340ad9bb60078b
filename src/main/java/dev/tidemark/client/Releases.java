package dev.tidemark.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Releases a worker's events to its group, with one try. Thread-safe. */
final class Releases {
    /** Time limit for leaving the group, so that a hanging server doesn't hold up a worker's stop for long. */
    private static final Duration LEAVE_WITHIN = Duration.ofSeconds(5);

    private final Group group;
    private final String consumer;

    Releases(Group group, String consumer) {
        this.group = group;
        this.consumer = consumer;
    }

    /**
     * Releases, rejects or postpones events for which the handler has thrown.
     *
     * @param settings the group's settings
     * @param atOnce true to make the events due without a delay
     * @return the events that have become dead letters
     */
    List<Event> failed(List<Event> events, Throwable why, Map<String, String> settings, boolean atOnce) {
        List<String> ids = events.stream().map(Event::id).toList();
        if (why instanceof Rejection rejection) {
            Group.Settled rejected = group.reject(consumer, ids, rejection.reason());
            return events.stream()
                    .filter(event -> !rejected.ignored().contains(event.id()))
                    .toList();
        }
        if (why instanceof Postponement postponement) {
            var unused = group.postpone(consumer, ids, postponement.delay());
            return List.of();
        }
        Map<String, Object> fields = new HashMap<>(Map.of("consumer", consumer, "ids", ids, "reason", Reasons.of(why)));
        if (atOnce) {
            fields.put("delay", "0ms");
        }
        if ("true".equals(settings.get("ordered"))) {
            fields.put("rest_untried", true);
        }
        // The response has only their number. The events with the most deliveries die first.
        return events.stream()
                .sorted(Comparator.comparingLong(Event::deliveries).reversed())
                .limit(group.release(fields).number("dead", 0))
                .toList();
    }

    /** Releases events that no handler has received. */
    void untried(List<String> ids) {
        if (!ids.isEmpty()) {
            var unused = group.releaseUntried(consumer, ids);
        }
    }

    private void counted(List<String> ids) {
        if (!ids.isEmpty()) {
            var unused = group.release(consumer, ids, Duration.ZERO);
        }
    }

    /**
     * Releases all events that the server lists as held by the consumer.
     *
     * @param mayBeTried true for the events of an earlier run, one of which may have crashed that run
     */
    void allHeld(boolean mayBeTried) {
        List<String> held = new ArrayList<>();
        String after = null;
        do {
            Group.Page page = group.pending(consumer, after);
            page.events().stream().filter(event -> event.state().equals("held")).forEach(event -> held.add(event.id()));
            after = page.next();
        } while (after != null);
        for (int from = 0; from < held.size(); from += Consume.EVENTS_MAX) {
            List<String> ids = held.subList(from, Math.min(held.size(), from + Consume.EVENTS_MAX));
            if (mayBeTried) {
                counted(ids);
            } else {
                untried(ids);
            }
        }
    }

    /** Leaves the group. Returns false if the server has refused that. */
    boolean leave(boolean forget) {
        try {
            group.tryingOnce(LEAVE_WITHIN).leave(consumer, forget);
            return true;
        } catch (TidemarkException e) {
            if (e.status() == 0) {
                throw e;
            }
            return false;
        }
    }
}
