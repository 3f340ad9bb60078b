package dev.tidemark.client;

import java.net.URI;
import java.util.List;

/**
 * The routes of one server on which Tidemark has responded. Another program's response there is an outage, and not a wrong URL. Each route counts alone, because a
 * proxy may lack a newer one for good. Thread-safe.
 */
final class KnownRoutes {
    private static final List<String> ROUTES = List.of("streams", "events", "tails", "subscribe");

    /** The place in a path where the route's name begins. */
    private final int at;

    private volatile int bits;

    KnownRoutes(URI base) {
        at = base.getRawPath().length() + "/v1/".length();
    }

    boolean has(URI request) {
        return (bits & bitOf(request)) != 0;
    }

    synchronized void add(URI request) {
        bits |= bitOf(request);
    }

    private int bitOf(URI request) {
        int route = 0;
        while (route < ROUTES.size() && !request.getRawPath().startsWith(ROUTES.get(route), at)) {
            route++;
        }
        return 1 << route;
    }
}
