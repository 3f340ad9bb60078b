package dev.tidemark.archive.store;

import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.event.id.Position;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Remembers how far an archive reached before its newest files were lost. Immutable.
 *
 * <p>An archive begins with {@link #recorded}, without totals. If it finds its files shortened, {@link #and} keeps the
 * old end. The fold then archives the events again, or records them as lost. Once the archive has reached the old end,
 * {@link #repaired} drops the totals.
 *
 * @param totals the totals at that end; null if nothing was lost, or once the archive has reached that end again
 * @param ordinals the highest ordinal that was ever archived, by stripe; empty if nothing was ever lost
 * @param recordedThrough for an adopted stream, the end of a loss after its last event, from the stream's record. A
 *     tier or a backup copies an archive only up to its last event, so a restored archive lacks that loss
 */
record LostEnd(@Nullable ArchiveTotals totals, Map<Integer, Long> ordinals, Position recordedThrough) {
    static LostEnd recorded(Position recordedThrough) {
        return new LostEnd(null, Map.of(), recordedThrough);
    }

    /** Returns this state with a further loss. {@code known} is the archive's end before that loss. */
    LostEnd and(ArchiveTotals known) {
        Map<Integer, Long> highest = new TreeMap<>(ordinals);
        known.stripes().forEach((stripe, count) -> highest.merge(stripe, count.lastOrdinal(), Math::max));
        return new LostEnd(known, Map.copyOf(highest), recordedThrough);
    }

    /** Returns the state for an archive that has reached the lost end again. The lost ordinals stay in use. */
    LostEnd repaired() {
        return new LostEnd(null, ordinals, recordedThrough);
    }

    /** The end that was lost, or else the present one. */
    ArchiveTotals or(ArchiveTotals present) {
        return totals == null ? present : totals;
    }

    /** The newest event that was lost; {@link Position#ZERO} for none. */
    Position last() {
        return totals == null ? recordedThrough : Position.max(recordedThrough, totals.last);
    }
}
