package dev.tidemark.remote.wire;

import dev.tidemark.event.id.Problem;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** A growing buffer for the bytes of a frame, with a limit. One thread. */
public final class WireOut {
    private final int bytesMax;
    private byte[] bytes = new byte[256];
    private int length;

    public WireOut(int bytesMax) {
        this.bytesMax = bytesMax;
    }

    /**
     * Makes room for more bytes.
     *
     * @throws Problem if they would pass the limit
     */
    void expect(long more) {
        long needed = length + more;
        if (needed > bytesMax) {
            throw Problem.tooLarge(
                    "link_frame_bytes",
                    bytesMax,
                    "a message between two nodes would have " + needed + " bytes or more; allowed are " + bytesMax);
        }
        if (needed > bytes.length) {
            bytes = Arrays.copyOf(bytes, (int) Math.min(bytesMax, Math.max(needed + 1_024, 2L * bytes.length)));
        }
    }

    void octet(int value) {
        expect(1);
        bytes[length++] = (byte) value;
    }

    /** Four bytes, the highest first. */
    void fixed(int value) {
        expect(Integer.BYTES);
        fixed(bytes, length, value);
        length += Integer.BYTES;
    }

    static void fixed(byte[] target, int at, int value) {
        for (int i = 0; i < Integer.BYTES; i++) {
            target[at + i] = (byte) (value >>> (24 - 8 * i));
        }
    }

    /**
     * Writes a zigzag varint: the sign in the lowest bit, then seven bits in each byte, the lowest first. So a number
     * near zero takes one byte.
     */
    void number(long value) {
        long rest = (value << 1) ^ (value >> 63);
        while ((rest & ~0x7fL) != 0) {
            octet((int) rest | 0x80);
            rest >>>= 7;
        }
        octet((int) rest);
    }

    void raw(byte[] source, int from, int count) {
        expect(count);
        System.arraycopy(source, from, bytes, length, count);
        length += count;
    }

    void bytes(byte[] value) {
        number(value.length);
        raw(value, 0, value.length);
    }

    void text(String value) {
        bytes(value.getBytes(StandardCharsets.UTF_8));
    }

    /** Begins a part that has its length in front, so that a reader can skip the part. Returns the mark for {@link #end}. */
    int begin() {
        fixed(0);
        return length;
    }

    void end(int mark) {
        fixed(bytes, mark - Integer.BYTES, length - mark);
    }

    /** The array itself, of which {@link #length} bytes are used. */
    public byte[] array() {
        return bytes;
    }

    public int length() {
        return length;
    }
}
