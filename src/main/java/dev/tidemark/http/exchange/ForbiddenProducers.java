package dev.tidemark.http.exchange;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Slows down producers of the Durable Streams protocol that may not write. Their client treats each 403 as a stale epoch: it repeats the request at once, and
 * never shows the reason. Thread-safe.
 */
final class ForbiddenProducers {
    static final long PAUSE_MS = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(ForbiddenProducers.class);
    private static final Set<String> LOGGED = ConcurrentHashMap.newKeySet();
    private static final int LOGGED_MAX = 100;

    private ForbiddenProducers() {}

    /** True if this refusal must wait. Logs each reason once. */
    static boolean mustWait(Exchange exchange, ProblemJson problem) {
        boolean waits = problem.status() == 403
                && exchange.target.isDurable()
                && exchange.request.headers().contains(RequestHeader.PRODUCER_ID)
                && !exchange.response.headers().contains(RequestHeader.PRODUCER_EPOCH);
        if (waits && LOGGED.size() < LOGGED_MAX && LOGGED.add(problem.detail())) {
            LOG.warn("refused a producer, whose client reports a stale epoch: {}", problem.detail());
        }
        return waits;
    }
}
