package dev.tidemark.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Releases a worker's events to its group, with one try. An older server that knows neither reasons nor untried events gets a plain release, which counts as a
 * delivery. Thread-safe.
 */
final class Releases {
    /** Time limit for leaving the group, so that a hanging server doesn't hold up a worker's stop for long. */
    private static final Duration LEAVE_WITHIN = Duration.ofSeconds(5);

    private static final Duration DELAY_MAX = Duration.ofDays(7);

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
        Map<String, Object> plain = new HashMap<>(Map.of("consumer", consumer, "ids", id));
        if (why instanceof Postponement postponement) {
            if (postpone(id, postponement.delay())) {
                return false;
            }
            plain.put("delay", Math.min(postponement.delay().toMillis(), DELAY_MAX.toMillis()) + "ms");
        } else if (atOnce) {
            plain.put("delay", "0ms");
        }
        Map<String, Object> full = new HashMap<>(plain);
        full.put("reason", Reasons.of(why));
        if ("true".equals(settings.get("ordered"))) {
            full.put("rest_untried", true);
        }
        try {
            return group.release(full).number("dead", 0) > 0;
        } catch (TidemarkException e) {
            if (!e.refuses("reason", "rest_untried")) {
                throw e;
            }
            return group.release(plain).number("count", 0) > 0
                    && Long.toString(event.deliveries()).equals(settings.get("max_deliveries"));
        }
    }

    /** Postpones events. Returns false if the server, or a node of its cluster, is too old for that. */
    private boolean postpone(List<String> ids, Duration delay) {
        try {
            var unused = group.postpone(consumer, ids, delay);
            return true;
        } catch (TidemarkException e) {
            if (e.status() != 409 && !(e.status() == 404 && e.detail().contains("a group has take"))) {
                throw e;
            }
            System.getLogger(Worker.class.getName())
                    .log(
                            System.Logger.Level.WARNING,
                            "this older server can't postpone, so " + ids.get(0)
                                    + " is released for at most 7 days, and its delivery counts");
            return false;
        }
    }

    /** Releases events that no handler has received. */
    void untried(List<String> ids) {
        try {
            if (!ids.isEmpty()) {
                var unused = group.releaseUntried(consumer, ids);
            }
        } catch (TidemarkException e) {
            if (!e.refuses("untried")) {
                throw e;
            }
            System.getLogger(Worker.class.getName())
                    .log(
                            System.Logger.Level.WARNING,
                            "this older server counts a delivery for " + ids.size() + " untried events");
            counted(ids);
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
