package dev.tidemark.archive.store;

import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.DiskUse;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.event.id.Position;

/**
 * The immutable state of an archive that readers see. Each publication replaces the view.
 *
 * @param watermark W, which never goes back
 * @param end totals up to the last excerpt in the files; below W after files were lost, until their events are folded
 *     again. Must not be modified
 * @param missing the events that were pruned or lost with whole files
 * @param files number of roll files up to that end
 */
public record ArchiveView(Position watermark, ArchiveTotals end, MissingFiles missing, int files) {
    static final ArchiveView EMPTY = new ArchiveView(Position.ZERO, new ArchiveTotals(), MissingFiles.NONE, 0);

    /** The next view, up to {@code nextEnd}. */
    ArchiveView next(ArchiveTotals nextEnd, MissingFiles nowMissing, int nowFiles) {
        return new ArchiveView(Position.max(watermark, nextEnd.last), nextEnd, nowMissing, nowFiles);
    }

    /** True if there is no file. */
    boolean isEmpty() {
        return end.cycle == RollFiles.NONE;
    }

    /** Id of the last event in the files. */
    Position readableThrough() {
        return end.last;
    }

    /** Number of events that the files still hold. */
    long events() {
        return Math.max(0, end.events - missing.events());
    }

    /** Bytes on disk. */
    long bytes() {
        return DiskUse.ofFolder(end.earlierBytes + end.end - missing.bytes(), files);
    }

    /** The bytes that stay when all older files are pruned. */
    long newestFileBytes() {
        return DiskUse.ofFolder(end.end, Math.min(1, files));
    }

    ArchiveCount count() {
        return new ArchiveCount(end.last, end.stripes(), missing.lostEvents());
    }
}
