package dev.tidemark.cli.logs;

import dev.tidemark.event.text.TextEncoding;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Lines that were read from one file of a log.
 *
 * @param from the position before the first line
 * @param to the position after the last one
 * @param lines UTF-8, without their ends
 */
record LogLines(LogPosition from, LogPosition to, List<byte[]> lines) {
    /** Longest line. A longer one is cut, and no server would accept it anyway. */
    private static final int LINE_BYTES_MAX = 64 << 20;

    private static final int BLOCK_BYTES = 16 << 10;

    /**
     * Limits of a read.
     *
     * @param lines number of lines
     * @param bytes no line is begun after this many bytes
     * @param end offset at which the read stops
     * @param unended true if the text before {@code end} is a line even without a line end
     */
    record Limit(int lines, int bytes, long end, boolean unended) {
        static Limit of(int lines, int bytes) {
            return new Limit(lines, bytes, Long.MAX_VALUE, false);
        }

        static Limit upTo(long end, boolean unended) {
            return new Limit(Integer.MAX_VALUE, Integer.MAX_VALUE, end, unended);
        }
    }

    /**
     * Reads whole lines; none if there is none.
     *
     * @param begun raw bytes that belong before the first line
     */
    static LogLines read(LogFile file, LogPosition from, Limit limit, byte[] begun) throws IOException {
        long start = from.offset() == 0 ? file.afterNuls(0) : from.start();
        TextEncoding encoding = from.offset() == 0 ? encodingOf(file, start, from.encoding()) : from.encoding();
        int unit = encoding.unitBytes();
        List<byte[]> lines = new ArrayList<>();
        long done = from.offset();
        long bytes = 0;
        long offset = Math.max(done, start) / unit * unit;
        int length = BLOCK_BYTES;
        while (lines.size() < limit.lines() && bytes < limit.bytes() && offset < limit.end()) {
            byte[] block = file.bytes(offset, (int) Math.min(length, limit.end() - offset));
            boolean isLast = block.length < length || offset + length == limit.end();
            int at = 0;
            while (at < block.length && lines.size() < limit.lines() && bytes < limit.bytes()) {
                int end = encoding.lineEnd(block, at, block.length);
                if (end < 0 && (block.length - at >= LINE_BYTES_MAX || (isLast && limit.unended()))) {
                    end = block.length;
                }
                if (end < 0) {
                    break;
                }
                byte[] raw = joined(lines.isEmpty() ? begun : new byte[0], block, at, end);
                lines.add(encoding.line(raw, 0, raw.length));
                bytes += end - at;
                at = end;
                done = offset + end;
            }
            if (isLast) {
                break;
            }
            // NULs before a line are skipped without being kept, because there may be gigabytes of them.
            long next = at > 0 ? offset + at : file.afterNuls(offset) / unit * unit;
            length = next == offset ? 2 * length : BLOCK_BYTES;
            offset = next;
        }
        return new LogLines(from, lines.isEmpty() ? from : LogPosition.at(file, start, done, encoding), lines);
    }

    /** Detects a file's encoding. A writer that continues after a truncation writes no new byte order mark, but its text has NULs if it is still UTF-16. */
    private static TextEncoding encodingOf(LogFile file, long start, TextEncoding before) throws IOException {
        byte[] head = file.bytes(start < TextEncoding.MARK_BYTES_MAX ? 0 : start, LogFile.MARK_BYTES);
        TextEncoding marked = TextEncoding.of(head, head.length);
        for (int i = 0; marked == TextEncoding.UTF_8 && i < head.length; i++) {
            if (head[i] == 0) {
                return before;
            }
        }
        return marked;
    }

    private static byte[] joined(byte[] begun, byte[] block, int from, int to) {
        byte[] raw = Arrays.copyOf(begun, begun.length + to - from);
        System.arraycopy(block, from, raw, begun.length, to - from);
        return raw;
    }

    boolean isEmpty() {
        return lines.isEmpty();
    }
}
