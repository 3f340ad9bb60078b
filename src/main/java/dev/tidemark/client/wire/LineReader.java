package dev.tidemark.client.wire;

import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Reads the lines of a byte stream. A line ends at LF, CRLF or the end of the stream, and is returned without that end. Not thread-safe. */
public final class LineReader {
    private static final int FIRST_BUFFER_BYTES = 64 << 10;
    private static final int KEPT_BUFFER_BYTES = 16 << 20;

    private final InputStream in;
    private final int lineBytesMax;
    private byte[] buffer = new byte[FIRST_BUFFER_BYTES];
    private int from;
    private int to;
    private int scanned;
    private boolean ended;
    private boolean hasLineFeed;
    private long number;
    private long bytesRead;

    /** @param lineBytesMax greatest length of a line; a longer one is an {@link IOException} */
    public LineReader(InputStream in, int lineBytesMax) {
        this.in = in;
        this.lineBytesMax = lineBytesMax;
    }

    /** Waits for the next line; null at the end of the stream. */
    public byte @Nullable [] next() throws IOException {
        int lineFeed = lineFeed();
        while (lineFeed < 0 && !ended) {
            fill();
            lineFeed = lineFeed();
        }
        if (lineFeed < 0 && from == to) {
            return null;
        }
        int end = lineFeed < 0 ? to : lineFeed;
        int textEnd = end > from && buffer[end - 1] == '\r' ? end - 1 : end;
        if (textEnd - from > lineBytesMax) {
            throw tooLong();
        }
        byte[] line = Arrays.copyOfRange(buffer, from, textEnd);
        from = lineFeed < 0 ? to : end + 1;
        if (buffer.length > KEPT_BUFFER_BYTES && to - from <= FIRST_BUFFER_BYTES) {
            // The caller needs the heap for its own copies of a very long line.
            buffer = Arrays.copyOfRange(buffer, from, from + FIRST_BUFFER_BYTES);
            to -= from;
            from = 0;
        }
        scanned = from;
        number++;
        hasLineFeed |= lineFeed >= 0;
        return line;
    }

    /** True if a line that {@link #next} has returned ended at LF. */
    public boolean hasLineFeed() {
        return hasLineFeed;
    }

    /** Number of the line that {@link #next} returned last, from 1. */
    public long number() {
        return number;
    }

    /** Bytes taken from the stream so far. */
    public long bytesRead() {
        return bytesRead;
    }

    /** True if {@link #next} can return without waiting for a sender that has paused. */
    public boolean ready() throws IOException {
        while (lineFeed() < 0 && !ended) {
            if (in.available() <= 0) {
                return false;
            }
            fill();
        }
        return true;
    }

    private int lineFeed() {
        while (scanned < to) {
            if (buffer[scanned] == '\n') {
                return scanned;
            }
            scanned++;
        }
        return -1;
    }

    private IOException tooLong() {
        return new IOException("line " + (number + 1) + " is longer than " + lineBytesMax + " bytes");
    }

    private void fill() throws IOException {
        if (to - from > lineBytesMax && (to - from > lineBytesMax + 1 || buffer[to - 1] != '\r')) {
            throw tooLong();
        }
        if (from > 0) {
            System.arraycopy(buffer, from, buffer, 0, to - from);
            scanned -= from;
            to -= from;
            from = 0;
        }
        if (to == buffer.length) {
            // The last step goes to the longest line with its CRLF.
            long doubled = 2L * buffer.length;
            buffer = Arrays.copyOf(buffer, Math.toIntExact(doubled < lineBytesMax ? doubled : lineBytesMax + 2L));
        }
        int count = in.read(buffer, to, buffer.length - to);
        if (count < 0) {
            ended = true;
        } else {
            to += count;
            bytesRead += count;
        }
    }
}
