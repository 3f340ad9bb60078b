package dev.tidemark.remote.wire;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Reads the bytes that a {@link WireOut} wrote. Every method throws {@link IllegalArgumentException} if the bytes are
 * malformed. One thread.
 */
public final class WireIn {
    private final byte[] bytes;
    private int at;

    /** Number of the events that were read. */
    int payloads;

    public WireIn(byte[] bytes) {
        this.bytes = bytes;
    }

    public int payloads() {
        return payloads;
    }

    byte[] array() {
        return bytes;
    }

    /** Passes over bytes, and returns the index of the first. */
    int take(int count) {
        if (count < 0 || count > bytes.length - at) {
            throw new IllegalArgumentException(
                    count + " bytes are announced, and " + (bytes.length - at) + " are left");
        }
        at += count;
        return at - count;
    }

    int octet() {
        return bytes[take(1)] & 0xff;
    }

    int fixed() {
        return fixed(bytes, take(Integer.BYTES));
    }

    static int fixed(byte[] source, int from) {
        int value = 0;
        for (int i = 0; i < Integer.BYTES; i++) {
            value = (value << 8) | (source[from + i] & 0xff);
        }
        return value;
    }

    long number() {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            int next = octet();
            value |= (long) (next & 0x7f) << shift;
            if (next < 0x80) {
                return (value >>> 1) ^ -(value & 1);
            }
        }
        throw new IllegalArgumentException("a number has more than 64 bits");
    }

    int integer() {
        long value = number();
        if (value != (int) value) {
            throw new IllegalArgumentException(value + " has more than 32 bits");
        }
        return (int) value;
    }

    /**
     * Reads the number of items that follow, each of at least one byte. Checks it against the remaining bytes, so that
     * malformed input can't cause a large allocation.
     */
    int count() {
        int count = integer();
        at = take(count);
        return count;
    }

    byte[] bytes() {
        int from = take(count());
        return Arrays.copyOfRange(bytes, from, at);
    }

    String text() {
        int count = count();
        return new String(bytes, take(count), count, StandardCharsets.UTF_8);
    }

    /** Begins a part that has its length in front. Returns the mark for {@link #end}. */
    int begin() {
        int count = fixed();
        at = take(count);
        return at + count;
    }

    /** Continues after a part, however much of the part was read. */
    void end(int mark) {
        var unused = take(mark - at);
    }
}
