package dev.tidemark.cli.append;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.client.wire.JsonText;
import dev.tidemark.event.EventKey;
import dev.tidemark.event.filter.KeyPath;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.json.JsonScanner;
import dev.tidemark.event.json.MalformedBody;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Finds the idempotency key of each line: at the path of {@code --key-field}, or in its envelope. One thread. */
final class LineKeys {
    static final String OPTION = "--key-field";

    private final KeyPath path;
    private final boolean isInEnvelope;

    private LineKeys(KeyPath path, boolean isInEnvelope) {
        this.path = path;
        this.isInEnvelope = isInEnvelope;
    }

    static LineKeys ofEnvelopes() {
        return new LineKeys(KeyPath.parse("@." + EventKey.NAME), true);
    }

    /** @throws CommandFailure if the text is no path into a line */
    static LineKeys at(String text) {
        try {
            KeyPath path = KeyPath.parse("path", text);
            if (path.isHeader()) {
                throw Problem.badRequest("a header is the same for all lines; give a path such as @.id");
            }
            return new LineKeys(path, false);
        } catch (Problem e) {
            throw CommandFailure.usage(OPTION + ": " + e.detail());
        }
    }

    /** The line with its key, if it has one. Null if it needs a key and has no valid one. */
    Batch.@Nullable Line of(Batch.Line line) {
        byte[] bytes = line.bytes();
        if (isInEnvelope && !mayNameKey(bytes)) {
            return line;
        }
        boolean isJson = new JsonScanner(bytes).isOneValue(0, bytes.length);
        String key = isJson ? path.textIn(bytes) : null;
        if (isInEnvelope) {
            return key == null ? line : line.withKey(new byte[0]);
        }
        return key == null || key.isBlank() || !EventKey.isValid(key)
                ? null
                : line.withKey(
                        ("\"" + EventKey.NAME + "\":" + JsonText.quote(key) + ",").getBytes(StandardCharsets.US_ASCII));
    }

    /** False for most envelopes, which spares them the parser. A name may be written with escapes. */
    private static boolean mayNameKey(byte[] envelope) {
        String text = new String(envelope, StandardCharsets.ISO_8859_1);
        return text.contains(EventKey.NAME) || text.contains("\\u");
    }

    /** The reason why {@link #of} has returned null. */
    String refusal(Batch.Line line) {
        String subject = "line " + line.number();
        try {
            new JsonScanner(line.bytes()).exactlyOneValue(0, line.bytes().length);
        } catch (MalformedBody e) {
            return subject + " isn't JSON, so it has no key: " + e.getMessage();
        }
        return subject + " has no key at " + Problem.quote(path.text()) + " (" + OPTION + "): "
                + (JsonScanner.first(line.bytes()) == '['
                        ? InputAdvice.ARRAY
                        : "it must be a number, or a string of 1 to " + EventKey.LENGTH_MAX
                                + " printable ASCII characters");
    }
}
