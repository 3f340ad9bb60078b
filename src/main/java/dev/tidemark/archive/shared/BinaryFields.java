package dev.tidemark.archive.shared;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.id.Position;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Writes and reads compact binary fields, such as those of the shared queue's entries. A number is an unsigned varint:
 * 7 bits in each byte, the lowest first. Bytes and text follow their length.
 */
public final class BinaryFields {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    @CanIgnoreReturnValue
    public BinaryFields number(long value) {
        long left = value;
        for (; (left & ~0x7fL) != 0; left >>>= 7) {
            out.write((int) left | 0x80);
        }
        out.write((int) left);
        return this;
    }

    @CanIgnoreReturnValue
    public BinaryFields position(Position position) {
        return number(position.ms()).number(position.seq());
    }

    @CanIgnoreReturnValue
    public BinaryFields bytes(byte[] bytes) {
        number(bytes.length).out.writeBytes(bytes);
        return this;
    }

    @CanIgnoreReturnValue
    public BinaryFields text(String text) {
        return bytes(text.getBytes(StandardCharsets.UTF_8));
    }

    public byte[] end() {
        return out.toByteArray();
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
        return new Position(number(from), number(from));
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
