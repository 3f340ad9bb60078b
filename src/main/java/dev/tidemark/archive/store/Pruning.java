package dev.tidemark.archive.store;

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
import dev.tidemark.event.id.Position;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The removal of an archive's oldest roll files, because a limit of the stream wants them gone. The newest file always stays. The others
 * are complete: the file behind them says what was archived up to there. The steps have this order:
 *
 * <pre>
 *   1 note    the file {@code pruned} gets the totals of everything before the oldest file that stays; forced
 *   2 publish readers are told that the events up to there have expired
 *   3 delete  the files, oldest first; then force the directory
 * </pre>
 *
 * So a missing file was pruned if the note covers it. Any other was lost. If the process is killed before step 3 is complete, the files that
 * are left are part of the archive again until the next look removes them.
 */
public final class Pruning {
    private static final String FILE = "pruned";

    /** Totals before the oldest file that stays; null if all files stay. */
    private final @Nullable ArchiveTotals cut;

    private final Position next;
    private final MissingFiles missing;

    /** Number of the files that stay. */
    private final int left;

    private Pruning(@Nullable ArchiveTotals cut, Position next, MissingFiles missing, int left) {
        this.left = left;
        this.cut = cut;
        this.next = next;
        this.missing = missing;
    }

    /** The totals before the oldest file that was to stay when files were pruned last. Empty if that never happened. */
    public static ArchiveTotals noted(Path folder) {
        ArchiveTotals noted = CleanClose.totals(folder.resolve(FILE));
        return noted == null ? new ArchiveTotals() : noted;
    }

    /** Notes, before an archive gets its first file, that everything up to these totals is pruned. */
    public static void note(Path folder, ArchiveTotals before) throws IOException {
        CleanClose.write(folder.resolve(FILE), before, true);
    }

    /** The end of an archive that has no files any more: nothing but the pruned ones is known. */
    static ArchiveTotals withoutFiles(Path folder) {
        ArchiveTotals end = noted(folder);
        end.cycle = RollFiles.NONE;
        end.count = 0;
        return end;
    }

    /**
     * Looks at the names of the files, so that most archives needn't be opened. If the names tell that all files stay, returns the earliest
     * event that the oldest file can have, or {@link Position#MAX} if there is only one file. Else null.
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
     * @param rule tells how old a file's events are
     * @param olderThan a file goes if all its events are older than this
     * @param bytesMax files go until no more bytes than this are left. A file that was long before the limit came may hold most of
     *     the history, so it goes only if the others have nine tenths of the limit
     * @param keptMs a file with events of the last so many milliseconds before W stays in any case; 0 for none
     * @param through a file with a later event stays in any case
     */
    static Pruning find(
            ReaderLease lease, RollRule rule, Position olderThan, long bytesMax, long keptMs, Position through) {
        ArchiveTotals end = lease.view().end();
        long endMs = rule.newestTime(end.cycle, end.last).ms();
        Position keepFrom = keptMs == 0 ? Position.MAX : Position.before(endMs - keptMs);
        ArchiveTotals cut = null;
        Position next = Position.MAX;
        long left = lease.view().bytes();
        // The totals before the oldest file that may stay.
        ArchiveTotals start = new ArchiveTotals();
        int first = 0;
        for (int file = 0; file < lease.files(); file++) {
            ArchiveTotals before = head(lease, file);
            if (before == null || (file > 0 && endsWithLoss(lease, file - 1))) {
                continue;
            }
            if (file > 0) {
                Position newest = rule.newestTime(lease.cycle(file - 1), before.last);
                long ends = first == file - 1 && left > bytesMax
                        ? lease.end(first, rule, start, before)
                        : before.earlierBytes - start.earlierBytes;
                long rest = left - DiskUse.ofFiles(ends, file - first);
                boolean isEarly = rule.isLong(lease.cycle(file - 1), before.last)
                        && ends - RollFileHeader.FIRST_EXCERPT_AT > bytesMax / 10
                        && rest < bytesMax / 10 * 9;
                boolean tooLarge = left > bytesMax && !isEarly;
                if (!(tooLarge || newest.isBefore(olderThan))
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
        return new Pruning(
                cut,
                next,
                cut == null ? MissingFiles.NONE : MissingFiles.find(lease, rule, first, cut),
                lease.files() - first);
    }

    /** The size of an archive, with as many of the oldest files as it takes to free {@code wantedBytes}. Blocks. */
    public static ArchiveSize size(StreamArchive archive, long wantedBytes) {
        List<ArchiveSize.Piece> oldest = wantedBytes <= 0 || archive.bytes() <= archive.newestFileBytes()
                ? List.of()
                : archive.read(List::of, lease -> oldest(lease, wantedBytes));
        return new ArchiveSize(archive.bytes(), oldest);
    }

    /** The oldest files that can go, until they have {@code wantedBytes} together. Files that only go together are one piece. */
    private static List<ArchiveSize.Piece> oldest(ReaderLease lease, long wantedBytes) {
        List<ArchiveSize.Piece> pieces = new ArrayList<>();
        ArchiveTotals start = null;
        int startFile = 0;
        long bytes = 0;
        for (int file = 0; file < lease.files() && bytes < wantedBytes; file++) {
            ArchiveTotals before = head(lease, file);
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

    /** The totals before a file, as its first waypoint tells them; null if that can't be read. */
    private static @Nullable ArchiveTotals head(ReaderLease lease, int file) {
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

    /** True if events were lost behind the last one of a file. The record of that is for readers of the next file, so both stay or go. */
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

    /** The last event that goes; {@link Position#ZERO} if all files stay. */
    Position through() {
        return cut == null ? Position.ZERO : cut.last;
    }

    /** Time of the last event in the oldest file that stays; {@link Position#MAX} if that is the newest file. */
    Position next() {
        return next;
    }

    /**
     * Removes the files, which must not be needed by {@link ProducerScan}.
     *
     * @param publish gets what is missing then, and the number of files that stay
     */
    void run(Path folder, OpenFiles files, Disk disk, ObjIntConsumer<MissingFiles> publish) throws IOException {
        if (cut != null) {
            note(folder, cut);
            publish.accept(missing, left);
            files.remove(cut.cycle);
            disk.forceDirectory(folder);
        }
    }
}
