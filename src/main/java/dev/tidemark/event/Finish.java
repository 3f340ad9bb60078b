package dev.tidemark.event;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.json.JsonScanner;
import dev.tidemark.event.json.MalformedBody;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The last event of a stream that takes no more. Its payload is {@code {"reason":"…"}}.
 *
 * <p>It is stored with the type {@link #STORED_TYPE}, which no other event can have, because JSON types are stored without parameters. So
 * every format carries the mark without a field of its own. Users see {@link #TYPE}, which means nothing by itself.
 */
public record Finish(Position id, String reason) {

    public static final String TYPE = "application/vnd.tidemark.finish+json";
    public static final String STORED_TYPE = TYPE + ";finish";
    public static final int REASON_BYTES_MAX = 200;

    /** The reason with which the server finishes a stream. */
    public static final String IDLE = "idle";

    private static final String HEAD = "{\"reason\":";

    /** True for the stored type of a finish. */
    public static boolean is(String type) {
        return type.length() == STORED_TYPE.length() && type.equals(STORED_TYPE);
    }

    /** True if the last of the events is a finish. */
    public static boolean ends(List<NewEvent> events) {
        return is(events.get(events.size() - 1).type());
    }

    /** @throws Problem bad request, if the reason is too long */
    public static byte[] payload(String reason) {
        if (reason.getBytes(StandardCharsets.UTF_8).length > REASON_BYTES_MAX) {
            throw Problem.badParameter(
                    "finish",
                    "the reason of a finish is too long; allowed are " + REASON_BYTES_MAX + " bytes of UTF-8");
        }
        StringBuilder json = new StringBuilder(HEAD).append('"');
        reason.chars()
                .forEach(c -> json.append(
                        c < ' '
                                ? String.format("\\u%04x", c)
                                : c == '"' || c == '\\' ? "\\" + (char) c : "" + (char) c));
        return json.append("\"}").toString().getBytes(StandardCharsets.UTF_8);
    }

    public static NewEvent event(String reason) {
        return new NewEvent(payload(reason), STORED_TYPE, Event.NO_TIME, null);
    }

    /** Null unless the event is a finish. */
    public static @Nullable Finish of(@Nullable Event event) {
        return event == null || !is(event.type()) ? null : new Finish(event.id(), reasonOf(event.payload()));
    }

    /** Null unless the last of the events is a finish. */
    public static @Nullable Finish atEnd(List<Slice> events) {
        Slice last = events.isEmpty() ? null : events.get(events.size() - 1);
        return last != null && !last.isEmpty() && is(last.chunk().type(last.to() - 1))
                ? of(last.chunk().event(last.to() - 1))
                : null;
    }

    /** The reason in a payload; empty if another program has written one that has none. */
    public static String reasonOf(byte[] payload) {
        int from = HEAD.length();
        if (payload.length < from + 3 || payload[from] != '"') {
            return "";
        }
        try {
            JsonScanner scanner = new JsonScanner(payload);
            return new String(scanner.text(from, scanner.string(from, payload.length)), StandardCharsets.UTF_8);
        } catch (MalformedBody other) {
            return "";
        }
    }

    /** True if a reader at this position has got the finish. */
    public boolean isReached(Position position) {
        return !position.isBefore(id);
    }

    /** The error for an append after the finish. */
    public Problem refusal(StreamId stream) {
        return new Problem(
                        Problem.Kind.FINISHED,
                        "stream '" + stream.name() + "' is finished ('" + Problem.quote(reason)
                                + "'), and takes no more events; nothing was stored")
                .with("cursor", new Cursor(stream.generation(), id).toString());
    }
}
