package dev.tidemark.client.wire;

import org.jspecify.annotations.Nullable;

/**
 * Event ids as numbers, and cursors made of them. Numbers are in the order of the stream; 0 lies below every event.
 *
 * <pre>
 *  id       EVT NNNNNNNNNNN                           eleven base62 digits
 *  cursor   1 GGGGGGGGGGG PPPPPPPPPPP                 generation and position
 *           2 GGGGGGGGGGG PPPPPPPPPPP FFFFFFFFFFF …   and a floor for each member
 * </pre>
 */
public final class Ids {
    /** Length of an id. */
    public static final int LENGTH = 14;

    private static final String PREFIX = "EVT";
    private static final String ALPHABET = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
    private static final String GREATEST = "EVTAzL8n0Y58m7";
    private static final int DIGITS = 11;

    private Ids() {}

    /**
     * The number of an id; 0 for null.
     *
     * @throws JsonFields.Malformed if the text isn't an id
     */
    public static long number(@Nullable String id) {
        if (id == null) {
            return 0;
        }
        boolean good = id.length() == LENGTH && id.startsWith(PREFIX) && id.compareTo(GREATEST) <= 0;
        long number = 0;
        for (int i = PREFIX.length(); good && i < LENGTH; i++) {
            int digit = ALPHABET.indexOf(id.charAt(i));
            good = digit >= 0;
            number = number * 62 + digit;
        }
        if (!good) {
            throw new JsonFields.Malformed("an id that isn't EVT and 11 digits of base62");
        }
        return number;
    }

    /** The id with that number. */
    public static String text(long number) {
        return digits(new StringBuilder(PREFIX), number).toString();
    }

    /** The cursor at a position. It has the floors only if one of them lies above the position. */
    public static String cursor(String generation, long position, long... floors) {
        boolean further = false;
        for (long floor : floors) {
            further |= floor > position;
        }
        StringBuilder cursor = digits(new StringBuilder(further ? "2" : "1").append(generation), position);
        for (int i = 0; further && i < floors.length; i++) {
            cursor = digits(cursor, floors[i]);
        }
        return cursor.toString();
    }

    /** The cursor after an append, moved back to one of its events. Numbers of equal length sort as texts. */
    public static String cursorUpTo(String cursor, String id) {
        String limit = id.substring(PREFIX.length());
        StringBuilder moved = new StringBuilder(cursor);
        for (int at = 1 + DIGITS; at + DIGITS <= cursor.length(); at += DIGITS) {
            if (cursor.substring(at, at + DIGITS).compareTo(limit) > 0) {
                moved.replace(at, at + DIGITS, limit);
            }
        }
        return moved.toString();
    }

    /** The generation in a cursor; empty if the text is too short for one. */
    public static String generation(String cursor) {
        return cursor.length() > DIGITS ? cursor.substring(1, 1 + DIGITS) : "";
    }

    private static StringBuilder digits(StringBuilder to, long number) {
        char[] digits = new char[DIGITS];
        long rest = number;
        for (int i = DIGITS - 1; i >= 0; i--) {
            digits[i] = ALPHABET.charAt((int) (rest % 62));
            rest /= 62;
        }
        return to.append(digits);
    }
}
