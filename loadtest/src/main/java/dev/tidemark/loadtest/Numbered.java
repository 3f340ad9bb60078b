package dev.tidemark.loadtest;

import java.nio.ByteBuffer;

/** Events with one more field, which carries a number: their place in a stream, or when they were sent. */
public final class Numbered {
    /** How an event begins; its number follows. */
    public static final String HEAD = "{\"t\":\"";

    /** Of the number. */
    public static final int DIGITS = 20;

    private Numbered() {}

    /**
     * Puts the number before the first field of an event.
     *
     * @param number not negative
     */
    public static String event(String event, long number) {
        String digits = String.valueOf(number);
        return HEAD + "0".repeat(DIGITS - digits.length()) + digits + "\"," + event.substring(1);
    }

    /** Writes another number over that of an event. */
    public static void putNumber(ByteBuffer event, int digitsAt, long number) {
        long rest = number;
        for (int i = digitsAt + DIGITS - 1; i >= digitsAt; i--) {
            ByteBuffer unused = event.put(i, (byte) ('0' + rest % 10));
            rest /= 10;
        }
    }
}
