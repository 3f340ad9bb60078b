package dev.tidemark.archive.check;

import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.archive.queue.ExcerptReader;
import dev.tidemark.archive.queue.FrameRepair;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;

/**
 * Reads a roll file from its first byte to its last excerpt, without the queue library and without ever writing. Nothing is mapped, nothing
 * is waited for, and no table is made. So a scan may run on files of a stopped server, on a copy that can't be written, and beside a server
 * that appends. Where the chain of lengths breaks, the scan continues at the next excerpt that the file's index knows, as readers do. One
 * thread.
 *
 * <p>It has nothing in common with {@link ExcerptReader}, so that a check doesn't share a reader's mistakes.
 *
 * <p>The queue library is Chronicle Queue. It writes a 4-byte word with a length before each excerpt, so these words
 * form a chain. The file's <i>index</i> has the offset of every n-th excerpt, in pages that lie between the excerpts.
 */
final class RollFileScan implements AutoCloseable {
    /** Results of a read. */
    public enum Found {
        /** A good excerpt, in {@link #excerpt}, with number {@link #number}. */
        EXCERPT,
        /** Damaged excerpts, from {@link #number} to below {@link #next}. */
        DAMAGED,
        /** The end: nothing follows. */
        END
    }

    private static final int NOT_COMPLETE = 0x8000_0000;
    private static final int META_DATA = 0x4000_0000;
    private static final int LENGTH_MASK = 0x3fff_ffff;
    /** Size of the first read. Most scans end at a file's first event. */
    private static final int WINDOW_BYTES_MIN = 1 << 13;

    private static final int WINDOW_BYTES = 1 << 20;
    private static final int WINDOW_GROWTH = 16;

    private final FileChannel channel;
    private final int excerptBytesMax;
    private final Excerpt peeked = new Excerpt();
    private ByteBuffer window = window(WINDOW_BYTES_MIN);
    private long size;
    private long windowAt;

    // For the check to read. Only this class changes these fields.

    final RollFileHeader header;
    /** The excerpt that was found last, valid until the next read. */
    final Excerpt excerpt = new Excerpt();
    /** Number of the excerpt that was found last. */
    long number = -1;
    /** Number of the next excerpt. At the end that is the number of excerpts in the file. */
    long next;
    /** Byte at which the result of the last read begins. */
    long offset;
    /** Byte up to which the file was read. */
    long at;
    /** Description of the last fault. */
    String trouble = "";
    /** True, at the end, if the file continues after the part that could be reached. */
    boolean cutShort;
    /** Number of index entries that don't lead to their excerpt. */
    long wrongOffsets;
    /** Number of the first excerpt whose index entry is wrong. */
    long firstWrongOffset;

    RollFileScan(Path file, int excerptBytesMax) throws IOException {
        channel = FileChannel.open(file, StandardOpenOption.READ);
        boolean opened = false;
        try {
            this.excerptBytesMax = excerptBytesMax;
            size = channel.size();
            header = new RollFileHeader(channel);
            window.limit(0);
            opened = true;
        } finally {
            if (!opened) {
                channel.close();
            }
        }
    }

    Found read() throws IOException {
        while (true) {
            at = align(at);
            offset = at;
            number = next;
            if (at + 4 > size) {
                return breaks("the file ends at byte " + size);
            }
            int word = word(at);
            // Both bits together are the library's end mark. The empty reason stands for that regular end.
            if (word == (NOT_COMPLETE | META_DATA)) {
                return breaks("");
            }
            if (word == 0 || (word & NOT_COMPLETE) != 0) {
                return breaks(word == 0 ? "there are only zeros" : "there is something unfinished");
            }
            int length = word & LENGTH_MASK;
            boolean meta = (word & META_DATA) != 0;
            if (at + 4 + length > size || (!meta && length > excerptBytesMax)) {
                return breaks("its length can't be " + length);
            }
            // Skip the library's own data: the header before the first excerpt, and the pages of the index.
            if (meta && (next == 0 || header.isPage(at))) {
                at += 4 + length;
                continue;
            }
            return meta ? breaks("it isn't marked as one") : excerpt(length);
        }
    }

    /**
     * The lowest number from which the excerpts before the last entry of the index span no more than a distance; see
     * {@link Excerpt#span}. Something unreadable counts as 1. Leaves the scan anywhere.
     */
    long beforeLastKnown(int distance) throws IOException {
        long left = distance;
        for (long high = header.lastKnown(); high > 0; high -= header.spacing()) {
            long low = high - header.spacing();
            int[] spans = new int[header.spacing()];
            Arrays.fill(spans, 1);
            at = low == 0 ? 0 : header.offsetOf(low);
            next = low;
            for (Found found = at == 0 && low > 0 ? Found.END : read();
                    found != Found.END && number < high;
                    found = read()) {
                spans[(int) (number - low)] = found == Found.EXCERPT ? excerpt.span() : 1;
            }
            for (int i = spans.length - 1; i >= 0; i--) {
                left -= spans[i];
                if (left < 0) {
                    return low + i + 1;
                }
            }
        }
        return 0;
    }

    private Found excerpt(int length) throws IOException {
        // The index has an entry for this excerpt, so compare the two. If the index leads to a good excerpt further on,
        // the chain of lengths has gone astray. Any other difference is a fault of the index.
        if (next % header.spacing() == 0 && next > 0) {
            long known = header.offsetOf(next);
            if (known > at && isGood(known)) {
                return breaks("the index has one that is good at byte " + known);
            }
            if (known != 0 && known != at && wrongOffsets++ == 0) {
                firstWrongOffset = next;
            }
        }
        copy(at + 4, length, excerpt);
        boolean good = excerpt.check(length);
        // A bad CRC may come from a damaged length. Step over the excerpt only if something plausible follows, or if it
        // is a filler, which a repair or a sweep has left for a lost excerpt.
        if (!good && length != FrameRepair.FILLER_BYTES && !isFollowed(align(at + 4 + length))) {
            return breaks("its CRC is wrong, and nothing follows it");
        }
        at += 4 + length;
        next++;
        if (good) {
            return Found.EXCERPT;
        }
        trouble = "its CRC is wrong";
        return Found.DAMAGED;
    }

    /** Handles a break of the chain at {@link #at}: the file ends there, or the index leads on. */
    private Found breaks(String reason) throws IOException {
        long last = header.lastKnown();
        for (long candidate = (next / header.spacing() + 1) * header.spacing();
                candidate <= last;
                candidate += header.spacing()) {
            long known = header.offsetOf(candidate);
            if (known > at && isGood(known)) {
                trouble = reason.isEmpty() ? "there is an end mark" : reason;
                at = known;
                next = candidate;
                return Found.DAMAGED;
            }
        }
        // No index entry leads on, so the scan ends. The file is cut short if its header knows of a later excerpt. At
        // an end mark, the header's offset must lie beyond the mark for that.
        cutShort = reason.isEmpty() ? header.lastOffset() > offset : header.lastOffset() >= offset;
        trouble = reason;
        return Found.END;
    }

    /** True if a good excerpt stands there. */
    private boolean isGood(long there) throws IOException {
        if (there + 4 > size) {
            return false;
        }
        int word = word(there);
        int length = word & LENGTH_MASK;
        if ((word & (NOT_COMPLETE | META_DATA)) != 0 || length > excerptBytesMax || there + 4 + length > size) {
            return false;
        }
        copy(there + 4, length, peeked);
        return peeked.check(length);
    }

    /** True if the bytes there can follow an excerpt: another one, a filler, a page of the index, or the end. */
    private boolean isFollowed(long there) throws IOException {
        if (there + 4 > size) {
            return there <= size;
        }
        int word = word(there);
        return word == 0
                || word == FrameRepair.FILLER_BYTES
                || word == (NOT_COMPLETE | META_DATA)
                || header.isPage(there)
                || isGood(there);
    }

    private int word(long there) throws IOException {
        load(there, 4);
        return window.getInt((int) (there - windowAt));
    }

    private void copy(long there, int length, Excerpt into) throws IOException {
        byte[] room = into.room(length);
        int copied = 0;
        while (copied < length) {
            int part = Math.min(length - copied, WINDOW_BYTES / 2);
            load(there + copied, part);
            window.get((int) (there + copied - windowAt), room, copied, part);
            copied += part;
        }
    }

    private void load(long there, int length) throws IOException {
        if (there >= windowAt && there + length <= windowAt + window.limit()) {
            return;
        }
        // A jump over the index keeps the buffer's size. A sequential read grows the buffer.
        boolean goesOn = there >= windowAt && there <= windowAt + window.limit() && window.limit() > 0;
        int wanted = goesOn ? WINDOW_GROWTH * window.capacity() : window.capacity();
        if (window.capacity() < Math.max(length, Math.min(wanted, WINDOW_BYTES))) {
            window = window(Math.min(WINDOW_BYTES, Math.max(length, wanted)));
        }
        window.clear();
        windowAt = there;
        while (window.hasRemaining()) {
            if (channel.read(window, there + window.position()) <= 0) {
                break;
            }
        }
        window.flip();
        if (window.limit() < length) {
            throw new IOException("it became shorter while it was read");
        }
    }

    private static ByteBuffer window(int bytes) {
        return ByteBuffer.allocate(bytes).order(ByteOrder.nativeOrder());
    }

    private static long align(long position) {
        return (position + 3) & ~3L;
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
