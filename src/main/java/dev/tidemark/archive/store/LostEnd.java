package dev.tidemark.archive.store;

import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.event.id.Position;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The end that an archive had proven before files were taken away. Immutable.
 *
 * @param totals the end as it was; null if nothing was lost, or once everything is folded again
 * @param ordinals the highest ordinals that were proven, by stripe; empty if nothing was ever lost
 * @param noted the end of a loss that the stream's record names, and that a restored archive lacks
 */
record LostEnd(@Nullable ArchiveTotals totals, Map<Integer, Long> ordinals, Position noted) {
    static LostEnd recorded(Position noted) {
        return new LostEnd(null, Map.of(), noted);
    }

    /** The same after another loss. */
    LostEnd and(ArchiveTotals known) {
        Map<Integer, Long> highest = new TreeMap<>(ordinals);
        known.stripes().forEach((stripe, count) -> highest.merge(stripe, count.lastOrdinal(), Math::max));
        return new LostEnd(known, Map.copyOf(highest), noted);
    }

    /** The same once the archive has passed the end again. Its ordinals stay taken. */
    LostEnd mended() {
        return new LostEnd(null, ordinals, noted);
    }

    /** The end that was lost, or else the present one. */
    ArchiveTotals or(ArchiveTotals present) {
        return totals == null ? present : totals;
    }

    /** The newest event that was lost; {@link Position#ZERO} for none. */
    Position last() {
        return totals == null ? noted : Position.max(noted, totals.last);
    }
}
