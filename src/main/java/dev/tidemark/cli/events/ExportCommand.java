package dev.tidemark.cli.events;

import dev.tidemark.cli.history.ExportNotes;
import dev.tidemark.cli.history.ImportLines;
import dev.tidemark.cli.terminal.Arguments;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.cli.terminal.TimeArgument;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.client.wire.JsonText;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.json.ImportedType;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/**
 * {@code export STREAM}: prints all events as envelopes, with their ids, for {@code import}. Pages are read as JSON, because lines would have
 * spaces for line breaks in payloads.
 */
@Command(
        name = "export",
        description = {
            "Print all events of a stream with their ids, one a line (NDJSON), as 'tidemark import' reads them.",
            "Events of adopted streams have Redis's id in 'redis_id', and get new ids in an import.",
            "A line with 'gap' stands for events that are missing. A last line with 'finish' finishes the copy, too."
        })
public final class ExportCommand extends StreamCommand {
    /** The most events that the server returns in a page. Large events end a page earlier. */
    private static final String PAGE_EVENTS = "10000";

    /** Tries for a page whose response breaks off. */
    private static final int PAGE_TRIES = 5;

    private static final List<String> KEPT = List.of("id", "time", "content_type", "headers", "text", "base64");
    private static final List<String> KEPT_OF_FINISH = List.of("id", "time");

    private long printed;
    /** Highest id that was printed, of an event or as the end of a gap. */
    private String last = "";

    public ExportCommand(Terminal terminal) {
        super(terminal);
    }

    @Override
    public void run() {
        String name = Arguments.stream(stream);
        long unused = server.ask(failed -> printed > 0, client -> export(client, name));
        terminal.clearProgress();
        terminal.flush();
    }

    private long export(TidemarkClient client, String name) {
        String tail = get(client, Map.of(), name, "seam").text("tail", "");
        String after = null;
        do {
            after = page(client, name, after);
            if (!terminal.outIsTerminal()) {
                terminal.progress(() -> printed + " events");
            }
        } while (after != null);
        // Ids of Redis have a dash. They don't sort as text, and their streams have no window.
        if (tail.indexOf('-') < 0 && tail.compareTo(last) > 0) {
            terminal.note("the newest events, up to " + tail
                    + ", are left out: they are still in the stream's acceptance window");
        }
        return printed;
    }

    /** Prints a page; returns the cursor for the next one, or null at the end. */
    private @Nullable String page(TidemarkClient client, String name, @Nullable String after) {
        Map<String, String> query = new TreeMap<>(Map.of("view", "sealed", "on_gap", "continue", "limit", PAGE_EVENTS));
        if (after != null) {
            query.put("after", after);
        }
        JsonFields page = get(client, query, name, "events");
        List<byte[]> events = page.array("events");
        Deque<byte[]> gaps = new ArrayDeque<>(page.array("gaps"));
        for (byte[] event : events) {
            while (!gaps.isEmpty() && isBefore(gaps.peek(), event)) {
                printGap(gaps.remove());
            }
            terminal.print(envelope(event, () -> isNotice(client, name, event)));
            printed++;
        }
        if (!events.isEmpty()) {
            reached(JsonFields.of(events.get(events.size() - 1)).text("id", ""));
        }
        gaps.forEach(this::printGap);
        return page.text("next");
    }

    private void reached(String id) {
        last = id.compareTo(last) > 0 ? id : last;
    }

    private void printGap(byte[] gap) {
        reached(JsonFields.of(gap).text("to", ""));
        terminal.print(ExportNotes.gap(gap) + "\n");
        terminal.note("events are missing: " + new String(gap, StandardCharsets.UTF_8));
    }

    /** True if the gap begins below the event. Ids of Redis don't sort as text. */
    private static boolean isBefore(byte[] gap, byte[] event) {
        String from = JsonFields.of(gap).text("from");
        String id = JsonFields.of(event).text("id", "");
        if (from == null) {
            return true;
        }
        Position start = Position.parseOrNull(from);
        Position own = Position.parseOrNull(id);
        return (start == null || own == null) ? from.compareTo(id) < 0 : start.isBefore(own);
    }

    private JsonFields get(TidemarkClient client, Map<String, String> query, String name, String below) {
        for (int tries = 1; ; tries++) {
            try (InputStream response = client.call("GET", query, "streams", name, below)) {
                return JsonFields.of(response.readAllBytes());
            } catch (IOException | JsonFields.Malformed e) {
                if (tries == PAGE_TRIES) {
                    throw CommandFailure.notReachable(
                            CommandFailure.lost(client.toString(), e) + "; " + printed + " events are exported");
                }
            }
        }
    }

    /** Distinguishes a notice from a user's event of that form: only a notice passes a filter that nothing matches. */
    private boolean isNotice(TidemarkClient client, String name, byte[] event) {
        JsonFields fields = JsonFields.of(event);
        long atMs = fields.number("at", 0);
        Map<String, String> query = new TreeMap<>(Map.of(
                "from",
                TimeArgument.parameter(atMs),
                "to",
                TimeArgument.parameter(atMs + 1),
                "filter",
                "@.gap && !@.gap",
                "limit",
                PAGE_EVENTS));
        return get(client, query, name, "events").objects("events").stream()
                .anyMatch(notice -> notice.text("id", "").equals(fields.text("id")));
    }

    /**
     * The envelope of an event, with the line's end.
     *
     * @param isNotice asked only for an event that has the form of a notice
     */
    private static byte[] envelope(byte[] event, BooleanSupplier isNotice) {
        JsonFields fields = JsonFields.of(event);
        List<String> members = new ArrayList<>();
        boolean isFinish = fields.isTrue("finish");
        for (String key : isFinish ? KEPT_OF_FINISH : KEPT) {
            boolean isOfRedis = key.equals("id") && fields.text(key, "").indexOf('-') > 0;
            byte[] value = fields.raw(isOfRedis ? "at" : key);
            if (isOfRedis) {
                members.add(member(ExportNotes.REDIS_ID, "\"" + fields.text(key, "") + "\""));
            }
            if (value != null) {
                members.add(member(isOfRedis ? "time" : key, new String(value, StandardCharsets.UTF_8)));
            }
        }
        byte[] data = fields.raw("data");
        if (data == null) {
            return line(members);
        }
        if (isFinish) {
            members.add("\"finish\":" + JsonText.quote(JsonFields.of(data).text("reason", "")));
            return line(members);
        }
        String imported = ImportedType.of(fields.text("content_type", ""), data);
        boolean isLookalike = ReservedType.isErased(imported)
                ? !fields.isTrue("erased")
                : ReservedType.isNotice(imported) && !isNotice.getAsBoolean();
        if (ImportLines.isBareValue(data) && !isLookalike) {
            members.add("\"data\":" + new String(data, StandardCharsets.UTF_8));
            return line(members);
        }
        // Use Base64: white space around the value or between its lines would get lost, and an import would mistake a
        // lookalike for a blank or a notice.
        if (!fields.has("content_type")) {
            members.add("\"content_type\":\"application/json\"");
        }
        members.add("\"base64\":\"" + Base64.getEncoder().encodeToString(data) + "\"");
        return line(members);
    }

    /** A member of an envelope. Times are written in RFC 3339, because a Unix time of ten digits would be read as seconds. */
    private static String member(String name, String json) {
        return "\"" + name + "\":"
                + (name.equals("time") ? "\"" + Instant.ofEpochMilli(Long.parseLong(json)) + "\"" : json);
    }

    private static byte[] line(List<String> members) {
        return ("{" + String.join(",", members) + "}\n").getBytes(StandardCharsets.UTF_8);
    }
}
