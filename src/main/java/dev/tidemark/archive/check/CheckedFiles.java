package dev.tidemark.archive.check;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.event.Finding;
import dev.tidemark.event.id.Position;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists an archive's folder, and reads the <i>start</i> of each roll file: its header and first excerpts. Nothing is
 * written. The calls block.
 *
 * <p>A <i>cycle</i> is the number of a file's day or hour. A file is <i>put aside</i> by renaming it, so that it is
 * kept but not read.
 */
final class CheckedFiles {
    /** Number of excerpts in which the first event is searched for; producers' checkpoints may stand before it. */
    private static final int FIRST_EVENT_WITHIN = 512;

    /**
     * The facts from the start of a roll file.
     *
     * @param cycle cycle in its name
     * @param content cycle according to its first excerpts, which is where the file belongs; {@code cycle} if they
     *     don't say
     * @param before totals before the file, from its first waypoint; empty if that can't be read
     * @param bytes approximate size up to its last excerpt
     * @param headerGood true if its header shows no change
     * @param unreadable true if its content couldn't be read, so that nothing is known of it
     * @param trouble reason why the file can't be used; empty if it can
     */
    record Start(
            int cycle,
            int content,
            ArchiveTotals before,
            long bytes,
            boolean headerGood,
            boolean unreadable,
            String trouble) {
        boolean isUsable() {
            return trouble.isEmpty();
        }

        static Start unusable(int cycle, boolean unreadable, String trouble) {
            return new Start(cycle, cycle, new ArchiveTotals(), 0, false, unreadable, trouble);
        }
    }

    private final ArchiveFolder folder;
    private final int excerptBytesMax;

    CheckedFiles(ArchiveFolder folder, int excerptBytesMax) {
        this.folder = folder;
        this.excerptBytesMax = excerptBytesMax;
    }

    /** Notes on files that were put aside at an earlier start, or that only look like roll files. */
    List<Finding> others() {
        List<Finding> notes = new ArrayList<>();
        for (String name : folder.names()) {
            String note = note(name);
            if (note != null) {
                notes.add(new Finding(Finding.Kind.NOTE, name, Finding.NONE, Position.ZERO, note));
            }
        }
        notes.sort(Comparator.comparing(Finding::file));
        return notes;
    }

    private @Nullable String note(String name) {
        if (name.endsWith(RollFiles.SUFFIX)) {
            return folder.files().cycleOf(name) == RollFiles.NONE
                    ? "isn't a file of this archive; the next start puts it aside"
                    : null;
        }
        boolean aside = name.contains(RollFiles.SUFFIX + ArchiveFolder.DAMAGED)
                || name.contains(RollFiles.SUFFIX + ".empty")
                || name.contains(RollFiles.SUFFIX + ArchiveFolder.FOREIGN);
        return aside ? "was put aside at an earlier start and isn't read" : null;
    }

    /** Reads the start of the file with that cycle. */
    Start start(int cycle) {
        return start(cycle, folder.file(cycle));
    }

    /** Like {@link #start(int)}, for a file that may be a copy. */
    Start start(int cycle, Path file) {
        try {
            long size = Files.size(file);
            if (size == 0) {
                return Start.unusable(cycle, false, "is empty: 0 bytes");
            }
            RollFileHeader.Verdict header = RollFileHeader.check(file);
            if (header == RollFileHeader.Verdict.BAD) {
                // The header may have been written during the first check.
                header = RollFileHeader.check(file);
            }
            if (header == RollFileHeader.Verdict.BAD) {
                String what = "doesn't begin as a roll file does, or was not finished being made: ";
                return Start.unusable(cycle, false, what + size + " bytes that can't be served");
            }
            try (RollFileScan scan = new RollFileScan(file, excerptBytesMax)) {
                return start(cycle, scan, size, header == RollFileHeader.Verdict.GOOD);
            }
        } catch (NoSuchFileException e) {
            return Start.unusable(cycle, true, "went away while it was checked");
        } catch (IOException e) {
            String what = String.valueOf(Disk.failed("can't be read", e).getMessage());
            return Start.unusable(cycle, true, what);
        }
    }

    private Start start(int cycle, RollFileScan scan, long size, boolean headerGood) throws IOException {
        ArchiveTotals before = new ArchiveTotals();
        int content = cycle;
        boolean lacksStart = false;
        for (int i = 0; i < FIRST_EVENT_WITHIN; i++) {
            RollFileScan.Found found = scan.read();
            Excerpt excerpt = scan.excerpt;
            if (found == RollFileScan.Found.END) {
                break;
            } else if (found == RollFileScan.Found.DAMAGED) {
                lacksStart |= scan.number == 0;
            } else if (found == RollFileScan.Found.EXCERPT && excerpt.hasEvents()) {
                // Files of older formats don't store their cycle, so derive it from their events.
                content = folder.rule().idsTellTime() ? folder.files().cycleOf(excerpt.key()) : cycle;
                // If the start of a long file is damaged, the first readable event may be of a later day than the
                // file's name. That doesn't show that the file was renamed.
                boolean mayBeLong =
                        folder.rule().allowsLongFiles() && scan.header.spacing() == RollFileHeader.SPACING_OF_BLOCKS;
                content = lacksStart && mayBeLong ? Math.min(content, cycle) : content;
                break;
            } else if (found == RollFileScan.Found.EXCERPT && excerpt.isWaypoint() && scan.number == 0) {
                before.read(excerpt, 0);
                if (excerpt.generation() != 0 && excerpt.generation() != folder.generation()) {
                    return Start.unusable(cycle, false, "is another stream's, or of an earlier stream of that name");
                }
                if (excerpt.cycle() != RollFiles.NONE) {
                    content = excerpt.cycle();
                    break;
                }
            }
        }
        long last = scan.header.lastOffset();
        return new Start(cycle, content, before, last > 0 ? last : size, headerGood, false, "");
    }
}
