package dev.tidemark.event.filter;

import dev.tidemark.event.id.Problem;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads the tokens of a filter: signs, names, strings and numbers. Creates the errors, which name a position in the text. */
final class FilterText {
    /** Greatest index that the RFC allows. */
    private static final long INDEX_MAX = (1L << 53) - 1;

    private static final Pattern INDEX = Pattern.compile("0|-?[1-9][0-9]{0,15}");
    private static final Pattern NUMBER = Pattern.compile("-?(?:0|[1-9][0-9]*)(?:\\.[0-9]+)?(?:[eE][-+]?([0-9]+))?");

    /** Index of the next character. */
    int at;

    private final String text;

    private final String parameter;
    private final @Nullable String ownExample;

    /**
     * @param parameter the name of the text in errors
     * @param ownExample replaces the examples of filters in errors; null for a filter
     */
    FilterText(String text, String parameter, @Nullable String ownExample) {
        this.parameter = parameter;
        this.ownExample = ownExample;
        this.text = text;
    }

    /** An error at the next character. */
    Problem wrong(String cause, String example) {
        return wrong(at, cause, example);
    }

    Problem wrong(int index, String cause, String example) {
        int position = text.codePointCount(0, index) + 1;
        String place = index == text.length()
                ? "at its end (character " + position + ")"
                : "at character " + position + " ('" + Problem.quote(text.substring(index)) + "')";
        return Problem.badParameter(
                        parameter,
                        "the " + parameter + " is wrong " + place + ": " + cause + "; for example: "
                                + (ownExample == null ? example : ownExample))
                .with("position", position);
    }

    boolean isAtEnd() {
        return at == text.length();
    }

    /** The next character; 0 at the end. */
    char peek() {
        return isAtEnd() ? 0 : text.charAt(at);
    }

    void skipSpace() {
        while (" \t\n\r".indexOf(peek()) >= 0) {
            at++;
        }
    }

    /** True if this sign comes next, perhaps after white space. */
    boolean sees(String sign) {
        skipSpace();
        return text.startsWith(sign, at);
    }

    /** Consumes the sign if it comes next, perhaps after white space. */
    boolean takes(String sign) {
        boolean there = sees(sign);
        at += there ? sign.length() : 0;
        return there;
    }

    boolean seesString() {
        return peek() == '"' || peek() == '\'';
    }

    boolean seesNumber() {
        return peek() == '-' || isDigit(peek());
    }

    private static boolean isDigit(char c) {
        return c >= '0' && c <= '9';
    }

    private static boolean beginsName(char c) {
        return c == '_' || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c >= 0x80;
    }

    /** Takes a name; empty if none comes. */
    String name() {
        int start = at;
        while (beginsName(peek()) || (at > start && isDigit(peek()))) {
            at++;
        }
        return text.substring(start, at);
    }

    /** Takes all that could belong to a number. */
    private String numeral() {
        int start = at;
        while (isDigit(peek()) || "-+.eE".indexOf(peek()) >= 0) {
            at++;
        }
        return text.substring(start, at);
    }

    long index() {
        int start = at;
        String digits = numeral();
        if (!INDEX.matcher(digits).matches() || Math.abs(Long.parseLong(digits)) > INDEX_MAX) {
            throw wrong(
                    start,
                    "an index is a whole number of at most " + INDEX_MAX + ", without zeros in front",
                    "@.tags[0]");
        }
        return Long.parseLong(digits);
    }

    /** Takes a number, and returns its text. */
    byte[] number() {
        int start = at;
        Matcher number = NUMBER.matcher(numeral());
        if (!number.matches()) {
            throw wrong(
                    start,
                    "numbers are written as in JSON, and other text needs quotes",
                    "@.ms > 1.5 && @.day == \"2030-01-31\"");
        }
        if (number.group(1) != null && number.group(1).length() > Decimal.EXPONENT_DIGITS_MAX) {
            throw wrong(start, "an exponent has at most " + Decimal.EXPONENT_DIGITS_MAX + " digits", "@.size > 1e9");
        }
        return number.group().getBytes(StandardCharsets.US_ASCII);
    }

    /** Takes a string in either kind of quotes, and returns its content in UTF-8. */
    byte[] string() {
        int start = at;
        char quote = text.charAt(at++);
        while (peek() != quote) {
            if (isAtEnd()) {
                throw wrong(start, "the string has no closing quote", "@.level == \"error\"");
            }
            if (peek() < ' ') {
                throw wrong("a control character in a string must be escaped", "contains(@, \"\\t\")");
            }
            at += peek() == '\\' ? escapeLength(quote) : 1;
        }
        byte[] written = text.substring(start + 1, at++).getBytes(StandardCharsets.UTF_8);
        byte[] content = new byte[written.length];
        return Arrays.copyOf(content, JsonBytes.unescape(written, 0, written.length, content));
    }

    private int escapeLength(char quote) {
        if (at + 1 < text.length() && ("bfnrt/\\" + quote).indexOf(text.charAt(at + 1)) >= 0) {
            return 2;
        }
        byte[] escapes = text.substring(at, Math.min(text.length(), at + 12)).getBytes(StandardCharsets.UTF_8);
        int unit = JsonBytes.unit(escapes, 0, escapes.length);
        if (unit < 0) {
            throw wrong(
                    "a backslash stands before b, f, n, r, t, /, \\, " + quote + ", or u and four hex digits",
                    "@.path == \"C:\\\\temp\"");
        }
        if (!Character.isSurrogate((char) unit)) {
            return 6;
        }
        int low = JsonBytes.unit(escapes, 6, escapes.length);
        if (low < 0 || !Character.isSurrogatePair((char) unit, (char) low)) {
            throw wrong("the escape is half of a surrogate pair", "contains(@, \"\\ud83d\\ude00\")");
        }
        return 12;
    }
}
