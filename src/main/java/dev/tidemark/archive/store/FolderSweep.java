package dev.tidemark.archive.store;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.Beginning;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.format.Blanking;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.archive.queue.ExcerptReader;
import dev.tidemark.archive.queue.ExcerptReader.Found;
import dev.tidemark.archive.queue.FrameRepair;
import dev.tidemark.archive.queue.OpenQueue;
import dev.tidemark.archive.queue.RollFileReader;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Position;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Removes erased payloads from one stream's folder. Each roll file with such a payload is replaced by a copy with
 * blanks. The calls block; one thread at a time.
 *
 * <p>The files are handled one by one, oldest first. Each call does a bounded amount of work, and its result names the
 * next call ({@link Next}).
 *
 * <ol>
 *   <li>{@link #step} searches the file for an erased payload. If there is none, the sweep goes on to the next file.
 *   <li>Further calls of {@link #step} copy the file into a temporary directory, while folds and reads continue. Each
 *       excerpt of the copy is read back, and compared with the original.
 *   <li>{@link #swap} takes the archive's write lock, copies what was appended meanwhile, and replaces the file.
 * </ol>
 *
 * <p>A file is skipped if it is damaged, or if the disk has no room for its copy; {@link #trouble} reports that. The
 * other files are still swept. A damaged long file is copied anyway, with a short filler in the place of each damaged
 * excerpt. Last, an {@link AsideSweep} handles each damaged file that was put aside.
 *
 * <p>A <i>cycle</i> is the number of a roll file's day or hour. A {@link FileLease} keeps the files open for one
 * reader, and a {@code file} argument is an index into its list of files. The <i>queue library</i> is Chronicle Queue.
 */
public final class FolderSweep {
    private static final String DIRECTORY = "sweep.tmp";
    private static final int STEP_BYTES = 8 << 20;

    /** The method of {@link FolderSweep} that the caller must call next. */
    public enum Next {
        STEP,
        SWAP,
        CLOSE
    }

    private final StreamArchive owner;
    private final Archive archives;
    private final ArchiveFolder folder;
    /** The temporary directory, in which the copy is written. */
    private final ArchiveFolder aside;

    private final OpenFiles files;
    private final Erasure erasure;
    private final Blanking blanking;
    /** The names of the files that were skipped because of damage. */
    private final List<String> damaged = new ArrayList<>();
    /** The message of the last file that was skipped for lack of disk space; empty if there was none. */
    private String lackOfRoom = "";

    /** True if the horizon lies in a missing file after a long one. */
    private boolean lacksFile;

    // The current file.
    private int cycle = RollFiles.NONE;
    /** Number of excerpts at the start of the current file that are known to have no erased payload. */
    private long clean;

    /** The copy of the current file; null while that file is still being searched. */
    private FileRewrite.@Nullable NewFile copy;

    /** {@link OpenFiles#rewrites} when the copy began. A change means that the original may have been replaced. */
    private long rewrites;

    /** The names of the files that were put aside, and whose sweep has begun. */
    private final Set<String> begunAside = new HashSet<>();

    private @Nullable AsideSweep asideSweep;

    FolderSweep(StreamArchive owner, Archive archives, ArchiveFolder folder, OpenFiles files, Erasure erasure) {
        this.owner = owner;
        this.archives = archives;
        this.folder = folder;
        this.files = files;
        this.erasure = erasure;
        aside = folder.at(folder.path().resolve(DIRECTORY));
        blanking = new Blanking(erasure);
    }

    /** Does a bounded part of the work. */
    public Next step() throws IOException {
        owner.open();
        if (!begunAside.isEmpty()
                || owner.view().isEmpty()
                || cycle > owner.view().end().cycle) {
            return stepAside();
        }
        try (FileLease lease = files.lease()) {
            // Find the current file, or the next one if the current cycle has none.
            int file = lease.fileOf(cycle);
            if (file >= lease.files()) {
                goTo(owner.view().end().cycle + 1);
                return Next.STEP;
            }
            if (lease.cycle(file) != cycle) {
                goTo(lease.cycle(file));
            }
            if (copy != null) {
                return copy(lease, file, copy) ? Next.SWAP : Next.STEP;
            }
            search(lease, file);
        } catch (ArchiveException e) {
            skipFile(e);
        }
        return Next.STEP;
    }

    /** Continues with the files that were put aside. */
    private Next stepAside() throws IOException {
        try {
            if (asideSweep == null) {
                String next = folder.names().stream()
                        .filter(name ->
                                AsideSweep.cycleOf(folder, name) != RollFiles.NONE && !begunAside.contains(name))
                        .findAny()
                        .orElse(null);
                if (next == null) {
                    return Next.CLOSE;
                }
                close();
                begunAside.add(next);
                asideSweep =
                        new AsideSweep(owner, archives, aside, folder.path().resolve(next), erasure);
            }
            if (asideSweep.step()) {
                return Next.STEP;
            }
        } catch (ArchiveException e) {
            if (e.kind() != ArchiveException.Kind.DISK_FULL) {
                throw e;
            }
            lackOfRoom = String.valueOf(e.getMessage());
        }
        close();
        return Next.STEP;
    }

    /** Skips the current file after damage or a lack of disk space. Rethrows any other failure. */
    private void skipFile(ArchiveException e) throws IOException {
        if (e.kind() == ArchiveException.Kind.DISK_FULL && files.has(cycle)) {
            lackOfRoom = String.valueOf(e.getMessage());
        } else if (e.kind() == ArchiveException.Kind.DAMAGED && files.has(cycle)) {
            damaged.add(files.name(cycle));
        } else {
            throw e;
        }
        goTo(cycle + 1);
    }

    private void goTo(int next) throws IOException {
        close();
        cycle = next;
        clean = 0;
    }

    /** Reads on in the current file, and begins a copy if the file has an erased payload or a damaged excerpt. */
    private void search(FileLease lease, int file) throws IOException {
        // Skip the file if earlier sweeps have handled all erasures in its range of ids. stampIn() is the time of the
        // newest erasure in that range, and swept() is the time up to which all erasures are swept.
        if (erasure.stampIn(
                        Objects.requireNonNullElse(lease.lastBefore(file), Position.ZERO),
                        Objects.requireNonNullElse(lease.last(file), Position.MAX))
                <= erasure.swept()) {
            goTo(cycle + 1);
            return;
        }
        checkEnd(lease, file);
        // checkEnd() has read the last excerpt, so the reader's offset is the file's size.
        long size = lease.reader().end();
        for (long bytes = 0; clean < lease.count(file); clean++) {
            Excerpt excerpt = original(lease, file, clean);
            if (excerpt == null || blanking.changes(excerpt)) {
                begin(lease, file, size);
                return;
            }
            if (bytes > STEP_BYTES) {
                return;
            }
            bytes += excerpt.length();
        }
        goTo(cycle + 1);
    }

    /**
     * Verifies that the file ends with the expected event: the one that the next file's waypoint names, or for the
     * newest file the archive's last event. Otherwise a damaged index may be hiding the last excerpts, and the copy
     * would lose them. An older long file needs no such check, because a {@link FrameRepair} corrects its index before
     * its excerpts are counted.
     */
    private void checkEnd(FileLease lease, int file) {
        Excerpt last = original(lease, file, lease.count(file) - 1);
        if (last == null) {
            return;
        }
        if (!lease.isNewest(file) && folder.rule().isLong(cycle, last.key())) {
            lacksFile |= owner.count().missing() > 0 && hasHorizonBetween(last.key(), lease.last(file));
            return;
        }
        if (!last.key().equals(lease.last(file))) {
            throw new ArchiveException(ArchiveException.Kind.DAMAGED, "the next file doesn't continue this one");
        }
    }

    /**
     * Reads an excerpt of the current file. Returns null for a damaged excerpt of a long file, and throws for any other
     * unreadable one.
     */
    private @Nullable Excerpt original(FileLease lease, int file, long number) {
        Found found = number < 0 ? Found.NOTHING : lease.reader().read(cycle, number);
        if (found == Found.EXCERPT) {
            return lease.reader().excerpt();
        }
        Position last = lease.last(file);
        if (found == Found.NOTHING || last == null || !folder.rule().isLong(cycle, last)) {
            throw unreadable(number);
        }
        return null;
    }

    private static ArchiveException unreadable(long number) {
        return new ArchiveException(ArchiveException.Kind.DAMAGED, "excerpt " + number + " can't be read");
    }

    /**
     * Writes the next excerpt of the copy, and returns the size of the original. A damaged excerpt becomes a short
     * filler, so that the later ones keep their numbers.
     */
    private int copyNext(FileLease lease, int file, FileRewrite.NewFile to) throws IOException {
        Excerpt original = original(lease, file, to.copied.count);
        if (original == null) {
            to.write(new byte[FrameRepair.FILLER_BYTES], FrameRepair.FILLER_BYTES);
            return FrameRepair.FILLER_BYTES;
        }
        Excerpt blanked = blanking.of(original);
        to.write(blanked.bytes(), blanked.length());
        return original.length();
    }

    private Excerpt read(ExcerptReader reader, long number) {
        if (reader.read(cycle, number) != Found.EXCERPT) {
            throw unreadable(number);
        }
        return reader.excerpt();
    }

    /** Begins the copy of the current file, which has about {@code size} bytes. Holds the archive's write lock. */
    private void begin(FileLease lease, int file, long size) throws IOException {
        owner.underWriteLock(() -> {
            needRoom(size);
            rewrites = files.rewrites();
            Disk.createDirectories(aside.path());
            FileRewrite.NewFile begun = new FileRewrite.NewFile(
                    OpenQueue.open(aside, cycle, archives.blockBytes(), FileRewrite.spacingOf(folder.file(cycle))),
                    cycle);
            copy = begun;
            // Create the new file under the lock. The queue library creates missing folders with it, and would bring
            // back the folder of a deleted stream.
            var unused = copyNext(lease, file, begun);
        });
    }

    private void needRoom(long bytes) {
        if (owner.freeBytes() < bytes + files.reserveBytes()) {
            throw new ArchiveException(
                    ArchiveException.Kind.DISK_FULL, "the disk has no room for a copy of " + files.name(cycle));
        }
    }

    /**
     * Copies and fsyncs the next excerpts, and compares them with the originals. Returns true if the copy is complete.
     */
    private boolean copy(FileLease lease, int file, FileRewrite.NewFile to) throws IOException {
        needRoom(0);
        long from = to.copied.count;
        for (long bytes = 0; to.copied.count < lease.count(file) && bytes < STEP_BYTES; ) {
            bytes += copyNext(lease, file, to);
        }
        archives.disk().force(aside.file(cycle));
        RollFileReader back = to.queue.borrow();
        try {
            // Begin one excerpt earlier, so that the first call also compares the excerpt that begin() has written.
            for (long i = from - 1; i < to.copied.count; i++) {
                Excerpt original = original(lease, file, i);
                if (original != null) {
                    blanking.compare(original, read(back, i));
                }
            }
        } finally {
            back.close();
        }
        return to.copied.count == lease.count(file);
    }

    /** Adds the newest excerpts, and replaces the file. Call this only between folds. */
    public Next swap() throws IOException {
        FileRewrite.NewFile to = Objects.requireNonNull(copy);
        owner.underWriteLock(() -> {
            // Give up if the archive has lost files, or if a recovery or repair has replaced files since the copy
            // began.
            if (!owner.verify().equals(owner.watermark()) || files.rewrites() != rewrites) {
                throw new IOException("the files of the archive have changed during the sweep");
            }
            if (files.has(cycle)) {
                finish(to);
                owner.swap(to.copied, aside.file(cycle));
            }
        });
        goTo(cycle + 1);
        return Next.STEP;
    }

    private void finish(FileRewrite.NewFile to) throws IOException {
        try (FileLease lease = files.lease()) {
            int file = lease.fileOf(cycle);
            boolean hasAll;
            do {
                hasAll = copy(lease, file, to);
            } while (!hasAll);
            checkEnd(lease, file);
            if (!lease.isNewest(file)) {
                // An older file must end with the queue library's end-of-file marker. The library writes that only when
                // a later file begins, so begin one in the temporary directory, which is deleted afterwards.
                var unused = to.queue.write(cycle + 1, new byte[Long.BYTES], Long.BYTES);
            }
        }
        copy = null;
        to.queue.release();
        archives.disk().force(aside.file(cycle));
    }

    /** Names the files that may still have erased payloads; empty if there are none. */
    public String trouble() throws IOException {
        owner.underWriteLock(() -> {
            for (String name : folder.names()) {
                if (name.contains(ArchiveFolder.DAMAGED)
                        && !begunAside.contains(name)
                        && RollFileHeader.isFollowedByData(folder.path().resolve(name))) {
                    damaged.add(name);
                }
            }
        });
        if (!damaged.isEmpty()) {
            return "damaged files aren't rewritten: " + String.join(", ", damaged);
        }
        // The file may be put back, and no pruning removes it then, because its later events aren't erased.
        Beginning gone = Beginning.of(owner.removed());
        return lacksFile || hasHorizonBetween(gone.recorded(), gone.missing())
                ? "a missing file can't be rewritten; put it back, or erase its other events too"
                : lackOfRoom;
    }

    private boolean hasHorizonBetween(Position after, @Nullable Position before) {
        return before != null
                && erasure.through().isAfter(after)
                && erasure.through().isBefore(before);
    }

    /** Removes an unfinished copy, also that of a killed process. */
    public void close() throws IOException {
        FileRewrite.NewFile unfinished = copy;
        copy = null;
        if (unfinished != null) {
            unfinished.queue.release();
        }
        AsideSweep other = asideSweep;
        asideSweep = null;
        if (other != null) {
            other.close();
        }
        Disk.deleteTree(aside.path());
    }
}
