package dev.tidemark.cli.logs;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;
import org.jspecify.annotations.Nullable;

/**
 * A rotated file that was compressed, read as its content. Gzip can be read only from its beginning, so this class caches the values that are needed often: the
 * size, the head, some checksums, and a window around the last read. Nothing is written to disk.
 */
final class GzipLogFile extends LogFile {
    private static final int MARKS_MAX = 64;
    private static final byte[] NOTHING = {};

    /** The content, measured in one pass. {@code head} lies at {@code start}, after the leading NULs. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Survey(long size, long start, byte[] head) {}

    private final Map<Long, Long> marks = new HashMap<>();
    private @Nullable Survey survey;
    private @Nullable InputStream content;
    private boolean damaged;

    // The bytes that were last inflated; the content continues after them.
    private byte[] window = NOTHING;
    private long windowOffset;

    GzipLogFile(Entry entry) {
        super(entry);
    }

    @Override
    void changed() {
        super.changed();
        marks.clear();
        survey = null;
        content = null;
        damaged = false;
    }

    @Override
    boolean isDamaged() throws IOException {
        var unused = survey();
        return damaged;
    }

    @Override
    long size() throws IOException {
        return survey().size();
    }

    @Override
    long afterNuls(long from) throws IOException {
        return from <= survey().start() ? survey().start() : super.afterNuls(from);
    }

    @Override
    long mark(long offset) throws IOException {
        Long mark = marks.get(offset);
        if (mark == null) {
            mark = super.mark(offset);
            if (marks.size() == MARKS_MAX) {
                marks.keySet().retainAll(Set.of(size()));
            }
            marks.put(offset, mark);
        }
        return mark;
    }

    @Override
    byte[] bytes(long offset, int length) throws IOException {
        Survey known = survey();
        long end = Math.min(offset + length, known.size());
        if (end <= offset) {
            return NOTHING;
        }
        if (end > known.start() + known.head().length) {
            return inflate(offset, (int) (end - offset));
        }
        byte[] bytes = new byte[(int) (end - offset)];
        long from = Math.max(offset, known.start());
        if (from < end) {
            System.arraycopy(
                    known.head(), (int) (from - known.start()), bytes, (int) (from - offset), (int) (end - from));
        }
        return bytes;
    }

    private Survey survey() throws IOException {
        var unused = channel(); // counts as a use
        if (survey == null) {
            long start = -1;
            long size = 0;
            byte[] head = NOTHING;
            byte[] nuls = new byte[HEAD_BYTES];
            for (byte[] block = inflate(0, HEAD_BYTES); block.length > 0; block = inflate(size, HEAD_BYTES)) {
                int text = start < 0 ? Arrays.mismatch(block, nuls) : -1;
                if (text >= 0 && text < block.length) {
                    start = size + text;
                    head = inflate(start, HEAD_BYTES);
                }
                size += block.length;
            }
            survey = new Survey(size, start < 0 ? size : start, head);
            var unusedMark = mark(size); // cache the checksum while the window still has these bytes
        }
        return survey;
    }

    private byte[] inflate(long offset, int length) throws IOException {
        if (content == null || offset < windowOffset) {
            rewind();
        }
        boolean more = true;
        while (more && windowOffset + window.length < offset + length) {
            // The window keeps enough before the offset for a mark, and for a line that is read again.
            int dropped = (int) Math.max(0, Math.min(window.length, offset - HEAD_BYTES - windowOffset));
            int kept = window.length - dropped;
            byte[] next = Arrays.copyOfRange(window, dropped, window.length + Math.max(length, HEAD_BYTES));
            int filled = fill(next, kept);
            more = filled == next.length;
            window = more ? next : Arrays.copyOf(next, filled);
            windowOffset += dropped;
        }
        int from = (int) Math.min(window.length, offset - windowOffset);
        return Arrays.copyOfRange(window, from, Math.min(window.length, from + length));
    }

    private void rewind() throws IOException {
        window = NOTHING;
        windowOffset = 0;
        try {
            // The stream isn't closed, because that would close the channel.
            content = new GZIPInputStream(Channels.newInputStream(channel().position(0)), HEAD_BYTES);
        } catch (EOFException | ZipException e) {
            breakOff();
        }
    }

    /** Fills an array from an index on, as far as the content goes. Returns the index after the last byte. */
    private int fill(byte[] bytes, int from) throws IOException {
        int at = from;
        try {
            for (int read = 0; read >= 0 && at < bytes.length && content != null; at += Math.max(0, read)) {
                read = content.read(bytes, at, bytes.length - at);
            }
        } catch (EOFException | ZipException e) {
            breakOff();
        }
        return at;
    }

    private void breakOff() {
        damaged = true;
        content = InputStream.nullInputStream();
    }
}
