package dev.tidemark.cli.logs;

import java.io.IOException;
import java.util.HexFormat;
import java.util.stream.IntStream;
import java.util.zip.CRC32;

/**
 * Checksums of the last lines read from the newest file. They distinguish its copies from later files with the same beginning.
 * A rotation by renaming makes no copies, and changes the inode. A copy that ends before the position lacks only the
 * lines that came while it was made, so it ends with one of the last lines that were read.
 *
 * @param inode the newest file's number when the position last lay in it; 0 if that isn't known
 * @param from the offset from which {@code lineEnds} has every line's end
 * @param through the position's offset for which {@code lineEnds} holds
 * @param lineEnds a checksum for each of the last line ends, of its offset and the bytes before it
 */
record LiveTraces(long inode, long from, long through, String lineEnds) {
    static final LiveTraces NONE = new LiveTraces(0, 0, 0, "");

    private static final int LINES_MAX = 64;
    private static final int DIGITS = 6;

    /** The result of comparing a shorter file's last line with those that were read. */
    enum Ending {
        SAME,
        OTHER,
        UNKNOWN
    }

    LiveTraces in(LogFile live) {
        return new LiveTraces(live.inode(), from, through, lineEnds);
    }

    LiveTraces withLinesOf(LiveTraces other) {
        return new LiveTraces(inode, other.from, other.through, other.lineEnds);
    }

    /** The lines of a file that was read up to an offset. */
    static LiveTraces linesOf(LogFile file, long offset) throws IOException {
        long start = Math.max(0, offset - LogFile.HEAD_BYTES);
        byte[] bytes = file.bytes(start, (int) (offset - start));
        StringBuilder sums = new StringBuilder();
        // A line's end needs all bytes of its checksum in the array.
        int end = bytes.length;
        for (; end > (start == 0 ? 0 : LogFile.MARK_BYTES) && sums.length() < LINES_MAX * DIGITS; end--) {
            if (bytes[end - 1] == '\n') {
                sums.append(checksum(bytes, end, start));
            }
        }
        return new LiveTraces(0, start + end + 1, offset, sums.toString());
    }

    /** Compares the last whole line of a file that ends before the position. A file without one has nothing to lose. */
    Ending endingOf(LogFile file, LogPosition position) throws IOException {
        long size = file.size();
        long start = Math.max(0, size - LogFile.HEAD_BYTES);
        byte[] bytes = file.bytes(start, (int) (size - start));
        int end = bytes.length;
        while (end > 0 && bytes[end - 1] != '\n') {
            end--;
        }
        if (end == 0 && start <= position.start()) {
            return Ending.SAME;
        }
        if (through != position.offset() || start + end < from || (start > 0 && end < LogFile.MARK_BYTES)) {
            return Ending.UNKNOWN;
        }
        String sum = checksum(bytes, end, start);
        return IntStream.range(0, lineEnds.length() / DIGITS).anyMatch(line -> lineEnds.startsWith(sum, line * DIGITS))
                ? Ending.SAME
                : Ending.OTHER;
    }

    /** @param start the file's offset of the first byte */
    private static String checksum(byte[] bytes, int end, long start) {
        CRC32 sum = new CRC32();
        int length = Math.min(end, LogFile.MARK_BYTES);
        sum.update(bytes, end - length, length);
        return HexFormat.of().toHexDigits(sum.getValue() + start + end, DIGITS);
    }
}
