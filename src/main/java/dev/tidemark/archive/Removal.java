package dev.tidemark.archive;

import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.store.Pruning;
import dev.tidemark.event.id.Position;
import java.nio.file.Path;

/** The fate of the events whose files were pruned, as the archive's marker records it. */
public enum Removal {
    /** A limit or an erasure has removed them. */
    EXPIRED,
    /** They have moved to the tier. Only the tier's own markers show which of them have expired since. */
    MOVED,
    /** The marker is from a release that didn't record this. Alone, it is no reason to delete anything. */
    UNKNOWN;

    public static Removal of(boolean isMoved) {
        return isMoved ? MOVED : EXPIRED;
    }

    /** The last pruned event of a folder whose marker is {@link #UNKNOWN}; otherwise {@link Position#ZERO}. Blocks. */
    public static Position unknownThrough(Path folder) {
        ArchiveTotals marker = Pruning.readMarker(folder);
        return marker.removal == UNKNOWN ? marker.last : Position.ZERO;
    }
}
