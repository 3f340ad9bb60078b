package dev.tidemark.http.exchange;

import dev.tidemark.http.json.JsonOut;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;

/**
 * Refuses a request for an event stream for now. The response is an event stream with status 200, which has the error and
 * a time to retry. An {@code EventSource} gives up for good after any other status. A cut connection is no way out,
 * because a proxy turns that into 502, and takes the server for dead.
 */
public final class EventStreamRetry {
    private static final long RETRY_MS = 2_000;

    /** Begins an event stream. A time to retry holds until the next one, so this undoes that of an earlier refusal. */
    public static final String USUAL = "retry: " + RETRY_MS + "\n\n";

    private EventStreamRetry() {}

    /** True if a request that would get this problem must get {@link #respond} instead. */
    static boolean applies(Exchange exchange, ProblemJson problem) {
        HttpServerRequest request = exchange.request;
        // A client's own limit isn't a fault of the server, so programs keep its status. The clients of Durable Streams
        // ignore both the error and the time to retry, so they keep each status.
        boolean passes = isFromEventSource(request)
                ? problem.status() == 503 || problem.status() == 429
                : problem.status() == 503 && !exchange.target.isDurable();
        return passes
                && request.method().equals(HttpMethod.GET)
                && Accept.of(request.getHeader(HttpHeaders.ACCEPT)) == Accept.EVENT_STREAM
                && (exchange.target.isBelowStream("/events") || asksForDurableEvents(exchange.target));
    }

    /** Browsers send this header with each request of an {@code EventSource}. */
    public static boolean isFromEventSource(HttpServerRequest request) {
        return "no-cache".equals(request.getHeader(HttpHeaders.CACHE_CONTROL));
    }

    private static boolean asksForDurableEvents(RequestTarget target) {
        return target.isDurable() && ("&" + target.query() + "&").contains("&live=sse&");
    }

    static void respond(Exchange exchange, ProblemJson problem) {
        Object retryMs = problem.fields().get("retry_after_ms");
        if (retryMs == null) {
            retryMs = problem.fields().get("retry_after") instanceof Number seconds
                    ? 1_000 * seconds.longValue()
                    : RETRY_MS;
        }
        JsonOut message = problem.message(null);
        JsonOut out = new JsonOut(message.length() + 64).ascii(USUAL + "event: error\ndata: ");
        out.rawOnOneLine(message.array(), 0, message.length()).ascii("\nretry: " + retryMs + "\n\n");
        if (exchange.begin(Accept.EVENT_STREAM, -1)) {
            exchange.response.end(out.buffer());
        }
    }
}
