package dev.tidemark.shard;

import dev.tidemark.archive.ArchiveFaults;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.data.DiskReserve;
import dev.tidemark.backend.Health.Status;
import dev.tidemark.event.Limits;
import dev.tidemark.livelog.process.AppendOnlyFile;
import dev.tidemark.retention.DiskPressure;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the server's disks: their free space, and whether they can be written. The fold itself checks for space before
 * each slice and stops in time; this class reports that, and warns earlier.
 *
 * <p>Appends are refused while there is still space for the files of the fold and of the server's own Redis, because
 * Redis would exit on a full disk. Shortly before that, {@link #pressure} asks for early trims, and Redis rewrites its
 * files without the trimmed events.
 *
 * <p>{@link #checkDisks} runs one check. It blocks, and runs on one worker at a time. Any thread may call the other methods.
 */
public final class DiskWatch {
    private static final Logger LOG = LoggerFactory.getLogger(DiskWatch.class);
    private static final Pattern NETWORK_TYPES = Pattern.compile("nfs\\d?|cifs|smb.*|fuse\\.sshfs");

    /** Free bytes that the fold needs for a large slice, or to rewrite its file. */
    private static final long FOLD_BYTES_MIN = DiskReserve.GROWTH_BYTES + 2 * Limits.SLICE_BYTES_MAX;
    /** Free bytes below which there is a warning. */
    private static final long WARN_BYTES = 4 * FOLD_BYTES_MIN;
    /** Free bytes that are kept for the appends between two checks. */
    private static final long APPEND_BYTES_MIN = 16 << 20;
    /**
     * Free bytes beyond the needed ones at which refused appends are accepted again. Without this margin, the state
     * could flip at every check.
     */
    private static final long RELIEF_BYTES = 16 << 20;
    /**
     * Number of times that an event is written: to Redis's file, to the archive, and again when Redis rewrites its
     * file.
     */
    private static final int COPIES = 3;

    /**
     * Number of checks between two attempts to shrink Redis's files while appends are refused. The first check makes
     * the first attempt.
     */
    private static final int SHRINK_CHECKS = 600;
    /**
     * Number of checks between two attempts to shrink Redis's files, if Redis has freed {@link #SHRINK_BYTES} that its
     * files still hold.
     */
    private static final int SHRINK_CHECKS_MIN = 3;

    private static final long SHRINK_BYTES = 4 << 20;

    /**
     * Early trims begin when fewer bytes than this are free beyond the needed ones. A quarter of the size of Redis's
     * files is added, because their rewrite takes time.
     */
    private static final long SHORT_BYTES = 2 * RELIEF_BYTES;
    /** Number of checks without early trims after which new ones are logged again. */
    private static final int CALM_CHECKS = 600;

    private static final String REMEDY = "enlarge the disk, remove other files from it, or delete streams"
            + " ('tidemark streams list --sort size' shows the largest)";

    private static final int FILES_NAMED = 5;

    private final Path data;
    private final Path archive;
    private final ArchiveFaults faults;
    private final @Nullable AppendOnlyFile redis;
    private final LongSupplier redisBytes;
    private final BiConsumer<Long, String> room;
    private final Disks disks;

    /** Result of the last check. */
    private volatile State state = new State(Status.OK, "");

    /** Free bytes on the disk of the archives at the last check. */
    private volatile long archiveFreeBytes;

    /** Free bytes that appends and folds need on the disk of the archives. */
    private volatile long archiveNeededBytes = FOLD_BYTES_MIN + RELIEF_BYTES;

    private volatile DiskPressure pressure = DiskPressure.NONE;

    /** A warning if a directory is on a network file system, and otherwise OK. Null before the first check. */
    private @Nullable State fileSystemState;

    private long archiveTotalBytes;

    /** True while appends are refused. */
    private boolean refusing;

    /** Number of checks since the last attempt to shrink Redis's files. */
    private int shrunkChecks = SHRINK_CHECKS;

    /** Redis's memory at that attempt. */
    private long shrunkBytes;

    /** Number of checks since early trims were last asked for. */
    private int calmChecks = CALM_CHECKS;

    /** State of the disks. */
    public record State(Status status, String detail) {
        State worse(State other) {
            return other.status().compareTo(status) > 0 ? other : this;
        }
    }

    /** The size of a disk, and the bytes that the server may still write to it. */
    public record Space(long freeBytes, long totalBytes) {
        /**
         * Measures the disk that a directory is on. Avoids {@code FileStore}, which looks for the mount point, and
         * finds none in a chroot.
         *
         * @throws NoSuchFileException if there is no such directory
         */
        public static Space of(Disk disk, Path directory) throws NoSuchFileException {
            File file = directory.toFile();
            if (!file.isDirectory()) {
                throw new NoSuchFileException(directory.toString());
            }
            return new Space(disk.usableBytes(directory), file.getTotalSpace());
        }
    }

    /** Measures the disk that a directory is on; a port for tests. */
    @FunctionalInterface
    public interface Disks {
        public Space of(Path directory) throws IOException;

        /** The type of a directory's file system, such as {@code ext4}; empty if the system doesn't report it. */
        default String type(Path directory) {
            try {
                return Files.getFileStore(directory).type();
            } catch (IOException noMountPoint) {
                return "";
            }
        }
    }

    /**
     * Doesn't check the disks yet.
     *
     * @param archive root of the archives, perhaps on another disk than {@code data}
     * @param redis files of the server's own Redis; null if Redis runs elsewhere. Then a full disk stops only the fold,
     *     and Redis's memory bounds the events that wait for the fold
     * @param redisBytes returns the memory that Redis uses; 0 if that isn't known
     * @param room receives the bytes that appends may add until the next check, and an explanation for clients whose
     *     appends are refused
     */
    public DiskWatch(
            Path data,
            Path archive,
            ArchiveFaults faults,
            @Nullable AppendOnlyFile redis,
            LongSupplier redisBytes,
            BiConsumer<Long, String> room,
            Disks disks) {
        this.data = data;
        this.archive = archive;
        this.faults = faults;
        this.redis = redis;
        this.redisBytes = redisBytes;
        this.room = room;
        this.disks = disks;
    }

    /** The state for health. A failing disk takes precedence over files that are missing or damaged. */
    public State state() {
        State room = state;
        if (room.status() == Status.FAILING || faults.isEmpty()) {
            return room;
        }
        List<String> all = faults.descriptions();
        String named = all.stream().limit(FILES_NAMED).collect(Collectors.joining("; "));
        String more = all.size() > FILES_NAMED ? "; and " + (all.size() - FILES_NAMED) + " more" : "";
        return new State(
                Status.WARNING,
                "files of archives are missing or damaged: " + named + more
                        + (room.detail().isEmpty() ? "" : "; " + room.detail()));
    }

    /** The reason why folds or appends were stopped at the last check; empty if they weren't. */
    public String failure() {
        State last = state;
        return last.status() == Status.FAILING ? last.detail() : "";
    }

    /**
     * The need for early trims at the last check. There is none for an external Redis, whose files aren't on the
     * server's disk.
     */
    public DiskPressure pressure() {
        return pressure;
    }

    /** Free bytes on the disk of the archives. */
    public long archiveFreeBytes() {
        return archiveFreeBytes;
    }

    /**
     * Free bytes on the disk of the archives beyond those that appends and folds need; negative if there are too few.
     * Blocking I/O.
     */
    public long spareBytes() throws IOException {
        return disks.of(archive).freeBytes() - archiveNeededBytes;
    }

    /** Checks the disks once. */
    public void checkDisks() {
        if (fileSystemState == null) {
            fileSystemState = fileSystemState(data).worse(fileSystemState(archive));
            if (fileSystemState.status() != Status.OK) {
                LOG.warn("{}", fileSystemState.detail());
            }
        }
        state = (redis == null ? room() : appends(redis).worse(room())).worse(fileSystemState);
    }

    private State fileSystemState(Path directory) {
        String type = disks.type(directory);
        return NETWORK_TYPES.matcher(type).matches()
                ? new State(
                        Status.WARNING,
                        directory + " is on a network file system (" + type
                                + "), where the archive's mapped files and locks aren't safe; use a local disk or a block volume")
                : new State(Status.OK, "");
    }

    /** The state of the free space for the archives and for the data directory, whichever is worse. */
    private State room() {
        try {
            return room(archive, "folding").worse(room(data, "the server"));
        } catch (IOException e) {
            return new State(Status.FAILING, "the data directory " + data + " can't be looked at: " + e);
        }
    }

    /**
     * Decides whether appends may continue, and reports that to the keepers. If the free space can't be measured,
     * appends continue and Redis decides.
     */
    private State appends(AppendOnlyFile file) {
        try {
            Space space = disks.of(file.directory());
            long free = space.freeBytes();
            // The space that a rewrite of Redis's files may take.
            long rewriteBytes = file.rewriteBytes();
            long needed = FOLD_BYTES_MIN + APPEND_BYTES_MIN + rewriteBytes;
            // Once appends are refused, they need RELIEF_BYTES more to resume.
            refusing = free < (refusing ? needed + RELIEF_BYTES : needed);
            // Disks of equal size are treated as the same disk. A mistake only makes compactions run earlier.
            archiveNeededBytes = (space.totalBytes() == archiveTotalBytes ? needed : FOLD_BYTES_MIN) + RELIEF_BYTES;
            updatePressure(file, free, free - needed, rewriteBytes);
            shrinkIfDue(file, free, rewriteBytes);
            // With enough free room, only a burst between two checks is refused.
            String outlook = refusing
                    ? "appends go on when " + ((needed + RELIEF_BYTES) >> 20) + " MiB are free"
                    : "appends came too fast for the rest, so try again";
            String trouble = "the disk of " + file.directory() + " is nearly full: " + (free >> 20)
                    + " MiB are free, and " + (needed >> 20) + " MiB are kept for the files of Redis and the archive; "
                    + outlook + ". " + remedy(rewriteBytes);
            // Each appended byte is written COPIES times, so appends may add only that part of the usable space.
            room.accept(refusing ? 0 : (free - needed + APPEND_BYTES_MIN) / COPIES, trouble);
            return refusing ? new State(Status.FAILING, "appends are refused: " + trouble) : new State(Status.OK, "");
        } catch (IOException e) {
            pressure = DiskPressure.NONE;
            room.accept(Long.MAX_VALUE, "");
            return new State(Status.FAILING, file.directory() + " can't be looked at: " + e);
        }
    }

    private static String remedy(long rewriteBytes) {
        return rewriteBytes < SHRINK_BYTES
                ? "To make room, " + REMEDY
                : "Redis's files have " + (rewriteBytes >> 20) + " MiB, and shrink by themselves once their events are"
                        + " archived, and with tier.required uploaded. If this lasts, " + REMEDY;
    }

    /** Asks for early trims while space is short, unless Redis's files are too small to matter. */
    private void updatePressure(AppendOnlyFile file, long freeBytes, long spareBytes, long rewriteBytes) {
        if (rewriteBytes < SHRINK_BYTES || spareBytes >= SHORT_BYTES + rewriteBytes / 4) {
            pressure = DiskPressure.NONE;
            calmChecks = Math.min(CALM_CHECKS, calmChecks + 1);
            return;
        }
        if (calmChecks == CALM_CHECKS) {
            LOG.warn(
                    "the disk of {} is short: archived events are trimmed from Redis early, and Redis writes its files"
                            + " anew. These have {} MiB, and {} MiB are free",
                    file.directory(),
                    rewriteBytes >> 20,
                    freeBytes >> 20);
        }
        calmChecks = 0;
        pressure = refusing ? DiskPressure.REFUSING : DiskPressure.SHORT;
    }

    /**
     * Asks Redis to rewrite its files if that is due, and the new file fits. Deleted and trimmed events stay in these
     * files until a rewrite. The new file is no larger than Redis's memory.
     */
    private void shrinkIfDue(AppendOnlyFile file, long freeBytes, long rewriteBytes) {
        boolean isWanted = refusing || pressure != DiskPressure.NONE;
        shrunkChecks = isWanted ? Math.min(SHRINK_CHECKS, shrunkChecks + 1) : SHRINK_CHECKS;
        long usedBytes = redisBytes.getAsLong();
        long heldBytes = usedBytes == 0 ? rewriteBytes : usedBytes;
        // A rewrite is worthwhile if Redis holds clearly less than its files or than at the last attempt (holdsLess),
        // or if the files would shrink to half (halves).
        boolean holdsLess = heldBytes + SHRINK_BYTES <= Math.max(shrunkBytes, rewriteBytes);
        boolean halves = heldBytes + Math.max(heldBytes, SHRINK_BYTES) <= rewriteBytes;
        // A small file that replaces a large one may use the space that is kept for deletions, because it frees more
        // than it takes.
        long keptBytes = halves
                ? Math.min(DiskReserve.GROWTH_BYTES, DiskReserve.COMPACTION_BYTES + heldBytes)
                : DiskReserve.GROWTH_BYTES;
        boolean fits = freeBytes >= Math.min(heldBytes, rewriteBytes) + keptBytes;
        // While appends are refused, try often if that promises space, and otherwise rarely. While space is only short,
        // try only if the files would halve.
        boolean isDue = refusing
                ? shrunkChecks >= (holdsLess ? SHRINK_CHECKS_MIN : SHRINK_CHECKS)
                : isWanted && halves && shrunkChecks >= SHRINK_CHECKS_MIN;
        if (fits && isDue) {
            shrunkChecks = 0;
            shrunkBytes = heldBytes;
            file.shrink();
        }
    }

    /**
     * Checks that a directory can be written, and has enough free space.
     *
     * @param who names the work that stops on a full disk, for the message
     */
    private State room(Path directory, String who) throws IOException {
        Space space = disks.of(directory);
        if (directory.equals(archive)) {
            archiveFreeBytes = space.freeBytes();
            archiveTotalBytes = space.totalBytes();
        }
        if (!Files.isWritable(directory)) {
            return new State(Status.FAILING, directory + " can't be written");
        }
        long free = space.freeBytes();
        String room = (free >> 20) + " MiB are free for " + directory;
        if (free < FOLD_BYTES_MIN) {
            return new State(
                    Status.FAILING,
                    "only " + room + "; " + who + " needs " + (FOLD_BYTES_MIN >> 20)
                            + " MiB, and goes on when there are more. To make room, " + REMEDY);
        }
        // A small disk that is more than half empty gets no warning.
        return free < WARN_BYTES && free < space.totalBytes() / 2
                ? new State(
                        Status.WARNING, "only " + room + "; below " + (FOLD_BYTES_MIN >> 20) + " MiB " + who + " stops")
                : new State(Status.OK, "");
    }
}
