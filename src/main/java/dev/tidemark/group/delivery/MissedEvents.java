package dev.tidemark.group.delivery;

import dev.tidemark.event.id.Gap;
import dev.tidemark.group.GroupStream;
import dev.tidemark.group.journal.KnownGap;
import java.util.List;

/** Counts the events in the gaps before a group's next event, so that its status has the number that a take will add. */
final class MissedEvents {
    private MissedEvents() {}

    /**
     * The events that the next take would count as missed; 0 if it meets no new gap.
     *
     * @param ordinal the ordinal at the position from which {@code next} was read; -1 if it isn't known
     * @param idleOrdinal see {@link GroupReporter.Ahead#idleOrdinal}
     */
    static long before(Pages.First next, long ordinal, long idleOrdinal, Group group, GroupStream source) {
        List<Gap> gaps = next.gapsMet().stream()
                .filter(gap -> !group.knownGaps.contains(KnownGap.of(gap)))
                .distinct()
                .toList();
        if (gaps.size() != 1 || gaps.get(0).events() > 0 || ordinal < 0) {
            return gaps.stream().mapToLong(gap -> Math.max(1, gap.events())).sum();
        }
        long atEnd = Math.max(idleOrdinal, ordinalAtEnd(gaps.get(0), source));
        boolean isInOrder = idleOrdinal >= 0 || source.lastOrdinal() >= 0;
        return Math.max(1, (next.id() == null ? atEnd : isInOrder ? next.ordinal() - 1 : 0) - ordinal);
    }

    /** The last ordinal in a gap at the stream's end; -1 if it isn't known, or if an event has come after the gap. */
    static long ordinalAtEnd(Gap gap, GroupStream source) {
        // In this order, an append between the two calls can't raise the result.
        long last = source.lastOrdinal();
        return source.newest().isAfter(gap.to()) ? -1 : last;
    }
}
