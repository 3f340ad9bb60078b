package dev.tidemark.archive.check;

import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.store.ArchiveView;
import dev.tidemark.archive.store.CleanClose;
import dev.tidemark.archive.store.FoldMarker;
import dev.tidemark.archive.store.Pruning;
import dev.tidemark.event.id.Position;
import java.nio.file.Path;

/**
 * The end of the part of an archive that is known to have been intact and fsynced. A fault in that part is damage. A
 * fault after it may just be an unfinished write.
 *
 * @param by source of this knowledge
 * @param cycle file of the last excerpt that is verified, or {@link RollFiles#NONE}
 * @param count excerpts of that file that are verified
 * @param last the last event that is verified
 */
public record VerifiedEnd(By by, int cycle, long count, Position last) {
    /** Sources from which the end is known. */
    enum By {
        /** No source: the archive was never closed cleanly, or the marker is gone. */
        NOBODY,
        /** The marker of a clean stop. */
        CLEAN_STOP,
        /** The marker of a fold, which a killed server has left. */
        FOLD,
        /** The running server. Nothing after its published end is checked. */
        SERVER
    }

    public static VerifiedEnd of(ArchiveView view) {
        return of(view.end());
    }

    /** An end that the running server knows. */
    public static VerifiedEnd of(ArchiveTotals end) {
        return new VerifiedEnd(By.SERVER, end.cycle, end.count, end.last);
    }

    /** The end according to the newer marker, that of a clean stop or that of a fold. */
    public static VerifiedEnd ofMarker(Path folder) {
        ArchiveTotals stop = CleanClose.read(folder);
        ArchiveTotals fold = FoldMarker.read(folder);
        boolean isOfFold = fold != null && (stop == null || fold.last.isAfter(stop.last));
        ArchiveTotals marker = isOfFold ? fold : stop;
        // Retention may have removed the file of an old marker.
        return marker == null || marker.cycle < Pruning.readMarker(folder).cycle
                ? new VerifiedEnd(By.NOBODY, RollFiles.NONE, 0, Position.ZERO)
                : new VerifiedEnd(isOfFold ? By.FOLD : By.CLEAN_STOP, marker.cycle, marker.count, marker.last);
    }

    /** True if an excerpt of a file lies after the part that is checked. */
    boolean excludes(int file, long excerpt) {
        return by == By.SERVER && (file > cycle || (file == cycle && excerpt >= count));
    }
}
