package dev.tidemark.archive.store;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.data.DiskReserve;
import dev.tidemark.archive.format.Blanking;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.archive.queue.FrameRepair;
import dev.tidemark.archive.queue.OpenQueue;
import dev.tidemark.archive.queue.SalvageScan;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Position;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Removes erased payloads from a damaged file that was put aside. The file may be the only copy of other events, so it
 * is replaced by a roll file with all its good excerpts, and with blanks. Damaged bytes can't be searched, and become a
 * short filler. The calls block; one thread at a time.
 */
final class AsideSweep {
    private static final int STEP_BYTES = 8 << 20;

    private final StreamArchive owner;
    private final Archive archives;
    private final ArchiveFolder scratch;
    private final Path file;
    private final int cycle;
    private final Erasure erasure;
    private final Blanking blanking;

    private SalvageScan scan;
    /** The key of the last good excerpt. */
    private Position last = Position.ZERO;

    /** Null while the file is still being searched. */
    private FileRewrite.@Nullable NewFile copy;

    /** @param scratch a temporary directory, which the caller removes */
    AsideSweep(StreamArchive owner, Archive archives, ArchiveFolder scratch, Path file, Erasure erasure)
            throws IOException {
        this.owner = owner;
        this.archives = archives;
        this.scratch = scratch;
        this.file = file;
        this.erasure = erasure;
        blanking = new Blanking(erasure);
        cycle = cycleOf(scratch, String.valueOf(file.getFileName()));
        scan = new SalvageScan(file, archives.excerptBytesMax());
    }

    /** The cycle of a damaged file that was put aside; {@link RollFiles#NONE} for any other name. */
    static int cycleOf(ArchiveFolder folder, String name) {
        int suffix = name.indexOf(ArchiveFolder.DAMAGED);
        return suffix < 0 ? RollFiles.NONE : folder.files().cycleOf(name.substring(0, suffix));
    }

    /** Does a bounded part of the work. False once the file has no erased payload. */
    boolean step() throws IOException {
        return copy == null ? search() : copy(copy);
    }

    private boolean search() throws IOException {
        for (long end = scan.position() + STEP_BYTES; scan.position() < end; ) {
            boolean isFound = scan.next();
            Position next = isFound ? scan.excerpt().key() : Position.MAX;
            if ((scan.isAfterDamage() && erasure.stampIn(last, next) > erasure.swept())
                    || (isFound && blanking.changes(scan.excerpt()))) {
                begin();
                return true;
            }
            if (!isFound) {
                return false;
            }
            last = next;
        }
        return true;
    }

    private void begin() throws IOException {
        scan.close();
        scan = new SalvageScan(file, archives.excerptBytesMax());
        // Create the new file under the lock. The queue library creates missing folders with it, and would bring back
        // the folder of a deleted stream.
        owner.underWriteLock(() -> {
            needRoom();
            Disk.createDirectories(scratch.path());
            int spacing = archives.writesBlocks() ? RollFileHeader.SPACING_OF_BLOCKS : RollFileHeader.SPACING;
            FileRewrite.NewFile begun =
                    new FileRewrite.NewFile(OpenQueue.open(scratch, cycle, archives.blockBytes(), spacing), cycle);
            copy = begun;
            var unused = copyNext(begun);
        });
    }

    private boolean copy(FileRewrite.NewFile to) throws IOException {
        needRoom();
        for (long end = scan.position() + STEP_BYTES; scan.position() < end; ) {
            if (!copyNext(to)) {
                replace();
                return false;
            }
        }
        return true;
    }

    /** False at the end of the file. */
    private boolean copyNext(FileRewrite.NewFile to) throws IOException {
        boolean isFound = scan.next();
        if (scan.isAfterDamage()) {
            to.write(new byte[FrameRepair.FILLER_BYTES], FrameRepair.FILLER_BYTES);
        }
        if (isFound) {
            Excerpt blanked = blanking.of(scan.excerpt());
            to.write(blanked.bytes(), blanked.length());
        }
        return isFound;
    }

    private void needRoom() {
        if (owner.freeBytes() < STEP_BYTES + DiskReserve.GROWTH_BYTES) {
            throw new ArchiveException(
                    ArchiveException.Kind.DISK_FULL, "the disk has no room for a copy of " + file.getFileName());
        }
    }

    private void replace() throws IOException {
        Objects.requireNonNull(copy).queue.release();
        copy = null;
        archives.disk().force(scratch.file(cycle));
        owner.underWriteLock(() -> {
            // An operator may have removed the file meanwhile.
            if (Files.exists(file)) {
                Files.move(
                        scratch.file(cycle), file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
                archives.disk().forceDirectory(Disk.directoryOf(file));
            }
        });
    }

    void close() throws IOException {
        FileRewrite.NewFile unfinished = copy;
        copy = null;
        if (unfinished != null) {
            unfinished.queue.release();
        }
        scan.close();
    }
}
