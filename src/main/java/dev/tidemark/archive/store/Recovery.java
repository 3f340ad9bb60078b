package dev.tidemark.archive.store;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.check.PutBackFiles;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.EarlierDays;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.archive.queue.ExcerptReader.Found;
import dev.tidemark.archive.queue.FileChannelReader;
import dev.tidemark.archive.queue.OpenQueue;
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
 * Finds the end of an archive, which may not have been closed cleanly, and prepares the archive for appending. An
 * <i>end</i> is an {@link ArchiveTotals}: the newest file, its number of excerpts and its end offset, the last event,
 * and the counts of everything up to there.
 *
 * <p>Only the newest file is examined. {@link #run} tries three ways, the cheapest first:
 *
 * <ol>
 *   <li>The file still ends where the marker of the last clean stop says ({@link #endOfCleanStop}).
 *   <li>The file is small, and all of it is intact ({@link #endOfSmallFile}).
 *   <li>Otherwise {@link #check} reads the file's last part forward, and checks each CRC. It begins before anything
 *       that may lack its fsync.
 * </ol>
 *
 * <p>The third way can't simply ask the <i>queue library</i> (Chronicle Queue) for the end. After a power loss, pages
 * that weren't fsynced may be missing in the middle of a file. The library then sees an end where there is none, or
 * takes the first excerpt for the last.
 *
 * <p>The place of any damage decides what happens. Damage in the part that may lack its fsync is a torn write, and the
 * archive ends before it. The good prefix is copied into a new file, and the old file is kept as {@code .damaged}.
 * Damage in the fsynced part has another cause. It is skipped, and readers get a gap.
 *
 * <p>A <i>distance</i> in a file counts a block as its number of events, and any other excerpt as one. If a block
 * counted as one, recovery would read far more bytes, and would mistake old damage for a torn write. A <i>cycle</i> is
 * the number of a roll file's day or hour. <i>Forced</i> means fsynced.
 */
public final class Recovery {
    /** Greatest distance that is appended without an fsync. */
    public static final int UNFORCED_MAX = 2 * Limits.SLICE_EVENTS_MAX;
    /** Greatest distance between two waypoints, give or take a slice. */
    static final int WAYPOINT_EVERY = 8_192;

    /**
     * Distance from the end that recovery reads. It covers everything that may lack its fsync, and enough before that
     * to include a waypoint. Recovery needs a waypoint, because only that has the totals of the whole archive.
     */
    public static final int WINDOW = UNFORCED_MAX + WAYPOINT_EVERY + 2 * Limits.SLICE_EVENTS_MAX;

    private static final Logger LOG = LoggerFactory.getLogger(Recovery.class);

    private final ArchiveFolder folder;
    /** The size of the queue library's memory mappings. An excerpt may take a quarter of that. */
    private final int blockBytes;

    private final Disk disk;
    private final FileRewrite rewrite;
    private final Position through;
    private final Position knownForced;
    /**
     * The reason why {@link #readOn} has last stopped: NOTHING at an apparent end of the file, and DAMAGED at an
     * excerpt that is damaged or must not be there.
     */
    private Found stop = Found.NOTHING;

    /**
     * @param through greatest W that the archive can have; later events were never published, and are discarded
     * @param knownForced an event that is known to be fsynced; {@link Position#ZERO} for none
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
     * Finds the archive's end, and returns its totals. Everything up to there is fsynced on return.
     *
     * @param marker the end at the last clean stop; null to search without it
     */
    ArchiveTotals run(@Nullable ArchiveTotals marker) {
        try {
            Disk.deleteTree(folder.path().resolve(FileRewrite.DIRECTORY));
            // Rename the files whose headers would stop the queue library.
            folder.tidy(blockBytes);
            PutBackFiles.putAside(folder);

            // Each turn examines the newest file. If that has nothing usable, it is renamed, and the next turn takes
            // the file before it.
            while (true) {
                int[] cycles = folder.cycles();
                if (cycles.length == 0) {
                    return Pruning.withoutFiles(folder.path());
                }
                int newest = cycles[cycles.length - 1];
                // Try three ways, the cheapest first. The first two return null at any doubt.
                ArchiveTotals end = marker == null ? null : endOfCleanStop(newest, marker);
                end = end == null ? endOfSmallFile(newest) : end;
                end = end == null ? check(newest, marker) : end;
                if (end != null) {
                    // The end of a clean stop was fsynced then. Any other end may exist only in the page cache.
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

    /** A shortcut: returns the end of the last clean stop if the newest file clearly ends there, and otherwise null. */
    private @Nullable ArchiveTotals endOfCleanStop(int cycle, ArchiveTotals marker) {
        // The marker must name this file. A single excerpt would be only the file's waypoint, which check() handles.
        if (marker.cycle != cycle || marker.count < 2) {
            return null;
        }
        try (FileChannelReader reader = new FileChannelReader(folder, marker, blockBytes / 4)) {
            ArchiveTotals end = marker.copy();
            // The marker has no file offset. verifiedEnd() finds it, and throws Unclear unless the file ends as the
            // marker says.
            end.end = reader.verifiedEnd();
            return end;
        } catch (FileChannelReader.Unclear unclear) {
            return null;
        }
    }

    /**
     * A shortcut: reads a small, intact file whole and returns its end, and otherwise null. After a kill, this spares
     * most streams the cost of opening the queue library.
     */
    private @Nullable ArchiveTotals endOfSmallFile(int cycle) {
        try {
            return FileChannelReader.wholeFile(folder, cycle, through, blockBytes / 4);
        } catch (FileChannelReader.Unclear unclear) {
            return null;
        }
    }

    private static boolean isSame(ArchiveTotals marker, ArchiveTotals end) {
        return marker.cycle == end.cycle && marker.count == end.count && marker.last.equals(end.last);
    }

    /**
     * Fsyncs the two newest files and the directory. After a kill, parts may exist only in the page cache, but archived
     * events must be on disk.
     */
    private void force(int[] cycles) throws IOException {
        for (int i = Math.max(0, cycles.length - 2); i < cycles.length; i++) {
            disk.force(folder.file(cycles[i]));
        }
        disk.forceDirectory(folder.path());
    }

    /**
     * Finds the end of the newest file, and rewrites the file if its end is torn. Returns null if the file had nothing
     * usable and was moved aside. The caller then checks the previous file.
     */
    private @Nullable ArchiveTotals check(int cycle, @Nullable ArchiveTotals marker) throws IOException {
        Path file = folder.file(cycle);
        OpenQueue queue = OpenQueue.open(folder, cycle, blockBytes);
        try {
            RollFileReader reader = queue.borrow();
            long indexed = reader.count(cycle);
            ArchiveTotals end = find(reader, cycle, indexed, marker);
            // The end is good if four sources agree, one for each line:
            // 1. The forward read has found all excerpts that the index counts.
            // 2. It has stopped at the file's end, not at damage.
            // 3. The library's backward search finds the same last excerpt.
            // 4. The header points to no later excerpt.
            boolean good = end.count >= indexed
                    && stop == Found.NOTHING
                    && reader.lastFromEnd(cycle) == end.count - 1
                    && !headerIsAhead(file, reader, end);
            boolean onlyWaypoint = end.count == 1 && end.sinceWaypoint == 0;
            // A file without an excerpt after its first waypoint adds nothing to the archive.
            if (end.count == 0 || onlyWaypoint) {
                reader.close();
                folder.moveAside(file, good ? ArchiveFolder.EMPTY : ArchiveFolder.DAMAGED);
                return null;
            }
            if (!good) {
                LOG.warn("{} is good up to its excerpt {}, {}; the rest isn't used", file, end.count, end.last);
                // Copy the good prefix into a new file. `true` keeps the old file beside it, as `.damaged`.
                rewrite.rewriteUpTo(reader, end, true);
            }
            reader.close();
            return end;
        } finally {
            queue.release();
        }
    }

    /**
     * True if the file's header or index points to an excerpt that never reached the disk. The queue library would
     * append after that excerpt, and leave a hole.
     */
    private static boolean headerIsAhead(Path file, RollFileReader reader, ArchiveTotals end) throws IOException {
        try (FileChannel channel = FileChannel.open(file)) {
            RollFileHeader header = new RollFileHeader(channel);
            // The header's last offset may also point to a page of the index, which lies between the excerpts.
            boolean offsetIsAhead = header.lastOffset() >= end.end && !header.isPage(header.lastOffset());
            // The comparison of offsets needs the end of the last excerpt. That is known only if the excerpt is
            // readable, so the result is false otherwise.
            return end.count > 0
                    && (offsetIsAhead || header.lastKnown() >= end.count)
                    && reader.read(end.cycle, end.count - 1) == Found.EXCERPT;
        }
    }

    /**
     * Reads forward to the file's end, and returns the totals there.
     *
     * @param indexed the number of excerpts according to the file's index
     */
    private ArchiveTotals find(RollFileReader reader, int cycle, long indexed, @Nullable ArchiveTotals marker) {
        // If the last excerpt of the clean stop is still there, its totals are known. Read on from there.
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
        // Without a marker, the totals must come from a waypoint in the fsynced part. Three excerpt numbers are
        // computed backwards from the end. For a file of 100,000 single events, they are:
        // - forced = 80,000. All excerpts below it were fsynced, because the writer never leaves more than UNFORCED_MAX
        // without an fsync.
        // - afterStart = 61,808. At least one waypoint lies between this number and `forced`.
        // - start = 51,808. Reading begins here. If this excerpt is unreadable, reading begins at a readable one below
        // `afterStart`, and still meets the waypoint.
        long forced = reader.back(cycle, indexed, UNFORCED_MAX);
        long afterStart = reader.back(cycle, forced, WAYPOINT_EVERY + Limits.SLICE_EVENTS_MAX);
        long start = reader.back(cycle, afterStart, Limits.SLICE_EVENTS_MAX);
        if (start > 0 && reader.read(cycle, start) != Found.EXCERPT) {
            start = reader.jump(cycle, start, afterStart);
        }
        forced = forced(reader, cycle, forced, indexed);
        ArchiveTotals end = new ArchiveTotals();
        end.cycle = cycle;
        end.count = Math.max(0, start);
        // No waypoint was readable, so the totals are incomplete. Read the whole file, which begins with one.
        if (!readOn(end, reader, forced) && start > 0) {
            end = new ArchiveTotals();
            end.cycle = cycle;
            readOn(end, reader, forced);
        }
        return end;
    }

    /**
     * The number of excerpts at the file's start that are known to be fsynced. The caller knows of {@code least}, and
     * this method looks for evidence of more. An event at or below {@link #knownForced} was fsynced, with everything
     * before it. And in a long file, each day begins with an fsync, so an event shows that all earlier days were
     * fsynced.
     *
     * @param indexed the number of excerpts according to the file's index
     */
    private long forced(RollFileReader reader, int cycle, long least, long indexed) {
        if (knownForced.equals(Position.ZERO) && !folder.rule().allowsLongFiles()) {
            return least;
        }
        EarlierDays days = new EarlierDays(folder.rule(), cycle);
        long[] known = {least};
        // The function always returns false, so find() visits every readable excerpt from `least` on.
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
     * Reads on to the file's end, or to the first fault that a power loss may have caused. The excerpts below
     * {@code forced} were fsynced, so damage there has another cause and casts no doubt on later excerpts. The read
     * skips such damage, and readers get a gap.
     *
     * @param end the totals at which the read begins; advanced in place to the end that is found
     * @return true if a waypoint was passed, so that the totals are those of the whole archive
     */
    @CanIgnoreReturnValue
    private boolean readOn(ArchiveTotals end, RollFileReader reader, long forced) {
        boolean totalsKnown = false;
        while (true) {
            stop = reader.read(end.cycle, end.count);
            if (stop == Found.EXCERPT) {
                Excerpt excerpt = reader.excerpt();
                // Stop at an intact excerpt too if its id doesn't rise, or lies above anything that was published.
                if (!excerpt.mayFollow(end.last) || excerpt.compareKey(through) > 0) {
                    stop = Found.DAMAGED;
                    return totalsKnown;
                }
                end.read(excerpt, reader.end());
                totalsKnown |= excerpt.isWaypoint();
            } else {
                // The excerpt can't be read. After a bad CRC (DAMAGED), its length still leads to the next excerpt.
                // Otherwise the file ends here, or the length is damaged too, and only the file's index can lead on.
                // Continue only if all skipped excerpts lie in the fsynced part.
                long next = stop == Found.DAMAGED ? end.count + 1 : reader.jump(end.cycle, end.count, forced);
                if (next < 0 || next > forced) {
                    return totalsKnown;
                }
                end.count = next;
            }
        }
    }

    /**
     * Undoes a failed write: removes everything after {@code to} from its file, and deletes the newer files. None of
     * that was published.
     *
     * @param made true for the cycles whose files this archive knows
     * @return false if the files aren't as expected: there are unknown newer files, or the excerpt at {@code to} is
     *     gone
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

    /** Cuts a file back to {@code to}. Returns false if the file no longer has that excerpt. */
    private boolean cutFile(ArchiveTotals to) throws IOException {
        OpenQueue queue = OpenQueue.open(folder, to.cycle, blockBytes);
        try {
            RollFileReader reader = queue.borrow();
            boolean there = reader.read(to.cycle, to.count - 1) == Found.EXCERPT
                    && reader.excerpt().compareKey(to.last) == 0;
            if (there) {
                to.end = reader.end();
                // Rewrite the file only if the failed write has left something after `to`. `false` drops the old file,
                // unless it has holes.
                if (reader.read(to.cycle, to.count) != Found.NOTHING || reader.count(to.cycle) != to.count) {
                    rewrite.rewriteUpTo(reader, to, false);
                }
            }
            reader.close();
            return there;
        } finally {
            queue.release();
        }
    }
}
