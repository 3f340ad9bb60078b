package dev.tidemark.archive.queue;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.format.RollFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.StandardOpenOption;
import java.util.function.LongSupplier;
import net.openhft.chronicle.bytes.Bytes;
import net.openhft.chronicle.core.io.ClosedIllegalStateException;
import net.openhft.chronicle.queue.ExcerptTailer;
import net.openhft.chronicle.queue.impl.single.SingleChronicleQueue;
import net.openhft.chronicle.wire.DocumentContext;
import net.openhft.chronicle.wire.Wire;
import org.jspecify.annotations.Nullable;

/**
 * Reads the excerpts of roll files through the queue library, Chronicle Queue. A <i>tailer</i> is that library's
 * cursor, and a <i>cycle</i> is the number of a file's day or hour. The library addresses an excerpt by one
 * {@code long} made of cycle and excerpt number, which is named {@code index} in the code. A <i>file's index</i> is
 * something else: a table in the file with the offset of every n-th excerpt. A <i>frame</i> is the word before an
 * excerpt that has its length.
 */
public final class RollFileReader extends ExcerptReader {
    private final SingleChronicleQueue queue;
    private final ArchiveFolder folder;
    private final FileHeads heads;
    private final FrameChecks frames;
    private final int excerptBytesMax;
    private @Nullable ExcerptTailer tailer;
    /** The file that was read last, known to belong to this stream. */
    private int trusted = RollFiles.NONE;

    /** The file whose offsets were checked last, since this reader was borrowed. */
    private int checked = RollFiles.NONE;
    /** The result of that check. */
    private boolean isSafe;

    /** The library's index of the excerpt that the tailer reads next; -1 if unknown. */
    private long next = -1;

    RollFileReader(
            SingleChronicleQueue queue,
            ArchiveFolder folder,
            FileHeads heads,
            FrameChecks frames,
            int excerptBytesMax) {
        this.queue = queue;
        this.folder = folder;
        this.heads = heads;
        this.frames = frames;
        this.excerptBytesMax = excerptBytesMax;
    }

    /** Reads an excerpt. Finds nothing in another stream's file. */
    @Override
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
        if (next != index) {
            frames.beforeMove(cycle, number);
        }
        boolean moves = tailer != null && next != index;
        Found found = tryRead(cycle, index);
        // The read may have failed only because of the tailer's old position. A used tailer reaches a nearby excerpt by
        // scanning from there, and may run into damage. A new one uses the file's index, so try that.
        if (found == Found.NOTHING && moves) {
            close();
            found = tryRead(cycle, index);
        }
        // In a long file, a failed read may come from a damaged length or index. afterFailure() repairs those, and
        // returns true if the read is worth repeating.
        if ((found != Found.EXCERPT || isMisframed()) && frames.afterFailure(cycle, number)) {
            close();
            found = tryRead(cycle, index);
        }
        this.number = number;
        return found;
    }

    /**
     * True if the frame of the excerpt just read is too long: it exceeds the excerpt's own length by more than the
     * padding of up to 3 bytes. The library would then skip the next excerpts.
     */
    private boolean isMisframed() {
        return end - start - excerpt.length() >= Integer.BYTES;
    }

    /** True if the library may use a file's index. The check reads the whole index, so its result is remembered. */
    private boolean maySeek(int cycle) {
        if (cycle != checked) {
            isSafe = folder.hasSafeOffsets(cycle);
            checked = cycle;
        }
        return isSafe;
    }

    /** Prepares this reader for its next user. A file may be damaged at any time, so each user checks it again. */
    void reset() {
        excerpt.trim();
        checked = RollFiles.NONE;
    }

    private Found tryRead(int cycle, long index) {
        enter();
        try {
            return next == index || maySeek(cycle) ? read(index) : Found.NOTHING;
        } catch (Throwable t) {
            close();
            throwUnlessDamage(cycle, t);
            return Found.NOTHING;
        } finally {
            folder.removals().leave();
        }
    }

    /**
     * Keeps files from being removed during a call into the library. The caller must call {@code leave()} afterwards.
     */
    private void enter() {
        if (!folder.removals().enter()) {
            throw new ArchiveException(ArchiveException.Kind.CLOSED, "the archive in " + folder + " is deleted");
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

    /** Number of excerpts according to the file's index; 0 if that can't be read. */
    public long count(int cycle) {
        frames.beforeCount(cycle);
        return Math.max(0, query(cycle, () -> tailer().excerptsInCycle(cycle)));
    }

    /**
     * Number of the newest file's last excerpt, as the library finds it from the end; -1 if there is none, or if it is
     * in another file.
     */
    public long lastFromEnd(int cycle) {
        long last = query(cycle, queue::lastIndex);
        return last >= 0 && queue.rollCycle().toCycle(last) == cycle
                ? queue.rollCycle().toSequenceNumber(last)
                : -1;
    }

    /** Runs a query of the library about a file; -1 if it fails because of damage. */
    private long query(int cycle, LongSupplier question) {
        enter();
        try {
            next = -1;
            return maySeek(cycle) ? question.getAsLong() : -1;
        } catch (Throwable t) {
            close();
            throwUnlessDamage(cycle, t);
            return -1;
        } finally {
            folder.removals().leave();
        }
    }

    private ExcerptTailer tailer() {
        ExcerptTailer current = tailer;
        if (current == null) {
            current = createTailer(true);
            current.singleThreadedCheckDisabled(true);
            tailer = current;
            next = -1;
        }
        return current;
    }

    /**
     * Makes a tailer. For that the library opens the oldest file, so a failure says nothing about the file that is
     * wanted.
     */
    private ExcerptTailer createTailer(boolean mayRepair) {
        try {
            return queue.createTailer();
        } catch (ClosedIllegalStateException e) {
            throw e;
        } catch (RuntimeException | AssertionError | InternalError e) {
            if (mayRepair && folder.repairHeaders(folder.cycles())) {
                return createTailer(false);
            }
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
        if (t instanceof ArchiveException reported) {
            throw reported;
        }
        if (t instanceof ClosedIllegalStateException) {
            throw new ArchiveException(ArchiveException.Kind.CLOSED, "the archive in " + folder + " is closed", t);
        }
        if (t instanceof VirtualMachineError error && !(t instanceof InternalError)) {
            throw error;
        }
        // Check that the file can be opened at all. If it can, or if it is gone, the failure counts as damage. Any
        // other error, such as a lack of permissions or file descriptors, is thrown.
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
