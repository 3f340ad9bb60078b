package dev.tidemark.event.chunk;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Searches bytes, eight at a time, because every byte of an append passes here several times. Any thread.
 *
 * <p>The search for a zero byte in a word is from Warren, Hacker's Delight, 2nd edition, 6-1. Only the lowest byte found is exact; in
 * little-endian order that is the first one.
 */
public final class ByteScan {
    private static final VarHandle WORD = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final long ONES = 0x0101010101010101L;
    private static final long HIGHS = 0x8080808080808080L;
    private static final long QUOTES = ONES * '"';
    private static final long BACKSLASHES = ONES * '\\';
    private static final long SPACES = ONES * ' ';

    private ByteScan() {}

    /** Marks the zero bytes of a word by their highest bit; bytes above the first one may be marked without being zero. */
    private static long zeros(long word) {
        return (word - ONES) & ~word & HIGHS;
    }

    /** Eight bytes, the first one in the lowest bits. */
    public static long word(byte[] bytes, int at) {
        return (long) WORD.get(bytes, at);
    }

    /** Index of the first line feed from {@code from} on, or {@code to} if there is none. */
    public static int lineFeed(byte[] bytes, int from, int to) {
        return first('\n', '\n', bytes, from, to);
    }

    /** True if there is a line feed or a carriage return. */
    public static boolean hasLineBreak(byte[] bytes, int from, int to) {
        return first('\n', '\r', bytes, from, to) < to;
    }

    /** Index of the first quote or backslash from {@code from} on, or {@code to} if there is none. */
    public static int quoteOrBackslash(byte[] bytes, int from, int to) {
        return first('"', '\\', bytes, from, to);
    }

    /** Index of the first of two bytes from {@code from} on, or {@code to} if there is none. */
    public static int either(byte one, byte other, byte[] bytes, int from, int to) {
        return first((char) (one & 0xff), (char) (other & 0xff), bytes, from, to);
    }

    /** A word may reach beyond {@code to}, which spares short texts the loop over single bytes. */
    private static int first(char one, char other, byte[] bytes, int from, int to) {
        int at = from;
        for (; at < to && at <= bytes.length - 8; at += 8) {
            long word = word(bytes, at);
            long found = zeros(word ^ (ONES * one)) | zeros(word ^ (ONES * other));
            if (found != 0) {
                return Math.min(to, at + (Long.numberOfTrailingZeros(found) >> 3));
            }
        }
        while (at < to && bytes[at] != (byte) one && bytes[at] != (byte) other) {
            at++;
        }
        return Math.min(at, Math.max(from, to));
    }

    /** Index of the first byte that is a comma or below, a closing bracket, or not ASCII; {@code to} if there is none. */
    public static int scalarEnd(byte[] bytes, int from, int to) {
        int at = from;
        for (; at < to && at <= bytes.length - 8; at += 8) {
            long word = word(bytes, at);
            long found = (((word - ONES * '-') | word) & HIGHS) | zeros((word | SPACES) ^ (ONES * '}'));
            if (found != 0) {
                return Math.min(to, at + (Long.numberOfTrailingZeros(found) >> 3));
            }
        }
        while (at < to && bytes[at] > ',' && bytes[at] != '}' && bytes[at] != ']') {
            at++;
        }
        return Math.min(at, to);
    }

    /**
     * Index of the first byte that is a quote, a backslash, a control character or not ASCII; {@code to} if there is none. All other bytes
     * are ordinary characters of a JSON string.
     */
    public static int ordinary(byte[] bytes, int from, int to) {
        int at = from;
        for (; at + 8 <= to; at += 8) {
            long word = word(bytes, at);
            long found = zeros(word ^ QUOTES)
                    | zeros(word ^ BACKSLASHES)
                    | ((word - SPACES) & ~word & HIGHS)
                    | (word & HIGHS);
            if (found != 0) {
                return at + (Long.numberOfTrailingZeros(found) >> 3);
            }
        }
        while (at < to && bytes[at] >= ' ' && bytes[at] != '"' && bytes[at] != '\\') {
            at++;
        }
        return at;
    }

    /**
     * Index of the first byte that isn't part of strict UTF-8 (RFC 3629: no overlong forms, no surrogates, nothing above U+10FFFF); -1 if
     * there is none.
     */
    public static int invalidUtf8(byte[] bytes, int from, int to) {
        int i = from;
        while (i < to) {
            byte lead = bytes[i];
            if (lead >= 0) {
                i++;
                continue;
            }
            int length = sequenceLength(bytes, i, to);
            if (length == 0) {
                return i;
            }
            i += length;
        }
        return -1;
    }

    public static boolean isUtf8(byte[] bytes, int from, int to) {
        return invalidUtf8(bytes, from, to) < 0;
    }

    private static int sequenceLength(byte[] bytes, int at, int to) {
        int lead = bytes[at] & 0xff;
        int length = lead >= 0xc2 && lead <= 0xdf
                ? 2
                : lead >= 0xe0 && lead <= 0xef ? 3 : lead >= 0xf0 && lead <= 0xf4 ? 4 : 0;
        if (length == 0 || at + length > to) {
            return 0;
        }
        for (int i = 1; i < length; i++) {
            if ((bytes[at + i] & 0xc0) != 0x80) {
                return 0;
            }
        }
        int second = bytes[at + 1] & 0xff;
        boolean overlongOrSurrogate = (lead == 0xe0 && second < 0xa0)
                || (lead == 0xed && second > 0x9f)
                || (lead == 0xf0 && second < 0x90)
                || (lead == 0xf4 && second > 0x8f);
        return overlongOrSurrogate ? 0 : length;
    }

    /** Writes a code point as UTF-8, and returns the index after it. The JDK's encoder isn't used, because it would silently turn a lone surrogate into '?'. */
    public static int putUtf8(int point, byte[] target, int start) {
        int at = start;
        int following = point < 0x80 ? 0 : point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
        target[at++] = (byte) ((following == 0 ? 0 : 0xff80 >> following) | (point >> (6 * following)));
        for (int shift = 6 * (following - 1); shift >= 0; shift -= 6) {
            target[at++] = (byte) (0x80 | ((point >> shift) & 0x3f));
        }
        return at;
    }
}
