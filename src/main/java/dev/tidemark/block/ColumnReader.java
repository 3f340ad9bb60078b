package dev.tidemark.block;

import dev.tidemark.event.chunk.ByteScan;
import java.nio.charset.StandardCharsets;

/** Reads the columns of an inflated body. Throws {@link IllegalArgumentException} where {@link ColumnWriter} hasn't written them. */
final class ColumnReader {
    private final byte[] bytes;
    private final int end;
    private int at;

    ColumnReader(byte[] bytes, int end) {
        this.bytes = bytes;
        this.end = end;
    }

    static void check(boolean asWritten) {
        if (!asWritten) {
            throw new IllegalArgumentException("not the body of a block");
        }
    }

    /** The offset of the next byte. */
    int at() {
        return at;
    }

    long number() {
        long zigzag = 0;
        for (int shift = 0; ; shift += 7) {
            check(at < end && shift < Long.SIZE);
            byte next = bytes[at++];
            zigzag |= (long) (next & 0x7f) << shift;
            if (next >= 0) {
                return (zigzag >>> 1) ^ -(zigzag & 1);
            }
        }
    }

    int upTo(int max) {
        long number = number();
        check(number >= 0 && number <= max);
        return (int) number;
    }

    /** A number of things that follow. Each takes a byte at least, which bounds what is allocated for them. */
    int count() {
        int count = upTo(end);
        check(count <= end - at);
        return count;
    }

    /** Fills both arrays with a column of positions. */
    void positions(long[] ms, long[] seq) {
        long lastMs = 0;
        long lastSeq = 0;
        for (int i = 0; i < ms.length; i++) {
            long step = number();
            lastMs += step;
            lastSeq = number() + (step == 0 ? lastSeq + 1 : 0);
            check((lastMs | lastSeq) >= 0);
            ms[i] = lastMs;
            seq[i] = lastSeq;
        }
    }

    String text() {
        int length = count();
        at += length;
        check(ByteScan.isUtf8(bytes, at - length, at));
        return new String(bytes, at - length, length, StandardCharsets.UTF_8);
    }
}
