package dev.tidemark.ingest.body;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.Finish;
import dev.tidemark.event.Limits;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.json.EnvelopeReader;
import dev.tidemark.event.json.JsonScanner;
import dev.tidemark.event.json.MalformedBody;
import dev.tidemark.event.text.TextEncoding;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Turns a decoded body into events, all or nothing. Payloads keep their bytes: JSON is checked in place and never written anew. Problems in
 * a body name the physical line and the column (in code points), both from 1. Any thread.
 */
public final class BodyParser {
    /** Greatest number of refused times that are listed. */
    private static final int REFUSED_LINES_MAX = 100;

    private final Limits limits;

    private final int eventsMax;

    public BodyParser(Limits limits) {
        this(limits, limits.batchEventsMax());
    }

    /** @param eventsMax most events of a body */
    public BodyParser(Limits limits, int eventsMax) {
        this.eventsMax = eventsMax;
        this.limits = limits;
    }

    /**
     * Reads the events of a body, at least one.
     *
     * @param time claimed time of the events that have none of their own, or {@link Event#NO_TIME}
     * @throws Problem {@link Problem.Kind#BAD_BODY}, {@link Problem.Kind#TOO_LARGE}, {@link Problem.Kind#TIME_REFUSED} or
     *     {@link Problem.Kind#NONMONOTONIC}
     */
    public List<NewEvent> parse(BodyFormat format, byte[] body, long time) {
        checkLength(body);
        try {
            if (format.split()
                    || format.form() == BodyFormat.Form.LINES
                    || format.form() == BodyFormat.Form.ENVELOPES) {
                return new Batch(format, body, time, null).read();
            }
            NewEvent event = one(body, format.type(), time);
            if (format.form() == BodyFormat.Form.JSON) {
                new JsonScanner(body).exactlyOneValue(0, body.length);
            }
            return List.of(event);
        } catch (MalformedBody e) {
            throw advised(located(body, e), BodyAdvice.ofMalformed(format, body));
        } catch (Problem e) {
            throw e.kind() == Problem.Kind.TOO_LARGE ? advised(e, BodyAdvice.ofTooLarge(format, body)) : e;
        }
    }

    /**
     * Reads envelopes that name their streams. The streams come in the order of their first lines. Throws as {@link #parse(BodyFormat,
     * byte[], long)} does.
     */
    public List<StreamLines> parseMany(BodyFormat format, byte[] body, long time) {
        checkLength(body);
        Map<String, StreamLines> streams = new LinkedHashMap<>();
        try {
            var unused = new Batch(format, body, time, streams).read();
        } catch (MalformedBody e) {
            throw advised(located(body, e), BodyAdvice.ofMalformedMany(format, body));
        }
        return List.copyOf(streams.values());
    }

    private void checkLength(byte[] body) {
        if (body.length == 0) {
            throw new Problem(Problem.Kind.BAD_BODY, "the body is empty; at least one event is needed");
        }
        if (body.length > limits.bodyBytesMax()) {
            throw bodyTooLarge(limits.bodyBytesMax(), "the body");
        }
    }

    /** Reads a CloudEvent of binary mode, whose body is its data. Throws as {@link #parse(BodyFormat, byte[], long)} does. */
    public List<NewEvent> parse(CloudEvent attributes, BodyFormat format, byte[] data, long time) {
        boolean isJson = format.form() == BodyFormat.Form.JSON;
        if (data.length > 0) {
            var unused = parse(isJson ? format : new BodyFormat(BodyFormat.Form.RAW, format.type()), data, time);
        }
        // JSON lines are no JSON value, so they are kept as bytes.
        String type = isJson || format.form() == BodyFormat.Form.RAW ? format.type() : ContentType.OCTET_STREAM;
        return parse(
                new BodyFormat(BodyFormat.Form.JSON, CloudEvent.STRUCTURED), attributes.structured(type, data), time);
    }

    /**
     * Adds advice to a problem's text, and also as the field {@code hint}, so that a client with other remedies can
     * replace the advice.
     */
    private static Problem advised(Problem problem, @Nullable String advice) {
        return advice == null
                ? problem
                : problem.saying(problem.detail() + "; " + advice).with("hint", advice);
    }

    private NewEvent one(byte[] body, String type, long time) {
        if (body.length > limits.eventBytesMax()) {
            throw eventTooLarge("the event", body.length);
        }
        return new NewEvent(body, type, time, null);
    }

    /**
     * The events of a body that holds several. If times are refused, the sender gets all lines with such times in one
     * response.
     */
    private final class Batch {
        private final BodyFormat format;
        private final byte[] body;
        private final long time;
        private final JsonScanner scanner;
        private final @Nullable EnvelopeReader envelopes;
        /** The events by the names of their streams; null in a body for one stream. */
        private final @Nullable Map<String, StreamLines> streams;

        private final List<NewEvent> events = new ArrayList<>();
        private final Set<Integer> refusedLines = new LinkedHashSet<>();
        private @Nullable Problem refused;
        private int line = 1;
        private int taken;
        private long bytes;
        /** Index up to which the line feeds are counted in {@link #line}. */
        private int counted;

        Batch(BodyFormat format, byte[] body, long time, @Nullable Map<String, StreamLines> streams) {
            this.streams = streams;
            this.format = format;
            this.body = body;
            this.time = time;
            scanner = new JsonScanner(body);
            envelopes = streams != null
                    ? EnvelopeReader.withStreams(body, scanner, time)
                    : format.form() == BodyFormat.Form.ENVELOPES ? new EnvelopeReader(body, scanner, time) : null;
        }

        List<NewEvent> read() {
            if (format.split()) {
                values();
            } else {
                lines();
            }
            if (refused != null) {
                throw refused.with("lines", List.copyOf(refusedLines));
            }
            if (events.isEmpty()) {
                throw new Problem(
                        Problem.Kind.BAD_BODY,
                        "the body has only blank lines" + (format.split() ? " and empty arrays" : "")
                                + "; at least one event is needed");
            }
            return events;
        }

        /** Parses each line that isn't blank. */
        private void lines() {
            TextEncoding text = TextEncoding.UTF_8;
            for (int next = 0; next < body.length; line++) {
                int start = text.lineStart(body, next, body.length);
                int lineEnd = text.lineEnd(body, start, body.length);
                next = lineEnd < 0 ? body.length : lineEnd;
                int end = text.textEnd(body, start, next);
                if (scanner.space(start, end) < end) {
                    take(start, end);
                }
            }
        }

        /** Parses each value, or its elements if it is an array. */
        private void values() {
            int to = body.length;
            for (int at = nextValue(0); at < to; at = nextValue(at)) {
                if (body[at] != '[') {
                    at = value(at);
                    continue;
                }
                at = scanner.space(at + 1, to);
                boolean more = at == to || body[at] != ']';
                while (more) {
                    at = scanner.space(value(at), to);
                    more = at == to || body[at] != ']';
                    at = more ? scanner.space(scanner.pass(',', "',' or ']'", at, to), to) : at;
                }
                at++;
            }
        }

        private int nextValue(int from) {
            return scanner.space(
                    TextEncoding.UTF_8.lineStart(body, scanner.space(from, body.length), body.length), body.length);
        }

        private int value(int start) {
            int end = scanner.value(start, body.length);
            // Without this, 2026-01-31 would be three numbers.
            if (end < body.length && "\"]}".indexOf(body[end - 1]) < 0 && ",] \t\r\n".indexOf(body[end]) < 0) {
                scanner.end(end, body.length);
            }
            for (; counted < start; counted++) {
                line += body[counted] == '\n' ? 1 : 0;
            }
            take(start, end);
            return end;
        }

        private void take(int start, int end) {
            taken++;
            checkRoom();
            try {
                NewEvent event = envelopes == null ? plain(start, end) : envelopes.read(start, end, line);
                if (event.bytes() > limits.eventBytesMax()) {
                    throw eventTooLarge(format.split() ? place() : "the event on line " + line, event.bytes())
                            .with("line", line);
                }
                bytes += event.bytes();
                checkTotal(bytes);
                if (streams != null && envelopes != null) {
                    StreamLines lines = linesOf(envelopes, streams);
                    checkOpen(lines.events(), start);
                    lines.add(event, end - start);
                } else {
                    checkId(events, event, start);
                    checkOpen(events, start);
                }
                events.add(event);
            } catch (Problem e) {
                if (e.kind() != Problem.Kind.TIME_REFUSED) {
                    throw e.fields().containsKey("line") ? e : onLine(e, line);
                }
                refused = refused == null ? e : refused;
                if (refusedLines.size() < REFUSED_LINES_MAX) {
                    refusedLines.add(line);
                }
            }
        }

        private void checkRoom() {
            if (events.size() == eventsMax) {
                throw Problem.tooLarge(
                                "limits.batch_events",
                                eventsMax,
                                place() + " is one event too many; at most " + eventsMax
                                        + " are allowed in a request (limits.batch_events)")
                        .with("line", line);
            }
        }

        /** Names the present event. The elements of an array may all be on one line. */
        private String place() {
            return format.split() ? "element " + taken + ", on line " + line + "," : "line " + line;
        }

        /** The lines so far of the stream that the last envelope names. */
        private StreamLines linesOf(EnvelopeReader last, Map<String, StreamLines> known) {
            String name = last.stream();
            StreamLines lines = known.get(name);
            if (lines == null) {
                if (known.size() == Limits.PARTS_MAX) {
                    throw Problem.tooLarge(
                                    "streams",
                                    Limits.PARTS_MAX,
                                    "line " + line + " names one stream too many; at most " + Limits.PARTS_MAX
                                            + " are allowed in a request")
                            .with("line", line);
                }
                lines = new StreamLines(last.checked(name));
                known.put(name, lines);
            }
            return lines;
        }

        private NewEvent plain(int start, int end) {
            if (format.split()) {
                return new NewEvent(scanner.onOneLine(start, end), format.type(), time, null, line, false);
            }
            scanner.exactlyOneValue(start, end);
            return new NewEvent(Arrays.copyOfRange(body, start, end), format.type(), time, null, line, false);
        }
    }

    /** The same problem, naming a line of the body. */
    public static Problem onLine(Problem problem, int line) {
        return problem.saying("line " + line + ": " + problem.detail()).with("line", line);
    }

    /** Checks the {@link NewEvent#bytes()} of all events of a request. Only headers can make them more than the body has. */
    public void checkTotal(long bytes) {
        if (bytes > limits.bodyBytesMax()) {
            throw bodyTooLarge(limits.bodyBytesMax(), "the body, with the headers of each event,");
        }
    }

    /** Checks the {@link NewEvent#bytes()} of one event. */
    public void checkSize(int length, int line) {
        if (length > limits.eventBytesMax()) {
            throw eventTooLarge("the event on line " + line, length).with("line", line);
        }
    }

    private static void checkOpen(List<NewEvent> events, int start) {
        if (!events.isEmpty() && Finish.ends(events)) {
            throw new MalformedBody(start, "no event can follow the finish of a stream");
        }
    }

    /** Checks that imported ids rise within the request. The keeper checks that they lie above the stream's last id. */
    private static void checkId(List<NewEvent> events, NewEvent event, int start) {
        if (events.isEmpty()) {
            return;
        }
        EventId id = event.importId();
        EventId before = events.get(events.size() - 1).importId();
        if ((id == null) != (before == null)) {
            throw new MalformedBody(start, "either all envelopes of a request have an id or none; this one differs");
        }
        if (id != null && before != null && id.compareTo(before) <= 0) {
            throw new Problem(
                            Problem.Kind.NONMONOTONIC,
                            "line " + event.line() + ": id " + id + " isn't above " + before
                                    + " of the event before it")
                    .with("line", event.line());
        }
    }

    public static Problem bodyTooLarge(int bytesMax, String what) {
        return Problem.tooLarge(
                "limits.body_bytes",
                bytesMax,
                what + " is too large; at most " + bytesMax + " bytes are allowed (limits.body_bytes)");
    }

    private Problem eventTooLarge(String what, int length) {
        int max = limits.eventBytesMax();
        return Problem.tooLarge(
                "limits.event_bytes",
                max,
                what + " has " + length + " bytes; at most " + max + " are allowed (limits.event_bytes)");
    }

    private static Problem located(byte[] body, MalformedBody malformed) {
        int line = 1;
        int column = 1;
        for (int i = 0; i < malformed.offset(); i++) {
            if (body[i] == '\n') {
                line++;
                column = 1;
            } else if ((body[i] & 0xc0) != 0x80) {
                column++;
            }
        }
        return new Problem(Problem.Kind.BAD_BODY, "line " + line + ", column " + column + ": " + malformed.reason())
                .with("line", line)
                .with("column", column);
    }
}
