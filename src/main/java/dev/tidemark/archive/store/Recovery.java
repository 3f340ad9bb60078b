package dev.tidemark.archive.store;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.EarlierDays;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.archive.queue.ExcerptReader.Found;
import dev.tidemark.archive.queue.OpenQueue;
import dev.tidemark.archive.queue.PlainReader;
import dev.tidemark.archive.queue.RollFileReader;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Position;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the end of an archive that may not have been closed cleanly, and makes the archive fit for appending.
 *
 * <p>After a power loss, pages that were not forced may be missing in the middle. Then the queue library sees an end where there is none,
 * or takes the first excerpt for the last. So the end is found by reading forward, with CRC, from before anything that may not have been
 * forced. The count must agree with the file's index and with the end as seen backwards. If not, the good prefix is copied into a new file.
 * The new file replaces the old one, which is kept as {@code .damaged}. Nothing is ever appended behind an excerpt that isn't trusted.
 */
public final class Recovery {
    /** Greatest distance that is appended without a force. Distances count excerpts, and a block as its events. */
    public static final int UNFORCED_MAX = 2 * Limits.SLICE_EVENTS_MAX;
    /** Greatest distance between two waypoints, give or take a slice. */
    static final int WAYPOINT_EVERY = 8_192;

    /** Distance from the end that is read again: all that may be unforced, and one waypoint before them. */
    public static final int WINDOW = UNFORCED_MAX + WAYPOINT_EVERY + 2 * Limits.SLICE_EVENTS_MAX;

    private static final Logger LOG = LoggerFactory.getLogger(Recovery.class);

    private final ArchiveFolder folder;
    private final int blockBytes;
    private final Disk disk;
    private final FileRewrite rewrite;
    private final Position through;
    private final Position knownForced;
    /** The last result of reading a file's end. */
    private Found stop = Found.NOTHING;

    /**
     * @param through greatest W that the archive can have: what lies above was never published, and doesn't count
     * @param knownForced an event that is known to have been forced; {@link Position#ZERO} for none
     */
    Recovery(
            ArchiveFolder folder,
            int blockBytes,
            Disk disk,
            long reserveBytes,
            Position through,
            Position knownForced) {
        rewrite = new FileRewrite(folder, blockBytes, disk, reserveBytes);
        this.knownForced = knownForced;
        this.folder = folder;
        this.blockBytes = blockBytes;
        this.disk = disk;
        this.through = through;
    }

    /**
     * The end that the archive proves. Everything up to there is forced.
     *
     * @param marker the end at the last clean stop; null to search without it
     */
    ArchiveTotals run(@Nullable ArchiveTotals marker) {
        try {
            Disk.deleteTree(folder.path().resolve(FileRewrite.DIRECTORY));
            folder.tidy(blockBytes);

            while (true) {
                int[] cycles = folder.cycles();
                if (cycles.length == 0) {
                    return Pruning.withoutFiles(folder.path());
                }
                int newest = cycles[cycles.length - 1];
                ArchiveTotals end = marker == null ? null : unchanged(newest, marker);
                end = end == null ? whole(newest) : end;
                end = end == null ? check(newest, marker) : end;
                if (end != null) {
                    if (marker == null || !isSame(marker, end)) {
                        force(folder.cycles());
                    }
                    return end;
                }
            }
        } catch (IOException e) {
            throw Disk.failed("the end of the archive in " + folder + " can't be found", e);
        }
    }

    /** The end of the last clean stop, if the newest file plainly ends there; else null. */
    private @Nullable ArchiveTotals unchanged(int cycle, ArchiveTotals marker) {
        if (marker.cycle != cycle || marker.count < 2) {
            return null;
        }
        try (PlainReader reader = new PlainReader(folder, marker, blockBytes / 4)) {
            ArchiveTotals end = marker.copy();
            end.end = reader.provenEnd();
            return end;
        } catch (PlainReader.Unclear unclear) {
            return null;
        }
    }

    /** The end of a small file that is plainly good; else null. After a kill, that spares most streams the opening of their queue. */
    private @Nullable ArchiveTotals whole(int cycle) {
        try {
            return PlainReader.wholeFile(folder, cycle, through, blockBytes / 4);
        } catch (PlainReader.Unclear unclear) {
            return null;
        }
    }

    private static boolean isSame(ArchiveTotals marker, ArchiveTotals end) {
        return marker.cycle == end.cycle && marker.count == end.count && marker.last.equals(end.last);
    }

    /** Forces the newest files. After a kill, part of them may exist only in the page cache, but archived means on disk. */
    private void force(int[] cycles) throws IOException {
        for (int i = Math.max(0, cycles.length - 2); i < cycles.length; i++) {
            disk.force(folder.file(cycles[i]));
        }
        disk.forceDirectory(folder.path());
    }

    /** The end in the newest file; null if that file was moved away, so that the one before must be looked at. */
    private @Nullable ArchiveTotals check(int cycle, @Nullable ArchiveTotals marker) throws IOException {
        Path file = folder.file(cycle);
        OpenQueue queue = OpenQueue.open(folder, cycle, blockBytes);
        try {
            RollFileReader reader = queue.borrow();
            long indexed = reader.count(cycle);
            ArchiveTotals end = find(reader, cycle, indexed, marker);
            boolean good = end.count >= indexed
                    && stop == Found.NOTHING
                    && reader.lastFromEnd(cycle) == end.count - 1
                    && !headerIsAhead(file, reader, end);
            boolean onlyWaypoint = end.count == 1 && end.sinceWaypoint == 0;
            if (end.count == 0 || onlyWaypoint) {
                reader.close();
                folder.moveAside(file, good ? ArchiveFolder.EMPTY : ArchiveFolder.DAMAGED);
                return null;
            }
            if (!good) {
                LOG.warn("{} is good up to its excerpt {}, {}; the rest isn't used", file, end.count, end.last);
                rewrite.keep(reader, end, true);
            }
            reader.close();
            return end;
        } finally {
            queue.release();
        }
    }

    /** True if header or index name an excerpt that never reached the disk. The library would append after its place, and leave a hole. */
    private static boolean headerIsAhead(Path file, RollFileReader reader, ArchiveTotals end) throws IOException {
        try (FileChannel channel = FileChannel.open(file)) {
            RollFileHeader header = new RollFileHeader(channel);
            boolean placeIsAhead = header.lastPlace() >= end.end && !header.isPage(header.lastPlace());
            // The end of a damaged excerpt isn't known.
            return end.count > 0
                    && (placeIsAhead || header.lastKnown() >= end.count)
                    && reader.read(end.cycle, end.count - 1) == Found.EXCERPT;
        }
    }

    /** Finds the end behind the marker of a clean stop, else behind the last waypoint that must be there, else from the file's start. */
    private ArchiveTotals find(RollFileReader reader, int cycle, long indexed, @Nullable ArchiveTotals marker) {
        if (marker != null
                && marker.cycle == cycle
                && marker.count <= indexed
                && reader.read(cycle, marker.count - 1) == Found.EXCERPT
                && reader.excerpt().compareKey(marker.last) == 0) {
            ArchiveTotals end = marker.copy();
            end.end = reader.end();
            readOn(end, reader, forced(reader, cycle, marker.count, indexed));
            return end;
        }
        long forced = reader.back(cycle, indexed, UNFORCED_MAX);
        // A waypoint stands between the two.
        long behindStart = reader.back(cycle, forced, WAYPOINT_EVERY + Limits.SLICE_EVENTS_MAX);
        long start = reader.back(cycle, behindStart, Limits.SLICE_EVENTS_MAX);
        if (start > 0 && reader.read(cycle, start) != Found.EXCERPT) {
            start = reader.jump(cycle, start, behindStart);
        }
        forced = forced(reader, cycle, forced, indexed);
        ArchiveTotals end = new ArchiveTotals();
        end.cycle = cycle;
        end.count = Math.max(0, start);
        if (!readOn(end, reader, forced) && start > 0) {
            end = new ArchiveTotals();
            end.cycle = cycle;
            readOn(end, reader, forced);
        }
        return end;
    }

    /** Number of excerpts that were forced: {@code least}, or more if {@link #knownForced} or {@link EarlierDays} prove that. */
    private long forced(RollFileReader reader, int cycle, long least, long indexed) {
        if (knownForced.equals(Position.ZERO) && !folder.rule().allowsLongFiles()) {
            return least;
        }
        EarlierDays days = new EarlierDays(folder.rule(), cycle);
        long[] known = {least};
        var unused = reader.find(cycle, least, indexed, excerpt -> {
            if (excerpt.hasEvents() && excerpt.compareKey(knownForced) <= 0) {
                known[0] = reader.number() + 1;
            }
            days.take(excerpt, reader.number());
            return false;
        });
        return Math.max(known[0], days.forced());
    }

    /**
     * Reads on to the end, or to the first fault. Everything below {@code forced} was forced. Damage there isn't from a power loss, so
     * nothing behind it is in doubt; readers are told of the hole.
     *
     * @return true if a waypoint was passed, so that the totals are those of the whole archive
     */
    @CanIgnoreReturnValue
    private boolean readOn(ArchiveTotals end, RollFileReader reader, long forced) {
        boolean totalsKnown = false;
        while (true) {
            stop = reader.read(end.cycle, end.count);
            if (stop == Found.EXCERPT) {
                Excerpt excerpt = reader.excerpt();
                if (!excerpt.mayFollow(end.last) || excerpt.compareKey(through) > 0) {
                    stop = Found.DAMAGED;
                    return totalsKnown;
                }
                end.read(excerpt, reader.end());
                totalsKnown |= excerpt.isWaypoint();
            } else {
                long next = stop == Found.DAMAGED ? end.count + 1 : reader.jump(end.cycle, end.count, forced);
                if (next < 0 || next > forced) {
                    return totalsKnown;
                }
                end.count = next;
            }
        }
    }

    /**
     * Removes everything behind {@code to} from the newest file, and the files above it that were made since. None of that was published.
     *
     * @param made tells which files were made since
     * @return false if there are other files above, whose content isn't known
     */
    boolean cut(ArchiveTotals to, IntPredicate made) {
        try {
            Disk.deleteTree(folder.path().resolve(FileRewrite.DIRECTORY));
            int[] above = Arrays.stream(folder.cycles())
                    .filter(cycle -> cycle > to.cycle)
                    .toArray();
            if (!Arrays.stream(above).allMatch(made)) {
                return false;
            }
            for (int cycle : above) {
                folder.delete(cycle);
            }
            if (above.length > 0) {
                disk.forceDirectory(folder.path());
            }
            return to.cycle == RollFiles.NONE || cutFile(to);
        } catch (IOException e) {
            throw Disk.failed("the archive in " + folder + " can't be repaired to " + to.last, e);
        }
    }

    /** Cuts one file; false if the file no longer holds what it did. */
    private boolean cutFile(ArchiveTotals to) throws IOException {
        OpenQueue queue = OpenQueue.open(folder, to.cycle, blockBytes);
        try {
            RollFileReader reader = queue.borrow();
            boolean there = reader.read(to.cycle, to.count - 1) == Found.EXCERPT
                    && reader.excerpt().compareKey(to.last) == 0;
            if (there) {
                to.end = reader.end();
                if (reader.read(to.cycle, to.count) != Found.NOTHING || reader.count(to.cycle) != to.count) {
                    rewrite.keep(reader, to, false);
                }
            }
            reader.close();
            return there;
        } finally {
            queue.release();
        }
    }
}
