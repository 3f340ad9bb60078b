package dev.tidemark.cli.history;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.json.EnvelopeReader;
import dev.tidemark.event.json.JsonScanner;
import dev.tidemark.event.json.MalformedBody;
import dev.tidemark.event.text.OtherFormat;
import dev.tidemark.event.time.PlausibleTimes;
import dev.tidemark.event.time.TimeText;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Assigns ids to the lines of a history, from their own times. Events of one millisecond are numbered in the order of their lines, so the same input always
 * gets the same ids. Not thread-safe.
 */
public final class TimeIds {
    /** Room for a clock that runs ahead of the server's. The server decides about the rest. */
    private static final long AHEAD_MS = 60_000;
    /** The last sequence of each node marks the end of a key in Redis, so no event gets it. */
    private static final long RESERVED = (1 << EventId.SEQUENCE_BITS) - 1;

    private final @Nullable String field;
    private final @Nullable ZoneId zone;
    private final ClockChanges clockChanges;
    private long presentLine;
    private Position last = Position.ZERO;
    private long lastLine;

    /**
     * @param field the field of each line that has its time; null if lines are envelopes
     * @param zone for times without one; null refuses them
     * @param notes gets a note for each hour whose times are ambiguous
     */
    public TimeIds(@Nullable String field, @Nullable ZoneId zone, Consumer<String> notes) {
        clockChanges = new ClockChanges(zone == null ? ZoneOffset.UTC : zone, notes);
        this.field = field;
        this.zone = zone;
    }

    /**
     * The event of a line, with its id.
     *
     * @throws CommandFailure naming the line, if it has no time that an id can have after the line before
     */
    public NewEvent next(long number, byte[] line) {
        presentLine = number;
        NewEvent event;
        try {
            event = field == null ? ofEnvelope(line) : ofField(field, line);
        } catch (MalformedBody e) {
            throw refused(number, e.reason() + advice(e.reason(), line));
        } catch (Problem e) {
            throw refused(number, e.detail() + advice(e.detail(), line));
        }
        check(number, event.time());
        lastLine = number;
        return numbered(
                event, event.time() == last.ms() ? last : new Position(event.time(), 0), event.time() == last.ms());
    }

    /** Call this after the last line. */
    public void ended() {
        clockChanges.ended();
    }

    /** Assigns another id in the same millisecond to the event that {@link #next} returned last. The following ids continue from there. */
    NewEvent renumbered(NewEvent event, EventId id, boolean behindIt) {
        return numbered(event, id.position(), behindIt);
    }

    private NewEvent numbered(NewEvent event, Position at, boolean behindIt) {
        long seq = behindIt ? at.seq() + 1 : at.seq();
        last = new Position(at.ms(), behindIt && (seq & RESERVED) == RESERVED ? seq + 1 : seq);
        if (!EventId.fits(last)) {
            throw refused(lastLine, "more than 4,190,000 events have the time " + Instant.ofEpochMilli(at.ms()));
        }
        return new NewEvent(event.payload(), event.type(), event.time(), EventId.of(last));
    }

    private NewEvent ofEnvelope(byte[] line) {
        NewEvent event =
                new EnvelopeReader(line, new JsonScanner(line), Event.NO_TIME, this::time).read(0, line.length, 1);
        if (event.time() == Event.NO_TIME) {
            throw Problem.badRequest("the envelope has no 'time'");
        }
        return event;
    }

    private NewEvent ofField(String name, byte[] line) {
        new JsonScanner(line).exactlyOneValue(0, line.length);
        String text = timeText(member(line, name));
        if (text == null) {
            throw Problem.badRequest("there is no field '" + Problem.quote(name) + "' (--time-field)");
        }
        return new NewEvent(line, ContentType.JSON, time(text), null);
    }

    /** A member by its name, or else by a path such as {@code meta.time}. */
    private static byte @Nullable [] member(byte @Nullable [] json, String name) {
        if (json == null || JsonScanner.first(json) != '{') {
            return null;
        }
        JsonFields fields = JsonFields.of(json);
        int dot = name.indexOf('.');
        return fields.raw(name) != null || dot < 0
                ? fields.raw(name)
                : member(fields.raw(name.substring(0, dot)), name.substring(dot + 1));
    }

    /** The text of a JSON value that should be a time: a string without its quotes, anything else as it is written. */
    public static @Nullable String timeText(byte @Nullable [] json) {
        return json == null
                ? null
                : new String(
                        json[0] == '"' ? new JsonScanner(json).text(0, json.length) : json, StandardCharsets.UTF_8);
    }

    private long time(String text) {
        long ms = TimeText.parse(text, zone, last.ms());
        PlausibleTimes.ANY.check(text);
        clockChanges.check(presentLine, text, ms);
        return ms;
    }

    private void check(long number, long ms) {
        if (ms < EventId.EPOCH_MS) {
            throw refused(
                    number,
                    "its time " + Instant.ofEpochMilli(ms) + " is before 2024, where ids begin. Leave out"
                            + " the older events, or store them under their time of arrival with 'tidemark append'");
        }
        if (ms > System.currentTimeMillis() + AHEAD_MS) {
            throw refused(number, "its time " + Instant.ofEpochMilli(ms) + " is in the future");
        }
        if (ms < last.ms() && clockChanges.repetition() != null) {
            throw refused(
                    number,
                    "its time is before that of line " + lastLine + " in both passes of an hour: "
                            + clockChanges.repetition() + ". " + ClockChanges.ADVICE + ", and sort them");
        }
        if (ms < last.ms()) {
            String key = field == null ? "time" : field;
            throw refused(
                    number,
                    "it is out of order: its time " + Instant.ofEpochMilli(ms) + " is before "
                            + Instant.ofEpochMilli(last.ms()) + " of line " + lastLine
                            + ". Sort the input first, for example with jq -sc 'sort_by(."
                            + (key.matches("[A-Za-z_][\\w.]*") ? key : "\"" + Problem.quote(key) + "\"") + ")[]'");
        }
    }

    private String advice(String reason, byte[] line) {
        if (reason.contains("the zone is missing") || reason.contains("no time of day")) {
            return ". Or name the zone of such times with --time-zone";
        }
        if (!OtherFormat.isJsonLine(line, line.length) || line[0] == '[') {
            return ". One JSON object a line is needed; --split reads an array, and JSON in any other layout. CSV must be converted first";
        }
        return field == null && reason.contains("envelope")
                ? ". If the lines are the events themselves, name their time with --time-field NAME"
                : "";
    }

    private static CommandFailure refused(long number, String why) {
        return CommandFailure.refused("line " + number + ": " + why);
    }
}
