package dev.tidemark.event;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.json.JsonScanner;
import dev.tidemark.event.json.MalformedBody;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The headers of an event: names with text values. They are stored at the end of the event's type, so no codec has a field for them:
 *
 * <pre>
 *  application/json;TAB{"traceparent":"00-…","type":"paid"}
 * </pre>
 *
 * The object is compact, sorted by name, and printable ASCII. {@link ContentType#normalize} refuses a tab, so no writer can forge this form.
 */
public final class Headers {
    /** The header whose value only the server fills in, or an import brings back. */
    public static final String SENDER = "tidemark-sender";

    private static final String SEPARATOR = ";\t";
    /** No longer string fits the limit, even if each character is an escape. */
    private static final int SENT_STRING_BYTES_MAX = 6 * Limits.HEADERS_BYTES_MAX;

    private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9][a-zA-Z0-9._-]{0,63}");

    private Headers() {}

    /** The length of the object at the end of a stored type; 0 without headers. */
    public static int bytes(String type) {
        int tab = !type.equals(ContentType.JSON) && type.endsWith("}") ? type.indexOf('\t') : -1;
        return tab < 1 ? 0 : type.length() - tab - 1;
    }

    public static boolean areIn(String type) {
        return bytes(type) > 0;
    }

    /** True if any of the events has headers. */
    public static boolean areIn(List<NewEvent> events) {
        for (int i = 0; i < events.size(); i++) {
            if (areIn(events.get(i).type())) {
                return true;
            }
        }
        return false;
    }

    /** A stored type without its headers. */
    public static String strip(String type) {
        int bytes = bytes(type);
        return bytes == 0 ? type : type.substring(0, type.length() - bytes - SEPARATOR.length());
    }

    /** The JSON object in a stored type; null without headers. */
    public static @Nullable String json(String type) {
        int bytes = bytes(type);
        return bytes == 0 ? null : type.substring(type.length() - bytes);
    }

    /** The headers in a stored type, as a new map. */
    public static SortedMap<String, String> split(String type) {
        String json = json(type);
        return json == null ? new TreeMap<>() : read(json.getBytes(StandardCharsets.ISO_8859_1), 0, json.length());
    }

    /**
     * A name in lower case.
     *
     * @throws Problem bad request, if no header can have that name
     */
    public static String name(String written) {
        if (!NAME.matcher(written).matches()) {
            throw refusal(
                    written,
                    "has a bad name; allowed are 1 to 64 of a-z, 0-9, '.', '_' and '-', with a letter or digit first");
        }
        String name = written.toLowerCase(Locale.ROOT);
        // Released clients find an event's payload by the first key "data".
        if (name.equals("data") || (name.startsWith("tidemark-") && !name.equals(SENDER))) {
            throw refusal(name, "has a reserved name; reserved are 'data' and the prefix 'tidemark-'");
        }
        return name;
    }

    /**
     * Checks a header, and adds it to those of one event.
     *
     * @throws Problem bad request, or too large if there are too many
     */
    public static void add(SortedMap<String, String> headers, String name, String value) {
        if (headers.put(name(name), value) != null) {
            throw refusal(name, "is repeated");
        }
        if (!isPrintableAscii(value)
                && value.codePoints()
                        .anyMatch(c -> Character.isISOControl(c) || Character.getType(c) == Character.SURROGATE)) {
            throw refusal(name, "has a control character, or half of a surrogate pair, in its value");
        }
        if (headers.size() > Limits.HEADERS_MAX) {
            throw Problem.tooLarge(
                    "event_headers", Limits.HEADERS_MAX, "an event has more than " + Limits.HEADERS_MAX + " headers");
        }
    }

    /**
     * Reads the JSON object that begins at an index.
     *
     * @throws MalformedBody if there is no object
     * @throws Problem as {@link #add} does, or too large for a huge string
     */
    public static SortedMap<String, String> read(byte[] json, int from, int to) {
        JsonScanner scanner = new JsonScanner(json);
        SortedMap<String, String> headers = new TreeMap<>();
        int at = scanner.space(scanner.pass('{', "headers, a JSON object", from, to), to);
        while (at == to || json[at] != '}') {
            at = headers.isEmpty() ? at : scanner.space(scanner.pass(',', "',' or '}'", at, to), to);
            checkLength(json, at, to);
            int value = scanner.name(at, to);
            checkLength(json, value, to);
            int end = scanner.value(value, to);
            String name = text(scanner, at, scanner.string(at, to));
            if (json[value] != '"') {
                throw refusal(name, "must have a string as its value");
            }
            add(headers, name, text(scanner, value, end));
            at = scanner.space(end, to);
        }
        return headers;
    }

    /** Refuses a huge string at an index before it is scanned and decoded. */
    private static void checkLength(byte[] json, int from, int to) {
        if (to - from <= SENT_STRING_BYTES_MAX || json[from] != '"') {
            return;
        }
        for (int at = from + 1; at < from + SENT_STRING_BYTES_MAX; at += json[at] == '\\' ? 2 : 1) {
            if (json[at] == '"') {
                return;
            }
        }
        throw tooManyBytes();
    }

    private static Problem tooManyBytes() {
        return Problem.tooLarge(
                "event_headers_bytes",
                Limits.HEADERS_BYTES_MAX,
                "an event's headers have more than " + Limits.HEADERS_BYTES_MAX + " bytes as a JSON object in ASCII");
    }

    /**
     * The stored type of an event with headers.
     *
     * @param type a stored type without headers
     * @param headers checked by {@link #add}; may be empty
     * @throws Problem too large, or bad request if the type takes no headers
     */
    public static String join(String type, SortedMap<String, String> headers) {
        if (headers.isEmpty()) {
            return type;
        }
        if (ReservedType.is(type) || type.equals(ContentType.FIELDS)) {
            throw Problem.badRequest("an event of " + ReservedType.shown(type) + " takes no headers");
        }
        StringBuilder json = new StringBuilder();
        headers.forEach((name, value) -> {
            json.append(json.isEmpty() ? "{\"" : ",\"").append(name).append("\":\"");
            for (int i = 0; i < value.length() && json.length() <= Limits.HEADERS_BYTES_MAX; i++) {
                char c = value.charAt(i);
                if (c > '~') {
                    json.append("\\u").append(HexFormat.of().toHexDigits(c));
                } else if (c == '"' || c == '\\') {
                    json.append('\\').append(c);
                } else {
                    json.append(c);
                }
            }
            json.append('"');
        });
        if (json.append('}').length() > Limits.HEADERS_BYTES_MAX) {
            throw tooManyBytes();
        }
        return type + SEPARATOR + json;
    }

    /** True if a type has no headers, or has them exactly as {@link #join} writes them. Responses copy the object unescaped. */
    public static boolean areWellFormed(String type) {
        try {
            return !areIn(type) || join(strip(type), split(type)).equals(type);
        } catch (Problem | MalformedBody foreign) {
            return false;
        }
    }

    private static boolean isPrintableAscii(String text) {
        int i = 0;
        while (i < text.length() && text.charAt(i) >= ' ' && text.charAt(i) <= '~') {
            i++;
        }
        return i == text.length();
    }

    private static String text(JsonScanner scanner, int from, int to) {
        return new String(scanner.text(from, to), StandardCharsets.UTF_8);
    }

    private static Problem refusal(String name, String fault) {
        return Problem.badRequest("the header '" + Problem.quote(name) + "' " + fault);
    }
}
