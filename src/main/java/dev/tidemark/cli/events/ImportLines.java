package dev.tidemark.cli.events;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.client.Event;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.chunk.ByteScan;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.json.EnvelopeReader;
import dev.tidemark.event.json.JsonScanner;
import dev.tidemark.event.json.MalformedBody;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The lines of an import as they are sent. Passes over the events that the stream has already, so that an import can be run again, and ends
 * the run at an event that the stream has in another form. One thread.
 */
final class ImportLines implements LineStep {
    private final StoredEvents stored;
    private final @Nullable TimeIds byTime;
    /** True until a line lies behind all that the stream has. */
    private boolean comparing;

    private long passed;

    /** @param byTime makes the ids; null if the lines have theirs */
    ImportLines(StoredEvents stored, @Nullable TimeIds byTime) {
        this.stored = stored;
        this.byTime = byTime;
        comparing = stored.newest() != null;
    }

    /** Number of events that the stream had already. */
    long passed() {
        return passed;
    }

    @Override
    public byte @Nullable [] apply(long number, byte[] line) {
        if (ExportNotes.isNoEvent(line)) {
            return line;
        }
        if (byTime != null) {
            NewEvent event = byTime.next(number, line);
            NewEvent fresh =
                    comparing && passed == 0 ? firstByTime(number, event, byTime) : unlessStored(number, event);
            return fresh == null ? null : envelope(fresh);
        }
        NewEvent event = comparing ? parsedOrNull(line) : null;
        return event == null || unlessStored(number, event) != null ? line : null;
    }

    /** Null for a line that is no envelope. The server refuses that line, and names the place. */
    private static @Nullable NewEvent parsedOrNull(byte[] line) {
        try {
            return new EnvelopeReader(line, new JsonScanner(line), dev.tidemark.event.Event.NO_TIME)
                    .read(0, line.length, 1);
        } catch (MalformedBody | Problem e) {
            return null;
        }
    }

    private @Nullable NewEvent unlessStored(long number, NewEvent event) {
        EventId id = event.importId();
        if (!comparing || (id != null && id.compareTo(newest()) > 0)) {
            return lastCompared(event);
        }
        Event there = id == null ? stored.next(0) : at(id);
        if (there == null && id != null) {
            throw lacks(number, event);
        }
        String difference = there == null ? null : StoredEvents.difference(there, event);
        // Without ids, only a start with the same time and payload shows that this input was imported before.
        boolean isOtherInput =
                id == null && passed == 0 && (difference != null || event.time() == dev.tidemark.event.Event.NO_TIME);
        if (there == null || isOtherInput) {
            return lastCompared(event);
        }
        if (difference != null) {
            throw CommandFailure.refused("line " + number + " differs in its " + difference + " from the event "
                    + there.id() + ", which the stream has in its place. Import into another stream");
        }
        passed++;
        return null;
    }

    /** The first line may share its millisecond with the end of an input that was imported before, so its id is looked for. */
    private @Nullable NewEvent firstByTime(long number, NewEvent event, TimeIds ids) {
        if (event.time() > newest().ms()) {
            return lastCompared(event);
        }
        Event there = stored.next(event.time());
        for (; there != null && there.at() == event.time(); there = stored.next(event.time())) {
            if (StoredEvents.difference(there, event) == null) {
                var unused = ids.renumbered(event, EventId.parse(there.id()), false);
                passed++;
                return null;
            }
        }
        if (event.time() < newest().ms()) {
            throw lacks(number, event);
        }
        return lastCompared(ids.renumbered(event, newest(), true));
    }

    private @Nullable Event at(EventId id) {
        String wanted = id.toString();
        Event there = stored.next(id.ms());
        while (there != null && there.id().compareTo(wanted) < 0) {
            there = stored.next(id.ms());
        }
        return there != null && there.id().equals(wanted) ? there : null;
    }

    private NewEvent lastCompared(NewEvent event) {
        comparing = false;
        stored.close();
        return event;
    }

    private EventId newest() {
        return Objects.requireNonNull(stored.newest());
    }

    private CommandFailure lacks(long number, NewEvent event) {
        EventId id = Objects.requireNonNull(event.importId());
        return CommandFailure.refused("line " + number + " (" + (byTime == null ? id + ", " : "")
                + Instant.ofEpochMilli(id.ms())
                + ") isn't in the stream, or differs from the event there, and the stream has later events, up to "
                + newest() + " (" + Instant.ofEpochMilli(newest().ms())
                + "). Events can only be added at the end: import into another stream, the oldest first");
    }

    private static byte[] envelope(NewEvent event) {
        byte[] payload = event.payload();
        String members = "{\"id\":\"" + event.importId() + "\",\"time\":" + event.time() + ",";
        if (!event.type().equals(ContentType.JSON) || !isBareValue(payload)) {
            members += "\"content_type\":" + quoted(event.type()) + ",\"base64\":\""
                    + Base64.getEncoder().encodeToString(payload) + "\"}";
            return members.getBytes(StandardCharsets.UTF_8);
        }
        ByteArrayOutputStream line = new ByteArrayOutputStream(payload.length + 64);
        line.writeBytes((members + "\"data\":").getBytes(StandardCharsets.US_ASCII));
        line.writeBytes(payload);
        line.write('}');
        return line.toByteArray();
    }

    /** A content type as a JSON string. Types have only printable ASCII. */
    private static String quoted(String type) {
        return "\"" + type.replace("\\", "\\\\").replace("\"", "\\\"") + "\"";
    }

    /** True if a JSON payload keeps all its bytes as the {@code data} of an envelope on one line. */
    private static boolean isBareValue(byte[] json) {
        return !JsonScanner.isSpace(json[0])
                && !JsonScanner.isSpace(json[json.length - 1])
                && !ByteScan.hasLineBreak(json, 0, json.length);
    }
}
