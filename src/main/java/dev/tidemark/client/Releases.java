package dev.tidemark.client;

import java.time.Duration;
import java.util.ArrayList;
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
     * Releases, rejects or postpones an event for which the handler has thrown.
     *
     * @param settings the group's settings
     * @param atOnce true to make the event due without a delay
     * @return true if the event has become a dead letter
     */
    boolean failed(Event event, Throwable why, Map<String, String> settings, boolean atOnce) {
        List<String> id = List.of(event.id());
        if (why instanceof Rejection rejection) {
            return group.reject(consumer, id, rejection.reason()).count() > 0;
        }
        if (why instanceof Postponement postponement) {
            var unused = group.postpone(consumer, id, postponement.delay());
            return false;
        }
        Map<String, Object> fields = new HashMap<>(Map.of("consumer", consumer, "ids", id, "reason", Reasons.of(why)));
        if (atOnce) {
            fields.put("delay", "0ms");
        }
        if ("true".equals(settings.get("ordered"))) {
            fields.put("rest_untried", true);
        }
        return group.release(fields).number("dead", 0) > 0;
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
