package dev.tidemark.cli.events;

import dev.tidemark.cli.terminal.TimeArgument;
import dev.tidemark.client.Event;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.client.wire.JsonText;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.Headers;
import dev.tidemark.event.id.Problem;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;

/** Forms in which an event is printed, without a line end. */
enum EventForm {
    /** The event as the server sends it, on one line. */
    json {
        @Override
        byte[] print(Event event) {
            return onOneLine(event.json());
        }
    },
    /** The payload's bytes as they came in. */
    data {
        @Override
        byte[] print(Event event) {
            return event.payload();
        }
    },
    /** Columns for people: local time of the id with its zone, sender, event id, marks such as {@code late}, other headers, payload. */
    pretty {
        @Override
        byte[] print(Event event) {
            JsonFields fields = JsonFields.of(event.json());
            StringBuilder columns = new StringBuilder();
            Map<String, String> headers = new TreeMap<>(event.headers());
            // No text of a writer's choice stands before the id.
            String sender = headers.remove(Headers.SENDER);
            columns.append(fields.has("at") ? TimeArgument.print(event.at()) : "-")
                    .append("  ")
                    .append(sender == null ? "" : Headers.SENDER + "=" + JsonText.quote(sender) + "  ")
                    .append(event.id())
                    .append("  ");
            event.time()
                    .ifPresent(ms -> columns.append("time=")
                            .append(TimeArgument.print(ms))
                            .append("  "));
            columns.append(event.late() ? "late  " : "").append(event.provisional() ? "provisional  " : "");
            String type = event.isFinish() ? "finish" : fields.text("content_type");
            if (type != null) {
                columns.append(type).append("  ");
            }
            headers.forEach((name, value) -> columns.append(name + "=" + JsonText.quote(value) + "  "));
            byte[] data = fields.raw("data");
            byte[] token = data == null ? fields.raw("text") : data;
            // Control characters could drive the terminal. JSON escapes those below U+0020 already.
            String shown = token != null
                    ? new String(onOneLine(token), StandardCharsets.UTF_8)
                            .replace('\t', ' ')
                            .strip()
                    : ContentType.isText(event.contentType())
                            ? JsonText.quote(event.text())
                            : "(" + event.payload().length + " bytes)";
            columns.append(shown.replaceAll("[\\x7f-\\x9f]", "?"));
            return Problem.visible(columns.toString()).getBytes(StandardCharsets.UTF_8);
        }
    };

    /** Description for the help of a command. */
    static final String HELP = "json (the event), data (its payload) or pretty (columns, with local time and its zone);"
            + " default: ${DEFAULT-VALUE}.";

    abstract byte[] print(Event event);

    /**
     * Prints an event with its stream's name: as the first field of JSON, or before a tab. Each line of a payload gets the name, so that no line seems to be of
     * another stream.
     */
    byte[] print(String stream, Event event) {
        String name = this == json ? "{\"stream\":" + JsonText.quote(stream) + "," : Problem.visible(stream) + "\t";
        byte[] head = name.getBytes(StandardCharsets.UTF_8);
        byte[] rest = print(event);
        ByteArrayOutputStream lines = new ByteArrayOutputStream(head.length + rest.length);
        for (int from = this == json ? 1 : 0, at = from; at <= rest.length; at++) {
            if (at == rest.length || rest[at] == '\n') {
                lines.writeBytes(head);
                lines.write(rest, from, Math.min(at + 1, rest.length) - from);
                from = at + 1;
            }
        }
        return lines.toByteArray();
    }

    /** Replaces line breaks with spaces, as a read of lines does. JSON has them only between its tokens. */
    private static byte[] onOneLine(byte[] json) {
        for (int i = 0; i < json.length; i++) {
            json[i] = json[i] == '\n' || json[i] == '\r' ? (byte) ' ' : json[i];
        }
        return json;
    }
}
