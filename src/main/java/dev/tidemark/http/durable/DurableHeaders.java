package dev.tidemark.http.durable;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.WriterOrder;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.Units;
import dev.tidemark.event.time.TimeText;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.ingest.DurableWrites;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpHeaders;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The headers of the Durable Streams protocol: their names, and the forms of their values. */
public final class DurableHeaders {
    /** The headers that pages of an allowed origin may send, besides those of the other routes. */
    public static final String ALLOWED = "Stream-Seq, Stream-TTL, Stream-Expires-At, Stream-Closed";

    /** The headers that pages of an allowed origin may read. */
    public static final String EXPOSED =
            "Stream-Next-Offset, Stream-Cursor, Stream-Up-To-Date, Stream-Closed, Stream-TTL,"
                    + " Stream-Expires-At, Stream-SSE-Data-Encoding, Producer-Epoch, Producer-Seq, Producer-Expected-Seq,"
                    + " Producer-Received-Seq, Tidemark-Resume-Offset, ETag, Location, Retry-After";

    /** The header with which a browser resumes an event stream. */
    public static final String LAST_EVENT_ID = "Last-Event-ID";

    static final CharSequence NEXT_OFFSET = HttpHeaders.createOptimized("Stream-Next-Offset");
    static final CharSequence CURSOR = HttpHeaders.createOptimized("Stream-Cursor");
    static final CharSequence UP_TO_DATE = HttpHeaders.createOptimized("Stream-Up-To-Date");
    static final CharSequence CLOSED = HttpHeaders.createOptimized("Stream-Closed");
    static final CharSequence SEQ = HttpHeaders.createOptimized("Stream-Seq");
    static final CharSequence RESOURCE_POLICY = HttpHeaders.createOptimized("Cross-Origin-Resource-Policy");
    static final String RESUME_OFFSET = "Tidemark-Resume-Offset";
    static final String TTL = "Stream-TTL";
    static final String EXPIRES_AT = "Stream-Expires-At";

    private static final Pattern MARKUP = Pattern.compile("text/(html|xsl)|.*[/+]xml|multipart/.*");
    private static final Pattern SECONDS = Pattern.compile("0|[1-9]\\d{0,9}");

    private DurableHeaders() {}

    /** Sets {@code Location} to the request's own URL, for a stream that the request has created. */
    public static void location(Exchange exchange) {
        String host = exchange.request.getHeader(HttpHeaders.HOST);
        boolean tls = exchange.request.isSSL() || "https".equals(exchange.request.getHeader("X-Forwarded-Proto"));
        String origin = host == null ? "" : (tls ? "https://" : "http://") + host;
        exchange.response.headers().set(HttpHeaders.LOCATION, origin + exchange.target.path());
    }

    /** Keeps browsers from showing a writer's markup as a page of this server, and returns the content type for the data. */
    static String present(Exchange exchange, String type) {
        // Browsers use the last type of a list.
        if (MARKUP.matcher(ContentType.base(type)).matches() || type.contains(",")) {
            exchange.response.headers().set(HttpHeaders.CONTENT_DISPOSITION, "attachment");
        }
        if (!ContentType.isText(type) || !ContentType.withoutCharset(type).equals(type)) {
            return type;
        }
        // Browsers send Sec-Fetch-Dest only over HTTPS and to localhost.
        MultiMap asked = exchange.request.headers();
        boolean isOpened =
                "document".equals(asked.get("Sec-Fetch-Dest")) || asked.contains("Upgrade-Insecure-Requests");
        return isOpened ? type + "; charset=utf-8" : type;
    }

    static boolean closes(Exchange exchange) {
        return "true".equalsIgnoreCase(exchange.onlyHeader(CLOSED));
    }

    /** @throws Problem bad request, naming the header that is wrong */
    static DurableWrites.Lifetime lifetime(@Nullable String ttl, @Nullable String expiresAt) {
        if (ttl != null && expiresAt != null) {
            throw Problem.badParameter(TTL, "headers " + TTL + " and " + EXPIRES_AT + " don't go together");
        }
        return new DurableWrites.Lifetime(
                ttl == null ? Units.NONE : ttlMs(ttl), expiresAt == null ? Units.NONE : timeMs(expiresAt));
    }

    private static long ttlMs(String ttl) {
        long secondsMax = Setting.CENTURY_MS / 1_000;
        if (!SECONDS.matcher(ttl).matches() || Long.parseLong(ttl) > secondsMax) {
            throw Problem.badParameter(
                    TTL,
                    "header " + TTL + " is '" + Problem.quote(ttl) + "'; allowed are 0 to " + secondsMax
                            + " seconds, in digits without a sign or leading zeros");
        }
        return 1_000 * Math.max(1, Long.parseLong(ttl));
    }

    private static long timeMs(String expiresAt) {
        try {
            return TimeText.parse(OffsetDateTime.parse(expiresAt).toInstant().toString());
        } catch (DateTimeParseException | Problem wrong) {
            throw Problem.badParameter(
                            EXPIRES_AT,
                            "header " + EXPIRES_AT + " is '" + Problem.quote(expiresAt)
                                    + "'; allowed is RFC 3339, such as 2030-01-31T12:00:00Z")
                    .causedBy(wrong);
        }
    }

    /** Writes the headers that {@link #lifetime} reads. */
    static void write(DurableWrites.Lifetime lifetime, MultiMap to) {
        if (lifetime.unusedMs() != Units.NONE) {
            to.set(TTL, Long.toString(lifetime.unusedMs() / 1_000));
        }
        if (lifetime.atMs() != Units.NONE) {
            to.set(EXPIRES_AT, Instant.ofEpochMilli(lifetime.atMs()).toString());
        }
    }

    /** @throws Problem bad request, if the header is empty or too long */
    static @Nullable String sequence(Exchange exchange) {
        String sequence = exchange.onlyHeader(SEQ);
        if (sequence != null && (sequence.isEmpty() || sequence.length() > WriterOrder.SEQUENCE_BYTES_MAX)) {
            throw Problem.badParameter(
                    SEQ.toString(),
                    "header " + SEQ + " has " + sequence.length() + " bytes; allowed are 1 to "
                            + WriterOrder.SEQUENCE_BYTES_MAX);
        }
        return sequence;
    }
}
