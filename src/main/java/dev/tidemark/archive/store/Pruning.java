package dev.tidemark.archive.store;

import dev.tidemark.archive.Removal;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.DiskUse;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.format.RollRule;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.archive.queue.ExcerptReader;
import dev.tidemark.archive.queue.ExcerptReader.Found;
import dev.tidemark.event.ArchiveSize;
import dev.tidemark.event.RetentionRules;
import dev.tidemark.event.id.Position;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Removes an archive's oldest roll files, as far as the {@link RetentionRules} say. The newest file always
 * stays. {@link #find} chooses the files, and returns the plan as an object of this class. {@link #run} then has three
 * steps:
 *
 * <ol>
 *   <li>The marker file {@code pruned} gets the totals before the oldest remaining file, and is fsynced.
 *   <li>A new {@link ArchiveView} is published, so that readers see the earlier events as expired.
 *   <li>The files are deleted, oldest first, and the directory is fsynced.
 * </ol>
 *
 * <p>So a missing file was pruned if the marker covers it, and lost otherwise. The stream's settings couldn't decide
 * that, because they change. If the process is killed before the third step is complete, the leftover files belong to
 * the archive again until the next pruning.
 *
 * <p>The <i>totals</i> before a file come from its first waypoint: the last event, and the numbers of events and bytes
 * in all earlier files. A <i>cycle</i> is the number of a file's day or hour. A {@code file} argument is an index into
 * the list of files of a {@link ReaderLease}.
 */
public final class Pruning {
    private static final String FILE = "pruned";

    /** The totals before the oldest file that stays, with that file's cycle; null if all files stay. */
    private final @Nullable ArchiveTotals cut;

    /** Time of the last event in the oldest file that stays; {@link Position#MAX} if that is the newest file. */
    private final Position next;

    /** The counts of the events whose files are gone after this pruning, for the new view. */
    private final MissingFiles missing;

    /** Number of the files that stay. */
    private final int left;

    private Pruning(@Nullable ArchiveTotals cut, Position next, MissingFiles missing, int left) {
        this.left = left;
        this.cut = cut;
        this.next = next;
        this.missing = missing;
    }

    /** Reads the marker: the totals of everything that was pruned. Empty totals if nothing was. */
    public static ArchiveTotals readMarker(Path folder) {
        ArchiveTotals marked = CleanClose.totals(folder.resolve(FILE));
        return marked == null ? new ArchiveTotals() : marked;
    }

    /** Writes and fsyncs the marker, which says that everything up to these totals is pruned. */
    public static void writeMarker(Path folder, ArchiveTotals before) throws IOException {
        CleanClose.write(folder.resolve(FILE), before, true);
    }

    /** The end of an archive that has no files left. Only the totals of the pruned files are known. */
    static ArchiveTotals withoutFiles(Path folder) {
        ArchiveTotals end = readMarker(folder);
        end.cycle = RollFiles.NONE;
        end.count = 0;
        return end;
    }

    /**
     * Tries to rule out a pruning from the file names alone, so that most archives needn't be opened. That works if
     * there is at most one file. It also works if there is no size limit, and the oldest file's day or hour begins no
     * earlier than {@code olderThan}.
     *
     * @return a lower bound for {@link #next()} if all files stay; null if the files must be read to decide
     */
    static @Nullable Position nextByName(ArchiveFolder folder, Position olderThan, long bytesMax) {
        int[] cycles = folder.cycles();
        if (cycles.length < 2) {
            return Position.MAX;
        }
        Position start = new Position(folder.files().startMs(cycles[0]), 0);
        return bytesMax == Long.MAX_VALUE && !start.isBefore(olderThan) ? start : null;
    }

    /**
     * Finds the files to remove.
     *
     * @param rule determines the age of a file's events
     * @param keptMs a file always stays if it has events within this many milliseconds before W; 0 for no such rule
     * @param through a file always stays if it has a later event
     * @param moves true if the files up to an event move to the tier, and don't expire
     */
    static Pruning find(
            ReaderLease lease,
            RollRule rule,
            RetentionRules limits,
            long keptMs,
            Position through,
            Predicate<Position> moves) {
        ArchiveTotals end = lease.view().end();
        long endMs = rule.newestTime(end.cycle, end.last).ms();
        Position keepFrom = keptMs == 0 ? Position.MAX : Position.before(endMs - keptMs);
        ArchiveTotals cut = null;
        Position next = Position.MAX;
        long left = lease.view().bytes();
        ArchiveTotals start = new ArchiveTotals();
        int first = 0;
        // Each turn asks if the archive may begin with `file`. The candidates for removal are then the files from
        // `first` to `file - 1`, which is usually a single file. `first` is the oldest file that stays so far, and
        // `start` has the totals before it. `left` is the size in bytes of all files from `first` on.
        for (int file = 0; file < lease.files(); file++) {
            ArchiveTotals before = totalsBefore(lease, file);
            // The archive can't begin with a file whose first waypoint is unreadable, because the marker needs those
            // totals. Nor can it begin right after the record of a loss, which this file's readers need. Such a file is
            // removed or kept together with the previous one.
            if (before == null || (file > 0 && endsWithLoss(lease, file - 1))) {
                continue;
            }
            if (file > 0) {
                Position newest = rule.newestTime(lease.cycle(file - 1), before.last);
                // `ends` is the number of bytes that the candidates hold, and `rest` is the archive's size without
                // them. The waypoints give `ends` as it was when the files were written. But a sweep may have shrunk a
                // long file since. So if the archive is too large, lease.end() measures a single candidate.
                long ends = first == file - 1 && left > limits.bytesMax()
                        ? lease.end(first, rule, start, before)
                        : before.earlierBytes - start.earlierBytes;
                long rest = left - DiskUse.ofFiles(ends, file - first);
                // Several files that go only together count as one long file.
                boolean isLong = first < file - 1 || rule.isLong(lease.cycle(file - 1), before.last);
                long longBytes = isLong ? ends - RollFileHeader.FIRST_EXCERPT_AT : 0;
                // The candidates stay, and with them all later files, if the limits don't require their removal. They
                // also stay if keptMs or `through` protects them.
                if (!limits.removes(new RetentionRules.Oldest(newest, longBytes, rest), left)
                        || !newest.isBefore(keepFrom)
                        || before.last.isAfter(through)) {
                    next = newest;
                    break;
                }
                cut = before;
                first = file;
                left = rest;
            }
            start = before;
        }
        if (cut != null) {
            cut.removal = Removal.of(moves.test(cut.last));
        }
        return new Pruning(
                cut,
                next,
                cut == null ? MissingFiles.NONE : MissingFiles.find(lease, rule, first, cut),
                lease.files() - first);
    }

    /**
     * The size of an archive, with as many of the oldest files as it takes to free {@code wantedBytes}. The call
     * blocks.
     */
    public static ArchiveSize size(StreamArchive archive, long wantedBytes) {
        List<ArchiveSize.Piece> oldest = wantedBytes <= 0 || archive.bytes() <= archive.newestFileBytes()
                ? List.of()
                : archive.read(List::of, lease -> oldest(lease, wantedBytes));
        return new ArchiveSize(archive.bytes(), oldest);
    }

    /**
     * Lists the oldest files that could be pruned, until they add up to {@code wantedBytes}. Files that can only be
     * pruned together form one item.
     */
    private static List<ArchiveSize.Piece> oldest(ReaderLease lease, long wantedBytes) {
        List<ArchiveSize.Piece> pieces = new ArrayList<>();
        ArchiveTotals start = null;
        int startFile = 0;
        long bytes = 0;
        for (int file = 0; file < lease.files() && bytes < wantedBytes; file++) {
            ArchiveTotals before = totalsBefore(lease, file);
            if (before == null || (file > 0 && endsWithLoss(lease, file - 1))) {
                continue;
            }
            if (start != null) {
                long pieceBytes = DiskUse.ofFiles(before.earlierBytes - start.earlierBytes, file - startFile);
                pieces.add(new ArchiveSize.Piece(before.last, pieceBytes));
                bytes += pieceBytes;
            }
            start = before;
            startFile = file;
        }
        return pieces;
    }

    /** The totals before a file, from its first waypoint; null if that can't be read. */
    private static @Nullable ArchiveTotals totalsBefore(ReaderLease lease, int file) {
        ExcerptReader reader = lease.reader();
        if (reader.read(lease.cycle(file), 0) != Found.EXCERPT
                || !reader.excerpt().isWaypoint()) {
            return null;
        }
        ArchiveTotals before = new ArchiveTotals();
        before.cycle = lease.cycle(file);
        before.read(reader.excerpt(), 0);
        return before;
    }

    /**
     * True if a record of lost events follows a file's last event. Readers of the next file need that record, so the
     * two files are pruned together.
     */
    private static boolean endsWithLoss(ReaderLease lease, int file) {
        ExcerptReader reader = lease.reader();
        for (long i = lease.count(file) - 1; i >= 0; i--) {
            if (reader.read(lease.cycle(file), i) != Found.EXCERPT
                    || reader.excerpt().hasEvents()) {
                return false;
            }
            if (reader.excerpt().isLost()) {
                return true;
            }
        }
        return false;
    }

    /** The last event that is pruned; {@link Position#ZERO} if all files stay. */
    Position through() {
        return cut == null ? Position.ZERO : cut.last;
    }

    /** Number of the events whose files are gone after this pruning; 0 if all files stay. */
    long eventsGone() {
        return missing.events();
    }

    /** Time of the last event in the oldest file that stays; {@link Position#MAX} if that is the newest file. */
    Position next() {
        return next;
    }

    /**
     * Removes the files. The caller must ensure that {@link ProducerScan} doesn't need them.
     *
     * @param publish receives the new {@link MissingFiles}, and the number of remaining files
     */
    void run(Path folder, OpenFiles files, Disk disk, ObjIntConsumer<MissingFiles> publish) throws IOException {
        if (cut != null) {
            writeMarker(folder, cut);
            publish.accept(missing, left);
            files.remove(cut.cycle);
            disk.forceDirectory(folder);
        }
    }
}
