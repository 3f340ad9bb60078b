package dev.tidemark.archive.shared;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.store.CleanClose;
import dev.tidemark.archive.store.Pruning;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/** Finds the roll files that a closed queue should have, and that were moved away or deleted. Blocking I/O. */
final class AbsentFiles {
    private AbsentFiles() {}

    /**
     * Returns the cycles of the missing files. A cycle is the number of a roll file's hour. The queue's index, a second
     * archive with the entries' headers, has a file for each file of the queue, and the marker of a clean stop names
     * the newest.
     */
    static NavigableSet<Integer> of(Path entries, Path index) throws IOException {
        NavigableSet<Integer> expected = cycles(index);
        for (Path folder : List.of(entries, index)) {
            Optional.ofNullable(CleanClose.read(folder)).ifPresent(end -> expected.add(end.cycle));
        }
        expected.removeAll(cycles(entries));
        // Files below the markers of pruning were removed on purpose. The 0 also drops the -1 that cycles() returns for
        // names other than those of roll files.
        return expected.tailSet(
                Math.max(0, Math.max(Pruning.readMarker(entries).cycle, Pruning.readMarker(index).cycle)), true);
    }

    /**
     * The cycles of a folder's roll files. A file that was put aside as damaged counts as present, because no operator
     * can bring it back.
     */
    private static NavigableSet<Integer> cycles(Path folder) throws IOException {
        NavigableSet<Integer> cycles = new TreeSet<>();
        for (Path file : Disk.entries(folder)) {
            cycles.add(RollFiles.HOURLY.cycleOf(
                    String.valueOf(file.getFileName()).replaceFirst("\\.(damaged|empty)(-\\d+)?$", "")));
        }
        return cycles;
    }
}
