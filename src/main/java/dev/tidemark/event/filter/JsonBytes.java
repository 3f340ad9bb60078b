package dev.tidemark.event.filter;

import dev.tidemark.event.chunk.ByteScan;
import dev.tidemark.event.json.JsonScanner;

/**
 * Moves through JSON text that was checked when it was stored. Other bytes give some result, but no exception: no result depends on bytes at or after {@code to}, and each
 * returns at most that.
 */
final class JsonBytes {
    /** The signs that a backslash escapes, in JSON or in a filter. Before any other, the backslash stays. */
    private static final String ESCAPES = "\"\\/'bfnrt";

    private JsonBytes() {}

    /** The first offset from {@code from} on that has no white space, comma or colon. */
    static int next(byte[] json, int from, int to) {
        int at = from;
        while (at < to && (json[at] == ':' || json[at] == ',' || (json[at] & 0xff) <= ' ')) {
            at++;
        }
        return at;
    }

    /** True if an element or a member stands here, and not the end of its array or object. */
    static boolean isInside(byte[] json, int at, int to) {
        return at < to && json[at] != ']' && json[at] != '}';
    }

    /** The offset after the value that begins at {@code from}; above {@code from} unless that is {@code to}. */
    static int afterValue(byte[] json, int from, int to) {
        if (from >= to) {
            return to;
        }
        byte first = json[from];
        if (first == '"') {
            return afterString(json, from + 1, to);
        }
        if (first == '{' || first == '[') {
            return afterNested(json, from, to);
        }
        int at = ByteScan.scalarEnd(json, from + 1, to);
        // Only an exponent has a plus.
        return at < to && json[at] == '+' ? afterDigits(json, at + 1, to) : at;
    }

    static int afterDigits(byte[] bytes, int from, int to) {
        int at = from;
        while (at < to && bytes[at] >= '0' && bytes[at] <= '9') {
            at++;
        }
        return at;
    }

    /** The offset after the quote that ends a string. {@code from} lies in the string, outside of escapes. */
    static int afterString(byte[] json, int from, int to) {
        int at = ByteScan.quoteOrBackslash(json, from, to);
        while (at < to && json[at] == '\\') {
            at = ByteScan.quoteOrBackslash(json, Math.min(to, at + 2), to);
        }
        return Math.min(to, at + 1);
    }

    private static int afterNested(byte[] json, int from, int to) {
        int depth = 0;
        int at = from;
        while (at < to) {
            byte b = json[at++];
            if (b == '"') {
                at = afterString(json, at, to);
            } else if (b == '{' || b == '[') {
                depth++;
            } else if ((b == '}' || b == ']') && --depth == 0) {
                break;
            }
        }
        return at;
    }

    /**
     * Writes the content of a string without its escapes, in UTF-8. Half a surrogate pair is written like any other code point.
     *
     * @param target has room for {@code to - from} bytes
     * @return the number of bytes written
     */
    static int unescape(byte[] json, int from, int to, byte[] target) {
        int length = 0;
        int at = from;
        while (at < to) {
            int unit = unit(json, at, to);
            if (unit >= 0) {
                int low = Character.isHighSurrogate((char) unit) ? unit(json, at + 6, to) : -1;
                boolean pair = low >= 0 && Character.isLowSurrogate((char) low);
                length = ByteScan.putUtf8(pair ? Character.toCodePoint((char) unit, (char) low) : unit, target, length);
                at += pair ? 12 : 6;
            } else if (json[at] == '\\' && at + 1 < to && ESCAPES.indexOf(json[at + 1]) >= 0) {
                target[length++] = JsonScanner.unescaped(json[at + 1]);
                at += 2;
            } else {
                target[length++] = json[at++];
            }
        }
        return length;
    }

    /** The UTF-16 unit of an escape with four digits; -1 if none stands here. */
    static int unit(byte[] json, int at, int to) {
        if (at + 6 > to || json[at] != '\\' || json[at + 1] != 'u') {
            return -1;
        }
        int unit = 0;
        for (int i = at + 2; i < at + 6 && unit >= 0; i++) {
            int digit = Character.digit(json[i], 16);
            unit = digit < 0 ? -1 : unit * 16 + digit;
        }
        return unit;
    }
}
