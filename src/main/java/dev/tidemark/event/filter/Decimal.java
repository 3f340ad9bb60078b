package dev.tidemark.event.filter;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.MathContext;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Compares the texts of numbers exactly, in linear time. An instance holds offsets into one text, and is reused for the next. */
final class Decimal {
    /** Most digits of a literal's exponent. A payload's may be longer: it is then beyond all of these, whatever its digits. */
    static final int EXPONENT_DIGITS_MAX = 15;

    private static final long EXPONENT_MAX = 100_000_000_000_000_000L;

    private static final int MAGNITUDE_MAX = 400;
    private static final int LONG_DIGITS_MAX = 18;

    /** -1, 0 or 1. */
    private int sign;
    /** Offset of the first digit that isn't 0. */
    private int first;
    /** Offset after the last digit before the exponent. */
    private int end;
    /** The number is 0.d × 10 to this power, where d are the digits from the first on. */
    private long magnitude;

    /** Reads a number as JSON has it. Also takes a plus, zeros at the start, and a point at either end. False for any other text. */
    boolean read(byte[] text, int from, int to) {
        int start = afterSign(text, from, to);
        int point = JsonBytes.afterDigits(text, start, to);
        boolean hasPoint = point < to && text[point] == '.';
        end = hasPoint ? JsonBytes.afterDigits(text, point + 1, to) : point;
        first = start;
        while (first < end && (text[first] == '0' || text[first] == '.')) {
            first++;
        }
        sign = first == end ? 0 : text[from] == '-' ? -1 : 1;
        magnitude = first < point ? point - first : point + 1 - first;
        return end - start > (hasPoint ? 1 : 0) && (end == to || readExponent(text, to));
    }

    private static int afterSign(byte[] text, int at, int to) {
        return at < to && (text[at] == '-' || text[at] == '+') ? at + 1 : at;
    }

    private boolean readExponent(byte[] text, int to) {
        int digits = afterSign(text, end + 1, to);
        if ((text[end] != 'e' && text[end] != 'E') || digits == to || JsonBytes.afterDigits(text, digits, to) < to) {
            return false;
        }
        long exponent = 0;
        for (int at = digits; at < to; at++) {
            exponent = Math.min(EXPONENT_MAX, exponent * 10 + text[at] - '0');
        }
        magnitude += text[end + 1] == '-' ? -exponent : exponent;
        return true;
    }

    /** The number that was read from a text, in linear time. Null if it lies beyond the range of a double. */
    @Nullable
    BigDecimal value(byte[] text, MathContext precision) {
        if (sign == 0 || Math.abs(magnitude) > MAGNITUDE_MAX) {
            return sign == 0 ? BigDecimal.ZERO : null;
        }
        if (end - first <= LONG_DIGITS_MAX) {
            long unscaled = 0;
            int digits = 0;
            for (int at = first; at < end; at++) {
                if (text[at] != '.') {
                    unscaled = unscaled * 10 + text[at] - '0';
                    digits++;
                }
            }
            return BigDecimal.valueOf(sign * unscaled, (int) (digits - magnitude));
        }
        int length = Math.min(end - first, 2 * precision.getPrecision());
        String digits = new String(text, first, length, StandardCharsets.US_ASCII).replace(".", "");
        return new BigDecimal(
                new BigInteger(sign < 0 ? "-" + digits : digits), (int) (digits.length() - magnitude), precision);
    }

    /** Compares with another number. Each comes with the text that it has read. */
    int compare(byte[] text, Decimal other, byte[] otherText) {
        if (sign != other.sign || sign == 0) {
            return Integer.compare(sign, other.sign);
        }
        int order = Long.compare(magnitude, other.magnitude);
        for (int at = first, otherAt = other.first; order == 0 && (at < end || otherAt < other.end); at++, otherAt++) {
            at += at < end && text[at] == '.' ? 1 : 0;
            otherAt += otherAt < other.end && otherText[otherAt] == '.' ? 1 : 0;
            order = (at < end ? text[at] : '0') - (otherAt < other.end ? otherText[otherAt] : '0');
        }
        return sign * order;
    }
}
