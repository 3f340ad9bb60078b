package dev.tidemark.archive.data;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.block.Zstd;
import dev.tidemark.event.id.Generation;
import dev.tidemark.runtime.OperatingSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A server's data directory, held by this process alone. Other users of the machine can't look into it. All calls
 * block. This class knows these entries:
 *
 * <pre>
 *   lock           has a file lock that keeps other processes out while this one lives, and this one's pid
 *   id             the directory's random name, and the version of its stored format ({@link IdFile})
 *   reservation    the limit of assigned ids, and how the server stopped ({@link ReservationFile})
 *   acknowledged   each stripe's newest acknowledged entry ({@link AcknowledgedFile})
 *   deleted        the streams that were deleted ({@link DeletedFile})
 *   last-run       after a restore: when the old server last ran ({@link RestoredLastRun})
 *   accepted-loss  after a restore: the operator wants no gap ({@link AcceptedLoss})
 *   needs-shared-queue   a marker for a queue that must not be missing
 *   archive/       the archives of the streams
 *   records/       second copies of the records that have erasures or changed settings
 *   redis/         the files of a Redis that the server runs itself
 * </pre>
 */
public final class DataDirectory implements AutoCloseable {
    /** The folder that an interrupted restore of a release up to 0.5.0 leaves behind. */
    public static final String UNFINISHED_ARCHIVE = "archive.part";

    /** Beginning of the names of files on their way to the tier. A number and {@code .part} follow. */
    public static final String UPLOAD = "upload-";

    private static final String LOCK = "lock";
    private static final String ID = "id";
    private static final String RESERVATION = "reservation";
    private static final String ARCHIVE = "archive";
    private static final String REDIS = "redis";
    /** The file that {@link #tryArchive} writes among the streams' folders. No stream's folder has this name. */
    private static final String PROBE = ".probe";

    /**
     * The directories that this process holds. A second attempt to open one is refused without touching its lock file.
     * Closing any channel to that file would make the operating system release the process's lock.
     */
    private static final Set<Path> HELD = ConcurrentHashMap.newKeySet();

    private final Path path;
    private final FileChannel lockFile;
    private final String id;
    private final ReservationFile reservation;

    /** Signals that the directory can't be used; the message says which and why. */
    public static final class Refused extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final boolean locked;

        Refused(boolean locked, String message, @Nullable Throwable cause) {
            super(message, cause);
            this.locked = locked;
        }

        /** True if the directory is in use, so that waiting may help. */
        public boolean locked() {
            return locked;
        }
    }

    private DataDirectory(Path path, FileChannel lockFile, IdFile id) {
        this.path = path;
        this.lockFile = lockFile;
        this.id = id.id();
        this.reservation = new ReservationFile(path.resolve(RESERVATION));
    }

    /**
     * Makes the directory if it is missing, takes its lock without waiting, and marks it with today's stored format.
     *
     * @throws Refused if the directory is in use or can't be written
     */
    public static DataDirectory open(Path directory) {
        Path path;
        PrivateFiles.fromNowOn();
        try {
            Disk.createDirectories(directory);
            path = directory.toRealPath();
        } catch (IOException e) {
            throw unusable(directory, e);
        }
        if (!HELD.add(path)) {
            throw usedHere(path);
        }
        FileChannel lockFile = null;
        DataDirectory data = null;
        try {
            lockFile = lock(path, false);
            writePid(lockFile);
            PrivateFiles.tighten(path, List.of(LOCK, ID, RESERVATION, ARCHIVE, REDIS));
            tryArchive(path);
            Zstd.load(path);
            removeUnfinished(path);
            IdFile id = IdFile.marked(path.resolve(ID));
            new ArchiveFill(path.resolve(ARCHIVE)).settle();
            data = new DataDirectory(path, lockFile, id);
            return data;
        } catch (IOException e) {
            throw unusable(path, e);
        } catch (UnsatisfiedLinkError e) {
            throw new Refused(false, String.valueOf(e.getMessage()), e);
        } finally {
            if (data == null) {
                release(path, lockFile);
            }
        }
    }

    /** Tries to write to the archive now. Otherwise a failure would only show at the first fold. */
    private static void tryArchive(Path path) throws IOException {
        Path archive = path.resolve(ARCHIVE);
        Disk.createDirectories(archive);
        Path probe = archive.resolve(PROBE);
        Files.write(probe, new byte[0]);
        Files.delete(probe);
    }

    /**
     * Removes the temporary files that a killed process was writing. They hold copies of events, and the sweep of a
     * later erasure wouldn't find them.
     */
    private static void removeUnfinished(Path path) throws IOException {
        Disk.deleteTree(path.resolve(UNFINISHED_ARCHIVE));
        for (Path file : Disk.entries(path)) {
            if (String.valueOf(file.getFileName()).matches(UPLOAD + "\\d+\\.part")) {
                Files.deleteIfExists(file);
            }
        }
    }

    /** The entries of a directory, without those that {@link #open} and an interrupted {@link #fillArchive} leave. */
    public static List<Path> usedEntries(Path directory) throws IOException {
        Set<String> unused = Set.of(LOCK, ID, ID + ".tmp", UNFINISHED_ARCHIVE);
        boolean isEmpty = new ArchiveFill(directory.resolve(ARCHIVE)).isEmpty();
        return Disk.entries(directory).stream()
                .filter(entry -> !unused.contains(String.valueOf(entry.getFileName())))
                .filter(entry -> !(isEmpty && entry.endsWith(ARCHIVE)))
                .toList();
    }

    private static Refused unusable(Path directory, IOException e) {
        ArchiveException why = Disk.failed("the data directory " + directory + " can't be used", e);
        return new Refused(false, String.valueOf(why.getMessage()), e);
    }

    private static Refused usedHere(Path path) {
        return new Refused(true, "the data directory " + path + " is in use by this process", null);
    }

    /** A data directory that is only read, and that no server may open meanwhile. */
    public static final class Reading implements AutoCloseable {
        private final Path path;
        private final @Nullable FileChannel lockFile;

        private Reading(Path path, @Nullable FileChannel lockFile) {
            this.path = path;
            this.lockFile = lockFile;
        }

        /** Root of the archives. */
        public Path archive() {
            return path.resolve(ARCHIVE);
        }

        @Override
        public void close() {
            giveUp(path, lockFile);
        }
    }

    /**
     * Opens the directory for reading and keeps servers off meanwhile. Several may read at a time. A copy without a lock file can be read
     * as well, and so can one on a disk that can't be written.
     *
     * @throws Refused if a server has the directory, or there is no data directory
     */
    public static Reading openToRead(Path directory) {
        Path path;
        try {
            path = directory.toRealPath();
        } catch (IOException e) {
            throw new Refused(false, "there is no data directory at " + directory, e);
        }
        if (!Files.isDirectory(path.resolve(ARCHIVE))) {
            throw new Refused(false, "there is no data directory at " + path + ": it has no folder " + ARCHIVE, null);
        }
        if (HELD.contains(path)) {
            throw usedHere(path);
        }
        if (!new ArchiveFill(path.resolve(ARCHIVE)).isSettled()) {
            throw new Refused(false, "a restore into the data directory " + path + " hasn't finished", null);
        }
        try {
            // Throws if the directory has a newer format.
            IdFile unused = IdFile.read(path.resolve(ID));
            return new Reading(path, lock(path, true));
        } catch (NoSuchFileException e) {
            return new Reading(path, null);
        } catch (IOException e) {
            throw unusable(path, e);
        }
    }

    /**
     * Opens the lock file and takes the lock, without waiting.
     *
     * @param toRead true for a shared lock, which several readers may hold, and which needs no write access
     */
    private static FileChannel lock(Path path, boolean toRead) throws IOException {
        Set<StandardOpenOption> options = toRead
                ? Set.of(StandardOpenOption.READ)
                : Set.of(StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
        FileChannel lockFile = FileChannel.open(path.resolve(LOCK), options);
        boolean locked = false;
        try {
            locked = lockFile.tryLock(0, Long.MAX_VALUE, toRead) != null;
            if (!locked) {
                String user = toRead ? "a server" : "another process";
                throw new Refused(true, "the data directory " + path + " is in use by " + user + owner(lockFile), null);
            }
            return lockFile;
        } catch (OverlappingFileLockException e) {
            throw usedHere(path);
        } finally {
            if (!locked) {
                lockFile.close();
            }
        }
    }

    private static void release(Path path, @Nullable FileChannel lockFile) {
        try {
            erasePid(lockFile);
            giveUp(path, lockFile);
        } finally {
            HELD.remove(path);
        }
    }

    /** Another process may get this one's pid, and a script would then signal that process. */
    private static void erasePid(@Nullable FileChannel lockFile) {
        try {
            if (lockFile != null) {
                lockFile.truncate(0);
            }
        } catch (IOException ignored) {
            // A disk that fails must not keep the lock held.
        }
    }

    private static void giveUp(Path path, @Nullable FileChannel lockFile) {
        try {
            if (lockFile != null) {
                lockFile.close();
            }
        } catch (IOException e) {
            throw Disk.failed("the lock of " + path + " can't be given up", e);
        }
    }

    /** Returns the pid in the lock file as an addition to an error message; empty if the file has none. */
    private static String owner(FileChannel lockFile) throws IOException {
        ByteBuffer text = ByteBuffer.allocate(32);
        if (lockFile.read(text, 0) <= 0) {
            return "";
        }
        String pid = new String(text.array(), 0, text.position(), StandardCharsets.US_ASCII).trim();
        return pid.matches("\\d+") ? ", pid " + pid : "";
    }

    private static void writePid(FileChannel lockFile) throws IOException {
        byte[] pid = (ProcessHandle.current().pid() + "\n").getBytes(StandardCharsets.US_ASCII);
        lockFile.truncate(0);
        if (lockFile.write(ByteBuffer.wrap(pid), 0) < pid.length) {
            throw new IOException("nothing could be written to " + LOCK);
        }
        lockFile.force(true);
    }

    /** The real path of the directory. */
    public Path path() {
        return path;
    }

    /**
     * Describes where this directory is, for example {@code /data on host1 (5f3a9c)}. The hash covers the directory's
     * device and inode, and the machine's boot. So a copy has another text, even in a container with the same path and
     * host name. A changed text doesn't prove a copy, because a reboot or a new container may change it too.
     */
    public String location() {
        Object file;
        try {
            file = Files.readAttributes(path, BasicFileAttributes.class).fileKey();
        } catch (IOException e) {
            file = null;
        }
        String machine = hostName();
        return path + " on " + machine + " (" + Integer.toHexString(Objects.hash(file, boot())) + ")";
    }

    /** Number that changes whenever the machine starts anew; 0 if unknown. */
    public static long boot() {
        return OperatingSystem.bootId()
                .map(id -> UUID.fromString(id).getMostSignificantBits())
                .orElse(0L);
    }

    private static String hostName() {
        try {
            return Files.readString(Path.of("/proc/sys/kernel/hostname")).trim();
        } catch (IOException e) {
            return "this machine";
        }
    }

    /** Random id of 32 hex digits, the same for as long as the directory lives. */
    public String id() {
        return id;
    }

    /** Root of the archives. */
    public Path archive() {
        return path.resolve(ARCHIVE);
    }

    public Path recordCopies() {
        return path.resolve("records");
    }

    /** Writes archives to a directory. */
    public interface Archives {
        void write(Path directory) throws IOException;
    }

    /** Fills the empty archive folder of a new data directory. A failure or a kill leaves all archives or none. */
    public void fillArchive(Archives archives) throws IOException {
        try {
            new ArchiveFill(archive()).write(archives);
        } finally {
            new ArchiveFill(archive()).settle();
        }
    }

    public ReservationFile reservation() {
        return reservation;
    }

    public DeletedFile deleted(Disk disk) {
        return new DeletedFile(path.resolve("deleted"), disk, DeletedFile.KEPT);
    }

    /** Those of the generations that this directory's server has deleted. */
    public Set<Generation> deletedAmong(Set<Generation> asked) {
        return deleted(Disk.REAL).among(asked);
    }

    /** Opens the file of the newest acknowledged entries; the caller must close it. */
    public AcknowledgedFile acknowledged(long bootId) {
        return AcknowledgedFile.open(path.resolve("acknowledged"), bootId);
    }

    /** Releases the lock. */
    @Override
    public void close() {
        if (lockFile.isOpen()) {
            release(path, lockFile);
        }
    }
}
