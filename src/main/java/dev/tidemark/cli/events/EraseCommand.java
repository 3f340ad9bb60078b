package dev.tidemark.cli.events;

import dev.tidemark.cli.terminal.Arguments;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.cli.terminal.TimeArgument;
import dev.tidemark.client.Event;
import dev.tidemark.client.EventReader;
import dev.tidemark.client.ReadRange;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Problem;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code erase}: counts the events that would be erased, asks for confirmation, and erases them. */
@Command(name = "erase", description = "Erase a stream's old events, or one event, for good.")
public final class EraseCommand extends StreamCommand {
    private static final String NO_EVENTS = "0 events";

    @Option(names = "--before", paramLabel = "ID", description = "Erase all events before this event id or cursor.")
    private @Nullable String before;

    @Option(
            names = "--to",
            paramLabel = "TIME",
            description = "Erase all events before this time: " + TimeArgument.FORMS + ".")
    private @Nullable String to;

    @Option(names = "--id", paramLabel = "ID", description = "Erase this event, and leave a blank.")
    private @Nullable String id;

    @Option(names = "--yes", description = "Don't ask. Needed without a terminal.")
    private boolean yes;

    public EraseCommand(Terminal terminal) {
        super(terminal);
    }

    @Override
    public void run() {
        List<String> bounds = Stream.of(before, to, id).filter(Objects::nonNull).toList();
        if (bounds.size() != 1 || bounds.get(0).isEmpty()) {
            throw CommandFailure.usage("give exactly one of --before, --to and --id, with a value");
        }
        String name = Arguments.stream(stream);
        // An erasure ignores a cursor's floors, so the count must ignore them too.
        String bound = before == null ? bounds.get(0) : Cursor.withoutFloors(before);
        Instant time = to == null ? null : Instant.ofEpochMilli(TimeArgument.parseCutoffMs("--to", to));
        String moment = time == null ? "" : " before " + TimeArgument.print(time.toEpochMilli());
        ReadRange range = time == null
                ? ReadRange.all().parameter("before", bound)
                : ReadRange.all().parameter("to", time.toString());
        String events = id == null
                ? server.ask(client -> count(client, name, range.takingGaps(gap -> {})))
                : yes ? "1 event" : server.ask(client -> existing(client, name, bound));
        String question = "Erase " + events + " of '" + Problem.visible(name) + "'" + moment + " for good?";
        if (!yes && !(terminal.canAsk() && terminal.agrees(question))) {
            throw CommandFailure.refused("nothing was erased; --yes erases " + events + moment);
        }
        var unused = server.ask(client -> id != null
                ? client.erase(name, bound)
                : time == null ? client.eraseBefore(name, bound) : client.eraseBefore(name, time));
        terminal.print(stream + ": " + events + " erased" + (time == null ? "" : "," + moment) + "\n");
        terminal.flush();
        if (events.equals(NO_EVENTS)) {
            terminal.note("if retention has pruned events before that bound, the request is recorded for them:"
                    + " after the next backup, no restore brings them back");
        }
    }

    /** Shows the beginning of the event, because the same id may belong to another event in another stream. */
    private String existing(TidemarkClient client, String name, String id) {
        try (InputStream payload = client.call("GET", Map.of(), "streams", name, "events", id)) {
            terminal.note("the event begins with: "
                    + Problem.visible(new String(payload.readNBytes(300), StandardCharsets.UTF_8)));
            return "1 event";
        } catch (TidemarkException e) {
            // A backup may still have a pruned event, so the request must get to the server.
            if (e.status() != 410
                    || !String.valueOf(e.getMessage()).contains("is gone: " + Gap.Reason.EXPIRED.text())) {
                throw e;
            }
            terminal.note("retention has pruned the event, but a backup may still have it");
            return "1 event";
        } catch (IOException e) {
            throw CommandFailure.notReachable(CommandFailure.lost(client.toString(), e));
        }
    }

    /** The number of a stream's events before a time, in words such as {@code about 12 events}. */
    public static String countBefore(TidemarkClient client, String name, Instant time) {
        return count(
                client, name, ReadRange.all().parameter("to", time.toString()).takingGaps(gap -> {}));
    }

    /** Counts the events of a range. Reads only its last millisecond, and lets the server count the rest. */
    private static String count(TidemarkClient client, String name, ReadRange range) {
        long lastMs = 0;
        long events = 0;
        try (EventReader newest = client.read(name, range.newestFirst())) {
            while (newest.hasNext()) {
                Event event = newest.next();
                if (event.at() < lastMs) {
                    break;
                }
                lastMs = event.at();
                events += event.isFinish() ? 0 : 1;
            }
        }
        if (lastMs == 0) {
            return NO_EVENTS;
        }
        try (InputStream response = client.call(
                "GET",
                Map.of("from", "0", "to", TimeArgument.parameter(lastMs), "buckets", "1"),
                "streams",
                name,
                "counts")) {
            JsonFields counts = JsonFields.of(response.readAllBytes());
            events += counts.objects("buckets").stream()
                    .mapToLong(bucket -> bucket.number("events", 0))
                    .sum();
            return (counts.isTrue("exact") ? "" : "about ") + events + (events == 1 ? " event" : " events");
        } catch (IOException e) {
            throw CommandFailure.notReachable(CommandFailure.lost(client.toString(), e));
        }
    }
}
