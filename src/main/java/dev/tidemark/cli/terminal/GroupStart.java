package dev.tidemark.cli.terminal;

import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.event.id.Generation;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Parses the position of a group, as people write it. A {@link TimeArgument} becomes a time with a zone. */
public final class GroupStart {
    private GroupStart() {}

    /** The settings of a group, with {@code after} in the form that the server accepts. */
    public static Map<String, @Nullable Object> in(
            Map<String, @Nullable Object> settings, String stream, ServerOptions server, Terminal terminal) {
        Object after = settings.get("after");
        if (after == null) {
            return settings;
        }
        Map<String, @Nullable Object> all = new LinkedHashMap<>(settings);
        all.put("after", of(after.toString(), stream, server, terminal));
        return all;
    }

    /** Converts a typed position for the server, and prints the moment that a time stands for. Any text that isn't a time is left for the server to check. */
    public static String of(String typed, String stream, ServerOptions server, Terminal terminal) {
        if (typed.matches("\\d+") && server.ask(client -> isAdopted(client, stream))) {
            return typed;
        }
        TimeArgument.refuseDoubtfulCutoff("after", typed);
        Long ms = timeOrNull(typed);
        if (ms == null) {
            return typed;
        }
        terminal.note("'" + typed + "' is " + TimeArgument.print(ms));
        return Instant.ofEpochMilli(ms).toString();
    }

    /** Parses a time in the forms of {@link TimeArgument}; null for other text. */
    private static @Nullable Long timeOrNull(String typed) {
        try {
            return TimeArgument.parseStartMs("after", typed);
        } catch (CommandFailure noTime) {
            // The server would read a date as UTC.
            if (typed.matches("\\d{4}-\\d\\d-\\d\\d")) {
                throw noTime;
            }
            return null;
        }
    }

    /** True if the stream is adopted, so that a number is an id. Also true if that can't be found out, so that the server decides. */
    private static boolean isAdopted(TidemarkClient client, String stream) {
        try (InputStream response = client.call("GET", Map.of(), "streams", stream)) {
            Generation generation = Generation.parseOrNull(
                    JsonFields.of(response.readAllBytes()).text("generation", ""));
            return generation == null || generation.isAdopted();
        } catch (TidemarkException unknown) {
            return unknown.status() != 404;
        } catch (IOException unknown) {
            return true;
        }
    }
}
