package dev.tidemark.archive.queue;

import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.ExcerptCodec;
import dev.tidemark.archive.format.LengthWord;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.archive.format.RollRule;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.FileBounds;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Repairs the structures by which the queue library, Chronicle Queue, finds the excerpts of a long file. Damage there
 * would hide good excerpts of many days.
 *
 * <pre>
 *   header | index | frame, excerpt 0 | frame, excerpt 1 | ... | end mark, if the file is finished | zeros
 * </pre>
 *
 * <p>A <i>frame</i> is a word of 4 bytes with the length of the excerpt after it. Each frame begins at a multiple of 4.
 * The <i>header</i> has the number of excerpts and the offset of the last one. The <i>index</i> has the offset of every
 * 16th excerpt. Each excerpt also has its own length and a CRC, and is <i>good</i> if these are right. So all three
 * structures can be rebuilt from the excerpts:
 *
 * <ol>
 *   <li>{@link #scan} walks from one good excerpt to the next, and collects their offsets. It notes each wrong frame.
 *   <li>For damaged bytes between two good excerpts, {@link #numberOf} works out how many excerpts they held.
 *       {@link #lost} divides the bytes into that many frames. Readers later see ordinary damaged excerpts there.
 *   <li>{@link #plan} computes header and index from the offsets, and {@link #write} overwrites the words that differ.
 * </ol>
 *
 * <p>Good excerpts keep their offsets and numbers, so readers and the writer continue as before. An interrupted repair
 * can be repeated. Blocks; nothing may be appended meanwhile.
 */
public final class FrameRepair {
    /**
     * The length that a new frame gives to a lost excerpt. Such a frame exists only so that the later excerpts keep
     * their numbers.
     */
    public static final int FILLER_BYTES = 4;

    /**
     * Upper limit for the data of a long file. It is the highest size that can be configured, plus a margin, because
     * excerpts without events are still added to a full file.
     */
    public static final int FILE_BYTES_MAX = FileBounds.BYTES_MAX + (2 << 20);

    private static final int FRAME_BYTES = Integer.BYTES;
    /** Limit for one read. It is small because the JDK keeps a buffer of each read's size off the heap. */
    private static final int READ_BYTES = 64 << 10;

    private final FileChannel file;
    private final int size;
    private final Excerpt excerpt = new Excerpt();
    /** The file's bytes from offset 0 on, as far as {@link #has} has loaded them. */
    private ByteBuffer bytes = ByteBuffer.allocate(0);

    /** The excerpt numbers that header and index know, by offset. */
    private final Map<Integer, Integer> indexed = new HashMap<>();
    /** Number of excerpts according to the header; 0 if the header is damaged. */
    private final long count;
    /**
     * The offset of the last excerpt according to the header, or the file's size if the header is damaged. No search
     * goes further.
     */
    private final int lastOffset;

    /** The offset of each excerpt so far, including the lost ones. */
    private final List<Integer> offsets = new ArrayList<>();
    /** The words that must change, by offset. */
    private final Map<Integer, Integer> changes = new TreeMap<>();

    // The key of the last good excerpt, below which no later one may lie, and the id of the last good event.
    private Position lastKey = Position.ZERO;
    private Position lastEvent = Position.ZERO;

    private FrameRepair(FileChannel file) throws IOException {
        this.file = file;
        size = (int) Math.min(file.size(), FILE_BYTES_MAX);
        RollFileHeader header = new RollFileHeader(file);
        count = header.count();
        lastOffset = (int) (count == 0 ? size : Math.min(size, header.lastOffset()));
        // Collect the excerpt numbers that the index and the header still know. After a hole, they show how many
        // excerpts the hole had.
        for (int number = 0; number < count && RollFileHeader.fitsOnePage(number + 1L); number += header.spacing()) {
            indexed.put((int) header.offsetOf(number), number);
        }
        if (count > 0 && RollFileHeader.fitsOnePage(count)) {
            indexed.put(lastOffset, (int) count - 1);
        }
    }

    /**
     * Repairs a file if it is long. Returns true if something was written.
     *
     * @param cycle the number of the file's first day
     */
    static boolean run(Path path, RollRule rule, int cycle) throws IOException {
        // One channel reads and writes, because another file may take this one's name meanwhile.
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            FrameRepair repair = new FrameRepair(file);
            boolean isNeeded = repair.plan(rule, cycle);
            if (isNeeded) {
                repair.write();
            }
            return isNeeded;
        }
    }

    /** True if {@link #run} would change a file. Writes nothing. */
    public static boolean isNeeded(Path path, RollRule rule, int cycle) throws IOException {
        try (FileChannel file = FileChannel.open(path)) {
            return new FrameRepair(file).plan(rule, cycle);
        }
    }

    /** Copies a long file to an empty one, and repairs the copy. */
    public static void runOnCopy(Path path, Path copy, RollRule rule, int cycle) throws IOException {
        try (InputStream from = Files.newInputStream(path);
                OutputStream to = Files.newOutputStream(copy)) {
            for (int done = 0; done < FILE_BYTES_MAX; done += READ_BYTES) {
                to.write(from.readNBytes(READ_BYTES));
            }
        }
        var unused = run(copy, rule, cycle);
    }

    /** Collects the {@link #changes}. False if there are none, or if the file isn't long, which only the scan shows. */
    private boolean plan(RollRule rule, int cycle) throws IOException {
        if (isTooLarge(file) || !scan() || !rule.isLong(cycle, lastEvent)) {
            return false;
        }
        ByteBuffer header = RollFileHeader.image(offsets).order(ByteOrder.LITTLE_ENDIAN);
        for (int at = 0; at < header.limit(); at += Integer.BYTES) {
            if (header.getInt(at) != bytes.getInt(at)) {
                changes.put(at, header.getInt(at));
            }
        }
        return !changes.isEmpty();
    }

    /**
     * True if the file has data beyond {@link #FILE_BYTES_MAX}, and so can't be a long file. The file's length doesn't
     * show that, because the library extends files with zeros, in large steps.
     */
    private static boolean isTooLarge(FileChannel file) throws IOException {
        ByteBuffer beyond = ByteBuffer.allocate(READ_BYTES);
        file.read(beyond, FILE_BYTES_MAX);
        return !beyond.clear().equals(ByteBuffer.allocate(READ_BYTES));
    }

    /** Finds the offset of each excerpt. False if the file is larger than a long one can be. */
    private boolean scan() throws IOException {
        int at = RollFileHeader.FIRST_EXCERPT_AT;
        for (int next = nextGood(at); next >= 0; next = nextGood(at)) {
            Position key = excerpt.key();
            boolean hasEvents = excerpt.hasEvents();
            int length = excerpt.length();
            // Damaged bytes lie between `at` and the good excerpt. Its number shows how many excerpts they held.
            if (next > at) {
                lost(at, next, numberOf(next) - offsets.size());
            }
            frame(next, length, true);
            lastKey = key;
            lastEvent = hasEvents ? key : lastEvent;
            at = after(next, length);
        }
        // The header counts more excerpts than were found, so the file's last ones are damaged.
        if (at <= lastOffset && count > offsets.size()) {
            lost(at, endOfData(at), count - offsets.size());
        }
        return RollFileHeader.fitsOnePage(offsets.size()) && has(at + FRAME_BYTES);
    }

    /**
     * The offset of the first good excerpt from {@code at} on; -1 if there is none. Follows the frame where possible. A
     * search through the bytes is the last resort, because a payload may contain bytes that look like an excerpt.
     */
    private int nextGood(int at) throws IOException {
        if (isGood(at)) {
            return at;
        }
        // The excerpt at `at` is damaged, but its frame may be intact. If the frame leads to a good excerpt, that is
        // the result. If the header names the damaged excerpt as the last one, there is no further one. Otherwise the
        // frame is suspect too, so search at every multiple of 4.
        int framed = framedEnd(at);
        if (framed > 0 && (isGood(framed) || (at == lastOffset && count > 0))) {
            return isGood(framed) ? framed : -1;
        }
        for (int offset = at + 2 * FRAME_BYTES; offset <= lastOffset; offset += FRAME_BYTES) {
            if (isGood(offset)) {
                return offset;
            }
        }
        return -1;
    }

    /**
     * True if a valid excerpt that may come next begins at an offset, whatever its frame says. {@link #excerpt} then
     * has it.
     */
    private boolean isGood(int offset) throws IOException {
        int start = offset + FRAME_BYTES;
        if (!has(start + ExcerptCodec.HEAD_BYTES)) {
            return false;
        }
        int length = bytes.getInt(start + ExcerptCodec.LENGTH_AT);
        // A cheap test before the CRC. An excerpt's first four bytes are its version (1 to 3), its kind (below 8), its
        // flags, and a 0. The mask has the bits that must be clear for that.
        boolean mayBegin = bytes.get(start) != 0 && (bytes.getInt(start) & 0xff00_f8fc) == 0;
        if (!mayBegin || length < ExcerptCodec.HEAD_BYTES || length > size || !has(start + length)) {
            return false;
        }
        bytes.get(start, excerpt.room(length), 0, length);
        return excerpt.check(length) && !excerpt.firstKey().isBefore(lastKey);
    }

    /**
     * The number of the good excerpt at the offset {@code good}, which follows a hole. Walks forward to an excerpt
     * whose number the index or the header has, and subtracts the steps. For example, 10 steps to excerpt 32 mean
     * number 22. If excerpts 0 to 18 came before the hole, the hole had 3. Returns 0 if another hole comes first.
     */
    private long numberOf(int good) throws IOException {
        long steps = 0;
        for (int at = good; isGood(at); at = after(at, excerpt.length())) {
            Integer number = indexed.get(at);
            if (number != null) {
                return number - steps;
            }
            steps++;
        }
        return 0;
    }

    /**
     * Plans frames that divide the damaged bytes between two offsets into the given number of excerpts, at least one.
     * The existing frames stay if they fit.
     *
     * @param excerpts 0 or less if the number isn't known
     */
    private void lost(int from, int to, long excerpts) throws IOException {
        // Follow the existing frames. They stay if they lead exactly to the range's end, in the right number of steps.
        List<Integer> framed = new ArrayList<>();
        int end = from;
        for (; end > 0 && end < to; end = framedEnd(end)) {
            framed.add(end);
        }
        if (end == to && (excerpts <= 0 || excerpts == framed.size())) {
            offsets.addAll(framed);
            return;
        }
        // Otherwise give each lost excerpt but the last a tiny frame, as far as there is room. The last takes the rest.
        int at = from;
        for (long left = excerpts; left > 1 && after(after(at, FILLER_BYTES), FILLER_BYTES) <= to; left--) {
            frame(at, FILLER_BYTES, false);
            at = after(at, FILLER_BYTES);
        }
        frame(at, to - at - FRAME_BYTES, false);
    }

    /** The end of the damaged excerpts that follow the last good one. Only zeros and the library's end mark come after it. */
    private int endOfData(int from) throws IOException {
        // Start after the last excerpt that the header names, and move the end past every later word that isn't zero.
        // The exception is the library's end mark, which is recognized by the zero after it.
        int end = Math.max(framedEnd(lastOffset), after(Math.max(from, lastOffset), FILLER_BYTES));
        for (int at = end; has(at + FRAME_BYTES); at += FRAME_BYTES) {
            int word = bytes.getInt(at);
            if (word != 0
                    && (word != LengthWord.END_OF_FILE || (has(at + 2 * FRAME_BYTES) && bytes.getInt(at + 4) != 0))) {
                end = at + FRAME_BYTES;
            }
        }
        return end;
    }

    /** Adds an excerpt at an offset, and plans to rewrite its frame if that is wrong. */
    private void frame(int offset, int length, boolean isGood) throws IOException {
        offsets.add(offset);
        // The frame is wrong if it doesn't lead to the next one. For a good excerpt, it must also cover all its bytes.
        if (framedEnd(offset) != after(offset, length) || (isGood && bytes.getInt(offset) < length)) {
            changes.put(offset, length);
        }
    }

    /** The offset to which the frame at {@code offset} leads; -1 if its length is impossible. */
    private int framedEnd(int offset) throws IOException {
        int length = has(offset + FRAME_BYTES) ? bytes.getInt(offset) : 0;
        return length > 0 && length <= size - offset ? after(offset, length) : -1;
    }

    /** The offset of the frame that follows an excerpt with this offset and length, rounded up to a multiple of 4. */
    private static int after(int offset, int length) {
        return (int) LengthWord.aligned(offset + FRAME_BYTES + length);
    }

    /** Loads the file up to an offset. False if the file ends before that. */
    private boolean has(int end) throws IOException {
        if (end > bytes.limit() && end <= size) {
            int wanted = Math.min(size, Math.max(2 * bytes.limit(), Math.max(end, lastOffset) + READ_BYTES));
            ByteBuffer more = ByteBuffer.allocate(wanted).order(ByteOrder.LITTLE_ENDIAN);
            more.put(bytes);
            while (more.position() < wanted) {
                if (file.read(more.limit(Math.min(wanted, more.position() + READ_BYTES)), more.position()) <= 0) {
                    throw new IOException("the file became shorter while it was read");
                }
            }
            bytes = more.flip();
        }
        return end <= bytes.limit();
    }

    private void write() throws IOException {
        // No fsync is needed: a repair that is lost runs again.
        ByteBuffer word = ByteBuffer.allocate(Integer.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        for (Map.Entry<Integer, Integer> change : changes.entrySet()) {
            file.write(word.clear().putInt(0, change.getValue()), change.getKey());
        }
    }
}
