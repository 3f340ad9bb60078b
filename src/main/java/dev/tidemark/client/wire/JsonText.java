package dev.tidemark.client.wire;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Reads and writes JSON strings, and lays out JSON for people. */
public final class JsonText {
    private JsonText() {}

    /**
     * The UTF-8 bytes that a string token stands for.
     *
     * @param token the string with its quotes
     * @throws JsonFields.Malformed if it isn't a string
     */
    public static byte[] decode(byte[] token) {
        if (token.length < 2 || token[0] != '"') {
            throw new JsonFields.Malformed("a string was expected");
        }
        int plain = 1;
        while (plain < token.length && token[plain] != '\\' && token[plain] >= 0) {
            plain++;
        }
        if (plain == token.length) {
            return Arrays.copyOfRange(token, 1, token.length - 1);
        }
        String written = new String(token, 1, token.length - 2, StandardCharsets.UTF_8);
        StringBuilder text = new StringBuilder(written.length());
        for (int at = 0; at < written.length(); at++) {
            char c = written.charAt(at);
            if (c != '\\') {
                text.append(c);
            } else if (written.charAt(++at) == 'u') {
                String digits = written.substring(at + 1, Math.min(at + 5, written.length()));
                if (!digits.matches("[0-9a-fA-F]{4}")) {
                    throw new JsonFields.Malformed("not an escape: \\u" + digits);
                }
                text.append((char) Integer.parseInt(digits, 16));
                at += 4;
            } else {
                text.append(unescaped(written.charAt(at)));
            }
        }
        return text.toString().getBytes(StandardCharsets.UTF_8);
    }

    /** The text of the string token in this range, as {@link #decode} reads it. */
    static String string(byte[] json, int from, int to) {
        int plain = from;
        while (plain < to && json[plain] != '\\' && json[plain] >= 0) {
            plain++;
        }
        return plain == to && json[from] == '"'
                ? new String(json, from + 1, to - from - 2, StandardCharsets.ISO_8859_1)
                : new String(decode(Arrays.copyOfRange(json, from, to)), StandardCharsets.UTF_8);
    }

    /** The hash code of {@link #string}, usually without making that string. */
    static int hashCode(byte[] json, int from, int to) {
        int hash = 0;
        for (int at = from + 1; at < to - 1; at++) {
            if (json[at] == '\\' || json[at] < 0) {
                return string(json, from, to).hashCode();
            }
            hash = 31 * hash + json[at];
        }
        return json[from] == '"' ? hash : string(json, from, to).hashCode();
    }

    private static char unescaped(char c) {
        return switch (c) {
            case 'n' -> '\n';
            case 't' -> '\t';
            case 'r' -> '\r';
            case 'b' -> '\b';
            case 'f' -> '\f';
            default -> c;
        };
    }

    /** The JSON string for {@code text}, with quotes. Half of a surrogate pair is escaped, because UTF-8 would make it a '?'. */
    public static String quote(String text) {
        StringBuilder token = new StringBuilder("\"");
        for (int i = 0; i < text.length(); ) {
            int c = text.codePointAt(i);
            i += Character.charCount(c);
            if (c == '"' || c == '\\') {
                token.append('\\').appendCodePoint(c);
            } else if (c < 0x20 || (c >= Character.MIN_SURROGATE && c <= Character.MAX_SURROGATE)) {
                token.append(String.format("\\u%04x", c));
            } else {
                token.appendCodePoint(c);
            }
        }
        return token.append('"').toString();
    }

    /**
     * The JSON for null, a string, a whole number, a boolean, or a list or map of these.
     *
     * @throws IllegalArgumentException for any other value
     */
    public static String write(@Nullable Object value) {
        if (value == null || value instanceof Long || value instanceof Integer || value instanceof Boolean) {
            return String.valueOf(value);
        }
        if (value instanceof String text) {
            return quote(text);
        }
        if (value instanceof List<?> list) {
            return list.stream().map(JsonText::write).collect(Collectors.joining(",", "[", "]"));
        }
        if (value instanceof Map<?, ?> fields) {
            return fields.entrySet().stream()
                    .map(field -> quote(String.valueOf(field.getKey())) + ":" + write(field.getValue()))
                    .collect(Collectors.joining(",", "{", "}"));
        }
        throw new IllegalArgumentException("a setting is a string or a whole number, not " + value);
    }

    /** The same JSON with each member or element on a line of its own. */
    public static String indent(byte[] json) {
        StringBuilder laidOut = new StringBuilder();
        String text = new String(json, StandardCharsets.UTF_8);
        int depth = 0;
        boolean inString = false;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (inString) {
                laidOut.append(c);
                if (c == '\\') {
                    laidOut.append(text.charAt(++i));
                }
                inString = c != '"';
            } else if (c == '"') {
                inString = true;
                laidOut.append(c);
            } else if (c == '{' || c == '[') {
                laidOut.append(c);
                newLine(laidOut, ++depth);
            } else if (c == '}' || c == ']') {
                newLine(laidOut, --depth);
                laidOut.append(c);
            } else if (c == ',') {
                laidOut.append(c);
                newLine(laidOut, depth);
            } else if (c == ':') {
                laidOut.append(": ");
            } else if (!Character.isWhitespace(c)) {
                laidOut.append(c);
            }
        }
        return laidOut.toString();
    }

    private static void newLine(StringBuilder laidOut, int depth) {
        laidOut.append('\n').append("  ".repeat(Math.max(0, depth)));
    }
}
