package dev.tidemark.ingest;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.Limits;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.json.JsonScanner;
import dev.tidemark.event.json.MalformedBody;
import dev.tidemark.ingest.body.BodyFormat;
import dev.tidemark.ingest.body.BodyParser;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Turns a body of the Durable Streams protocol into events. Only {@code application/json} is parsed; other bytes stay as they are. */
final class DurableBody {
    private static final String TEXT = "text/plain";
    private static final BodyFormat ONE_VALUE = new BodyFormat(BodyFormat.Form.JSON, ContentType.JSON);
    private static final BodyFormat ELEMENTS = new BodyFormat(BodyFormat.Form.JSON, ContentType.JSON, null, true);
    private static final int CHARACTER_BYTES_MAX = 4;

    private final Limits limits;
    private final BodyParser parser;

    DurableBody(Limits limits) {
        this.limits = limits;
        parser = new BodyParser(limits, limits.arrayValuesMax());
    }

    /**
     * The events of a body; none if it is empty, or an empty array.
     *
     * @param type the stream's content type
     * @throws Problem bad body, or too large
     */
    List<NewEvent> events(String type, byte[] body) {
        if (body.length == 0) {
            return List.of();
        }
        return type.equals(ContentType.JSON) ? values(ONE_VALUE.decode(body)) : pieces(ContentType.isText(type), body);
    }

    /** The number of values of an array that has more than other routes accept; 0 for any other body. */
    int valuesIfMany(String type, byte[] sent) {
        if (!type.equals(ContentType.JSON) || sent.length <= 2 * limits.batchEventsMax()) {
            return 0;
        }
        byte[] body = ONE_VALUE.decode(sent);
        JsonScanner scanner = new JsonScanner(body);
        int values = 0;
        try {
            int at = scanner.space(0, body.length);
            while (at < body.length && body[at] == (values == 0 ? '[' : ',') && values < limits.arrayValuesMax()) {
                at = scanner.space(scanner.value(scanner.space(at + 1, body.length), body.length), body.length);
                values++;
            }
        } catch (MalformedBody ignored) {
            // Parsing stops at the same position, and names the fault.
        }
        return values > limits.batchEventsMax() ? values : 0;
    }

    private List<NewEvent> values(byte[] body) {
        JsonScanner scanner = new JsonScanner(body);
        int start = scanner.space(0, body.length);
        if (start == body.length || body[start] != '[') {
            return parser.parse(ONE_VALUE, body, Event.NO_TIME);
        }
        if (!scanner.isOneValue(start, body.length)) {
            // The body is malformed. Parsing may name the exact fault, but accepts a body whose elements are all valid,
            // even one with a second array.
            BodyParser checking = valuesIfMany(ContentType.JSON, body) > 0 ? parser : new BodyParser(limits);
            var unused = checking.parse(ELEMENTS, body, Event.NO_TIME);
            throw new Problem(
                    Problem.Kind.BAD_BODY, "the body must be exactly one JSON value; put several into one array");
        }
        boolean isEmpty = body[scanner.space(start + 1, body.length)] == ']';
        return isEmpty ? List.of() : parser.parse(ELEMENTS, body, Event.NO_TIME);
    }

    /**
     * Splits a body into events of the allowed size. Clients join their writes, so a body may be larger than an event.
     */
    private List<NewEvent> pieces(boolean isText, byte[] body) {
        String type = isText ? TEXT : ContentType.OCTET_STREAM;
        if (body.length <= limits.eventBytesMax()) {
            return List.of(new NewEvent(body, type, Event.NO_TIME, null));
        }
        List<NewEvent> events = new ArrayList<>();
        int from = 0;
        while (from < body.length) {
            if (events.size() == limits.batchEventsMax()) {
                throw Problem.tooLarge(
                        "limits.batch_events",
                        limits.batchEventsMax(),
                        "the body makes more than " + limits.batchEventsMax() + " events (limits.batch_events) of "
                                + limits.eventBytesMax() + " bytes (limits.event_bytes)");
            }
            int most = Math.min(body.length, from + limits.eventBytesMax());
            int to = isText ? betweenCharacters(body, from, most) : most;
            events.add(new NewEvent(Arrays.copyOfRange(body, from, to), type, Event.NO_TIME, null));
            from = to;
        }
        return events;
    }

    /** The last start of a UTF-8 character at or just before {@code most}, and after {@code from}; else {@code most}. */
    private static int betweenCharacters(byte[] text, int from, int most) {
        for (int at = most; at > from && at > most - CHARACTER_BYTES_MAX; at--) {
            if (at == text.length || (text[at] & 0xc0) != 0x80) {
                return at;
            }
        }
        return most;
    }
}
