package dev.tidemark.archive.store;

import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.RollFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code folded}, with an open archive's totals after the first fold of its newest day or file. After a kill,
 * it shows a check how much the files must at least have. It has the form of the {@link CleanClose} marker, which
 * replaces it at a stop. Recovery doesn't use it, because reading on from there could take long. The calls block.
 */
public final class FoldMarker {
    private static final Logger LOG = LoggerFactory.getLogger(FoldMarker.class);
    private static final String FILE = "folded";

    private int cycle = RollFiles.NONE;
    private long day;

    /** Reads the marker; null if there is none that can be trusted. */
    public static @Nullable ArchiveTotals read(Path folder) {
        return CleanClose.totals(folder.resolve(FILE));
    }

    /**
     * Writes the marker if a published end lies in another day or file than the last marker.
     *
     * @param idsTellTime false if the ids have no days
     */
    void published(Path folder, ArchiveTotals end, boolean idsTellTime) {
        long endDay = idsTellTime ? TimeUnit.MILLISECONDS.toDays(end.last.ms()) : 0;
        if (end.cycle != cycle || endDay != day) {
            try {
                CleanClose.write(folder.resolve(FILE), end, false);
                cycle = end.cycle;
                day = endDay;
            } catch (IOException e) {
                LOG.debug("no marker of the fold in {}", folder, e);
            }
        }
    }

    /** Makes the next fold write the marker, because the excerpts may have got other numbers. */
    void outdate() {
        cycle = RollFiles.NONE;
    }

    void remove(Path folder) {
        outdate();
        try {
            Files.deleteIfExists(folder.resolve(FILE));
        } catch (IOException e) {
            LOG.debug("the marker of the fold stays in {}", folder, e);
        }
    }
}
