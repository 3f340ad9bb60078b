package dev.tidemark.archive.store;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.data.DiskReserve;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.archive.queue.OpenQueue;
import dev.tidemark.archive.queue.PlainReader;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.runtime.Points;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The files of one archive, and the queue in which they are open while somebody uses them. A {@link StreamArchive} owns this object; any
 * thread may take a {@link ReaderLease}.
 */
public final class OpenFiles {
    private final StreamArchive owner;
    private final Archive archive;
    private final ArchiveFolder folder;
    /** True during a write that lets a file go. */
    volatile boolean makesRoom;

    // Guarded by `opening`, which is held only briefly.
    private final Object opening = new Object();
    private @Nullable OpenQueue queue;
    /** Cycles that have a file, rising. Never changed, only replaced. */
    private int[] cycles = {};

    private boolean deleted;
    private long rewrites;
    private int spacing = RollFileHeader.SPACING;

    OpenFiles(StreamArchive owner, Archive archive, ArchiveFolder folder) {
        this.owner = owner;
        this.archive = archive;
        this.folder = folder;
    }

    /**
     * Takes files that were searched for or written anew. Later leases open them again.
     *
     * @param publish publishes the content of the files; readers see both or neither
     */
    void rewritten(int[] found, Runnable publish) {
        synchronized (opening) {
            cycles = found;
            rewrites++;
            folder.endedBelow(RollFiles.NONE);
            publish.run();
            retire();
        }
    }

    /** Replaces a file by one with as many excerpts. Leases go on in whichever of the two they find. */
    void replace(int cycle, Path other, Runnable publish) throws IOException {
        synchronized (opening) {
            folder.replace(cycle, other);
            rewritten(cycles.clone(), publish);
        }
    }

    /** The highest cycle that has a file, or {@link RollFiles#NONE}. */
    int newestCycle() {
        synchronized (opening) {
            return cycles.length == 0 ? RollFiles.NONE : cycles[cycles.length - 1];
        }
    }

    /** Number of files up to a cycle. */
    int count(int through) {
        synchronized (opening) {
            int at = Arrays.binarySearch(cycles, through);
            return at >= 0 ? at + 1 : -at - 1;
        }
    }

    /** A number that rises whenever files may have been replaced. */
    long rewrites() {
        synchronized (opening) {
            return rewrites;
        }
    }

    /** True if that cycle had a file at the last search, or got one since. */
    boolean has(int cycle) {
        synchronized (opening) {
            return Arrays.binarySearch(cycles, cycle) >= 0;
        }
    }

    /** Adds a file, unless there is one with that cycle or a higher one. */
    void add(int cycle) {
        synchronized (opening) {
            if (newestCycle() < cycle) {
                int[] more = Arrays.copyOf(cycles, cycles.length + 1);
                more[cycles.length] = cycle;
                cycles = more;
            }
        }
    }

    /** Takes a lease of the files, and opens them if they aren't open. */
    FileLease lease() {
        Points.pass();
        FileLease lease;
        synchronized (opening) {
            throwIfGone();
            OpenQueue current = queue;
            if (current == null) {
                owner.proveFolder();
                if (archive.longFiles().mayExist()) {
                    folder.repairHeaders(cycles);
                }
                current = OpenQueue.open(folder, newestCycle(), archive.blockBytes(), spacing);
                queue = current;
            }
            lease = new FileLease(current, cycles, owner.view(), this);
        }
        archive.used(owner);
        return lease;
    }

    /** Reads from the files. A read during which the oldest ones were pruned is made again, because it may have missed them. */
    <T> T read(Function<ReaderLease, T> read) {
        while (true) {
            try (FileLease lease = lease()) {
                try {
                    Points.pass();
                    T found = read.apply(lease);
                    Points.pass();
                    if (lease.hasOldest()) {
                        return found;
                    }
                } catch (ArchiveException e) {
                    if (lease.hasOldest()) {
                        throw e;
                    }
                }
            }
        }
    }

    /** Reads without opening the files. Null if they are open anyway, aren't plainly good, or have changed meanwhile. */
    @SuppressWarnings("ReferenceEquality") // each change makes a new array
    <T> @Nullable T readPlainly(Function<ReaderLease, T> read) {
        Points.pass();
        int[] before;
        ArchiveView view;
        synchronized (opening) {
            throwIfGone();
            view = owner.view();
            if (queue != null || view.isEmpty() || !has(view.end().cycle)) {
                return null;
            }
            before = cycles;
        }
        try (PlainLease lease = new PlainLease(
                new PlainReader(folder, view.end(), archive.excerptBytesMax()), before, view, isAdopted())) {
            Points.pass();
            T found = read.apply(lease);
            Points.pass();
            synchronized (opening) {
                return queue == null && cycles == before ? found : null;
            }
        } catch (PlainReader.Unclear unclear) {
            return null;
        }
    }

    /** Deletes the files below a cycle, oldest first, and forgets what was wrong with them. Nobody opens files meanwhile. */
    void remove(int below) throws IOException {
        synchronized (opening) {
            try {
                for (int i = 0; i < cycles.length && cycles[i] < below; i++) {
                    folder.delete(cycles[i]);
                }
            } finally {
                cycles = Arrays.stream(cycles)
                        .filter(cycle -> cycle >= below || Files.exists(folder.file(cycle)))
                        .toArray();
                retire();
            }
        }
        archive.troubles().pruned(owner.id(), name(below));
    }

    /** Closes the files unless somebody uses them; false if somebody does. */
    boolean closeUnlessBusy() {
        synchronized (opening) {
            OpenQueue current = queue;
            if (current != null && !current.isUnused()) {
                return false;
            }
            retire();
            return true;
        }
    }

    /**
     * Closes files that aren't open as a write needs them, so that the next lease opens them again. They may be open for reading only
     * though there is space again, or a new file would get another index.
     *
     * @param blocks true if a new file gets the index for blocks
     */
    void reopenForWriting(boolean blocks) {
        synchronized (opening) {
            OpenQueue current = queue;
            spacing = blocks ? RollFileHeader.SPACING_OF_BLOCKS : RollFileHeader.SPACING;
            if (current != null && (current.isReadOnly() || current.spacing() != spacing)) {
                retire();
            }
        }
    }

    /** Closes the files once nobody uses them; the next lease opens them again. */
    void retire() {
        synchronized (opening) {
            OpenQueue current = queue;
            queue = null;
            if (current != null) {
                current.release();
            }
        }
    }

    StreamId stream() {
        return owner.id();
    }

    String name(int cycle) {
        return folder.files().fileName(cycle);
    }

    int cycleOf(Position position) {
        return folder.files().cycleOf(position);
    }

    /** True if this is a part of the shared queue, whose ids are no times. */
    boolean isShared() {
        return owner.id().name().isShared();
    }

    /** The space that a write must leave free. The writer of the shared queue keeps more by itself, by the kind of each entry. */
    long reserveBytes() {
        return isShared() ? DiskReserve.LAST_BYTES : makesRoom ? DiskReserve.CHANGE_BYTES : DiskReserve.GROWTH_BYTES;
    }

    boolean isAdopted() {
        return owner.id().generation().isAdopted();
    }

    /** Notes that a reader or a check couldn't read a part of a file. The note is dropped if the stream is deleted. */
    public void damaged(String file, String what) {
        archive.troubles().add(owner.id(), file, what);
        if (isDeleted()) {
            archive.troubles().forget(owner.id());
        }
    }

    /** Notes that a check is complete and which files are damaged. */
    public void checked(Set<String> damaged) {
        archive.troubles().checked(owner.id(), damaged);
    }

    /** Refuses leases from now on. */
    void delete() {
        synchronized (opening) {
            deleted = true;
        }
    }

    boolean isDeleted() {
        synchronized (opening) {
            return deleted;
        }
    }

    void throwIfGone() {
        if (isDeleted() || archive.hasEnded()) {
            throw new ArchiveException(
                    ArchiveException.Kind.CLOSED,
                    "the archive of " + owner.id() + (isDeleted() ? " is deleted" : " is closed"));
        }
    }
}
