package dev.tidemark.http;

import dev.tidemark.event.id.Problem;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.RequestTarget;
import io.vertx.core.http.HttpHeaders;

/**
 * Detects that a proxy has rewritten a stream's name. A proxy that decodes {@code %2F} turns the stream {@code orders/audit} into the audit of {@code orders},
 * and {@code a/../b} into the stream {@code b}. The path alone doesn't show that, so clients repeat a name with a slash in a header.
 */
final class StreamNameCheck {
    static final CharSequence HEADER = HttpHeaders.createOptimized("Tidemark-Stream");

    private StreamNameCheck() {}

    /**
     * Compares the header with the path.
     *
     * @throws Problem bad request, if they name different streams. A 404 would be mistaken for "no such stream"
     */
    static void check(Exchange exchange) {
        String header = exchange.request.getHeader(HEADER);
        if (header == null) {
            return;
        }
        String meant = RequestTarget.decode(header, HEADER.toString(), false);
        String path = exchange.target.path();
        String[] parts = path.split("/", 5);
        if (!path.startsWith("/v1/streams/")
                || !RequestTarget.decode(parts[3], "stream", false).equals(meant)) {
            throw Problem.badRequest("the request is meant for stream '" + Problem.quote(meant) + "' (header " + HEADER
                    + "), but arrived at " + Problem.quote(path)
                    + "; a proxy must pass the path on as it is, without decoding %2F");
        }
    }
}
