package dev.tidemark.archive.store;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.data.DiskReserve;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.archive.queue.DamageNotes;
import dev.tidemark.archive.queue.FileChannelReader;
import dev.tidemark.archive.queue.OpenQueue;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.runtime.YieldPoints;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the roll files of one archive, and opens them in the queue library on demand. A {@link StreamArchive} owns
 * this object. Any thread may take a {@link ReaderLease}, which keeps the files open.
 *
 * <p>The first {@link #lease} opens the files, and later leases share that {@link OpenQueue}. To <i>retire</i> the
 * queue means that this object drops its reference. Current leases go on with the old queue, which closes after the
 * last of them. The next lease opens a new one. That happens whenever files are replaced or removed, and when the
 * archive is closed.
 *
 * <p>The queue library is Chronicle Queue. A <i>cycle</i> is the number of a roll file's day or hour. A <i>lease</i> is
 * here one reader's or writer's access to the files, and has no time limit.
 */
public final class OpenFiles {
    private final StreamArchive owner;
    private final Archive archive;
    private final ArchiveFolder folder;
    /**
     * True during a write that retention needs before it can prune a file; see {@link StreamArchive#makingRoom}. Such a
     * write may use more of the disk's reserve.
     */
    volatile boolean makesRoom;

    // Guarded by `opening`, which is held only briefly.
    private final Object opening = new Object();
    /** The open files; null while they are closed. */
    private @Nullable OpenQueue queue;
    /** Cycles that have a file, rising. Never changed, only replaced. */
    private int[] cycles = {};

    private boolean deleted;
    private long rewrites;
    /** The index spacing for the files that the next queue creates. */
    private int spacing = RollFileHeader.SPACING;

    OpenFiles(StreamArchive owner, Archive archive, ArchiveFolder folder) {
        this.owner = owner;
        this.archive = archive;
        this.folder = folder;
    }

    /**
     * Sets the list of files after a recovery or a rewrite. Later leases open the files again.
     *
     * @param publish publishes the matching view under the same lock, so that readers see both changes or neither
     */
    void rewritten(int[] found, Runnable publish) {
        synchronized (opening) {
            cycles = found;
            rewrites++;
            // The folder remembers which files have the library's end-of-file marker. Forget that, because a replaced
            // file may lack the marker.
            folder.endedBelow(RollFiles.NONE);
            publish.run();
            retire();
        }
    }

    /** Replaces a file by one with the same number of excerpts. Existing leases may read either of the two. */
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

    /** True if the cycle had a file when the folder was last listed, or has got one since. */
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
        YieldPoints.pass();
        FileLease lease;
        synchronized (opening) {
            throwIfGone();
            OpenQueue current = queue;
            if (current == null) {
                owner.verifyFolder();
                folder.repairHeaders(cycles);
                current = OpenQueue.open(folder, newestCycle(), archive.blockBytes(), spacing);
                queue = current;
            }
            lease = new FileLease(current, cycles, owner.view(), this);
        }
        archive.used(owner);
        return lease;
    }

    /**
     * Runs a read under a lease. Repeats the read if files were pruned meanwhile, because it may have missed their
     * events.
     */
    <T> T read(Function<ReaderLease, T> read) {
        while (true) {
            try (FileLease lease = lease()) {
                try {
                    YieldPoints.pass();
                    T found = read.apply(lease);
                    YieldPoints.pass();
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

    /**
     * Runs a read with a {@link FileChannelReader}, which avoids the cost of opening the queue library. Returns null if the
     * caller must use {@link #read} instead: the queue is open anyway, the files look unusual, or they changed during
     * the read.
     */
    @SuppressWarnings("ReferenceEquality") // each change makes a new array
    <T> @Nullable T readPlainly(Function<ReaderLease, T> read) {
        YieldPoints.pass();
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
        try (FileChannelLease lease = new FileChannelLease(
                new FileChannelReader(folder, view.end(), archive.excerptBytesMax()), before, view, isAdopted())) {
            YieldPoints.pass();
            T found = read.apply(lease);
            YieldPoints.pass();
            synchronized (opening) {
                return queue == null && cycles == before ? found : null;
            }
        } catch (FileChannelReader.Unclear unclear) {
            return null;
        }
    }

    /** Deletes the files below a cycle, oldest first, and clears their damage reports. No file is opened meanwhile. */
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
        archive.faults().pruned(owner.id(), name(below));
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
     * Closes the files if they are open in a way that doesn't suit the next write, so that the next lease reopens them.
     * They may be read-only from a time when the disk was full, or have the wrong index spacing for a new file.
     *
     * @param blocks true if a new file gets the index spacing for blocks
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

    /** True if this archive stores the shared queue or its index. Their ids are no event times. */
    boolean isShared() {
        return owner.id().name().isShared();
    }

    /**
     * The disk space that a write must leave free. It is smallest for the shared queue, whose writer applies its own
     * reserve for each kind of entry.
     */
    long reserveBytes() {
        return isShared() ? DiskReserve.LAST_BYTES : makesRoom ? DiskReserve.CHANGE_BYTES : DiskReserve.GROWTH_BYTES;
    }

    boolean isAdopted() {
        return owner.id().generation().isAdopted();
    }

    /**
     * Reports that a reader or a check couldn't read a part of a file. The report is dropped if the stream is deleted.
     */
    public void damaged(String file, String what) {
        archive.faults().add(owner.id(), file, what);
        if (isDeleted()) {
            archive.faults().forget(owner.id());
        }
    }

    /** Like {@link #damaged}, for damage that no quick check would find again. The shared queue repairs its own. */
    public void damagedInside(String file, String what) {
        damaged(file, what);
        if (!isShared()) {
            new DamageNotes(folder).add(file, what);
        }
    }

    /** Reports the result of a complete check: the names of the damaged files. */
    public void checked(Set<String> damaged) {
        DamageNotes notes = new DamageNotes(folder);
        notes.all().keySet().stream().filter(file -> !damaged.contains(file)).forEach(notes::remove);
        archive.faults().checked(owner.id(), damaged);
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
