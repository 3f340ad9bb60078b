package dev.tidemark.http.exchange;

import dev.tidemark.event.ExpectedEnd;
import dev.tidemark.event.id.Problem;
import dev.tidemark.ingest.ProducerHeaders;
import io.netty.util.AsciiString;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpHeaders;
import org.jspecify.annotations.Nullable;

/** The names of the headers that appends and tails read. Each name caches its hash, so that looking up an absent header costs next to nothing. */
public final class RequestHeader {
    public static final CharSequence HOST = named("Host");
    public static final CharSequence ORIGIN = named("Origin");
    public static final CharSequence CONTENT_TYPE = named("Content-Type");
    public static final CharSequence EVENT_TIME = named("Event-Time");
    public static final CharSequence PRODUCER_ID = named(ProducerHeaders.ID);
    public static final CharSequence PRODUCER_EPOCH = named(ProducerHeaders.EPOCH);
    public static final CharSequence PRODUCER_SEQ = named(ProducerHeaders.SEQ);
    public static final CharSequence IDEMPOTENCY_KEY = named(ProducerHeaders.KEY);
    public static final CharSequence IF_MATCH = named(ExpectedEnd.IF_MATCH);
    public static final CharSequence IF_NONE_MATCH = named(ExpectedEnd.IF_NONE_MATCH);
    static final CharSequence AUTHORIZATION = named("Authorization");
    static final CharSequence WEBSOCKET_PROTOCOL = named("Sec-WebSocket-Protocol");

    private RequestHeader() {}

    /** @param name spelled as errors show it */
    private static CharSequence named(String name) {
        return HttpHeaders.createOptimized(name);
    }

    /**
     * The value of a header; null if the header is absent.
     *
     * @throws Problem bad request, if the header is given more than once
     */
    static @Nullable String only(MultiMap headers, CharSequence name) {
        if (!headers.contains(name)) {
            return null;
        }
        int count = count(headers, name);
        if (count > 1) {
            throw Problem.badRequest("header " + name + " is given " + count + " times; allowed is once");
        }
        return headers.get(name);
    }

    private static int count(MultiMap headers, CharSequence name) {
        if (!(headers instanceof io.netty.handler.codec.http.HttpHeaders raw)) {
            return headers.getAll(name).size();
        }
        int count = 0;
        for (var all = raw.iteratorCharSequence(); all.hasNext(); ) {
            count += AsciiString.contentEqualsIgnoreCase(all.next().getKey(), name) ? 1 : 0;
        }
        return count;
    }

    /** The values of a header that may be repeated, with commas between them; null if the header is absent. */
    public static @Nullable String joined(MultiMap headers, CharSequence name) {
        return headers.contains(name) ? String.join(", ", headers.getAll(name)) : null;
    }
}
