package dev.tidemark.archive.check;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.StreamCheck;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.EarlierDays;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.archive.queue.FrameRepair;
import dev.tidemark.archive.store.OpenFiles;
import dev.tidemark.archive.store.Pruning;
import dev.tidemark.archive.store.Recovery;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.CheckProgress;
import dev.tidemark.event.Finding;
import dev.tidemark.event.Finding.Kind;
import dev.tidemark.event.id.Position;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Checks the archive of one stream from its first file to its last. Each {@link #next} checks a bounded part, in memory
 * that doesn't grow with the archive. The check verifies each excerpt's CRC, that ids rise, and that every ordinal is
 * accounted for. Each file must continue the previous one, which reveals missing and swapped files, and those of other
 * streams. The check never changes the files, and doesn't use the queue library, which could write or repair. The calls block; one
 * thread at a time. Other threads may append meanwhile.
 *
 * <p>A <i>cycle</i> is the number of a roll file's day or hour. A file's <i>start</i> is its header and first waypoint.
 * It has two cycles: {@code cycle()} from the file's name, and {@code content()} from the waypoint. They differ if the
 * file was renamed. The check reads all starts first, and then the files themselves. {@link CheckRules} judges what it
 * reads.
 */
public final class ArchiveCheck implements StreamCheck {
    /** Excerpts that one call of {@link #next} examines. */
    private static final int STEP_EXCERPTS = 50_000;

    private static final long STEP_BYTES = 16 << 20;
    private static final int STEP_FILES = 64;

    private final ArchiveFolder folder;
    private final int excerptBytesMax;
    private final VerifiedEnd verified;
    private final CheckedFiles files;
    private final CheckRules rules;
    private final RepairedCopies repaired;
    private final @Nullable OpenFiles running;

    /** The names of the files in which the whole check has found damage. */
    private final Set<String> damaged = new TreeSet<>();

    /** The findings of the current call of {@link #next}. */
    private final List<Finding> found = new ArrayList<>();

    private boolean done;
    /** The files to check; null before they are listed. */
    private int @Nullable [] cycles;

    /** The starts of the files. Once all are read, only usable ones are left, in the order of what they hold. */
    private final List<CheckedFiles.Start> starts = new ArrayList<>();

    private boolean startsRead;

    /** The index in {@link #starts} of the file that is being checked. */
    private int file;

    private @Nullable RollFileScan scan;

    /** The total size of the files that are checked already. */
    private long bytesOfEarlier;

    private long bytesTotal;
    private int filesSeen;

    /**
     * @param verified end of the part that must be intact
     * @param running the files of a running server, to which damage is reported; null if no server has them
     */
    public ArchiveCheck(ArchiveFolder folder, int excerptBytesMax, VerifiedEnd verified, @Nullable OpenFiles running) {
        this.folder = folder;
        this.excerptBytesMax = excerptBytesMax;
        this.verified = verified;
        files = new CheckedFiles(folder, excerptBytesMax);
        repaired = new RepairedCopies(folder);
        this.running = running;
        rules = new CheckRules(folder, verified, found::add);
    }

    /**
     * A check of files that no server has open: those of a stopped server, or a copy.
     *
     * @param root {@code <data>/archive}
     */
    public static ArchiveCheck of(Path root, StreamRecord record) {
        ArchiveFolder folder = new ArchiveFolder(
                Archive.folderOf(root, record.id()),
                RollFiles.of(record.fixed().roll()),
                record.id().generation());
        return new ArchiveCheck(folder, Archive.EXCERPT_BYTES_CEILING, VerifiedEnd.ofMarker(folder.path()), null);
    }

    @Override
    public CheckProgress next() {
        found.clear();
        if (startsRead) {
            readOn();
        } else {
            readStarts(cycles == null ? list() : cycles);
        }
        report();
        return new CheckProgress(
                found, done, filesSeen, position(), bytesTotal, rules.eventsRead, rules.first, rules.last);
    }

    private void report() {
        for (Finding finding : found) {
            if (finding.isDamage() && !finding.file().isEmpty()) {
                damaged.add(finding.file());
                if (running != null && finding.kind() == Kind.DAMAGED) {
                    running.damagedInside(finding.file(), finding.what());
                } else if (running != null) {
                    running.damaged(finding.file(), finding.what());
                }
            }
        }
        if (done && running != null) {
            running.checked(damaged);
        }
    }

    private int[] list() {
        // A running server may just be creating a file after the verified part.
        int[] listed = Arrays.stream(folder.cycles())
                .filter(cycle -> !verified.excludes(cycle, 0))
                .toArray();
        found.addAll(files.others());
        rules.pruned(Pruning.readMarker(folder.path()));
        cycles = listed;
        return listed;
    }

    private void readStarts(int[] listed) {
        for (int i = 0; i < STEP_FILES && starts.size() < listed.length; i++) {
            int at = starts.size();
            int cycle = listed[at];
            // A file can be long only if the day after its first has no file.
            boolean mayBeLong =
                    folder.rule().allowsLongFiles() && (at == listed.length - 1 || listed[at + 1] > cycle + 1);
            if (mayBeLong && verified.by() != VerifiedEnd.By.SERVER) {
                repaired.tryRepair(cycle);
            }
            CheckedFiles.Start start = files.start(cycle, repaired.file(cycle));
            starts.add(start);
            bytesTotal += start.bytes();
        }
        if (starts.size() == listed.length) {
            judgeStarts();
            // Check the files in the order of their content, so that a renamed file is checked where it belongs. If two
            // files have the same content, the one with the right name comes first, and the other is the duplicate.
            starts.sort(Comparator.comparingInt(CheckedFiles.Start::content)
                    .thenComparing(start -> start.cycle() != start.content())
                    .thenComparingInt(CheckedFiles.Start::cycle));
            startsRead = true;
        }
    }

    /** True if a file was pruned since the check began. */
    private boolean isPruned(CheckedFiles.Start start) {
        if (Files.exists(folder.file(start.cycle()))) {
            return false;
        }
        ArchiveTotals pruned = Pruning.readMarker(folder.path());
        rules.pruned(pruned);
        return start.cycle() < pruned.cycle;
    }

    /** Reports the files that are unusable or have the wrong name, and drops the unusable ones from {@link #starts}. */
    private void judgeStarts() {
        starts.removeIf(start -> !start.isUsable() && isPruned(start));
        Set<Integer> there = new HashSet<>();
        int newest = starts.isEmpty()
                ? RollFiles.NONE
                : starts.get(starts.size() - 1).cycle();
        for (CheckedFiles.Start start : starts) {
            if (start.isUsable()) {
                there.add(start.content());
            } else {
                rules.unusable(start, start.cycle() == newest);
            }
            if (start.content() != start.cycle()) {
                String what = "holds what belongs into " + folder.files().fileName(start.content())
                        + ": it was exchanged or renamed";
                String name = folder.files().fileName(start.cycle());
                found.add(new Finding(Kind.SWAPPED, name, Finding.NONE, Position.ZERO, what));
            }
        }
        starts.removeIf(start -> !start.isUsable());
        rules.files(there, there.stream().mapToInt(Integer::intValue).max().orElse(RollFiles.NONE));
    }

    private void readOn() {
        long began = position();
        for (int i = 0; !done && i < STEP_EXCERPTS && position() - began < STEP_BYTES; i++) {
            if (file < starts.size()) {
                step(starts.get(file));
            } else {
                rules.end();
                done = true;
            }
        }
    }

    /** Number of bytes that were checked so far. */
    private long position() {
        RollFileScan open = scan;
        return bytesOfEarlier + (open == null ? 0 : open.at);
    }

    /** Number of the first excerpt of a file that may not have been fsynced. */
    private long firstUnforced(CheckedFiles.Start start) throws IOException {
        try (RollFileScan end = new RollFileScan(repaired.file(start.cycle()), excerptBytesMax)) {
            return end.beforeLastKnown(Recovery.UNFORCED_MAX);
        }
    }

    /** Number of the first excerpt of a long file's newest day; 0 in any other file. The earlier days were fsynced. */
    private long newestDay(CheckedFiles.Start start) throws IOException {
        EarlierDays days = new EarlierDays(folder.rule(), start.cycle());
        if (folder.rule().allowsLongFiles() && start.bytes() <= FrameRepair.FILE_BYTES_MAX) {
            try (RollFileScan all = new RollFileScan(repaired.file(start.cycle()), excerptBytesMax)) {
                for (var found = all.read(); found != RollFileScan.Found.END; found = all.read()) {
                    if (found == RollFileScan.Found.EXCERPT) {
                        days.take(all.excerpt, all.number);
                    }
                }
            }
        }
        return days.forced();
    }

    /** Checks one excerpt of a file, or its beginning or end. */
    private void step(CheckedFiles.Start start) {
        try {
            RollFileScan open = scan;
            if (open == null) {
                filesSeen++;
                scan = new RollFileScan(repaired.file(start.cycle()), excerptBytesMax);
                // A file's index lists every n-th excerpt, and n is its spacing: 256 in a file for single events, and
                // 16 in one for blocks. The rules need to know which kind this is, because a damaged block can explain
                // any number of missing events.
                rules.begin(
                        start,
                        scan.header.spacing() != RollFileHeader.SPACING,
                        () -> firstUnforced(start),
                        () -> newestDay(start));
            } else if (verified.excludes(start.content(), open.next)) {
                // The rest of the file lies after the end that the running server has published, and isn't checked.
                rules.endOfFile(open, false);
                closeFile(start);
            } else {
                switch (open.read()) {
                    case EXCERPT -> rules.excerpt(open);
                    case DAMAGED -> rules.damaged(open);
                    case END -> {
                        if (repaired.has(start.cycle())) {
                            rules.repairable(open, files.start(start.cycle()).headerGood());
                        }
                        rules.endOfFile(open, true);
                        closeFile(start);
                    }
                }
            }
        } catch (IOException e) {
            if (!isPruned(start)) {
                rules.unreadable(String.valueOf(Disk.failed("can't be read", e).getMessage()));
            }
            closeFile(start);
        }
    }

    private void closeFile(CheckedFiles.Start start) {
        closeScan();
        bytesOfEarlier += start.bytes();
        file++;
    }

    @Override
    public void close() {
        try {
            closeScan();
        } finally {
            repaired.remove();
        }
    }

    private void closeScan() {
        RollFileScan open = scan;
        scan = null;
        if (open != null) {
            try {
                open.close();
            } catch (IOException e) {
                throw Disk.failed("a file of " + folder + " can't be closed", e);
            }
        }
    }
}
