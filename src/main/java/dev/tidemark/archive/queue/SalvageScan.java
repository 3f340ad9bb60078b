package dev.tidemark.archive.queue;

import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.ExcerptCodec;
import dev.tidemark.archive.format.RollFileHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/**
 * Finds the good excerpts of a roll file by their own lengths and CRCs, whatever has happened to its header, index and
 * frames. Blocks; one thread.
 */
public final class SalvageScan implements AutoCloseable {
    private static final int WORD = Integer.BYTES;
    private static final int WINDOW_BYTES = 64 << 10;
    /** The queue library's flag in the frame of an index page. */
    private static final int META_DATA = 0x4000_0000;

    private static final int END_OF_FILE = 0xc000_0000;
    /** Size of an index page, with its head. */
    private static final int PAGE_BYTES_MAX = (32 << 10) + 64;

    private final FileChannel file;
    private final long size;
    private final int excerptBytesMax;
    private final Excerpt excerpt = new Excerpt();
    private final ByteBuffer window =
            ByteBuffer.allocate(WINDOW_BYTES).order(ByteOrder.LITTLE_ENDIAN).limit(0);

    private long windowAt;
    private long at = RollFileHeader.FIRST_EXCERPT_AT;
    private boolean isAfterDamage;

    public SalvageScan(Path path, int excerptBytesMax) throws IOException {
        this.excerptBytesMax = excerptBytesMax;
        file = FileChannel.open(path);
        size = file.size();
    }

    /** Finds the next good excerpt. False at the end of the file. */
    public boolean next() throws IOException {
        isAfterDamage = false;
        for (; at < size; at += WORD) {
            if (isGood(at)) {
                at = after(at, excerpt.length());
                return true;
            }
            int word = word(at);
            int pageBytes = word ^ META_DATA;
            if (pageBytes > 0 && pageBytes <= PAGE_BYTES_MAX && isIndexPage(at)) {
                at = after(at, pageBytes) - WORD;
            } else {
                isAfterDamage |= word != 0 && word != END_OF_FILE;
            }
        }
        return false;
    }

    /** The excerpt that {@link #next} has found. */
    public Excerpt excerpt() {
        return excerpt;
    }

    /** True if the last call of {@link #next} has passed bytes that belong to no good excerpt. */
    public boolean isAfterDamage() {
        return isAfterDamage;
    }

    /** Number of bytes that were passed so far. */
    public long position() {
        return at;
    }

    /** A page begins with the length of its name, and the name "index". */
    private boolean isIndexPage(long frame) throws IOException {
        return word(frame + WORD) == 0x6e69_05b9;
    }

    private static long after(long frame, int length) {
        return (frame + WORD + length + 3) & ~3L;
    }

    private boolean isGood(long frame) throws IOException {
        long start = frame + WORD;
        // An excerpt begins with a version from 1 to 3, a kind below 8, its flags, and a 0.
        int first = word(start);
        if ((first & 0xff) == 0 || (first & 0xff00_f8fc) != 0) {
            return false;
        }
        int length = word(start + ExcerptCodec.LENGTH_AT);
        if (length < ExcerptCodec.HEAD_BYTES || length > excerptBytesMax || start + length > size) {
            return false;
        }
        byte[] bytes = excerpt.room(length);
        for (int done = 0; done < length; done += WINDOW_BYTES) {
            int count = Math.min(WINDOW_BYTES, length - done);
            window.get(load(start + done, count), bytes, done, count);
        }
        return excerpt.check(length);
    }

    private int word(long offset) throws IOException {
        return window.getInt(load(offset, WORD));
    }

    /** Loads bytes into the window, and returns their index there. Beyond the file's end, they are zeros. */
    private int load(long offset, int count) throws IOException {
        if (offset < windowAt || offset + count > windowAt + window.limit()) {
            // Begin a little earlier if there is room, because the scan looks ahead and then returns.
            windowAt = Math.max(0, offset - Math.min(ExcerptCodec.HEAD_BYTES, WINDOW_BYTES - count));
            window.clear();
            while (window.hasRemaining()) {
                if (file.read(window, windowAt + window.position()) < 0) {
                    window.put(new byte[window.remaining()]);
                }
            }
        }
        return (int) (offset - windowAt);
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
