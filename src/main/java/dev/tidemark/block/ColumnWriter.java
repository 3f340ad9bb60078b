package dev.tidemark.block;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** A growing column of a block's body. {@link ColumnReader} reads it. One thread. */
final class ColumnWriter {
    /** Greatest length of a number. */
    static final int NUMBER_BYTES_MAX = 10;

    private byte[] bytes = new byte[256];
    private int length;
    private long lastMs;
    private long lastSeq;

    int length() {
        return length;
    }

    void clear() {
        length = 0;
        lastMs = 0;
        lastSeq = 0;
    }

    void number(long number) {
        makeRoom(NUMBER_BYTES_MAX);
        long rest = (number << 1) ^ (number >> 63);
        while ((rest & ~0x7fL) != 0) {
            bytes[length++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        bytes[length++] = (byte) rest;
    }

    /** Adds a position. The direct successor of the previous position is encoded as two zeros. */
    void position(long ms, long seq) {
        number(ms - lastMs);
        number(ms == lastMs ? seq - lastSeq - 1 : seq);
        lastMs = ms;
        lastSeq = seq;
    }

    void text(String text) {
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        number(utf8.length);
        bytes(utf8, 0, utf8.length);
    }

    void bytes(byte[] source, int from, int count) {
        makeRoom(count);
        System.arraycopy(source, from, bytes, length, count);
        length += count;
    }

    private void makeRoom(int more) {
        if (length + more > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(length + more, bytes.length + bytes.length / 2));
        }
    }

    void copyTo(ByteBuffer body) {
        body.put(bytes, 0, length);
    }
}
