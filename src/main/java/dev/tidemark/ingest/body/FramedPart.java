package dev.tidemark.ingest.body;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.json.JsonScanner;
import dev.tidemark.event.json.MalformedBody;
import dev.tidemark.event.text.TextEncoding;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One append in a body of {@link #TYPE}. The head has the values that the stream's own route takes from path and headers.
 *
 * <pre>
 *   {"stream":"a","producer":"p","epoch":0,"seq":7,"content_type":"text/plain","bytes":5} LF
 *   hello LF
 * </pre>
 *
 * @param head the members of the head, as texts; only {@code bytes} is checked
 * @param from index of the part's first byte in the whole body
 * @param to index after its last byte
 */
public record FramedPart(Map<String, String> head, int from, int to) {
    public static final String TYPE = "application/vnd.tidemark.parts";
    static final int HEAD_BYTES_MAX = 8 << 10;

    private static final List<String> TEXTS = List.of("stream", "content_type", "producer");
    private static final List<String> NUMBERS = List.of("bytes", "epoch", "seq");

    /** True if a {@code Content-Type} header names this form. */
    public static boolean isType(@Nullable String header) {
        return header != null && ContentType.base(header).equals(TYPE);
    }

    public String stream() {
        return Objects.requireNonNull(head.get("stream"));
    }

    /**
     * Finds the parts of a body, at least one.
     *
     * @throws Problem if the framing is broken, or there are too many parts
     */
    public static List<FramedPart> all(byte[] body) {
        JsonScanner scanner = new JsonScanner(body);
        List<FramedPart> parts = new ArrayList<>();
        int at = scanner.space(0, body.length);
        do {
            if (parts.size() == Limits.PARTS_MAX) {
                throw Problem.tooLarge(
                        "streams", Limits.PARTS_MAX, "at most " + Limits.PARTS_MAX + " parts are allowed in a request");
            }
            try {
                FramedPart part = read(body, scanner, at);
                parts.add(part);
                at = scanner.space(part.to, body.length);
            } catch (MalformedBody e) {
                throw new Problem(
                        Problem.Kind.BAD_BODY,
                        "part " + (parts.size() + 1) + ", at byte " + e.offset() + " of the body: " + e.reason());
            }
        } while (at < body.length);
        return parts;
    }

    private static FramedPart read(byte[] body, JsonScanner scanner, int start) {
        int from = TextEncoding.UTF_8.lineEnd(body, start, Math.min(body.length, start + HEAD_BYTES_MAX));
        if (from < 0) {
            throw new MalformedBody(
                    start,
                    "a part begins with a line of at most " + HEAD_BYTES_MAX
                            + " bytes, such as {\"stream\":\"a\",\"bytes\":5}");
        }
        Map<String, String> head = head(body, scanner, start, from);
        int length = length(head.getOrDefault("bytes", ""));
        if (!head.containsKey("stream") || length < 0) {
            throw new MalformedBody(start, "a head needs 'stream', and the length of its part as 'bytes'");
        }
        int left = body.length - from;
        if (length > left || (length < left && body[from + length] != '\n')) {
            throw new MalformedBody(from, "'bytes' is " + length + ", but no line ends after so many");
        }
        return new FramedPart(head, from, from + length);
    }

    private static int length(String written) {
        try {
            return Integer.parseInt(written);
        } catch (NumberFormatException none) {
            return -1;
        }
    }

    private static Map<String, String> head(byte[] body, JsonScanner scanner, int start, int to) {
        Map<String, String> head = new HashMap<>();
        int at = scanner.pass('{', "a head in braces", start, to);
        while (true) {
            int name = scanner.space(at, to);
            int value = scanner.name(name, to);
            int end = scanner.value(value, to);
            String key = new String(scanner.text(name, scanner.string(name, to)), StandardCharsets.UTF_8);
            boolean isText = body[value] == '"';
            byte[] text = isText ? scanner.text(value, end) : Arrays.copyOfRange(body, value, end);
            if (!(isText ? TEXTS : NUMBERS).contains(key)
                    || head.put(key, new String(text, StandardCharsets.UTF_8)) != null) {
                throw new MalformedBody(
                        name, "a head may have the strings " + TEXTS + " and the numbers " + NUMBERS + ", each once");
            }
            at = scanner.space(end, to);
            if (at < to && body[at] == '}') {
                scanner.end(at + 1, to);
                return head;
            }
            at = scanner.pass(',', "',' or '}'", at, to);
        }
    }
}
