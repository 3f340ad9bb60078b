package dev.tidemark.http;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.chunk.ByteScan;
import dev.tidemark.event.id.Problem;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.read.ManyStreamPorts;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The body of a request that names many streams: one JSON object. */
public final class StreamsBody {
    private static final int BYTES_MAX = 2 << 20;
    /** Largest body that is parsed on the event loop. */
    private static final int SMALL_BYTES_MAX = 8 << 10;
    /** Heap of parsed JSON, as a multiple of its text. */
    private static final long PARSED_FACTOR = 24;

    private StreamsBody() {}

    /**
     * Collects and parses the body, and passes its fields to {@code then}.
     *
     * @param allowed the names of the known fields
     */
    public static void collect(Exchange exchange, List<String> allowed, Consumer<Map<String, @Nullable Object>> then) {
        String type = exchange.onlyHeader("Content-Type");
        if ((type != null && !ContentType.isJson(type))
                || exchange.request.headers().contains("Content-Encoding")) {
            throw new Problem(
                    Problem.Kind.UNSUPPORTED_TYPE,
                    "the list of streams is sent as application/json, without Content-Encoding");
        }
        Context context = Objects.requireNonNull(Vertx.currentContext());
        exchange.body.collect("body", BYTES_MAX, (body, share) -> {
            Future<Map<String, @Nullable Object>> parsed = body.length() <= SMALL_BYTES_MAX
                    ? Future.succeededFuture(body).map(StreamsBody::parse)
                    : exchange.peer.backPressure.withRoom(
                            PARSED_FACTOR * body.length(),
                            false,
                            () -> context.executeBlocking(() -> parse(body), false));
            exchange.on(parsed.andThen(ended -> exchange.body.release()), fields -> {
                allow(fields, allowed);
                then.accept(fields);
            });
        });
    }

    private static Map<String, @Nullable Object> parse(Buffer body) {
        if (!ByteScan.isUtf8(body.getBytes(), 0, body.length())) {
            throw new Problem(Problem.Kind.BAD_BODY, "the body isn't valid UTF-8");
        }
        try {
            return new JsonObject(body).getMap();
        } catch (DecodeException | ClassCastException e) {
            throw new Problem(Problem.Kind.BAD_BODY, "the body must be one JSON object, with the list 'streams'")
                    .causedBy(e);
        }
    }

    /** Refuses any field that isn't in {@code allowed}. */
    public static void allow(Map<?, ?> fields, List<String> allowed) {
        for (Object name : fields.keySet()) {
            if (!allowed.contains(name.toString())) {
                String shown = Problem.quote(name.toString());
                throw Problem.badParameter(
                        shown, "unknown field '" + shown + "'; allowed are " + String.join(", ", allowed));
            }
        }
    }

    public static void checkCount(int streams) {
        if (streams > ManyStreamPorts.STREAMS_MAX) {
            throw Problem.tooLarge(
                    "streams",
                    ManyStreamPorts.STREAMS_MAX,
                    "the request names " + streams + " streams; allowed are " + ManyStreamPorts.STREAMS_MAX);
        }
    }
}
