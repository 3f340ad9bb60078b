package dev.tidemark.archive.queue;

import static dev.tidemark.archive.format.LengthWord.END_OF_FILE;
import static dev.tidemark.archive.format.LengthWord.META_DATA;
import static dev.tidemark.archive.format.LengthWord.aligned;

import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.event.id.Position;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads a few excerpts with ordinary file reads, because the queue library needs milliseconds to open an archive. This
 * reader handles no damage: at anything unexpected it throws {@link Unclear}, and the caller falls back to the library.
 * One thread; must be closed.
 *
 * <p>The queue library is Chronicle Queue. A <i>cycle</i> is the number of a roll file's day or hour. A file's
 * <i>index</i> has the offset of every n-th excerpt, in pages that lie between the excerpts.
 */
public final class FileChannelReader extends ExcerptReader implements AutoCloseable {
    /** Signals that the files have something unexpected, so the caller must use the queue library. */
    public static final class Unclear extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public Unclear() {
            super(null, null, false, false);
        }
    }

    private static final int WINDOW_BYTES = 8 << 10;
    /** Size up to which reading a whole file costs less than opening it with the library. */
    private static final int SMALL_FILE_BYTES = 512 << 10;

    private final ArchiveFolder folder;
    private final ArchiveTotals newest;
    private final int excerptBytesMax;

    /** A buffer with the file's bytes from the offset {@link #windowAt} on. */
    private final ByteBuffer window = ByteBuffer.allocate(WINDOW_BYTES).order(ByteOrder.nativeOrder());

    private long windowAt;

    private int cycle = RollFiles.NONE;
    private @Nullable FileChannel channel;
    private @Nullable RollFileHeader header;

    /**
     * The reader's place in the file: {@link #at} is a byte offset, and the first excerpt at or after that offset has
     * this number.
     */
    private long next;

    private long at;

    /** @param newest the archive's end; nothing beyond it is read */
    public FileChannelReader(ArchiveFolder folder, ArchiveTotals newest, int excerptBytesMax) {
        this.folder = folder;
        this.newest = newest;
        this.excerptBytesMax = excerptBytesMax;
    }

    private static void expect(boolean holds) {
        if (!holds) {
            throw new Unclear();
        }
    }

    @Override
    public Found read(int inCycle, long wanted) {
        try {
            RollFileHeader index = enter(inCycle);
            number = wanted;
            if ((inCycle == newest.cycle && wanted >= newest.count) || !walkTo(index, wanted)) {
                return Found.NOTHING;
            }
            int length = word(at);
            start = at + Integer.BYTES;
            end = start + length;
            copy(start, excerpt.room(length), length);
            expect(excerpt.check(length));
            return Found.EXCERPT;
        } catch (IOException e) {
            throw new Unclear();
        }
    }

    /** Number of excerpts in a file. */
    public long count(int inCycle) {
        if (inCycle == newest.cycle) {
            return newest.count;
        }
        try {
            RollFileHeader index = enter(inCycle);
            long last = index.lastKnown();
            // Go to the last excerpt in the index, and walk on. The file must end before the next index entry would be
            // due.
            expect(walkTo(index, last) && !walkOn(index, last + index.spacing()));
            return next;
        } catch (IOException e) {
            throw new Unclear();
        }
    }

    /**
     * Finds the end of a small file by reading all of it, if nothing about the file is in doubt.
     *
     * @param through no excerpt may lie above this position
     */
    public static ArchiveTotals wholeFile(ArchiveFolder folder, int cycle, Position through, int excerptBytesMax) {
        // The end isn't known yet, so the reader gets a bound that lets it read everything.
        ArchiveTotals bound = new ArchiveTotals();
        bound.cycle = cycle;
        bound.count = Long.MAX_VALUE;
        ArchiveTotals found = new ArchiveTotals();
        found.cycle = cycle;
        try (FileChannelReader reader = new FileChannelReader(folder, bound, excerptBytesMax)) {
            long lastOffset = reader.enter(cycle).lastOffset();
            expect(lastOffset <= SMALL_FILE_BYTES);
            do {
                expect(reader.read(cycle, found.count) == Found.EXCERPT
                        && reader.excerpt.mayFollow(found.last)
                        && reader.excerpt.compareKey(through) <= 0);
                found.read(reader.excerpt, reader.end);
            } while (reader.at < lastOffset);
            // Now that the end is known, check it against header and index. A file with only its waypoint is left to
            // recovery.
            bound.count = found.count;
            bound.last = found.last;
            expect(found.count > 1 && reader.verifiedEnd() == found.end);
            return found;
        } catch (IOException e) {
            throw new Unclear();
        }
    }

    /**
     * The offset at which the newest file ends. Its last excerpt, its header and its index must all agree with the
     * archive's end.
     */
    public long verifiedEnd() {
        expect(read(newest.cycle, newest.count - 1) == Found.EXCERPT && excerpt.compareKey(newest.last) == 0);
        try {
            RollFileHeader index = enter(newest.cycle);
            expect(index.endsWith(next, at));
            long after = aligned(end);
            // Only zeros may follow the last excerpt, or the index page after it.
            expect(word(index.isPage(after) ? afterPage(after) : after) == 0);
            return end;
        } catch (IOException e) {
            throw new Unclear();
        }
    }

    /** Opens a file, and makes sure that it belongs to this stream. */
    private RollFileHeader enter(int wanted) throws IOException {
        if (wanted != cycle) {
            close();
            FileChannel file = FileChannel.open(folder.file(wanted));
            channel = file;
            header = new RollFileHeader(file);
            cycle = wanted;
            next = 0;
            at = 0;
            window.limit(0);
            expect(read(wanted, 0) == Found.EXCERPT
                    && excerpt.isWaypoint()
                    && excerpt.generation() == folder.generation());
        }
        return Objects.requireNonNull(header);
    }

    /** Moves {@link #at} to an excerpt. False if an older file ends before that excerpt. */
    private boolean walkTo(RollFileHeader index, long wanted) throws IOException {
        long indexed = wanted - wanted % index.spacing();
        // Jump to the nearest index entry before the excerpt, unless walking on from here is as short.
        if (next > wanted || next < indexed - 1) {
            next = indexed;
            at = indexed == 0 ? 0 : index.offsetOf(indexed);
            expect(at > 0 || indexed == 0);
        }
        return walkOn(index, wanted);
    }

    /**
     * Steps from {@link #at} to an excerpt, over any pages of the index. False if an older file ends before that
     * excerpt.
     */
    private boolean walkOn(RollFileHeader index, long wanted) throws IOException {
        while (true) {
            int word = word(at);
            if (word == END_OF_FILE && cycle != newest.cycle) {
                return false;
            }
            // Skip the library's own data: the header before the first excerpt, and the pages of the index.
            if (word > META_DATA && (next == 0 || index.isPage(at))) {
                at = afterPage(at);
                continue;
            }
            expect(word > 0 && word <= excerptBytesMax);
            if (next == wanted) {
                return true;
            }
            at = aligned(at + Integer.BYTES + word);
            next++;
        }
    }

    private long afterPage(long page) throws IOException {
        expect(word(page) > META_DATA);
        return aligned(page + Integer.BYTES + word(page) - META_DATA);
    }

    private boolean isInWindow(long offset, int length) {
        return offset >= windowAt && offset + length <= windowAt + window.limit();
    }

    private int word(long offset) throws IOException {
        if (!isInWindow(offset, Integer.BYTES)) {
            windowAt = offset;
            expect(Objects.requireNonNull(channel).read(window.clear(), offset) >= Integer.BYTES);
            window.flip();
        }
        return window.getInt((int) (offset - windowAt));
    }

    private void copy(long offset, byte[] to, int length) throws IOException {
        if (isInWindow(offset, length)) {
            window.get((int) (offset - windowAt), to, 0, length);
            return;
        }
        // In pieces, because the JDK keeps a buffer of that size off the heap for each thread.
        for (int done = 0; done < length; ) {
            int read = Objects.requireNonNull(channel)
                    .read(ByteBuffer.wrap(to, done, Math.min(length - done, 8 * WINDOW_BYTES)), offset + done);
            expect(read > 0);
            done += read;
        }
    }

    @Override
    public void close() {
        FileChannel open = channel;
        channel = null;
        cycle = RollFiles.NONE;
        try {
            if (open != null) {
                open.close();
            }
        } catch (IOException e) {
            throw new Unclear();
        }
    }
}
