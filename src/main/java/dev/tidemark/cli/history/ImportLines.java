package dev.tidemark.cli.history;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.client.Event;
import dev.tidemark.client.wire.JsonText;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.Finish;
import dev.tidemark.event.Headers;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.ReservedType;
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
 * Prepares the lines of an import for sending. Skips the events that the stream has already, so that an import can be run again, and ends the run at an event
 * that the stream has in another form. Not thread-safe.
 */
public final class ImportLines {
    private static final long NO_TIME = dev.tidemark.event.Event.NO_TIME;

    private final StoredEvents stored;
    private final boolean continues;
    private final @Nullable TimeIds byTime;
    /** True until a line lies after all of the stream's events. */
    private boolean comparing;

    private long skipped;
    private long expired;
    /** True if the stream has another event with the time of the first line. */
    private boolean metItsTime;

    /**
     * @param byTime makes the ids; null if the lines have theirs
     * @param continues true if the first line may be a further event of a time that the stream has events of
     */
    public ImportLines(StoredEvents stored, @Nullable TimeIds byTime, boolean continues) {
        this.continues = continues;
        this.stored = stored;
        this.byTime = byTime;
        comparing = stored.newest() != null;
    }

    /** The end of the command's summary, which counts the lines that weren't sent. */
    public String summary() {
        return (expired == 0 ? "" : "; passed over " + expired + " that retention has erased")
                + (skipped == 0 ? "" : "; passed over " + skipped + " that the stream has already");
    }

    /** The line as it is sent; null if the stream has its event already. */
    public byte @Nullable [] apply(long number, byte[] line) {
        if (ExportNotes.isNoEvent(line)) {
            return byTime != null && ExportNotes.isGap(line) ? ExportNotes.gapWithoutEnds() : line;
        }
        if (byTime != null) {
            NewEvent event = byTime.next(number, line);
            if (passesExpired(event)) {
                return null;
            }
            NewEvent fresh =
                    comparing && skipped == 0 ? firstByTime(number, event, byTime) : unlessStored(number, event);
            return fresh == null ? null : envelope(fresh);
        }
        NewEvent event = comparing ? parsedOrNull(line) : null;
        return event == null || (!passesExpired(event) && unlessStored(number, event) != null) ? line : null;
    }

    /** Counts the event and returns true if it lies in the part of the stream that retention has erased. */
    private boolean passesExpired(NewEvent event) {
        EventId id = event.importId();
        boolean isExpired = comparing && id != null && stored.hasExpired(id);
        expired += isExpired ? 1 : 0;
        return isExpired;
    }

    /** Parses an envelope. Returns null for any other line, which the server then refuses with the position of the error. */
    private static @Nullable NewEvent parsedOrNull(byte[] line) {
        try {
            return new EnvelopeReader(line, new JsonScanner(line), NO_TIME).read(0, line.length, 1);
        } catch (MalformedBody | Problem e) {
            return null;
        }
    }

    /** Returns the event, or null if the stream has it already. */
    private @Nullable NewEvent unlessStored(long number, NewEvent event) {
        EventId id = event.importId();
        if (!comparing || (id != null && id.compareTo(newest()) > 0)) {
            return lastCompared(event);
        }
        if (id == null && skipped == 0) {
            return event.time() != NO_TIME && find(event, 0, Long.MAX_VALUE) != null
                    ? null
                    : unknownStart(number, event);
        }
        Event there = id == null ? stored.next(0) : at(id);
        if (there == null && id != null) {
            throw lacks(number, event);
        }
        if (there == null) {
            return lastCompared(event);
        }
        String difference = StoredEvents.difference(there, event);
        if (difference != null) {
            throw CommandFailure.refused("line " + number + " differs in its " + difference + " from the event "
                    + there.id() + ", which the stream has in its place. Import into another stream");
        }
        skipped++;
        return null;
    }

    /**
     * Handles the first line of an import by time. That line may share its millisecond with the end of an earlier input, so its id is searched among the stored
     * events.
     */
    private @Nullable NewEvent firstByTime(long number, NewEvent event, TimeIds ids) {
        if (event.time() > newest().ms()) {
            return lastCompared(event);
        }
        Event there = find(event, event.time(), event.time());
        if (there != null) {
            var unused = ids.renumbered(event, EventId.parse(there.id()), false);
            return null;
        }
        if (event.time() < newest().ms()) {
            throw lacks(number, event);
        }
        return ids.renumbered(unknownStart(number, event), newest(), true);
    }

    /** Searches the stored events with ids in a range of time for a first line, and counts the line as skipped if it is found. */
    private @Nullable Event find(NewEvent event, long fromMs, long throughMs) {
        for (Event there = stored.next(fromMs); there != null && there.at() <= throughMs; there = stored.next(fromMs)) {
            if (StoredEvents.difference(there, event) == null) {
                skipped++;
                return there;
            }
            metItsTime |= there.time().orElse(NO_TIME) == event.time();
        }
        return null;
    }

    /**
     * Handles a first line that the stream doesn't have. If the stream has other events of its time, the input may continue the one before, or be that one in a
     * corrected form. Only the user knows, and a wrong guess would store events twice.
     */
    private NewEvent unknownStart(long number, NewEvent event) {
        if (metItsTime && !continues) {
            throw CommandFailure.refused("line " + number + " differs from the events that the stream has of its time, "
                    + Instant.ofEpochMilli(event.time()) + ". If this input continues the one before, add --continue;"
                    + " if it is a corrected one, import it into another stream");
        }
        return lastCompared(event);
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
        if (Finish.is(event.type())) {
            return (members + "\"finish\":" + JsonText.quote(Finish.reasonOf(payload)) + "}")
                    .getBytes(StandardCharsets.UTF_8);
        }
        if (Headers.areIn(event.type())) {
            members += "\"headers\":" + Headers.json(event.type()) + ",";
        }
        String type = ReservedType.shown(event.type());
        if (ReservedType.is(event.type())) {
            members += "\"content_type\":" + JsonText.quote(type) + ",";
        } else if (!type.equals(ContentType.JSON) || !isBareValue(payload)) {
            members += "\"content_type\":" + JsonText.quote(type) + ",\"base64\":\""
                    + Base64.getEncoder().encodeToString(payload) + "\"}";
            return members.getBytes(StandardCharsets.UTF_8);
        }
        ByteArrayOutputStream line = new ByteArrayOutputStream(payload.length + 64);
        line.writeBytes((members + "\"data\":").getBytes(StandardCharsets.US_ASCII));
        line.writeBytes(payload);
        line.write('}');
        return line.toByteArray();
    }

    /** True if a JSON payload keeps all its bytes as the {@code data} of an envelope on one line. */
    public static boolean isBareValue(byte[] json) {
        return !JsonScanner.isSpace(json[0])
                && !JsonScanner.isSpace(json[json.length - 1])
                && !ByteScan.hasLineBreak(json, 0, json.length);
    }
}
