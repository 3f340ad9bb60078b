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
 * Reads the excerpts of one roll file in order, for a check. One thread.
 *
 * <p>Chronicle Queue, the <i>queue library</i>, has written the file. It puts a 4-byte <i>word</i> before each item,
 * with the item's length and two flags. Each length leads to the next word, so the words form a <i>chain</i>:
 *
 * <pre>
 *   word header | word index page | word excerpt 0 | word excerpt 1 | ... | end mark, or zeros
 * </pre>
 *
 * <p>The <i>end mark</i> is a special word that closes a file when the next file begins. The <i>index</i> has the
 * offset of every n-th excerpt, where n is the file's spacing. Further pages of the index lie between the excerpts.
 *
 * <p>{@link #read} follows the chain. A damaged word breaks it. The scan then continues at the next good excerpt that
 * the index knows, as readers do, and reports those in between as damaged. For example, with a spacing of 16, a break
 * at excerpt 20 costs the excerpts 20 to 31.
 *
 * <p>The scan uses ordinary file reads, not the library, which maps files, waits for unfinished ones, and writes
 * metadata. So it can run on the files of a stopped server, on a read-only copy, and beside a server that appends. It
 * also shares no code with {@link ExcerptReader}, so that a check doesn't share a reader's bugs.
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

    // The parts of a word: a flag for an item that is still being written, a flag for the library's own data (header
    // and index), and the length.
    private static final int NOT_COMPLETE = 0x8000_0000;
    private static final int META_DATA = 0x4000_0000;
    private static final int LENGTH_MASK = 0x3fff_ffff;
    /** The first size of {@link #window}. It is small, because most scans end at a file's first event. */
    private static final int WINDOW_BYTES_MIN = 1 << 13;

    private static final int WINDOW_BYTES = 1 << 20;
    private static final int WINDOW_GROWTH = 16;

    private final FileChannel channel;
    private final int excerptBytesMax;
    /** The buffer of {@link #isGood}, so that a look ahead doesn't overwrite {@link #excerpt}. */
    private final Excerpt peeked = new Excerpt();
    /** The read buffer, with the file's bytes from the offset {@link #windowAt} on. */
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
    /** After {@link Found#END}: true if the file's header names a later excerpt, which the scan couldn't reach. */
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

    /** Reads the next excerpt, or passes the next run of damaged ones. */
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
     * Steps back by a distance from the last excerpt that the index knows, and returns the number of the excerpt there;
     * 0 if the file is shorter. A block counts as its number of events, and any other excerpt as 1, also an unreadable
     * one. For example, the index ends at excerpt 64, and each block has 100 events. A distance of 1,000 then leads to
     * excerpt 54.
     *
     * <p>This moves the scan, so {@link #read} can't be used afterwards.
     */
    long beforeLastKnown(int distance) throws IOException {
        long left = distance;
        // Excerpts can only be read forward. So go back one index entry at a time, read the group of excerpts from
        // `low` to below `high`, and subtract their spans from the newest down.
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

    /** Reads the excerpt whose word lies at {@link #at}. */
    private Found excerpt(int length) throws IOException {
        // If the index has an entry for this excerpt, compare its offset with ours. If the index points to a good
        // excerpt further on, a damaged length has misled the scan. Any other difference is a fault of the index.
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

    /**
     * Handles a break of the chain at {@link #at}. Moves to the next good excerpt that the index knows, and returns
     * {@link Found#DAMAGED}. If there is none, returns {@link Found#END}. Every file ends this way, also an intact one.
     *
     * @param reason describes the break; empty at an end mark
     */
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

    /** True if an intact excerpt lies at a file offset. */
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
        // Grow the buffer if this read continues the previous one. After a jump, the buffer keeps its size.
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
