package dev.tidemark.http.exchange;

import dev.tidemark.edge.RefusalCause;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.Problem.Kind;
import dev.tidemark.http.HttpOptions;
import dev.tidemark.http.json.JsonOut;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.vertx.core.MultiMap;
import io.vertx.core.buffer.Buffer;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An error as clients get it: RFC 9457 over HTTP, an {@code error} message over WebSocket and SSE. Only this class decides which HTTP
 * status and which close code a problem has.
 *
 * @param status HTTP status
 * @param closeCode WebSocket close code; 4000–4499 mean "reconnect with the last cursor", 4500–4999 "don't"
 * @param type URI of the kind of problem
 * @param title the kind in words
 * @param detail what is wrong and what is allowed
 * @param retryable true if the same request can succeed later
 * @param fields further members, for programs
 */
public record ProblemJson(
        int status,
        short closeCode,
        String type,
        String title,
        String detail,
        boolean retryable,
        Map<String, Object> fields) {
    static final String MEDIA_TYPE = "application/problem+json";

    private static final Logger LOG = LoggerFactory.getLogger(ProblemJson.class);
    private static final short BAD_REQUEST_CODE = 4500;
    private static final String TYPE_PREFIX = "urn:tidemark:problem:";

    /** Converts {@code failure}. Anything but a {@link Problem} is a defect, which is logged and not shown to the client. */
    public static ProblemJson of(Throwable failure) {
        if (failure instanceof Problem problem) {
            Kind kind = problem.kind();
            if (problem.getCause() != null && (kind == Kind.INTERNAL || kind == Kind.DAMAGED)) {
                LOG.error("{}: {}", kind, problem.detail(), problem.getCause());
            }
            return new ProblemJson(
                    status(kind),
                    closeCode(kind),
                    TYPE_PREFIX + kind.name().toLowerCase(Locale.ROOT),
                    title(problem),
                    problem.detail(),
                    kind.retryable(),
                    problem.fields());
        }
        LOG.error("a request failed unexpectedly", failure);
        return of(new Problem(Kind.INTERNAL, "the server failed to handle this; its log says why"));
    }

    /** Returns a problem's title. A full disk has the kind {@code OVERLOADED}, on which clients rely, but that kind's title would mislead people. */
    private static String title(Problem problem) {
        boolean isDisk = problem.kind() == Kind.OVERLOADED && RefusalCause.of(problem) == RefusalCause.DISK;
        return isDisk ? "The disk is nearly full" : problem.kind().title();
    }

    public static ProblemJson of(HttpProblem refusal, String detail) {
        return new ProblemJson(
                refusal.status,
                BAD_REQUEST_CODE,
                TYPE_PREFIX + refusal.code,
                refusal.title,
                detail,
                refusal == HttpProblem.REQUEST_TIMEOUT,
                Map.of());
    }

    /** The HTTP status of a kind. */
    static int status(Kind kind) {
        return switch (kind) {
            case BAD_REQUEST, BAD_BODY -> 400;
            case UNAUTHORIZED -> 401;
            case FORBIDDEN, PRODUCER_FENCED -> 403;
            case NOT_FOUND -> 404;
            case METHOD_NOT_ALLOWED -> 405;
            case CONFLICT, FINISHED, NONMONOTONIC, SEQ_GAP, SEQ_EXPIRED, BODY_CHANGED -> 409;
            case EXPIRED, GENERATION_CHANGED -> 410;
            case PRECONDITION_FAILED -> 412;
            case TOO_LARGE -> 413;
            case UNSUPPORTED_TYPE -> 415;
            case POSITION_AHEAD -> 416;
            case TIME_REFUSED -> 422;
            case TOO_MANY_KEYS, TOO_MANY_PRODUCERS, LIMIT_REACHED -> 429;
            case INTERNAL, DAMAGED -> 500;
            case NOT_IMPLEMENTED -> 501;
            case CLOCK, UNAVAILABLE, OVERLOADED -> 503;
        };
    }

    /** The WebSocket close code of a kind. */
    public static short closeCode(Kind kind) {
        return switch (kind) {
            case CLOCK, UNAVAILABLE -> 4000;
            case OVERLOADED, TOO_MANY_KEYS, TOO_MANY_PRODUCERS -> 4001;
            case LIMIT_REACHED -> 4002;
            case UNAUTHORIZED, FORBIDDEN -> 4501;
            case NOT_FOUND -> 4504;
            case EXPIRED, GENERATION_CHANGED -> 4510;
            case FINISHED -> 4511;
            case INTERNAL, DAMAGED -> 1011;
            default -> BAD_REQUEST_CODE;
        };
    }

    /** Builds the refusal of input that Netty couldn't turn into a request, for the {@code cause} that it reported. */
    public static ProblemJson ofInvalid(Throwable cause, int headerBytesMax) {
        if (cause instanceof TooLongHttpLineException) {
            return of(
                    HttpProblem.URL_TOO_LONG,
                    "the request line is longer than " + HttpOptions.REQUEST_LINE_BYTES_MAX + " bytes");
        }
        if (cause instanceof TooLongHttpHeaderException) {
            return of(
                    HttpProblem.HEADERS_TOO_LARGE,
                    "the headers are larger than " + headerBytesMax + " bytes (http.header_bytes)");
        }
        if (cause instanceof UnsupportedOperationException other) {
            return of(
                    HttpProblem.HTTP_VERSION,
                    other.getMessage() + " isn't spoken here; allowed are HTTP/1.1 and HTTP/1.0");
        }
        return of(HttpProblem.MALFORMED, "this isn't a request of HTTP/1.1");
    }

    /** Writes the headers that go with the problem, but not the content type. */
    void writeHeaders(MultiMap headers) {
        if (status == 401) {
            headers.set("www-authenticate", "Bearer realm=\"tidemark\"");
        } else if (status == 503) {
            headers.set("retry-after", "1");
        } else if (status == 429) {
            headers.set("retry-after", String.valueOf(fields.getOrDefault("retry_after", 60)));
        }
        Object expectedSeq = fields.get("expected_seq");
        if (expectedSeq != null) {
            headers.set("Producer-Expected-Seq", expectedSeq.toString());
        }
    }

    /** The body of an HTTP response. */
    Buffer body() {
        return object().ascii("\n").buffer();
    }

    /** The problem as a JSON object. */
    public JsonOut object() {
        return json("{\"type\":").ascii("}");
    }

    /**
     * The {@code error} message of WebSocket and SSE. The problem's type is in the field {@code problem}, because {@code type} is the message's own.
     *
     * @param cursor position to resume from; null if nothing can be resumed
     */
    public JsonOut message(@Nullable Cursor cursor) {
        JsonOut json = json("{\"type\":\"error\",\"problem\":");
        return json.ascii(cursor == null ? "}" : ",\"cursor\":\"" + cursor + "\"}");
    }

    private JsonOut json(String start) {
        JsonOut json = new JsonOut(256).ascii(start).string(type);
        json.ascii(",\"title\":").string(title);
        json.ascii(",\"status\":").number(status);
        json.ascii(",\"detail\":").string(detail);
        json.ascii(",\"retryable\":").bool(retryable);
        fields.forEach((name, value) -> json.ascii(",").string(name).ascii(":").value(value));
        return json;
    }
}
