package dev.tidemark.cli.history;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.client.Event;
import dev.tidemark.client.EventReader;
import dev.tidemark.client.Gap;
import dev.tidemark.client.ReadRange;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.Finish;
import dev.tidemark.event.Headers;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.json.JsonScanner;
import java.time.Instant;
import java.util.Arrays;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The events that a stream had when an import began, read once from the oldest that the import asks for. Not thread-safe. */
public final class StoredEvents implements AutoCloseable {
    private final TidemarkClient client;
    private final String stream;
    private final @Nullable EventId newest;
    private @Nullable EventId expiredThrough;
    private @Nullable EventReader reader;

    public StoredEvents(TidemarkClient client, String stream) {
        this.client = client;
        this.stream = stream;
        String tail = null;
        try {
            tail = client.seam(stream).tail();
        } catch (TidemarkException e) {
            // A token may have the right to append and not to read.
            if (e.status() != 404 && e.status() != 403) {
                throw e;
            }
        }
        newest = tail == null ? null : EventId.parseOrNull(tail);
        if (newest != null) {
            try (EventReader first = client.read(
                    stream, ReadRange.all().from(Instant.EPOCH).limit(1).takingGaps(this::note))) {
                var unused = first.hasNext();
            }
        }
    }

    private void note(Gap gap) {
        if (gap.reason().equals("expired") && gap.to() != null) {
            expiredThrough = EventId.parseOrNull(gap.to());
        }
    }

    /** True if retention has erased the start of the stream up to this id. */
    boolean hasExpired(EventId id) {
        return expiredThrough != null && id.compareTo(expiredThrough) <= 0;
    }

    /** Id of the newest event; null if there is none. */
    @Nullable
    EventId newest() {
        return newest;
    }

    /**
     * The next event; null at the end.
     *
     * @param fromMs where reading begins, at the first call
     */
    @Nullable
    Event next(long fromMs) {
        try {
            if (reader == null) {
                reader = client.read(
                        stream,
                        ReadRange.all().from(Instant.ofEpochMilli(fromMs)).takingGaps(gap -> {}));
            }
            return reader.hasNext() ? reader.next() : null;
        } catch (TidemarkException e) {
            CommandFailure why = CommandFailure.of(e, client.toString(), line -> line);
            throw new CommandFailure(
                    why.exitCode(), "can't compare with the events that the stream has: " + why.message());
        }
    }

    /** Names the part in which two events differ; null if they are the same. */
    static @Nullable String difference(Event stored, NewEvent line) {
        if (stored.isFinish() != Finish.is(line.type())) {
            return "finish";
        }
        if (!stored.contentType().equals(ReservedType.shown(line.type()))) {
            return "content type";
        }
        Map<String, String> headers = Headers.split(line.type());
        // The server has filled in an empty sender.
        headers.replace(Headers.SENDER, "", stored.headers().getOrDefault(Headers.SENDER, ""));
        if (!stored.headers().equals(headers)) {
            return "headers";
        }
        boolean json = ContentType.isJson(line.type());
        if (!Arrays.equals(
                json ? asRead(stored.payload()) : stored.payload(), json ? asRead(line.payload()) : line.payload())) {
            return "payload";
        }
        return stored.time().orElse(dev.tidemark.event.Event.NO_TIME) == line.time() ? null : "time";
    }

    /** JSON as a read of lines returns it: without white space around it, and with spaces for line breaks. */
    private static byte[] asRead(byte[] json) {
        JsonScanner scanner = new JsonScanner(json);
        int start = scanner.space(0, json.length);
        byte[] value = Arrays.copyOfRange(json, start, scanner.value(start, json.length));
        for (int i = 0; i < value.length; i++) {
            value[i] = JsonScanner.isSpace(value[i]) ? (byte) ' ' : value[i];
        }
        return value;
    }

    @Override
    public void close() {
        if (reader != null) {
            reader.close();
        }
    }
}
