package dev.tidemark.http.group;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.chunk.ByteScan;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.Problem.Kind;
import dev.tidemark.event.settings.Units;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.GroupSettings;
import dev.tidemark.group.Settle;
import dev.tidemark.group.Settle.Verb;
import dev.tidemark.group.Start;
import dev.tidemark.group.Take;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.RequestTarget;
import dev.tidemark.runtime.ReadLane;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The fields of a request about a group, from a body or a WebSocket message, read strictly. An unknown field, or a value of the wrong kind,
 * is a bad request that names the field. Null stands for a field's default.
 */
public final class GroupRequest {
    private static final int SMALL_BYTES_MAX = 8 << 10;
    /** Heap of parsed ids, as a multiple of their text. */
    private static final long PARSED_FACTOR = 8;

    /** Largest body. It has room for the most ids of one call, in their longest form. */
    private static final int BODY_BYTES_MAX = 512 << 10;

    private static final int AFTER_LENGTH_MAX = 1_024;

    private final Map<String, @Nullable Object> fields;
    /** The ids as the client has written them. */
    private final Map<Position, String> written = new HashMap<>();

    public GroupRequest(Map<String, @Nullable Object> fields) {
        this.fields = new LinkedHashMap<>(fields);
    }

    /** The group that a request's path names. */
    public static GroupId group(RequestTarget target) {
        return new GroupId(target.stream(), target.group());
    }

    /** Collects a request's body, which is one JSON object, or empty. */
    public static void collect(Exchange exchange, Consumer<GroupRequest> then) {
        collectIds(exchange, request -> {
            then.accept(request);
            return Future.succeededFuture();
        });
    }

    /**
     * Like {@link #collect}, for a body that may have many ids. A large body is parsed once there is memory for its ids.
     *
     * @param then returns a future that completes when the ids aren't needed any more
     */
    public static void collectIds(Exchange exchange, Function<GroupRequest, Future<?>> then) {
        String type = exchange.onlyHeader("Content-Type");
        if (type != null && !ContentType.isJson(type)) {
            throw new Problem(
                    Kind.UNSUPPORTED_TYPE,
                    "requests about groups are sent as application/json, not '" + Problem.quote(type) + "'");
        }
        if (exchange.request.headers().contains("Content-Encoding")) {
            throw new Problem(Kind.UNSUPPORTED_TYPE, "requests about groups are sent without Content-Encoding");
        }
        exchange.body.collect("body", BODY_BYTES_MAX, (body, share) -> {
            Supplier<Future<Void>> parse = () -> {
                exchange.body.release();
                return then.apply(of(body)).<Void>mapEmpty().otherwiseEmpty();
            };
            ReadLane lane = exchange.peer.backPressure.clients().journal;
            exchange.on(
                    body.length() <= SMALL_BYTES_MAX
                            ? parse.get()
                            : lane.read(PARSED_FACTOR * body.length(), parse, IllegalStateException::new),
                    parsed -> {});
        });
    }

    /** @throws Problem bad body */
    static GroupRequest of(Buffer body) {
        byte[] bytes = body.getBytes();
        if (!ByteScan.isUtf8(bytes, 0, bytes.length)) {
            throw new Problem(Kind.BAD_BODY, "the body isn't valid UTF-8");
        }
        try {
            return new GroupRequest(bytes.length == 0 ? Map.of() : new JsonObject(body).getMap());
        } catch (DecodeException | ClassCastException e) {
            throw new Problem(Kind.BAD_BODY, "the body must be one JSON object").causedBy(e);
        }
    }

    /** The name of a verb in paths and messages. */
    public static String nameOf(Verb verb) {
        return verb.name().toLowerCase(Locale.ROOT);
    }

    /** A new ticket for a take. */
    public static long ticket() {
        return ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
    }

    // ---- the requests

    /** The start of a new group. */
    Start start() {
        return Start.of(after("earliest"));
    }

    /** All fields but {@code after}, checked. */
    Map<String, @Nullable Object> settings() {
        Map<String, @Nullable Object> settings = new LinkedHashMap<>(fields);
        settings.remove("after");
        var unused = GroupSettings.DEFAULT.with(settings);
        return settings;
    }

    Start move() {
        allow(List.of("after"));
        return Start.of(after(""));
    }

    public Take take(long bytesMax) {
        allow(List.of("consumer", "max", "wait", "ack"));
        Object max = Objects.requireNonNullElse(fields.get("max"), 1);
        if (!(max instanceof Integer most) || most < 1 || most > GroupLimits.EVENTS_MAX) {
            throw wrong("max", max, "a whole number from 1 to " + GroupLimits.EVENTS_MAX);
        }
        return new Take(
                consumer(),
                most,
                bytesMax,
                Objects.requireNonNullElse(durationMs("wait", GroupLimits.WAIT_MS_MAX), 0L),
                Objects.requireNonNullElse(ids("ack"), List.of()),
                Take.Mode.PLAIN,
                ticket());
    }

    /** Parses an action from a request's body, which names the consumer. */
    Settle settle(Verb verb) {
        return settle(verb, "consumer", verb == Verb.ACK || verb == Verb.RETRY ? text("consumer") : consumer());
    }

    /** Parses an action from a message on a consumer's socket. */
    public Settle settle(Verb verb, String consumer) {
        return settle(verb, "type", consumer);
    }

    private Settle settle(Verb verb, String first, String consumer) {
        allow(
                switch (verb) {
                    case RELEASE -> List.of(first, "ids", "delay", "reason", "untried", "rest_untried");
                    case POSTPONE -> List.of(first, "ids", "delay");
                    case RETRY -> List.of(first, "ids", "delayed");
                    case REJECT -> List.of(first, "ids", "reason");
                    default -> List.of(first, "ids");
                });
        return new Settle(
                verb,
                consumer,
                ids("ids"),
                flag("delayed") ? Long.valueOf(0) : durationMs("delay", verb.delayMsMax()),
                text("reason"),
                flag("untried"),
                flag("rest_untried") ? Settle.Rest.UNTRIED : Settle.Rest.STAYS);
    }

    /** Parses a request's body with which a consumer leaves. */
    Settle leave() {
        allow(List.of("consumer", "forget"));
        return Settle.untried(consumer(), List.of(), flag("forget") ? Settle.Rest.LEAVES_FOR_GOOD : Settle.Rest.LEAVES);
    }

    /** Parses a {@code leave} on a socket that holds these events. Only these are released, because another socket may have the same consumer name. */
    public Settle leave(String consumer, List<Position> held) {
        allow(List.of("type", "forget"));
        return Settle.untried(consumer, held, flag("forget") ? Settle.Rest.LEAVES_FOR_GOOD : Settle.Rest.STAYS);
    }

    /** Ids of this request, as the client has written them. */
    List<String> asWritten(List<Position> ids) {
        return ids.stream().map(written::get).filter(Objects::nonNull).toList();
    }

    // ---- the fields

    private void allow(List<String> allowed) {
        for (String name : fields.keySet()) {
            if (!allowed.contains(name)) {
                throw Problem.badParameter(
                        Problem.quote(name),
                        "unknown field '" + Problem.quote(name) + "'; allowed are " + String.join(", ", allowed));
            }
        }
    }

    private String consumer() {
        if (fields.get("consumer") == null) {
            throw Problem.badParameter("consumer", "consumer is missing: any name that tells this worker from others");
        }
        return text("consumer");
    }

    private String after(String otherwise) {
        String after = fields.get("after") == null ? otherwise : text("after");
        if (after.isEmpty() || after.length() > AFTER_LENGTH_MAX) {
            throw wrong("after", after, "earliest, latest, a cursor or an id, or a time");
        }
        return after;
    }

    /** Returns a string field; empty if the field is absent. */
    private String text(String name) {
        Object value = Objects.requireNonNullElse(fields.get(name), "");
        if (value instanceof String text) {
            return text;
        }
        throw wrong(name, value, "a string");
    }

    private boolean flag(String name) {
        Object value = Objects.requireNonNullElse(fields.get(name), false);
        if (value instanceof Boolean flag) {
            return flag;
        }
        throw wrong(name, value, "true or false");
    }

    private @Nullable Long durationMs(String name, long msMax) {
        Object value = fields.get(name);
        if (value == null) {
            return null;
        }
        long ms;
        try {
            ms = Units.parseDurationMs(value.toString());
        } catch (IllegalArgumentException e) {
            throw Problem.badParameter(name, name + ": " + e.getMessage());
        }
        if (ms > msMax) {
            throw wrong(name, value, "0s to " + Units.formatDuration(msMax));
        }
        return ms;
    }

    private @Nullable List<Position> ids(String name) {
        Object value = fields.get(name);
        if (value == null) {
            return null;
        }
        if (!(value instanceof List<?> texts)) {
            throw wrong(name, value, "a list of event ids");
        }
        if (texts.size() > GroupLimits.EVENTS_MAX) {
            throw Problem.badParameter(
                    name, name + " has " + texts.size() + " ids; allowed are at most " + GroupLimits.EVENTS_MAX);
        }
        List<Position> ids = new ArrayList<>(texts.size());
        for (Object each : texts) {
            String text = String.valueOf(each);
            Position id = id(name, text);
            written.put(id, text);
            ids.add(id);
        }
        return ids;
    }

    /** An id in Tidemark's form or in that of Redis. Both name the same event, so the kind of the stream needn't be known. */
    static Position id(String parameter, String text) {
        EventId own = EventId.parseOrNull(text);
        Position id = own != null ? own.position() : text.contains("-") ? Position.parseOrNull(text) : null;
        if (id == null) {
            throw Problem.badParameter(
                    parameter,
                    parameter + ": '" + Problem.quote(text) + "' isn't an event id; allowed is " + EventId.PREFIX
                            + " and 11 digits of 0-9A-Za-z, or an id of Redis such as 1718000000123-4");
        }
        return id;
    }

    private static Problem wrong(String name, Object value, String allowed) {
        return Problem.badParameter(
                name, name + " is '" + Problem.quote(value.toString()) + "'; allowed is " + allowed);
    }
}
