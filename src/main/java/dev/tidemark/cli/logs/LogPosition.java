package dev.tidemark.cli.logs;

import dev.tidemark.event.text.TextEncoding;
import java.io.IOException;
import java.util.HexFormat;
import java.util.zip.CRC32;

/**
 * A position between two lines of a log, identified by the bytes before it. Names and numbers of files (inodes) would mislead: rotation changes the name, a
 * copy has another number, and new files get the numbers of deleted ones.
 *
 * @param inode number of the file in which the position was last found
 * @param offset position in that file, or in its content if the file is compressed
 * @param mark checksum of the last bytes before the position
 * @param modifiedUs last change of the file when the position was last found, Unix microseconds
 * @param start offset of the file's text, after the NULs that a truncation leaves if the writer keeps its offset
 * @param head checksums of the first 1, 2, 4, … bytes of the text, four hex digits each; they identify a copy that ends before the position
 * @param encoding encoding of the file; at offset 0, that of the file before
 */
record LogPosition(
        long inode, long offset, long mark, long modifiedUs, long start, String head, TextEncoding encoding) {
    private static final int DIGITS = 4;

    /** The beginning of a file. Every file holds this position. */
    static LogPosition beginning(long inode, long modifiedUs, TextEncoding before) {
        return new LogPosition(inode, 0, 0, modifiedUs, 0, "", before);
    }

    /** The position at an offset of a file whose text begins at {@code start}. */
    static LogPosition at(LogFile file, long start, long offset, TextEncoding encoding) throws IOException {
        String head = checksums(file.bytes(start, (int) Math.max(0, Math.min(offset - start, LogFile.HEAD_BYTES))));
        return new LogPosition(file.inode(), offset, file.mark(offset), file.modifiedUs(), start, head, encoding);
    }

    /** The same position, found in another file or at a later time. */
    LogPosition in(LogFile file) {
        return new LogPosition(file.inode(), offset, mark, file.modifiedUs(), start, head, encoding);
    }

    /** True if the file has the bytes before this position. */
    boolean isIn(LogFile file) throws IOException {
        return file.size() >= offset && beginsAlike(file) && file.mark(offset) == mark;
    }

    /** True if the file is a copy that was made before the bytes up to this position were written. */
    boolean isAfterEndOf(LogFile file) throws IOException {
        long size = file.size();
        return size < offset && size > start && beginsAlike(file);
    }

    boolean fits(LogFile file) throws IOException {
        return isIn(file) || isAfterEndOf(file);
    }

    private boolean beginsAlike(LogFile file) throws IOException {
        return head.isEmpty() || head.startsWith(checksums(file.bytes(start, 1 << (head.length() / DIGITS - 1))));
    }

    private static String checksums(byte[] text) {
        StringBuilder sums = new StringBuilder();
        CRC32 sum = new CRC32();
        for (int length = 1; length <= text.length; length *= 2) {
            sum.update(text, length / 2, length - length / 2);
            sums.append(HexFormat.of().toHexDigits((short) sum.getValue()));
        }
        return sums.toString();
    }
}
