package dev.tidemark.archive.queue;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.ExcerptCodec;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.archive.format.RollFiles;
import java.io.IOException;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import net.openhft.chronicle.core.Jvm;
import net.openhft.chronicle.core.io.IORuntimeException;
import net.openhft.chronicle.queue.ExcerptAppender;
import net.openhft.chronicle.queue.impl.single.SingleChronicleQueue;
import net.openhft.chronicle.queue.impl.single.SingleChronicleQueueBuilder;
import net.openhft.chronicle.wire.DocumentContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One archive's roll files, opened in the queue library, Chronicle Queue. The library calls a folder of roll files a
 * queue; this has nothing to do with the shared queue of young streams.
 *
 * <p>The object has a reference count. The caller of {@link #open}, the <i>owner</i>, holds the first reference. Each
 * other user calls {@link #retain}, and the files close when all have called {@link #release}. To read, any thread may
 * {@link #borrow} a reader from a small pool. To append, a thread reserves disk space with {@link #space}, and calls
 * {@link #write}. The owner ensures that only one thread at a time appends.
 *
 * <p>A <i>cycle</i> is the number of a roll file's day or hour. The library's <i>table</i> is its metadata file in the
 * folder. Its <i>end mark</i> is a word that it writes after the last excerpt of a file once a newer file begins.
 */
public final class OpenQueue {
    /**
     * The library's timeout for locks and unfinished writes of other processes. It is short, because no other process
     * should use the folder.
     */
    private static final long TIMEOUT_MS = 500;

    /** Free space that is needed for the library's table, and some more. */
    private static final long FREE_BYTES_MIN = 1 << 20;

    private static final int SPARE_READERS_MAX = 4;

    /** The key under which the library's table stores the cycle below which all files have an end mark. */
    private static final String ENDED_BELOW = "normalisedEOFsTo";

    private static final Logger LOG = LoggerFactory.getLogger(OpenQueue.class);

    static {
        System.setProperty("chronicle.disk.monitor.disable", "true");
        System.setProperty("chronicle.announcer.disable", "true");
        Jvm.disableDebugHandler();
        Jvm.disablePerfHandler();
    }

    private final ArchiveFolder folder;
    /**
     * The clock that the library sees. The library chooses the roll file by its clock, but files must follow the
     * events' ids. So each write first sets this clock to the start of the wanted file's day or hour.
     */
    private final AtomicLong clockMs;

    private final SingleChronicleQueue queue;
    private final int excerptBytesMax;

    /** True if the disk was full when the files were opened. */
    private final boolean full;

    private final AtomicInteger users = new AtomicInteger(1);
    private final ConcurrentLinkedDeque<RollFileReader> spare = new ConcurrentLinkedDeque<>();
    private final SearchMarks marks = new SearchMarks();
    private final FileHeads heads;
    private final FrameChecks frames;

    // Only for the appending thread.
    private final ExcerptCodec codec = new ExcerptCodec();
    private @Nullable ExcerptAppender appender;
    private @Nullable Preallocation space;

    private OpenQueue(
            ArchiveFolder folder, AtomicLong clockMs, SingleChronicleQueue queue, int excerptBytesMax, boolean full) {
        this.folder = folder;
        heads = new FileHeads(folder);
        frames = new FrameChecks(folder);
        this.clockMs = clockMs;
        this.queue = queue;
        this.excerptBytesMax = excerptBytesMax;
        this.full = full;
    }

    /**
     * Opens the files in a folder, after {@link ArchiveFolder#tidy} has renamed those that would stop the library. On a
     * full disk they are opened for reading only. The library would otherwise write its table through a memory mapping,
     * and such a write crashes the process if there is no space.
     *
     * @param newest the highest cycle in the folder, or {@link RollFiles#NONE}
     * @param blockBytes the size of the library's memory mappings, which it calls blocks. An excerpt may take a quarter
     *     of that
     */
    public static OpenQueue open(ArchiveFolder folder, int newest, int blockBytes) {
        return open(folder, newest, blockBytes, RollFileHeader.SPACING);
    }

    /**
     * Opens the files like {@link #open(ArchiveFolder, int, int)}.
     *
     * @param spacing the index spacing for new files
     */
    public static OpenQueue open(ArchiveFolder folder, int newest, int blockBytes, int spacing) {
        boolean full = folder.path().toFile().getUsableSpace() < FREE_BYTES_MIN;
        if (!full) {
            folder.dropMetadata();
        }
        AtomicLong clockMs = new AtomicLong(folder.files().startMs(Math.max(newest, 0)));
        try {
            SingleChronicleQueue queue = SingleChronicleQueueBuilder.binary(folder.path())
                    .rollCycle(folder.files().rollCycle())
                    .indexSpacing(spacing)
                    .timeProvider(clockMs::get)
                    .blockSize(blockBytes)
                    .timeoutMS(TIMEOUT_MS)
                    .readOnly(full)
                    .build();
            return new OpenQueue(folder, clockMs, queue, blockBytes / 4, full);
        } catch (RuntimeException | Error e) {
            throw Disk.failed("the archive in " + folder + " can't be opened", e);
        }
    }

    /** Keeps the files open for one more user. The owner must hold them open, too. */
    public void retain() {
        users.incrementAndGet();
    }

    public void release() {
        if (users.decrementAndGet() == 0) {
            close();
        }
    }

    /** True if only the owner holds the files open. */
    public boolean isUnused() {
        return users.get() == 1;
    }

    /** The spacing of the index in new files. */
    public int spacing() {
        return queue.indexSpacing();
    }

    public SearchMarks marks() {
        return marks;
    }

    public FileHeads heads() {
        return heads;
    }

    public RollFileReader borrow() {
        RollFileReader reader = spare.pollFirst();
        return reader == null ? new RollFileReader(queue, folder, heads, frames, excerptBytesMax) : reader;
    }

    public void giveBack(RollFileReader reader) {
        reader.reset();
        if (spare.size() < SPARE_READERS_MAX) {
            spare.addFirst(reader);
        } else {
            reader.close();
        }
    }

    /** The codec, only for the appending thread. */
    public ExcerptCodec codec() {
        return codec;
    }

    /**
     * True if the files are open for reading only. Besides a full disk, that happens if the library can't write its
     * table, which it doesn't report.
     */
    public boolean isReadOnly() {
        return full || queue.metaStore().readOnly();
    }

    /** True if the files are open for reading only because the disk is full. */
    public boolean isDiskFull() {
        return full;
    }

    /** Writes one excerpt into the file of {@code cycle}, which may be a new one; returns the excerpt's end in the file. */
    public long write(int cycle, byte[] bytes, int length) {
        clockMs.set(folder.files().startMs(cycle));
        synchronized (folder.framing) {
            DocumentContext document = appender().writingDocument();
            try (document) {
                try {
                    document.wire().bytes().write(bytes, 0, length);
                    return document.wire().bytes().writePosition();
                } catch (Throwable t) {
                    document.rollbackOnClose();
                    throw t;
                }
            }
        }
    }

    /** Throws unless the library has put the last written excerpt at the file and number that {@code end} expects. */
    public void checkAddress(ArchiveTotals end) {
        long index = appender().lastIndexAppended();
        if (index != queue.rollCycle().toIndex(end.cycle, end.count - 1)) {
            throw new IllegalStateException("excerpt " + (end.count - 1) + " of " + folder.file(end.cycle)
                    + " went elsewhere: its index is " + Long.toHexString(index));
        }
    }

    private ExcerptAppender appender() {
        ExcerptAppender current = appender;
        if (current == null) {
            // A new appender maps each older file to give it an end mark, unless the table says how far that was done.
            // open() deletes the table, so the folder object remembers that cycle. Put it into the new table, and read
            // the new value back afterwards.
            if (folder.endedBelow() != RollFiles.NONE) {
                queue.tableStorePut(ENDED_BELOW, folder.endedBelow());
            }
            current = queue.createAppender();
            folder.endedBelow(Math.toIntExact(Math.max(RollFiles.NONE, queue.tableStoreGet(ENDED_BELOW))));
            current.singleThreadedCheckDisabled(true);
            appender = current;
        }
        return current;
    }

    /** The preallocation of the space after the last excerpt of an existing file. */
    public Preallocation space(int cycle) throws IOException {
        Preallocation current = space;
        if (current == null || !current.file().equals(folder.file(cycle))) {
            if (current != null) {
                current.close();
            }
            current = new Preallocation(folder.file(cycle));
            space = current;
        }
        return current;
    }

    private void close() {
        try {
            if (appender != null) {
                appender.close();
            }
            for (RollFileReader reader = spare.pollFirst(); reader != null; reader = spare.pollFirst()) {
                reader.close();
            }
            queue.close();
            if (space != null) {
                space.close();
            }
        } catch (IOException | IORuntimeException | IllegalStateException e) {
            LOG.warn("closing the archive in {}: {}", folder, e.toString());
        }
    }
}
