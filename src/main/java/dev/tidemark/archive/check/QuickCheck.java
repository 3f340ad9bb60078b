package dev.tidemark.archive.check;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveTroubles;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.queue.ArchiveFolder;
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
 * Takes a quick look at an archive's folder: the starts of the files tell which other files are missing. Nothing else is read. Blocking.
 */
public final class QuickCheck {
    private final ArchiveFolder folder;

    /**
     * State of a folder.
     *
     * @param changed another number after each change of the folder; that of a closed archive changes whenever it is used
     * @param files another number if there are other roll files, or if some of them had faults
     */
    public record Look(long changed, int files) {
        public static final Look NONE = new Look(Long.MIN_VALUE, 0);
    }

    public QuickCheck(ArchiveFolder folder) {
        this.folder = folder;
    }

    /**
     * Looks at the folder and notes what is wrong.
     *
     * @param before result of the last look: if the files are the same since, they aren't looked at
     * @param changedMs time of the folder's last change
     * @param views gives the archive, if it is open; otherwise only the files that a clean stop left are looked at
     */
    public Look look(
            Look before,
            long changedMs,
            Supplier<@Nullable ArchiveView> views,
            ArchiveTroubles troubles,
            StreamId stream) {
        ArchiveView view = views.get();
        long changed = changedMs * 31 + (view == null ? RollFiles.NONE : view.end().cycle);
        if (changed == before.changed) {
            return before;
        }
        ProvenEnd proven = provenBy(view);
        int[] cycles = folder.cycles();
        List<String> aside = folder.names().stream()
                .filter(name -> name.contains(RollFiles.SUFFIX + ArchiveFolder.DAMAGED))
                .sorted()
                .toList();
        troubles.putAside(stream, aside);
        int files = 31 * Arrays.hashCode(cycles) + proven.cycle();
        if (files == before.files) {
            return new Look(changed, files);
        }
        Map<String, String> wrong = run(cycles, proven);
        if (!wrong.isEmpty() && provenBy(views.get()).cycle() != proven.cycle()) {
            // The newest file is another by now, so a pruning may have removed the one that we miss.
            return Look.NONE;
        }
        troubles.looked(stream, wrong, file -> Files.exists(folder.path().resolve(file)));
        return new Look(changed, wrong.isEmpty() ? files : files + 1);
    }

    private ProvenEnd provenBy(@Nullable ArchiveView view) {
        return view == null ? ProvenEnd.ofMarker(folder.path()) : ProvenEnd.of(view);
    }

    /**
     * Descriptions of the faults, by file.
     *
     * @param cycles the roll files, rising
     * @param proven end of the part to judge: files above it are still being made, or are left to recovery
     */
    private Map<String, String> run(int[] cycles, ProvenEnd proven) {
        Map<String, String> wrong = new TreeMap<>();
        CheckedFiles files = new CheckedFiles(folder, Archive.EXCERPT_BYTES_CEILING);
        CheckedFiles.@Nullable Start before = null;
        int newest = RollFiles.NONE;
        for (int cycle : cycles) {
            if (cycle > proven.cycle()) {
                break;
            }
            newest = cycle;
            CheckedFiles.Start start = files.start(cycle);
            if (!start.isUsable()) {
                if (Files.exists(folder.file(cycle))) {
                    wrong.put(name(cycle), start.trouble());
                }
            } else if (start.content() != cycle) {
                wrong.put(name(cycle), "holds what belongs into " + name(start.content()));
            } else {
                missingBetween(before, start, wrong);
                before = start;
            }
        }
        if (newest < proven.cycle()) {
            String held = ": it held events up to " + folder.idText(proven.last());
            wrong.putIfAbsent(name(proven.cycle()), gone(proven.cycle()) + held);
        }
        return wrong;
    }

    private void missingBetween(
            CheckedFiles.@Nullable Start before, CheckedFiles.Start start, Map<String, String> wrong) {
        int expected = start.before().fileBefore;
        String upTo = "events up to " + folder.idText(start.before().last);
        boolean isGone = before == null ? start.before().events > 0 : isOther(expected, before);
        if (!isGone || expected < Pruning.noted(folder.path()).cycle) {
            return;
        }
        if (before != null) {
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

    private static boolean isOther(int expected, CheckedFiles.Start before) {
        return expected != RollFiles.NONE && expected != before.cycle();
    }

    private String name(int cycle) {
        return folder.files().fileName(cycle);
    }

    private String gone(int cycle) {
        boolean aside = Files.exists(folder.path().resolve(name(cycle) + ArchiveFolder.DAMAGED));
        return aside ? "couldn't be used and was put aside" : "is missing";
    }
}
