package dev.tidemark.event.id;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Base62 numbers with the digits {@code 0-9A-Za-z}. Their byte order is their numeric order, so numbers of a fixed width sort as text.
 *
 * <p>Eleven digits hold every non-negative {@code long}, up to {@code AzL8n0Y58m7}, and every unsigned one.
 */
final class Base62 {
    static final int DIGITS = 11;

    private static final byte[] ALPHABET =
            "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz".getBytes(StandardCharsets.US_ASCII);
    /** The value of each digit, by its character; -1 for all other characters. */
    private static final byte[] VALUES = new byte[128];

    static {
        Arrays.fill(VALUES, (byte) -1);
        for (byte value = 0; value < ALPHABET.length; value++) {
            VALUES[ALPHABET[value]] = value;
        }
    }

    private Base62() {}

    /**
     * Writes {@code number} as eleven digits at {@code target[at]}.
     *
     * @throws IllegalArgumentException if {@code number} is negative, as a number beyond 63 bits is
     */
    static void write(long number, byte[] target, int at) {
        if (number < 0) {
            throw new IllegalArgumentException("not a number of 63 bits: " + number);
        }
        writeUnsigned(number, target, at);
    }

    /** Writes a number of up to 64 bits; a negative one stands for 2^64 more. */
    static void writeUnsigned(long number, byte[] target, int at) {
        long rest = Long.divideUnsigned(number, 62);
        target[at + DIGITS - 1] = ALPHABET[(int) (number - rest * 62)];
        for (int i = at + DIGITS - 2; i >= at; i--) {
            target[i] = ALPHABET[(int) (rest % 62)];
            rest /= 62;
        }
    }

    /** Like {@link #writeUnsigned}, at the end of a text. */
    static StringBuilder append(long number, StringBuilder to) {
        int at = to.length();
        to.setLength(at + DIGITS);
        long rest = number;
        for (int i = at + DIGITS - 1; i >= at; i--) {
            long higher = Long.divideUnsigned(rest, 62);
            to.setCharAt(i, (char) ALPHABET[(int) (rest - higher * 62)]);
            rest = higher;
        }
        return to;
    }

    /** The eleven digits of {@code number}. */
    static String text(long number) {
        byte[] digits = new byte[DIGITS];
        write(number, digits, 0);
        return new String(digits, StandardCharsets.US_ASCII);
    }

    /** Parses the eleven digits from {@code start}; -1 if they are malformed or above 2^63 - 1. */
    static long parse(CharSequence text, int start) {
        return Math.max(-1, parseUnsigned(text, start, -1));
    }

    /** Parses a number of up to 64 bits; {@code malformed} if the eleven digits from {@code start} aren't one. */
    static long parseUnsigned(CharSequence text, int start, long malformed) {
        if (text.length() < start + DIGITS) {
            return malformed;
        }
        long number = 0;
        for (int i = start; i < start + DIGITS; i++) {
            char c = text.charAt(i);
            int value = c < VALUES.length ? VALUES[c] : -1;
            // Ten digits always fit, so only the last one can go too far.
            if (value < 0 || Long.compareUnsigned(number, Long.divideUnsigned(-1L - value, 62)) > 0) {
                return malformed;
            }
            number = number * 62 + value;
        }
        return number;
    }
}
