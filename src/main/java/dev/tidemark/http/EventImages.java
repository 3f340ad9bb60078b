package dev.tidemark.http;

import dev.tidemark.event.id.Problem;
import dev.tidemark.http.exchange.Exchange;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpHeaders;
import java.util.regex.Pattern;

/**
 * The one way in which stored data may be a part of a page: an event that is an image, in an {@code <img>}. {@link Admission} checks the
 * page before the event is read, and {@link #guard} checks the event's type afterwards. SVG doesn't count, because it can hold scripts.
 */
final class EventImages {
    private static final Pattern ONE_EVENT = Pattern.compile("/v1/streams/[^/]+/events/[^/]+");
    private static final Pattern IMAGE = Pattern.compile("(?i)image/(?!svg)[a-z0-9.-]+\\s*(;[^,]*)?");

    private EventImages() {}

    static boolean readsOneEvent(Exchange exchange) {
        return exchange.onlyReads() && ONE_EVENT.matcher(exchange.target.path()).matches();
    }

    /** True if a browser asks for one event to show it as an image. */
    static boolean isAskedFor(Exchange exchange) {
        return "image".equals(exchange.request.getHeader(Admission.FETCH_DESTINATION)) && readsOneEvent(exchange);
    }

    /**
     * Sets the headers that decide which pages may use a response with an event of this type.
     *
     * @throws Problem if an image is requested, and the event isn't one
     */
    static void guard(Exchange exchange, String type) {
        boolean asked = isAskedFor(exchange);
        boolean isImage = IMAGE.matcher(type).matches();
        if (asked && !isImage) {
            throw new Problem(
                    Problem.Kind.FORBIDDEN,
                    "an event of type '" + Problem.quote(type)
                            + "' can't be an image of a page; allowed is image/*, but not SVG");
        }
        MultiMap headers = exchange.response.headers();
        headers.set("cross-origin-resource-policy", asked ? "cross-origin" : "same-origin");
        if (isImage) {
            headers.add(HttpHeaders.VARY, "Origin, Referer, Sec-Fetch-Dest, Sec-Fetch-Site");
        }
    }
}
