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
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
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
            "A line with 'gap' stands for events that are missing, and makes the exit code 1.",
            "A last line with 'finish' finishes the copy, too."
        })
public final class ExportCommand extends StreamCommand {
    /** The most events that the server returns in a page. Large events end a page earlier. */
    private static final String PAGE_EVENTS = "10000";

    /** Tries for a page whose response breaks off. */
    private static final int PAGE_TRIES = 5;

    /** The members that an envelope takes from its event as they are. */
    private static final List<String> KEPT = List.of("content_type", "headers", "text", "base64");

    private static final byte[] NOTHING = {};

    private long printed;
    /** The cursor of the last event that was printed; null before the first. */
    private @Nullable String cursor;

    /** The gaps that were printed, because the read of the provisional events may pass them again. */
    private final Set<String> printedGaps = new HashSet<>();

    public ExportCommand(Terminal terminal) {
        super(terminal);
    }

    @Override
    public void run() {
        String name = Arguments.stream(stream);
        long unused = server.ask(failed -> printed > 0, client -> export(client, name));
        terminal.clearProgress();
        terminal.flush();
        if (!printedGaps.isEmpty()) {
            throw EventPrinter.lacking(printedGaps.size());
        }
    }

    private long export(TidemarkClient client, String name) {
        JsonFields seam = get(client, Map.of(), name, "seam");
        pages(client, name, "sealed", page -> print(client, name, page.array("events"), page.array("gaps")));
        // Ids of Redis have a dash. They don't sort as text, and their streams have no provisional events.
        String tail = seam.text("tail", "");
        if (tail.indexOf('-') < 0 && tail.compareTo(seam.text("frontier", "")) > 0) {
            printProvisional(client, name, tail);
        }
        return printed;
    }

    /** Reads the pages of a view, from the last printed event to the end. */
    private void pages(TidemarkClient client, String name, String view, Consumer<JsonFields> reader) {
        Map<String, String> query = new TreeMap<>(Map.of("view", view, "on_gap", "continue", "limit", PAGE_EVENTS));
        if (cursor != null) {
            query.put("after", cursor);
        }
        JsonFields page = get(client, query, name, "events");
        for (String after = page.text("next"); after != null; after = page.text("next")) {
            query.put("after", after);
            // The server reads the next page while this one is printed. If that fails, it is tried again here.
            CompletableFuture<@Nullable JsonFields> ahead =
                    CompletableFuture.supplyAsync(() -> tryOnce(client, query, name));
            reader.accept(page);
            if (!terminal.outIsTerminal()) {
                terminal.progress(() -> printed + " events");
            }
            JsonFields next = joined(ahead);
            page = next == null ? get(client, query, name, "events") : next;
        }
        reader.accept(page);
        if (!page.isTrue("complete")) {
            terminal.flush();
            throw CommandFailure.refused(
                    "the export isn't complete: the server can't read all events now; " + printed + " are exported");
        }
    }

    /**
     * Prints the rest of the events up to an id. Some aren't final, and come in the order of their arrival, or twice.
     * An import needs them in the order of their ids. The server's limit for a window bounds their size.
     */
    private void printProvisional(TidemarkClient client, String name, String tail) {
        Map<String, byte[]> events = new TreeMap<>();
        List<byte[]> missing = new ArrayList<>();
        pages(client, name, "live", page -> {
            for (byte[] event : page.array("events")) {
                String id = JsonFields.of(event).text("id", "");
                if (id.compareTo(tail) <= 0) {
                    events.put(id, event);
                }
            }
            missing.addAll(page.array("gaps"));
        });
        print(client, name, List.copyOf(events.values()), missing);
    }

    private void print(TidemarkClient client, String name, List<byte[]> events, List<byte[]> missing) {
        Deque<byte[]> left = new ArrayDeque<>(missing);
        for (byte[] event : events) {
            while (!left.isEmpty() && isBefore(left.peek(), event)) {
                byte[] gap = left.remove();
                // An import makes the gap of a notice again from the notice.
                printGap(
                        gap,
                        !JsonFields.of(event)
                                        .text("id", "")
                                        .equals(JsonFields.of(gap).text("to"))
                                || !isOfNoticeType(event));
            }
            terminal.print(envelope(event, () -> isNotice(client, name, event)));
            printed++;
        }
        if (!events.isEmpty()) {
            cursor = JsonFields.of(events.get(events.size() - 1)).text("cursor");
        }
        left.forEach(gap -> printGap(gap, true));
    }

    private static boolean isOfNoticeType(byte[] event) {
        return ReservedType.shown(ReservedType.NOTICE)
                .equals(JsonFields.of(event).text("content_type"));
    }

    private void printGap(byte[] gap, boolean hasLine) {
        String text = new String(gap, StandardCharsets.UTF_8);
        if (printedGaps.add(text)) {
            terminal.print(hasLine ? ExportNotes.gap(gap) + "\n" : "");
            terminal.note("events are missing: " + text);
        }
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

    private static @Nullable JsonFields joined(CompletableFuture<@Nullable JsonFields> ahead) {
        try {
            return ahead.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException refusal ? refusal : e;
        }
    }

    private static @Nullable JsonFields tryOnce(TidemarkClient client, Map<String, String> query, String name) {
        try {
            return request(client, query, name, "events");
        } catch (IOException | JsonFields.Malformed e) {
            return null;
        }
    }

    private static JsonFields request(TidemarkClient client, Map<String, String> query, String name, String below)
            throws IOException {
        try (InputStream response = client.call("GET", query, "streams", name, below)) {
            return JsonFields.of(response.readAllBytes());
        }
    }

    private JsonFields get(TidemarkClient client, Map<String, String> query, String name, String below) {
        for (int tries = 1; ; tries++) {
            try {
                return request(client, query, name, below);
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
        StringBuilder members = new StringBuilder("{");
        boolean isFinish = fields.isTrue("finish");
        String id = fields.text("id", "");
        boolean isOfRedis = id.indexOf('-') > 0;
        if (!id.isEmpty()) {
            members.append(isOfRedis ? "\"" + ExportNotes.REDIS_ID + "\":\"" : "\"id\":\"")
                    .append(id)
                    .append("\",");
        }
        String time = fields.text(isOfRedis ? "at" : "time");
        if (time != null) {
            // A Unix time of ten digits would be read as seconds.
            members.append("\"time\":\"")
                    .append(Instant.ofEpochMilli(Long.parseLong(time)))
                    .append("\",");
        }
        for (String key : isFinish ? List.<String>of() : KEPT) {
            byte[] value = fields.raw(key);
            if (value != null) {
                members.append('"')
                        .append(key)
                        .append("\":")
                        .append(new String(value, StandardCharsets.UTF_8))
                        .append(',');
            }
        }
        byte[] data = fields.raw("data");
        if (data == null) {
            members.setLength(members.length() - 1);
            return line(members, NOTHING);
        }
        if (isFinish) {
            return line(
                    members.append("\"finish\":")
                            .append(JsonText.quote(JsonFields.of(data).text("reason", ""))),
                    NOTHING);
        }
        String imported = ImportedType.of(fields.text("content_type", ""), data);
        boolean isLookalike = ReservedType.isErased(imported)
                ? !fields.isTrue("erased")
                : ReservedType.isNotice(imported) && !isNotice.getAsBoolean();
        if (ImportLines.isBareValue(data) && !isLookalike) {
            return line(members.append("\"data\":"), data);
        }
        // Use Base64: white space around the value or between its lines would get lost, and an import would mistake a
        // lookalike for a blank or a notice.
        if (!fields.has("content_type")) {
            members.append("\"content_type\":\"application/json\",");
        }
        return line(
                members.append("\"base64\":\"")
                        .append(Base64.getEncoder().encodeToString(data))
                        .append('"'),
                NOTHING);
    }

    private static byte[] line(StringBuilder begun, byte[] lastValue) {
        byte[] head = begun.toString().getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(head.length + lastValue.length + 2)
                .put(head)
                .put(lastValue)
                .put((byte) '}')
                .put((byte) '\n')
                .array();
    }
}
