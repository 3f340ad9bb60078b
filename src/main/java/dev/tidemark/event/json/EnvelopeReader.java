package dev.tidemark.event.json;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.EventKey;
import dev.tidemark.event.Finish;
import dev.tidemark.event.Headers;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.time.TimeText;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads one envelope, a JSON object with an event and its attributes:
 *
 * <pre>
 *  {"data": any JSON | "text": "…" | "base64": "…",    exactly one; data is kept as sent, byte for byte
 *   "time": a string or a number, see {@link TimeText},   optional
 *   "content_type": "…",                                optional; by default application/json, text/plain, application/octet-stream
 *   "headers": {"name": "value"},                       optional; see {@link Headers}
 *   "idempotency_key": "…",                             optional; see {@link EventKey}
 *   "id": "EVT…"}                                       optional
 *
 *  {"finish": "reason"}                                the {@link Finish} of the stream; with time and id at most
 * </pre>
 *
 * With an id and {@code data}, a blank or a notice is stored as one: see {@link ImportedType}.
 *
 * <p>In a body for many streams, each envelope also has {@code "stream": "name"}, and none has an id.
 *
 * <p>An export's {@code redis_id} is ignored, and so is an optional key whose value is null. Other keys and repeated ones are refused. One thread, one body.
 */
public final class EnvelopeReader {
    private static final String TEXT_PLAIN = "text/plain";
    private static final Pattern WHOLE_NUMBER = Pattern.compile("-?[0-9]+");

    /** The keys of an envelope. */
    private enum Key {
        DATA,
        TEXT,
        BASE64,
        TIME,
        CONTENT_TYPE,
        HEADERS,
        IDEMPOTENCY_KEY,
        ID,
        FINISH,
        REDIS_ID,
        STREAM;

        private static final Key[] ALL = values();

        private final String text = name().toLowerCase(Locale.ROOT);

        boolean isPayload() {
            return this == DATA || this == TEXT || this == BASE64;
        }

        /** The key between two indexes, if it has no escapes. */
        static @Nullable Key at(byte[] bytes, int from, int to) {
            for (Key key : ALL) {
                int same = 0;
                while (to - from == key.text.length()
                        && from + same < to
                        && bytes[from + same] == key.text.charAt(same)) {
                    same++;
                }
                if (same == key.text.length()) {
                    return key;
                }
            }
            return null;
        }

        static @Nullable Key of(String text) {
            for (Key key : ALL) {
                if (key.text.equals(text)) {
                    return key;
                }
            }
            return null;
        }
    }

    /** The offsets of a value in the body. */
    private record Span(int from, int to) {}

    private final byte[] bytes;
    private final JsonScanner scanner;
    private final long defaultTime;
    private final ToLongFunction<String> times;
    private final boolean namesStreams;
    private final Map<Key, Span> values = new EnumMap<>(Key.class);
    private EventKey.@Nullable Hashes hashes;

    /** @param defaultTime claimed time of envelopes without one of their own, or {@link dev.tidemark.event.Event#NO_TIME} */
    public EnvelopeReader(byte[] bytes, JsonScanner scanner, long defaultTime) {
        this(bytes, scanner, defaultTime, TimeText::parseClaimed);
    }

    /** @param times reads the text of a time; throws as {@link TimeText} does */
    public EnvelopeReader(byte[] bytes, JsonScanner scanner, long defaultTime, ToLongFunction<String> times) {
        this(bytes, scanner, defaultTime, times, false);
    }

    private EnvelopeReader(
            byte[] bytes, JsonScanner scanner, long defaultTime, ToLongFunction<String> times, boolean namesStreams) {
        this.namesStreams = namesStreams;
        this.bytes = bytes;
        this.scanner = scanner;
        this.defaultTime = defaultTime;
        this.times = times;
    }

    /** A reader of envelopes that name their {@link #stream}. */
    public static EnvelopeReader withStreams(byte[] bytes, JsonScanner scanner, long defaultTime) {
        return new EnvelopeReader(bytes, scanner, defaultTime, TimeText::parseClaimed, true);
    }

    /**
     * Reads the event from the envelope between two indexes.
     *
     * @param line number of the envelope's line in the request's body
     * @throws MalformedBody if the text isn't an envelope
     * @throws Problem {@link Problem.Kind#TIME_REFUSED} if the time is outside what can be claimed; too large, if the headers are
     */
    public NewEvent read(int from, int to, int line) {
        values.clear();
        int start = scanner.space(from, to);
        scanKeys(start, to);
        Key key = Key.DATA;
        int payloads = 0;
        for (Key each : Key.ALL) {
            Span value = values.get(each);
            if (value != null && each.isPayload()) {
                key = each;
                payloads++;
            } else if (value != null && bytes[value.from] == 'n') {
                values.remove(each);
            }
        }
        if (namesStreams) {
            checkForMany(start);
        }
        Span finish = values.get(Key.FINISH);
        if (finish != null) {
            return finish(finish, line);
        }
        if (payloads != 1) {
            throw new MalformedBody(start, "an envelope has exactly one of data, text and base64, not " + payloads);
        }
        Span payload = Objects.requireNonNull(values.get(key));
        String type = type(key);
        byte[] sent = payload(key, payload, type);
        boolean isExported = key == Key.DATA && values.containsKey(Key.ID);
        return withKey(new NewEvent(
                sent, withHeaders(isExported ? ImportedType.of(type, sent) : type), time(), id(), line, false));
    }

    private NewEvent withKey(NewEvent event) {
        Span span = values.get(Key.IDEMPOTENCY_KEY);
        if (span == null) {
            return event;
        }
        boolean isString = bytes[span.from] == '"';
        String sent = isString
                ? text(span.from, span.to)
                : new String(bytes, span.from, span.to - span.from, StandardCharsets.UTF_8);
        // The header loses the spaces around its value too.
        String text = sent.strip();
        if (!EventKey.isValid(sent)
                || text.isEmpty()
                || !(isString || WHOLE_NUMBER.matcher(sent).matches())) {
            throw new Problem(
                    Problem.Kind.BAD_BODY,
                    EventKey.NAME + " is '" + Problem.quote(sent)
                            + "'; allowed are a whole number, or a string of 1 to " + EventKey.LENGTH_MAX
                            + " printable ASCII characters");
        }
        if (event.importId() != null) {
            throw new Problem(Problem.Kind.BAD_BODY, "an envelope with an id takes no " + EventKey.NAME);
        }
        hashes = hashes == null ? new EventKey.Hashes() : hashes;
        return event.withKey(new EventKey(text, hashes.of(event)));
    }

    private String withHeaders(String type) {
        Span span = values.get(Key.HEADERS);
        if (span == null) {
            return type;
        }
        try {
            return Headers.join(type, Headers.read(bytes, span.from, span.to));
        } catch (Problem e) {
            throw e.kind() == Problem.Kind.TOO_LARGE ? e : new MalformedBody(span.from, e.detail());
        }
    }

    private void checkForMany(int start) {
        if (!values.containsKey(Key.STREAM)) {
            throw new MalformedBody(start, "the key 'stream' is missing; each envelope names its stream here");
        }
        Span id = values.get(Key.ID);
        if (id != null) {
            throw new MalformedBody(id.from, "an id isn't allowed here; import events at /v1/streams/{stream}/events");
        }
    }

    /** The text of {@code stream} in the envelope that was read last. */
    public String stream() {
        return string(Key.STREAM, Objects.requireNonNull(values.get(Key.STREAM)));
    }

    /** Parses the name that {@link #stream} returned, or throws a {@link MalformedBody} that points at it. */
    public StreamName checked(String stream) {
        try {
            return StreamName.ofUser(stream);
        } catch (Problem e) {
            throw new MalformedBody(Objects.requireNonNull(values.get(Key.STREAM)).from, e.detail());
        }
    }

    private NewEvent finish(Span reason, int line) {
        if (!Set.of(Key.FINISH, Key.ID, Key.TIME, Key.STREAM, Key.HEADERS).containsAll(values.keySet())) {
            throw new MalformedBody(
                    reason.from,
                    "beside finish, an envelope may only have " + (namesStreams ? "stream" : "id") + " and time");
        }
        try {
            return new NewEvent(
                    Finish.payload(string(Key.FINISH, reason)),
                    withHeaders(Finish.STORED_TYPE),
                    time(),
                    id(),
                    line,
                    false);
        } catch (Problem e) {
            throw e.kind() == Problem.Kind.TIME_REFUSED ? e : new MalformedBody(reason.from, e.detail());
        }
    }

    private void scanKeys(int start, int to) {
        int at = scanner.space(scanner.pass('{', "an envelope, a JSON object", start, to), to);
        StringBuilder unknown = new StringBuilder();
        int unknownAt = -1;
        boolean isOfRead = false;
        boolean more = at == to || bytes[at] != '}';
        while (more) {
            int value = scanner.name(at, to);
            int end = scanner.value(value, to);
            int nameEnd = scanner.string(at, to);
            Key key = key(at, nameEnd);
            if (key == null) {
                String name = text(at, nameEnd);
                unknownAt = unknownAt < 0 ? at : unknownAt;
                unknown.append(unknown.isEmpty() ? "" : ", ").append(name);
                isOfRead |= name.equals("cursor");
            } else if (values.put(key, new Span(value, end)) != null) {
                throw new MalformedBody(at, "the key '" + key.text + "' is repeated");
            }
            at = scanner.space(end, to);
            more = at == to || bytes[at] != '}';
            at = more ? scanner.space(scanner.pass(',', "',' or '}'", at, to), to) : at;
        }
        scanner.end(at + 1, to);
        if (unknownAt >= 0) {
            throw new MalformedBody(
                    unknownAt,
                    "unknown keys in the envelope: " + Problem.quote(unknown)
                            + "; allowed are data, text, base64, time, content_type, "
                            + (namesStreams ? "stream" : "id") + ", finish, headers, " + EventKey.NAME
                            + (isOfRead
                                    ? "; this is an event as 'tidemark read' prints it, and 'tidemark export' prints envelopes"
                                    : ""));
        }
    }

    /** The key whose quoted name lies between two indexes; null if it isn't allowed. */
    private @Nullable Key key(int from, int to) {
        Key plain = Key.at(bytes, from + 1, to - 1);
        Key key = plain != null ? plain : Key.of(text(from, to));
        return key == Key.STREAM && !namesStreams ? null : key;
    }

    private String type(Key payload) {
        Span span = values.get(Key.CONTENT_TYPE);
        if (span == null) {
            return switch (payload) {
                case DATA -> ContentType.JSON;
                case TEXT -> TEXT_PLAIN;
                default -> ContentType.OCTET_STREAM;
            };
        }
        String type;
        try {
            type = ContentType.normalize(string(Key.CONTENT_TYPE, span));
        } catch (Problem e) {
            throw new MalformedBody(span.from, "content_type: " + e.detail());
        }
        if (payload == Key.DATA && !ContentType.isJson(type)) {
            throw new MalformedBody(
                    span.from,
                    "data is JSON and can't have the content_type '" + type + "'; use text or base64 for other types");
        }
        return type;
    }

    private byte[] payload(Key key, Span span, String type) {
        if (key == Key.DATA) {
            return Arrays.copyOfRange(bytes, span.from, span.to);
        }
        checkString(key, span);
        byte[] text = scanner.text(span.from, span.to);
        byte[] payload = key == Key.TEXT ? text : decodeBase64(text, span);
        if (ContentType.isJson(type)) {
            checkJson(key, payload, span);
        }
        return payload;
    }

    private static byte[] decodeBase64(byte[] text, Span span) {
        try {
            return Base64.getDecoder().decode(text);
        } catch (IllegalArgumentException e) {
            throw new MalformedBody(span.from, "base64: not valid Base64 (RFC 4648, section 4)");
        }
    }

    private static void checkJson(Key key, byte[] payload, Span span) {
        try {
            new JsonScanner(payload).exactlyOneValue(0, payload.length);
        } catch (MalformedBody e) {
            throw new MalformedBody(
                    span.from,
                    key.text + ": the content_type is JSON, but byte " + (e.offset() + 1) + " of it isn't: "
                            + e.reason());
        }
    }

    private long time() {
        Span span = values.get(Key.TIME);
        if (span == null) {
            return defaultTime;
        }
        try {
            return times.applyAsLong(
                    bytes[span.from] == '"'
                            ? text(span.from, span.to)
                            : new String(bytes, span.from, span.to - span.from, StandardCharsets.UTF_8));
        } catch (Problem e) {
            if (e.kind() == Problem.Kind.TIME_REFUSED) {
                throw e;
            }
            throw new MalformedBody(span.from, "time: " + e.detail());
        }
    }

    private @Nullable EventId id() {
        Span span = values.get(Key.ID);
        if (span == null) {
            return null;
        }
        try {
            return EventId.parse(string(Key.ID, span));
        } catch (Problem e) {
            throw new MalformedBody(span.from, "id: " + e.detail());
        }
    }

    private String string(Key key, Span span) {
        checkString(key, span);
        return text(span.from, span.to);
    }

    private void checkString(Key key, Span span) {
        if (bytes[span.from] != '"') {
            throw new MalformedBody(span.from, key.text + " must be a string");
        }
    }

    private String text(int from, int to) {
        return new String(scanner.text(from, to), StandardCharsets.UTF_8);
    }
}
