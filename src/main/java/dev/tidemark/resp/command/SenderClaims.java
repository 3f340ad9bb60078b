package dev.tidemark.resp.command;

import dev.tidemark.event.Headers;
import dev.tidemark.event.json.JsonScanner;
import dev.tidemark.event.json.MalformedBody;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Finds the values of a writer's own field {@code headers} in which a reader's JSON parser could see {@link Headers#SENDER}. */
final class SenderClaims {
    /** The name in any spelling: with escapes, in UTF-16 or UTF-32, and in any case, which Go's parser ignores. */
    private static final Pattern NAME = Pattern.compile(
            Headers.SENDER
                    .chars()
                    .mapToObj(c -> "(?:\\\\?%c|\\\\(?:u00|x)(?:%02x|%02x))".formatted(c, c, Character.toUpperCase(c)))
                    .collect(Collectors.joining()),
            Pattern.CASE_INSENSITIVE | Pattern.UNICODE_CASE);

    private SenderClaims() {}

    static boolean areIn(byte[] value) {
        try {
            return hasMember(value);
        } catch (MalformedBody notStrictJson) {
            // Lenient parsers take comments, single quotes, other encodings and more.
            String text = new String(value, StandardCharsets.UTF_8).replace("\0", "");
            return text.indexOf('{') >= 0 && NAME.matcher(text).find();
        }
    }

    private static boolean hasMember(byte[] json) {
        JsonScanner scanner = new JsonScanner(json);
        int to = json.length;
        scanner.exactlyOneValue(0, to);
        int at = scanner.space(0, to);
        // Each round begins at the brace or comma before a name.
        while (json[at] == '{' || json[at] == ',') {
            at = scanner.space(at + 1, to);
            if (json[at] == '}') {
                return false;
            }
            byte[] name = scanner.text(at, scanner.string(at, to));
            if (new String(name, StandardCharsets.UTF_8).equalsIgnoreCase(Headers.SENDER)) {
                return true;
            }
            at = scanner.space(scanner.value(scanner.name(at, to), to), to);
        }
        return false;
    }
}
