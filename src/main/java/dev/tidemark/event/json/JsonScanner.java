package dev.tidemark.event.json;

import dev.tidemark.event.Limits;
import dev.tidemark.event.chunk.ByteScan;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * Checks JSON text (RFC 8259) in place and builds nothing, so values keep their bytes. Strict: UTF-8 only, no byte order mark, no comments, no NaN, nesting up
 * to {@link Limits#JSON_DEPTH_MAX}. Numbers may have any size, names may repeat, and escapes of lone surrogates are legal, as the RFC says.
 *
 * <p>Every method takes the index to start at and the index where the text ends. The result is the index after the part that was passed. Any thread.
 *
 * <p>Jackson isn't used, because it guesses UTF-16 and UTF-32, accepts ill-formed UTF-8 in skipped parts, and limits the length of numbers and names. Tests use
 * Jackson as the oracle.
 */
public final class JsonScanner {
    /** Advice for text in another encoding. */
    public static final String TO_UTF_8 = "convert the text, for example with iconv -f WINDOWS-1252 -t UTF-8";

    private static final byte[] TRUE = {'t', 'r', 'u', 'e'};
    private static final byte[] FALSE = {'f', 'a', 'l', 's', 'e'};
    private static final byte[] NULL = {'n', 'u', 'l', 'l'};

    private static final Map<List<String>, String> NOT_JSON = Map.of(
            List.of("NaN", "Infinity", "-Infinity"), "JSON has no NaN or Infinity; write null",
            List.of("//", "/*", "#"), "JSON has no comments",
            List.of("```"), "remove the fence of Markdown",
            List.of("'"), "JSON has only double quotes",
            List.of("None", "True", "False"), "JSON has null, true and false");

    private final byte[] bytes;

    public JsonScanner(byte[] bytes) {
        this.bytes = bytes;
    }

    /**
     * Checks that the text is exactly one value, with nothing but white space around it.
     *
     * @throws MalformedBody if it isn't
     */
    public void exactlyOneValue(int from, int to) {
        int start = space(from, to);
        if (start == from && to - from >= 3 && bytes[from] == (byte) 0xef && bytes[from + 1] == (byte) 0xbb) {
            throw new MalformedBody(from, "JSON has no byte order mark");
        }
        end(value(start, to), to);
    }

    /** Checks that only white space follows. */
    public void end(int at, int to) {
        int rest = space(at, to);
        if (rest < to) {
            throw new MalformedBody(rest, "the JSON value ends before " + shown(rest) + "; exactly one is allowed");
        }
    }

    /** Passes white space. */
    public int space(int from, int to) {
        int at = from;
        while (at < to && isSpace(bytes[at])) {
            at++;
        }
        return at;
    }

    public static boolean isSpace(byte b) {
        return b == ' ' || b == '\n' || b == '\r' || b == '\t';
    }

    /** The first byte that isn't white space; -1 if there is none. */
    public static int first(byte[] text) {
        int start = new JsonScanner(text).space(0, text.length);
        return start < text.length ? text[start] : -1;
    }

    /** True if the part is exactly one value. */
    public boolean isOneValue(int from, int to) {
        try {
            exactlyOneValue(from, to);
            return true;
        } catch (MalformedBody e) {
            return false;
        }
    }

    /** Passes one value that starts at {@code at}. */
    public int value(int at, int to) {
        return value(at, to, 0);
    }

    private int value(int at, int to, int depth) {
        if (at == to) {
            throw expected(at, to, "a value");
        }
        return switch (bytes[at]) {
            case '"' -> string(at, to);
            case '{' -> container(true, at, to, depth + 1);
            case '[' -> container(false, at, to, depth + 1);
            case 't' -> word(TRUE, at, to);
            case 'f' -> word(FALSE, at, to);
            case 'n' -> word(NULL, at, to);
            default -> number(at, to);
        };
    }

    private int container(boolean isObject, int start, int to, int depth) {
        if (depth > Limits.JSON_DEPTH_MAX) {
            throw new MalformedBody(start, "nested deeper than " + Limits.JSON_DEPTH_MAX);
        }
        char end = isObject ? '}' : ']';
        int at = space(start + 1, to);
        if (at < to && bytes[at] == end) {
            return at + 1;
        }
        while (true) {
            at = space(value(isObject ? name(at, to) : at, to, depth), to);
            if (at < to && bytes[at] == end) {
                return at + 1;
            }
            at = space(pass(',', isObject ? "',' or '}'" : "',' or ']'", at, to), to);
        }
    }

    /** Passes the name of a member, its colon and the white space around them. The value comes next. */
    public int name(int start, int to) {
        if (start == to || bytes[start] != '"') {
            throw expected(start, to, "a name in double quotes");
        }
        int colon = space(string(start, to), to);
        return space(pass(':', "':'", colon, to), to);
    }

    /** Passes one given character. */
    public int pass(char wanted, String what, int at, int to) {
        if (at == to || bytes[at] != wanted) {
            throw expected(at, to, what);
        }
        return at + 1;
    }

    private int word(byte[] word, int start, int to) {
        for (int i = 0; i < word.length; i++) {
            if (start + i >= to || bytes[start + i] != word[i]) {
                throw expected(start, to, "a value");
            }
        }
        return start + word.length;
    }

    /** A value that was passed, on one line: as it is if it has no line break, else without the white space between its tokens. */
    public byte[] onOneLine(int from, int to) {
        if (!ByteScan.hasLineBreak(bytes, from, to)) {
            return Arrays.copyOfRange(bytes, from, to);
        }
        byte[] line = new byte[to - from];
        int length = 0;
        for (int at = from; at < to; ) {
            int end = bytes[at] == '"' ? string(at, to) : at + 1;
            System.arraycopy(bytes, at, line, length, end - at);
            length += end - at;
            at = space(end, to);
        }
        return Arrays.copyOf(line, length);
    }

    /** Passes a string, from quote to quote. */
    public int string(int start, int to) {
        int at = start + 1;
        int signs = 0;
        while (at < to) {
            if (signs == 0) {
                at = ByteScan.ordinary(bytes, at, to);
                if (at == to) {
                    break;
                }
            }
            byte b = bytes[at];
            if (b == '"') {
                if (signs < 0) {
                    checkUtf8(start + 1, at);
                }
                return at + 1;
            }
            if (b == '\\') {
                at = escape(at, to);
            } else if (b >= 0 && b < 0x20) {
                throw new MalformedBody(at, shown(at) + " in a string must be escaped");
            } else {
                signs |= b;
                at++;
            }
        }
        checkUtf8(start + 1, to);
        throw new MalformedBody(to, "the JSON ends inside a string");
    }

    private void checkUtf8(int from, int to) {
        int invalid = ByteScan.invalidUtf8(bytes, from, to);
        if (invalid >= 0) {
            throw new MalformedBody(invalid, "not valid UTF-8: " + shown(invalid) + "; " + TO_UTF_8);
        }
    }

    private int escape(int backslash, int to) {
        if (backslash + 1 == to) {
            throw new MalformedBody(to, "the JSON ends inside a string");
        }
        return switch (bytes[backslash + 1]) {
            case '"', '\\', '/', 'b', 'f', 'n', 'r', 't' -> backslash + 2;
            case 'u' -> unicode(backslash, to);
            default -> throw new MalformedBody(backslash, "unknown escape \\ and " + shown(backslash + 1));
        };
    }

    private int unicode(int backslash, int to) {
        int end = backslash + 6;
        for (int i = backslash + 2; i < end; i++) {
            if (i >= to || Character.digit(bytes[i], 16) < 0) {
                throw new MalformedBody(backslash, "\\u needs four hex digits");
            }
        }
        return end;
    }

    private int number(int start, int to) {
        int at = bytes[start] == '-' ? start + 1 : start;
        if (at == to || !isDigit(bytes[at])) {
            throw expected(start, to, "a value");
        }
        if (bytes[at] == '0') {
            at++;
            if (at < to && isDigit(bytes[at])) {
                throw new MalformedBody(start, "a number can't start with 0 and more digits");
            }
        } else {
            at = digits(at, to);
        }
        if (at < to && bytes[at] == '.') {
            at = digits(at + 1, to);
        }
        if (at < to && (bytes[at] == 'e' || bytes[at] == 'E')) {
            at++;
            boolean signed = at < to && (bytes[at] == '+' || bytes[at] == '-');
            at = digits(signed ? at + 1 : at, to);
        }
        return at;
    }

    /** Passes at least one digit. */
    private int digits(int start, int to) {
        int at = start;
        while (at < to && isDigit(bytes[at])) {
            at++;
        }
        if (at == start) {
            throw expected(start, to, "a digit");
        }
        return at;
    }

    private static boolean isDigit(byte b) {
        return b >= '0' && b <= '9';
    }

    private MalformedBody expected(int at, int to, String what) {
        return new MalformedBody(
                at, "expected " + what + ", not " + (at < to ? shown(at) + likelyCause(at, to) : "the end"));
    }

    /** Names what other languages allow at this place, and JSON doesn't. */
    private String likelyCause(int at, int to) {
        String next = new String(bytes, at, Math.min(to - at, 9), StandardCharsets.ISO_8859_1);
        int before = at - 1;
        while (before >= 0 && isSpace(bytes[before])) {
            before--;
        }
        if ((bytes[at] == ']' || bytes[at] == '}') && before >= 0 && bytes[before] == ',') {
            return ": JSON has no comma after the last member or element";
        }
        return NOT_JSON.entrySet().stream()
                .filter(cause -> cause.getKey().stream().anyMatch(next::startsWith))
                .map(cause -> ": " + cause.getValue())
                .findAny()
                .orElse("");
    }

    private String shown(int at) {
        int b = bytes[at] & 0xff;
        return b > 0x20 && b < 0x7f ? "'" + (char) b + "'" : String.format("byte 0x%02x", b);
    }

    /**
     * The text of a string that was passed, as UTF-8 with escapes resolved.
     *
     * @param from index of the opening quote
     * @param to index after the closing one
     * @throws MalformedBody at an escaped surrogate without its other half, which no UTF-8 can hold
     */
    public byte[] text(int from, int to) {
        byte[] text = new byte[to - from - 2];
        int length = 0;
        int at = from + 1;
        while (at < to - 1) {
            byte b = bytes[at];
            if (b != '\\') {
                text[length++] = b;
                at++;
            } else if (bytes[at + 1] != 'u') {
                text[length++] = unescaped(bytes[at + 1]);
                at += 2;
            } else {
                int point = codePoint(at, to - 1);
                length = ByteScan.putUtf8(point, text, length);
                at += Character.isSupplementaryCodePoint(point) ? 12 : 6;
            }
        }
        return length == text.length ? text : Arrays.copyOf(text, length);
    }

    /** The character that a backslash and this letter stand for. */
    public static byte unescaped(byte escape) {
        return switch (escape) {
            case 'b' -> '\b';
            case 'f' -> '\f';
            case 'n' -> '\n';
            case 'r' -> '\r';
            case 't' -> '\t';
            default -> escape;
        };
    }

    private int codePoint(int at, int end) {
        char first = unit(at);
        if (!Character.isSurrogate(first)) {
            return first;
        }
        boolean escapeFollows = at + 12 <= end && bytes[at + 6] == '\\' && bytes[at + 7] == 'u';
        char second = escapeFollows ? unit(at + 6) : 0;
        if (!Character.isSurrogatePair(first, second)) {
            throw new MalformedBody(at, "half of a surrogate pair can't be stored as text");
        }
        return Character.toCodePoint(first, second);
    }

    private char unit(int backslash) {
        int unit = 0;
        for (int i = backslash + 2; i < backslash + 6; i++) {
            unit = (unit << 4) | Character.digit(bytes[i], 16);
        }
        return (char) unit;
    }
}
