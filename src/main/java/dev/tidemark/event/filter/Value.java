package dev.tidemark.event.filter;

import dev.tidemark.event.chunk.ByteScan;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A value in a payload, or a literal. Refers to the bytes, and is used again for the next value. Nobody changes a literal. */
final class Value {
    // The results of a comparison, as bits.
    static final int LESS = 1;
    static final int SAME = 2;
    static final int GREATER = 4;
    static final int UNLIKE = 8;

    private static final byte[] NO_BYTES = {};
    /** Largest array for unescaped strings that is kept for the next one. */
    private static final int KEPT_BYTES_MAX = 4 << 10;

    private enum Kind {
        MISSING,
        /** An object, or a value that holds no number where one is wanted: no literal is like these. */
        OTHER,
        NULL,
        TRUE,
        FALSE,
        NUMBER,
        STRING,
        ARRAY
    }

    // The UTF-8 of a string without quotes and escapes, or the text of another value.
    byte[] bytes = NO_BYTES;
    int from;
    int to;

    private Kind kind = Kind.MISSING;
    private final Decimal number = new Decimal();
    private byte[] unescaped = NO_BYTES;
    private @Nullable Value element;

    /** A literal that is a string. */
    static Value ofText(byte[] utf8) {
        Value literal = new Value();
        literal.setText(utf8, 0, utf8.length);
        return literal;
    }

    /** Any other literal. */
    static Value ofJson(byte[] json) {
        Value literal = new Value();
        literal.setJson(json, 0, json.length);
        return literal;
    }

    boolean isString() {
        return kind == Kind.STRING;
    }

    /** True for a string, a number, true or false. */
    boolean isScalar() {
        return kind == Kind.STRING || kind == Kind.NUMBER || isBoolean();
    }

    boolean isAbsent() {
        return kind == Kind.MISSING;
    }

    boolean isNull() {
        return kind == Kind.NULL;
    }

    /** See {@link Decimal#value}. Null for any other kind. */
    @Nullable
    BigDecimal asNumber(MathContext precision) {
        return kind == Kind.NUMBER ? number.value(bytes, precision) : null;
    }

    boolean isArray() {
        return kind == Kind.ARRAY;
    }

    /** True if this value and a literal have different types. Missing values and nulls are usual, and don't count. */
    boolean clashesWith(Value literal) {
        return kind != literal.kind
                && kind != Kind.MISSING
                && kind != Kind.NULL
                && literal.kind != Kind.NULL
                && !(isBoolean() && literal.isBoolean());
    }

    private boolean isBoolean() {
        return kind == Kind.TRUE || kind == Kind.FALSE;
    }

    void setNothing() {
        set(Kind.MISSING, NO_BYTES, 0, 0);
    }

    void setText(byte[] utf8, int start, int end) {
        set(Kind.STRING, utf8, start, end);
    }

    /** @param end above {@code start} */
    void setJson(byte[] json, int start, int end) {
        switch (json[start]) {
            case '"' -> setString(json, start + 1, Math.max(start + 1, end - 1));
            case '[' -> set(Kind.ARRAY, json, start, end);
            case 'n' -> set(Kind.NULL, json, start, end);
            case 't' -> set(Kind.TRUE, json, start, end);
            case 'f' -> set(Kind.FALSE, json, start, end);
            default -> set(number.read(json, start, end) ? Kind.NUMBER : Kind.OTHER, json, start, end);
        }
    }

    private void setString(byte[] json, int start, int end) {
        if (ByteScan.quoteOrBackslash(json, start, end) == end) {
            setText(json, start, end);
            return;
        }
        byte[] target = end - start <= unescaped.length ? unescaped : new byte[end - start];
        unescaped = target.length <= KEPT_BYTES_MAX ? target : unescaped;
        setText(target, 0, JsonBytes.unescape(json, start, end, target));
    }

    private void set(Kind to, byte[] source, int start, int end) {
        kind = to;
        bytes = source;
        from = start;
        this.to = end;
    }

    /** Leaves a number as it is, and takes the number that a string holds. Any other value becomes unlike every literal. */
    void keepNumber() {
        boolean isNumber = kind == Kind.NUMBER || (kind == Kind.STRING && number.read(bytes, from, to));
        kind = isNumber ? Kind.NUMBER : kind == Kind.MISSING || kind == Kind.NULL ? Kind.MISSING : Kind.OTHER;
    }

    /** {@link #LESS}, {@link #SAME}, {@link #GREATER} or {@link #UNLIKE}. UTF-8 sorts as the code points do. */
    int compare(Value literal) {
        if (kind != literal.kind) {
            return UNLIKE;
        }
        int order = switch (kind) {
            case NUMBER -> number.compare(bytes, literal.number, literal.bytes);
            case STRING -> Arrays.compareUnsigned(bytes, from, to, literal.bytes, literal.from, literal.to);
            default -> 0;
        };
        return order == 0 ? SAME : order < 0 ? LESS : GREATER;
    }

    boolean startsWith(Value literal) {
        int end = from + literal.to - literal.from;
        return isString() && end <= to && Arrays.equals(bytes, from, end, literal.bytes, literal.from, literal.to);
    }

    /** A search for this literal's text. */
    TextSearch search() {
        return new TextSearch(Arrays.copyOfRange(bytes, from, to));
    }

    /** True if this string has the literal's text, or this array an element that equals the literal. */
    boolean contains(Value literal, TextSearch search) {
        if (kind != Kind.ARRAY) {
            return isString() && literal.isString() && search.isIn(bytes, from, to);
        }
        Value one = element == null ? new Value() : element;
        element = one;
        boolean found = false;
        for (int at = JsonBytes.next(bytes, from + 1, to); !found && JsonBytes.isInside(bytes, at, to); ) {
            int end = JsonBytes.afterValue(bytes, at, to);
            one.setJson(bytes, at, end);
            found = one.compare(literal) == SAME;
            at = JsonBytes.next(bytes, end, to);
        }
        one.setNothing();
        return found;
    }
}
