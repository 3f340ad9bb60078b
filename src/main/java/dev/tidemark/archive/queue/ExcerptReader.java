package dev.tidemark.archive.queue;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.archive.format.RollFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import net.openhft.chronicle.bytes.Bytes;
import net.openhft.chronicle.core.io.ClosedIllegalStateException;
import net.openhft.chronicle.queue.ExcerptTailer;
import net.openhft.chronicle.queue.impl.single.SingleChronicleQueue;
import net.openhft.chronicle.wire.DocumentContext;
import net.openhft.chronicle.wire.Wire;
import org.jspecify.annotations.Nullable;

/**
 * Reads excerpts by file and number; reading on is cheap. The reader never leaves a file by itself. Damage is an answer, an error of the
 * system is an {@link ArchiveException}. One thread at a time.
 */
public final class ExcerptReader {
    /** Results of a read. */
    public enum Found {
        /** An excerpt, in {@link #excerpt}. */
        EXCERPT,
        /** An excerpt whose CRC or form is wrong; the next one may be good. */
        DAMAGED,
        /** The end of the file, or what looks like it. */
        NOTHING
    }

    private static final int INDEX_SPACING = 256;
    private static final int JUMPS_MAX = 256;
    /** Greatest number of excerpts that a walk backwards reads in a row. */
    private static final int GROUP_MAX = 4_096;

    private final SingleChronicleQueue queue;
    private final ArchiveFolder folder;
    private final FileHeads heads;
    private final int excerptBytesMax;
    private final Excerpt excerpt = new Excerpt();
    private @Nullable ExcerptTailer tailer;
    /** The file that was read last, known to belong to this stream. */
    private int trusted = RollFiles.NONE;

    private long next = -1;
    private long number;
    private boolean passedHole;
    private long start;
    private long end;

    ExcerptReader(SingleChronicleQueue queue, ArchiveFolder folder, FileHeads heads, int excerptBytesMax) {
        this.queue = queue;
        this.folder = folder;
        this.heads = heads;
        this.excerptBytesMax = excerptBytesMax;
    }

    /** The excerpt that was read last. */
    public Excerpt excerpt() {
        return excerpt;
    }

    /** The number of that excerpt in its file. */
    public long number() {
        return number;
    }

    /** True if {@link #find} has passed over something unreadable since the last call. */
    public boolean takeHole() {
        boolean passed = passedHole;
        passedHole = false;
        return passed;
    }

    /** The place in its file where that excerpt begins. */
    public long start() {
        return start;
    }

    /** The place in its file where that excerpt ends. */
    public long end() {
        return end;
    }

    /** Reads an excerpt. Finds nothing in another stream's file. */
    public Found read(int cycle, long number) {
        if (cycle != trusted) {
            if (!heads.isOwn(cycle, this)) {
                return Found.NOTHING;
            }
            trusted = cycle;
        }
        return readAny(cycle, number);
    }

    /** Reads an excerpt as {@link #read} does, but also from another stream's file. */
    Found readAny(int cycle, long number) {
        long index = queue.rollCycle().toIndex(cycle, number);
        boolean moves = tailer != null && next != index;
        Found found = tryRead(cycle, index);
        if (found == Found.NOTHING && moves) {
            // A used tailer walks to a near place from where it was, maybe into damage. A new one takes the file's
            // index.
            close();
            found = tryRead(cycle, index);
        }
        this.number = number;
        return found;
    }

    private Found tryRead(int cycle, long index) {
        try {
            return read(index);
        } catch (Throwable t) {
            close();
            throwUnlessDamage(cycle, t);
            return Found.NOTHING;
        }
    }

    private Found read(long index) {
        ExcerptTailer from = tailer();
        boolean there = next == index || from.moveToIndex(index);
        next = -1;
        if (!there) {
            return Found.NOTHING;
        }
        try (DocumentContext document = from.readingDocument()) {
            Wire wire = document.isPresent() ? document.wire() : null;
            if (wire == null || document.index() != index) {
                return Found.NOTHING;
            }
            next = index + 1;
            Bytes<?> bytes = wire.bytes();
            long available = bytes.readRemaining();
            if (available > excerptBytesMax) {
                return Found.DAMAGED;
            }
            int length = (int) available;
            start = bytes.readPosition();
            end = bytes.readLimit();
            bytes.read(excerpt.room(length), 0, length);
            return excerpt.check(length) ? Found.EXCERPT : Found.DAMAGED;
        }
    }

    /** Number of excerpts that the file's index knows of; 0 if that can't be told. */
    public long count(int cycle) {
        return Math.max(0, ask(cycle, () -> tailer().excerptsInCycle(cycle)));
    }

    /** Number of the newest file's last excerpt, as the file's end tells it; -1 if there is none, or if it is in another file. */
    public long lastFromEnd(int cycle) {
        long last = ask(cycle, queue::lastIndex);
        return last >= 0 && queue.rollCycle().toCycle(last) == cycle
                ? queue.rollCycle().toSequenceNumber(last)
                : -1;
    }

    /** Asks the library about a file; -1 if damage keeps it from answering. */
    private long ask(int cycle, LongSupplier question) {
        try {
            next = -1;
            return question.getAsLong();
        } catch (Throwable t) {
            close();
            throwUnlessDamage(cycle, t);
            return -1;
        }
    }

    /** The next good place behind {@code number} that the file's index leads to; -1 if there is none below {@code count}. */
    public long jump(int cycle, long number, long count) {
        long step = INDEX_SPACING;
        long at = (number / INDEX_SPACING + 1) * INDEX_SPACING;
        // A file for blocks has places in between. In another file, these are found only if the damage isn't in the
        // way.
        int fine = RollFileHeader.SPACING_OF_BLOCKS;
        for (long near = (number / fine + 1) * fine; near < Math.min(at, count); near += fine) {
            if (read(cycle, near) == Found.EXCERPT) {
                return near;
            }
        }
        for (int i = 0; i < JUMPS_MAX && at < count; i++) {
            if (read(cycle, at) == Found.EXCERPT) {
                return at;
            }
            at += step;
            step = i < 16 ? step : step * 2;
        }
        return -1;
    }

    /**
     * Goes back from a place by a distance, as {@link Excerpt#span} counts it. Something unreadable counts as 1.
     *
     * @return the lowest number from which the excerpts below {@code end} span no more than that; 0 if the file is shorter
     */
    public long back(int cycle, long end, long distance) {
        long left = distance;
        long high = end;
        for (int group = RollFileHeader.SPACING_OF_BLOCKS; high > 0; group = Math.min(2 * group, GROUP_MAX)) {
            long low = (high - 1) / group * group;
            int[] spans = new int[(int) (high - low)];
            Arrays.fill(spans, 1);
            var unused = find(cycle, low, high, found -> {
                spans[(int) (number - low)] = found.span();
                return false;
            });
            for (int i = spans.length - 1; i >= 0; i--) {
                left -= spans[i];
                if (left < 0) {
                    return low + i + 1;
                }
            }
            high = low;
        }
        return 0;
    }

    /**
     * Reads on in a file to the first excerpt that is wanted, and passes over unreadable ones.
     *
     * @return true if there is one from {@code start} on and below {@code count}; {@link #excerpt} gives it then
     */
    public boolean find(int cycle, long start, long count, Predicate<Excerpt> wanted) {
        long at = start;
        while (at >= 0 && at < count) {
            Found found = read(cycle, at);
            if (found == Found.EXCERPT && wanted.test(excerpt)) {
                return true;
            }
            passedHole |= found != Found.EXCERPT;
            at = found == Found.NOTHING ? jump(cycle, at, count) : at + 1;
        }
        return false;
    }

    private ExcerptTailer tailer() {
        ExcerptTailer current = tailer;
        if (current == null) {
            current = createTailer();
            current.singleThreadedCheckDisabled(true);
            tailer = current;
            next = -1;
        }
        return current;
    }

    /** Makes a tailer. For that the library looks at the oldest file, so a failure says nothing about the file that is wanted. */
    private ExcerptTailer createTailer() {
        try {
            return queue.createTailer();
        } catch (ClosedIllegalStateException e) {
            throw e;
        } catch (RuntimeException | AssertionError | InternalError e) {
            throw new ArchiveException(
                    ArchiveException.Kind.DAMAGED, "the archive in " + folder + " can't be opened for reading", e);
        }
    }

    public void close() {
        ExcerptTailer current = tailer;
        tailer = null;
        next = -1;
        if (current != null) {
            try {
                current.close();
            } catch (RuntimeException | AssertionError e) {
                // The tailer was broken already. Its mappings are released with the queue.
            }
        }
    }

    /**
     * Throws unless the failure is damage. Damage shows as all kinds of throwables, but a failure with another cause must not count as
     * damage.
     */
    private void throwUnlessDamage(int cycle, Throwable t) {
        if (t instanceof ArchiveException told) {
            throw told;
        }
        if (t instanceof ClosedIllegalStateException) {
            throw new ArchiveException(ArchiveException.Kind.CLOSED, "the archive in " + folder + " is closed", t);
        }
        if (t instanceof VirtualMachineError error && !(t instanceof InternalError)) {
            throw error;
        }
        try (FileChannel probe = FileChannel.open(folder.file(cycle), StandardOpenOption.READ)) {
            if (probe.size() < 0) {
                throw new IOException("no size");
            }
        } catch (NoSuchFileException gone) {
            return;
        } catch (IOException e) {
            throw Disk.failed("the archive file " + folder.file(cycle) + " can't be read", e);
        }
    }
}
