package dev.tidemark.archive;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.check.HeadBudget;
import dev.tidemark.archive.check.QuickCheck;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.data.KnownDirectory;
import dev.tidemark.archive.data.NewestArchived;
import dev.tidemark.archive.format.ExcerptCodec;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.FileBounds;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.JobLock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import net.openhft.chronicle.core.io.BackgroundResourceReleaser;
import org.jspecify.annotations.Nullable;

/**
 * The archives of all streams of a shard, in {@code <data>/archive}. {@link #stream} returns the {@link StreamArchive}
 * of one stream. This class holds what they share: the disk, the clock, the settings of the file format, and the list
 * of faults. Any thread; every method except {@link #stream} may block.
 *
 * <p>The <i>queue library</i>, Chronicle Queue, maps an archive's files into memory. That is costly, so a stream's
 * archive is given up in steps:
 *
 * <ul>
 *   <li>Its files are closed if they weren't used for a while ({@link #closeUnused}), or if too many are open
 *       ({@link OpenArchives}). They reopen on demand.
 *   <li>Its object is dropped from memory if the stream is idle ({@link #forgetClosed}), or is renamed
 *       ({@link #release}).
 *   <li>Its files are removed if the stream is deleted ({@link #delete}).
 * </ul>
 */
public class Archive implements AutoCloseable {
    /** Flags for the JVM, without which the queue library can't write. {@code java -jar} takes them from the jar's manifest. */
    public static final String JVM_FLAGS = "--add-opens=java.base/java.lang.reflect=ALL-UNNAMED"
            + " --add-exports=java.base/jdk.internal.ref=ALL-UNNAMED --add-exports=java.base/sun.nio.ch=ALL-UNNAMED";

    // The limits for the size of one memory mapping. The queue library calls that its block size; it has nothing to do
    // with blocks of events.
    private static final int BLOCK_BYTES_MIN = 8 << 20;
    private static final int BLOCK_BYTES_MAX = 64 << 20;
    /** Greatest size of an excerpt, whatever the limits are. */
    public static final int EXCERPT_BYTES_CEILING = BLOCK_BYTES_MAX / 4;

    /** The message for a folder that was missing at the start, although Redis has its stream. */
    private static final String ABSENT =
            "wasn't there when the server started: the data directory is an older or partial copy, or a disk wasn't mounted";

    private final Path root;
    /** Notices if {@link #root} is replaced while the server runs, for example by another disk. */
    private final KnownDirectory directory;

    private final NewestArchived newest;
    private final int blockBytes;
    private final OpenArchives open;
    private final Disk disk;
    private final LongSupplier wallMs;
    private final Map<StreamId, StreamArchive> streams = new ConcurrentHashMap<>();
    private final ArchiveFaults faults = new ArchiveFaults();
    /** Streams whose folders weren't there at the start. */
    private final Set<StreamId> absent = ConcurrentHashMap.newKeySet();

    /** The absent streams whose folders are there, with the faults of their records. */
    private final Map<StreamId, String> badRecords = new ConcurrentHashMap<>();

    private final HeadBudget heads;
    /** Result of the last quick check of each folder, including those of idle streams. */
    private final Map<StreamId, QuickCheck.Result> quickChecks = new ConcurrentHashMap<>();
    /**
     * Keeps the quick check and the removal of a folder from overlapping. Otherwise the check would report the removed
     * files as missing, permanently. The folders share 64 locks.
     */
    private final List<JobLock> folderLocks =
            Stream.generate(JobLock::new).limit(64).toList();

    private volatile boolean ended;
    private volatile Function<StreamId, FileBounds> fileBounds = stream -> FileBounds.DAILY;
    private volatile PruneWatcher pruneWatcher = (stream, through, events) -> {};
    private volatile BiPredicate<StreamId, Position> moves = (stream, through) -> false;

    /** Is notified of pruned roll files, on the thread that has deleted them. */
    public interface PruneWatcher {
        /** @param through the last event of these files */
        void pruned(StreamId stream, Position through, long events);
    }

    /** Creates archives that use the system clock. */
    public Archive(Path root, Limits limits) {
        this(root, limits, Clock.system()::wallMs);
    }

    /**
     * @param root {@code <data>/archive}; created when the first stream is written
     * @param limits checked as {@link #checkLimits} does
     * @param wallMs the clock for folds, in Unix milliseconds
     */
    public Archive(Path root, Limits limits, LongSupplier wallMs) {
        this(root, limits, OpenArchives.ofProcess(), Disk.REAL, wallMs);
    }

    public Archive(Path root, Limits limits, OpenArchives open, Disk disk, LongSupplier wallMs) {
        registerWithJvm();
        this.root = root;
        directory = new KnownDirectory(root, null);
        if (Files.isDirectory(root)) {
            directory.check();
        }
        newest = new NewestArchived(root);
        this.open = open;
        this.disk = disk;
        this.wallMs = wallMs;
        heads = new HeadBudget(wallMs);
        blockBytes = checkLimits(limits);
    }

    /** True if the JVM was started with {@link #JVM_FLAGS}. */
    public static boolean hasJvmFlags() {
        Module jdk = Object.class.getModule();
        Module ours = Archive.class.getModule();
        return jdk.isOpen("java.lang.reflect", ours)
                && jdk.isExported("jdk.internal.ref", ours)
                && jdk.isExported("sun.nio.ch", ours);
    }

    /**
     * Makes the queue library register its shutdown hook now. The library would otherwise do that at its first use,
     * which fails once the JVM is shutting down. A server that is stopped before its first fold couldn't fold its
     * events then.
     */
    public static void registerWithJvm() {
        BackgroundResourceReleaser.releasePendingResources();
    }

    /**
     * Checks that the largest event fits into an excerpt. An excerpt may take a quarter of the queue library's block,
     * which is the size of one memory mapping.
     *
     * @return the block size for these limits, a power of two
     * @throws IllegalArgumentException naming the limit and what is allowed
     */
    @CanIgnoreReturnValue
    public static int checkLimits(Limits limits) {
        long excerpt = (long) limits.eventBytesMax() + ExcerptCodec.OVERHEAD_BYTES_MAX;
        long block = BLOCK_BYTES_MIN;
        while (block / 4 < excerpt) {
            block *= 2;
        }
        if (block > BLOCK_BYTES_MAX) {
            throw new IllegalArgumentException("limits.event_bytes is " + limits.eventBytesMax()
                    + ", which the archive can't hold; allowed is 1 to "
                    + (BLOCK_BYTES_MAX / 4 - ExcerptCodec.OVERHEAD_BYTES_MAX));
        }
        return (int) block;
    }

    /** The newest event of all archives; {@link Position#ZERO} if none is known. */
    public Position newest() {
        return newest.current();
    }

    /** Records that an event is archived and fsynced, for {@link #newest}. */
    public void reached(Position event) {
        newest.reached(event);
    }

    /** Keeps a little room on the disk for {@link #writeTombstone}. Blocking I/O. */
    public void keepRoom() {
        newest.keepRoom();
    }

    /** Runs the write of a tombstone, and repeats it with the room that was kept if the disk is full. Blocking I/O. */
    public void writeTombstone(Runnable write) {
        try {
            write.run();
        } catch (ArchiveException e) {
            if (e.kind() != ArchiveException.Kind.DISK_FULL) {
                throw e;
            }
            newest.withRoom(write);
        }
    }

    /** Always true. Tests of the readers override this, to get the files of data that has no blocks. */
    public boolean writesBlocks() {
        return true;
    }

    /** Lets files cover several days, within the bounds of their streams. */
    public void boundFilesBy(Function<StreamId, FileBounds> bounds) {
        fileBounds = bounds;
    }

    public void watchPruning(PruneWatcher watcher) {
        pruneWatcher = watcher;
    }

    public PruneWatcher pruneWatcher() {
        return pruneWatcher;
    }

    /** @param tierKeeps true if the tier keeps a stream's events up to a position after their files are pruned */
    public void moveFilesWhen(BiPredicate<StreamId, Position> tierKeeps) {
        moves = tierKeeps;
    }

    /** True if pruning a stream's files up to an event moves them to the tier. */
    public boolean moves(StreamId stream, Position through) {
        return moves.test(stream, through);
    }

    /** The bounds that a stream's settings give its files now. No I/O. */
    public FileBounds fileBounds(StreamId stream) {
        return fileBounds.apply(stream);
    }

    /** The size of the queue library's mappings. */
    public int blockBytes() {
        return blockBytes;
    }

    public int excerptBytesMax() {
        return blockBytes / 4;
    }

    /** The current time for folds, in Unix milliseconds. */
    public long wallMs() {
        return wallMs.getAsLong();
    }

    public Disk disk() {
        return disk;
    }

    /** Files that are missing or damaged. */
    public ArchiveFaults faults() {
        return faults;
    }

    /**
     * Checks a stream's folder for missing files, and reports them to {@link #faults}. Cheap, especially if nothing
     * changed since the last check. The calls block; one thread at a time.
     *
     * @return true if the stream needs a fold: its newest files were lost while the server was running, or a read has
     *     found damage
     * @throws ArchiveException if the folder can't be read
     */
    public boolean quickCheck(StreamRecord record) {
        StreamArchive stream;
        boolean hasChanged;
        JobLock lock = lockFolder(record.id());
        try {
            StreamArchive used = streams.get(record.id());
            stream = used == null ? new StreamArchive(this, record, folderOf(root, record.id())) : used;
            QuickCheck.Result before = quickChecks.getOrDefault(record.id(), QuickCheck.Result.NONE);
            QuickCheck.Result now = stream.quickCheck(before);
            quickChecks.put(record.id(), now);
            hasChanged = !now.equals(before);
        } finally {
            lock.unlock();
        }
        // A fold is needed to recover the archive's end after files were lost, or to repair damage that a read found.
        return (hasChanged && !stream.hasPublishedEnd()) || stream.hasNewHoles();
    }

    /** Takes the lock of a folder, which other folders share. The caller unlocks it, and takes no other lock meanwhile. */
    private JobLock lockFolder(StreamId id) {
        JobLock lock = folderLocks.get(Math.floorMod(id.generation().number(), folderLocks.size()));
        lock.lock();
        return lock;
    }

    /**
     * True if the last {@link #quickCheck} of a stream has left files unchecked, because the budget {@link #heads} was
     * used up. No I/O.
     */
    public boolean hasUnfinishedCheck(StreamId id) {
        return quickChecks.getOrDefault(id, QuickCheck.Result.NONE).isUnfinished();
    }

    /** The rate limit for reading the heads of roll files (header and first waypoint), which all quick checks share. */
    public HeadBudget heads() {
        return heads;
    }

    /** A stream's size on disk. If its archive wasn't opened yet, the size is from the last {@link #quickCheck}. No I/O. */
    public long bytes(StreamId id) {
        StreamArchive stream = streams.get(id);
        long written = stream == null ? 0 : stream.bytes();
        return written > 0
                ? written
                : quickChecks.getOrDefault(id, QuickCheck.Result.NONE).bytes();
    }

    /**
     * Records that a stream's folder was missing at the start. Nothing of that stream is then read, folded or trimmed.
     * Must be called before {@link #stream}.
     */
    public void markAbsent(StreamRecord record) {
        absent.add(record.id());
        faults.add(record.id(), StreamRecords.FILE, ABSENT);
    }

    /** Like {@link #markAbsent}, for a folder whose record is missing or can't be understood. */
    public void markUnreadable(StreamRecord record, StreamRecords.BadRecord bad) {
        String fault = "was unusable when the server started: " + bad.explanation();
        badRecords.put(record.id(), fault);
        absent.add(record.id());
        faults.add(record.id(), StreamRecords.FILE, fault);
    }

    /** Throws if a stream's folder was missing at the start, or if the archive's directory has been replaced since. */
    public void throwIfAbsent(StreamId id) {
        String fault = badRecords.get(id);
        if (fault != null) {
            throw ArchiveException.absent("the record of " + id + " " + fault);
        }
        if (absent.contains(id)) {
            throw ArchiveException.absent("the folder of " + id + " " + ABSENT
                    + "; put it back and restart the server, or delete the stream to give it up,"
                    + " which also erases its copy in object storage");
        }
        directory.check();
    }

    /** Number of the absent streams whose disk may not be mounted. */
    public int absentCount() {
        return absent.size() - badRecords.size();
    }

    /**
     * Makes sure that the stream's folder belongs to this stream and is the one that was opened.
     *
     * @throws ArchiveException if that isn't so: nothing may be written there
     */
    public void verify(StreamRecord record) {
        stream(record).verifyFolder();
    }

    /** Like {@link #verify}, but accepts a folder that was removed by hand, or whose record is missing or damaged since the start. */
    public void verifyUnlessGone(StreamRecord record) {
        Path folder = folderOf(root, record.id());
        boolean isUnusable =
                badRecords.containsKey(record.id()) || (absent.contains(record.id()) && hasDamagedRecord(folder));
        if (Files.exists(folder) && !isUnusable) {
            verify(record);
        }
    }

    private static boolean hasDamagedRecord(Path folder) {
        try {
            var unused = StreamRecords.read(folder);
            return false;
        } catch (IOException damaged) {
            return true;
        }
    }

    /**
     * The archive of a stream. Cheap; returns the same object for one generation, until that is deleted or forgotten.
     */
    public StreamArchive stream(StreamRecord record) {
        return streams.computeIfAbsent(record.id(), id -> new StreamArchive(this, record, folderOf(root, id)));
    }

    /** The archive of a stream if its object is in memory; otherwise null. */
    public @Nullable StreamArchive find(StreamId id) {
        return streams.get(id);
    }

    /**
     * Drops the objects of archives that are no longer needed, to free their memory. A later use gets a new object.
     *
     * @param isIdle true for a stream that doesn't need its archive's object
     */
    public void forgetClosed(Predicate<StreamId> isIdle) {
        for (StreamId id : streams.keySet()) {
            streams.computeIfPresent(id, (same, stream) -> {
                // Keep an archive that was used since the last call, has open files, or belongs to a stream that is
                // awake.
                if (stream.takeUse() || open.has(stream) || !isIdle.test(id)) {
                    return stream;
                }
                stream.close();
                // closeForGood() removes no files. It only makes this object refuse further use.
                stream.closeForGood();
                return null;
            });
        }
        // If an idle stream's last quick check has found faults, forget that result, so that the next check reads the
        // folder again. A check skips an unchanged folder, but a fault may end without a change, as when a file becomes
        // readable again.
        quickChecks
                .entrySet()
                .removeIf(check -> check.getValue().hasFaults()
                        && !check.getValue().isUnfinished()
                        && isIdle.test(check.getKey()));
    }

    public static Path folderOf(Path root, StreamId id) {
        return root.resolve(id.name().diskName()).resolve(id.generation().toString());
    }

    /**
     * Removes the archived events of one generation, if there are any. {@link StreamRecords#remove} removes the rest.
     *
     * @throws ArchiveException if files can't be removed
     */
    public void delete(StreamId id) {
        StreamArchive stream = streams.get(id);
        if (stream != null) {
            stream.closeForGood();
        }
        Path folder = folderOf(root, id);
        JobLock lock = lockFolder(id);
        try {
            // The record must be removed last, because it lets the next start finish an interrupted deletion.
            for (Path entry : Disk.entries(folder)) {
                if (!entry.endsWith(StreamRecords.FILE)) {
                    Disk.deleteTree(entry);
                }
            }
            if (Files.isDirectory(folder)) {
                disk.forceDirectory(folder);
            }
            badRecords.remove(id);
            absent.remove(id);
            forget(id);
        } catch (IOException e) {
            throw Disk.failed("the archive of " + id + " can't be removed", e);
        } finally {
            lock.unlock();
        }
    }

    /** Closes a generation's archive permanently but keeps its files. */
    public void release(StreamId id) {
        release(id, () -> {});
    }

    /**
     * Like {@link #release(StreamId)}, and lets {@code rename} move the files. The closed object stays meanwhile, because
     * a reader would otherwise open the folder again, and report its files as lost.
     */
    public void release(StreamId id, Runnable rename) {
        StreamArchive stream = streams.get(id);
        if (stream != null) {
            stream.close();
            stream.closeForGood();
        }
        JobLock lock = lockFolder(id);
        try {
            rename.run();
        } finally {
            forget(id);
            lock.unlock();
        }
    }

    private void forget(StreamId id) {
        streams.remove(id);
        faults.forget(id);
        quickChecks.remove(id);
    }

    /** Records that a stream's files are in use, and closes files of other streams if too many are open. */
    public void used(StreamArchive stream) {
        open.used(stream);
    }

    /**
     * Closes the files of all archives that weren't used since the last call, and leaves the markers of a clean stop. The next use opens
     * them again.
     */
    public void closeUnused() {
        open.unused(this::owns).forEach(StreamArchive::close);
    }

    private boolean owns(StreamArchive stream) {
        return stream.isIn(this);
    }

    public void closed(StreamArchive stream) {
        open.closed(stream);
    }

    /** Number of archives whose files may be open now. */
    public int openCount() {
        return open.count(this::owns);
    }

    /** Closes all archives permanently. A late read fails, because nothing would close its files again. */
    public void end() {
        ended = true;
        close();
    }

    /** True from {@link #end} on. */
    public boolean hasEnded() {
        return ended;
    }

    /** Closes all archives and leaves the markers of a clean stop. An archive that is used again opens again. */
    @Override
    public void close() {
        streams.values().forEach(StreamArchive::close);
    }
}
