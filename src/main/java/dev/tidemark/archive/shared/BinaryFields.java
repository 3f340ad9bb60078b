package dev.tidemark.archive.shared;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.id.Position;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Writes and reads compact binary fields, such as those of the shared queue's entries. A number is an unsigned varint:
 * 7 bits in each byte, the lowest first. Bytes and text follow their length.
 */
public final class BinaryFields {
    private static final int NUMBER_BYTES_MAX = 10;

    private byte[] out = new byte[96];
    private int size;

    private void makeRoom(int more) {
        if (out.length - size < more) {
            out = Arrays.copyOf(out, Math.max(size + more, 2 * out.length));
        }
    }

    @CanIgnoreReturnValue
    public BinaryFields number(long value) {
        makeRoom(NUMBER_BYTES_MAX);
        long left = value;
        for (; (left & ~0x7fL) != 0; left >>>= 7) {
            out[size++] = (byte) (left | 0x80);
        }
        out[size++] = (byte) left;
        return this;
    }

    @CanIgnoreReturnValue
    public BinaryFields position(Position position) {
        return number(position.ms()).number(position.seq());
    }

    @CanIgnoreReturnValue
    public BinaryFields bytes(byte[] bytes) {
        return number(bytes.length).raw(bytes, bytes.length);
    }

    /** Adds the first bytes of an array, without their length. */
    @CanIgnoreReturnValue
    BinaryFields raw(byte[] bytes, int length) {
        makeRoom(length);
        System.arraycopy(bytes, 0, out, size, length);
        size += length;
        return this;
    }

    /** Turns all fields so far into one field of bytes, by putting their length before them. */
    @CanIgnoreReturnValue
    BinaryFields enclose() {
        int length = size;
        // Writing the length at the end makes room for it, and shows its width.
        int width = number(length).size - length;
        System.arraycopy(out, 0, out, width, length);
        clear().number(length);
        size += length;
        return this;
    }

    /** Drops the fields, and keeps the buffer. */
    @CanIgnoreReturnValue
    BinaryFields clear() {
        size = 0;
        return this;
    }

    /** The buffer, which has the fields from 0 to {@link #size}. */
    byte[] buffer() {
        return out;
    }

    int size() {
        return size;
    }

    @CanIgnoreReturnValue
    public BinaryFields text(String text) {
        int length = text.length();
        int before = size;
        number(length).makeRoom(length);
        for (int i = 0; i < length; i++) {
            char next = text.charAt(i);
            if (next >= 0x80) {
                size = before;
                return bytes(text.getBytes(StandardCharsets.UTF_8));
            }
            out[size++] = (byte) next;
        }
        return this;
    }

    public byte[] end() {
        return Arrays.copyOf(out, size);
    }

    public static long number(ByteBuffer from) {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            byte next = from.get();
            value |= (long) (next & 0x7f) << shift;
            if (next >= 0) {
                return value;
            }
        }
        throw new IllegalArgumentException("a number is too long");
    }

    public static Position position(ByteBuffer from) {
        long ms = number(from);
        long seq = number(from);
        return ms == 0 && seq == 0 ? Position.ZERO : new Position(ms, seq);
    }

    /** Reads the length of a field, which must lie in the buffer. */
    static int length(ByteBuffer from) {
        long length = number(from);
        if (length < 0 || length > from.remaining()) {
            throw new IllegalArgumentException("a field is longer than its entry");
        }
        return (int) length;
    }

    public static byte[] bytes(ByteBuffer from) {
        byte[] bytes = new byte[length(from)];
        from.get(bytes);
        return bytes;
    }

    public static String text(ByteBuffer from) {
        return new String(bytes(from), StandardCharsets.UTF_8);
    }
}
