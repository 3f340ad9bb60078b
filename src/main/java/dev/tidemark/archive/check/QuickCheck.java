package dev.tidemark.archive.check;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveFaults;
import dev.tidemark.archive.format.DiskUse;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.archive.queue.DamageNotes;
import dev.tidemark.archive.store.ArchiveView;
import dev.tidemark.archive.store.Pruning;
import dev.tidemark.event.id.StreamId;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A cheap check of an archive's folder for missing and unusable roll files. The calls block.
 *
 * <p>The check reads only the <i>head</i> of each file: its header and first waypoint. That waypoint names the previous
 * file. For example, the folder has files for Monday and Wednesday. If Wednesday's waypoint names Monday, the stream
 * had no file for Tuesday. If it names Tuesday, that file is missing.
 *
 * <p>The check is repeated from time to time, and each run gets the {@link Result} of the previous one:
 *
 * <ul>
 *   <li>If the folder hasn't changed, nothing is read.
 *   <li>If only newer files were added, or the {@link HeadBudget} ran out last time, the run reads just the remaining
 *       heads.
 *   <li>If older files were added or removed, or the previous run has finished with faults, the run starts over.
 * </ul>
 *
 * <p>A <i>cycle</i> is the number of a file's day or hour. Only the files up to the {@link VerifiedEnd} are judged,
 * which is the end that the running server has published, or else that of the last clean stop.
 */
public final class QuickCheck {
    private final ArchiveFolder folder;
    private final HeadBudget budget;

    /**
     * The result of a check, from which the next one continues. Its size doesn't depend on the number of files, because
     * one is kept for each folder.
     *
     * @param changed a hash of the folder's state at the check: its time of modification, and the newest file of an
     *     open archive. While the hash stays the same, a finished check isn't repeated
     * @param through cycle of the newest file whose head was read, or {@link RollFiles#NONE}
     * @param files hash of the cycles up to there, which shows the next check if files were added or removed among them
     * @param usable cycle of the newest usable file among those, or {@link RollFiles#NONE}
     * @param hasFaults true if files are missing or unusable
     * @param isUnfinished true if the budget ran out before the last file
     * @param ends the bytes that the files up to {@code through} hold, each counted up to its last excerpt
     * @param bytes the folder's size on disk, as far as the heads that were read show it
     */
    public record Result(
            long changed,
            int through,
            int files,
            int usable,
            boolean hasFaults,
            boolean isUnfinished,
            long ends,
            long bytes) {
        public static final Result NONE =
                new Result(Long.MIN_VALUE, RollFiles.NONE, 0, RollFiles.NONE, false, false, 0, 0);

        /**
         * True if the next check may skip the files that this one has read. A finished check that found faults starts
         * over, because a file may have been repaired.
         */
        private boolean continuesWith(int[] cycles) {
            return (isUnfinished || !hasFaults) && files == hash(cycles, through);
        }
    }

    public QuickCheck(ArchiveFolder folder, HeadBudget budget) {
        this.folder = folder;
        this.budget = budget;
    }

    /**
     * Checks the folder, and reports faults to {@code faults}.
     *
     * @param before result of the last check
     * @param changedMs time of the folder's last change
     * @param views returns the archive's view, or null if it isn't open; then only the files up to the last clean stop
     *     are checked
     */
    public Result checkFolder(
            Result before,
            long changedMs,
            Supplier<@Nullable ArchiveView> views,
            ArchiveFaults faults,
            StreamId stream) {
        ArchiveView view = views.get();
        // A hash of the folder's time and of the newest file that readers see.
        long changed = changedMs * 31 + (view == null ? RollFiles.NONE : view.end().cycle);
        if (changed == before.changed && (!before.isUnfinished || budget.isEmpty())) {
            return before;
        }
        VerifiedEnd verified = verifiedBy(view);
        int[] cycles = folder.cycles();
        // Report the damaged files that were put aside under another name.
        List<String> aside = folder.names().stream()
                .filter(name -> name.contains(RollFiles.SUFFIX + ArchiveFolder.DAMAGED))
                .sorted()
                .toList();
        faults.putAside(stream, aside.stream().map(folder.path()::resolve).toList());
        Result from = before.continuesWith(cycles) ? before : Result.NONE;
        Map<String, String> wrong = new TreeMap<>();
        Result now = run(from, changed, cycles, verified, wrong);
        // A file seems to be missing, but the archive has begun a newer file during the check. A pruning may then have
        // removed the file that was the newest. Report nothing, and let the next check start over.
        if (!wrong.isEmpty() && verifiedBy(views.get()).cycle() != verified.cycle()) {
            return Result.NONE;
        }
        // Add the new faults, and drop the earlier ones that have ended. A fault can end only if this run has examined
        // its file, and the file exists. The predicate tests that.
        faults.quickChecked(
                stream,
                wrong,
                file -> isBetween(from, file, now) && Files.exists(folder.path().resolve(file)));
        return now;
    }

    private static int hash(int[] cycles, int through) {
        return Arrays.stream(cycles).filter(cycle -> cycle <= through).reduce(0, (hash, cycle) -> 31 * hash + cycle);
    }

    /** True if a file's cycle lies in the range of the run that began after {@code from}, and returned {@code to}. */
    private boolean isBetween(Result from, String file, Result to) {
        int cycle = folder.files().cycleOf(file);
        return cycle > from.through && (cycle <= to.through || !to.isUnfinished);
    }

    private VerifiedEnd verifiedBy(@Nullable ArchiveView view) {
        return view == null ? VerifiedEnd.ofMarker(folder.path()) : VerifiedEnd.of(view);
    }

    /**
     * Reads the heads after those of an earlier check, as far as the budget allows.
     *
     * @param cycles the roll files, ascending
     * @param verified end of the part to judge: later files are still being created, or are left to recovery
     * @param wrong receives descriptions of the faults, by file
     */
    private Result run(Result from, long changed, int[] cycles, VerifiedEnd verified, Map<String, String> wrong) {
        CheckedFiles files = new CheckedFiles(folder, Archive.EXCERPT_BYTES_CEILING);
        int[] unread = Arrays.stream(cycles)
                .filter(cycle -> cycle > from.through && cycle <= verified.cycle())
                .toArray();
        int usable = from.usable;
        int read = 0;
        long ends = from.ends;
        CheckedFiles.Start previous = null;
        while (read < unread.length && budget.take()) {
            int cycle = unread[read++];
            CheckedFiles.Start start = files.start(cycle);
            ends += start.bytes();
            if (!start.isUsable()) {
                if (Files.exists(folder.file(cycle))) {
                    wrong.put(name(cycle), start.trouble());
                }
            } else if (start.content() != cycle) {
                wrong.put(name(cycle), "holds what belongs into " + name(start.content()));
            } else {
                if (previous != null && PutBackFiles.isSkipped(folder, previous, start)) {
                    wrong.put(
                            name(cycle),
                            "continues the stream without " + name(usable) + ", which was put back too late");
                } else {
                    missingBetween(usable, start, wrong);
                }
                usable = cycle;
                previous = start;
            }
        }
        new DamageNotes(folder)
                .all()
                .forEach((file, what) ->
                        wrong.putIfAbsent(file, what + " (found earlier; `tidemark verify` checks again)"));
        int newest = cycles.length == 0 ? RollFiles.NONE : cycles[cycles.length - 1];
        // After a kill, the newest file may lie beyond the verified end. It isn't judged, but its size counts.
        long unjudged = newest > verified.cycle() && read == unread.length && budget.take()
                ? files.start(newest).bytes()
                : 0;
        // A missing file usually shows in the next file's waypoint. The file of the verified end has no judged file
        // after it, so look for that one directly.
        if (verified.cycle() != RollFiles.NONE && Arrays.binarySearch(cycles, verified.cycle()) < 0) {
            String held = ": it held events up to " + folder.idText(verified.last());
            wrong.putIfAbsent(name(verified.cycle()), gone(verified.cycle()) + held);
        }
        int through = read == 0 ? from.through : unread[read - 1];
        // The number of files whose sizes are known: those up to `through`, plus one if the unjudged file was measured.
        long counted = Arrays.stream(cycles).filter(cycle -> cycle <= through).count() + Long.signum(unjudged);
        boolean hasFaults = from.hasFaults || !wrong.isEmpty();
        return new Result(
                changed,
                through,
                hash(cycles, through),
                usable,
                hasFaults,
                read < unread.length,
                ends,
                DiskUse.ofFolder(ends + unjudged, (int) counted));
    }

    /**
     * Reports the files that are missing before a file, unless they were pruned.
     *
     * @param before cycle of the usable file before this one, or {@link RollFiles#NONE}
     */
    private void missingBetween(int before, CheckedFiles.Start start, Map<String, String> wrong) {
        int expected = start.before().fileBefore;
        String upTo = "events up to " + folder.idText(start.before().last);
        // Before the oldest file, something is gone if its waypoint counts events. Before any other, something is gone
        // if its waypoint names another predecessor than the file that we found.
        boolean isGone = before == RollFiles.NONE ? start.before().events > 0 : isOther(expected, before);
        if (!isGone || expected < Pruning.readMarker(folder.path()).cycle) {
            return;
        }
        if (before != RollFiles.NONE) {
            wrong.putIfAbsent(name(expected), gone(expected) + ": it held " + upTo);
        } else {
            String events = start.before().events + " " + upTo;
            if (expected == RollFiles.NONE) {
                wrong.put(name(start.cycle()), "is the oldest; " + events + " were in files that are gone");
            } else {
                wrong.putIfAbsent(name(expected), gone(expected) + ", and all before it: " + events);
            }
        }
    }

    private static boolean isOther(int expected, int before) {
        return expected != RollFiles.NONE && expected != before;
    }

    private String name(int cycle) {
        return folder.files().fileName(cycle);
    }

    private String gone(int cycle) {
        boolean aside = Files.exists(folder.path().resolve(name(cycle) + ArchiveFolder.DAMAGED));
        return aside ? "couldn't be used and was put aside" : "is missing";
    }
}
