package dev.tidemark.read.merge;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The events and gaps of a page after erasures were applied. This is the last step of every range, tail and
 * subscription.
 *
 * <p>The stream's record lists erasures in two forms: a horizon, up to which everything is erased, and single events
 * above it. A new horizon removes the single events below it from the list. So this class takes both from one version
 * of the record. Suppose that event 50 is erased, and the horizon then moves from 10 to 60. The old horizon with the
 * new list would show the payload of event 50.
 */
public record VisibleEvents(List<Slice> events, List<Gap> gaps) {
    private static final Comparator<Gap> RISING = Comparator.comparing(Gap::from);

    /**
     * Replaces the events up to the horizon with a gap, and single erased events with blanks. Keeps the lists if
     * nothing is erased.
     *
     * @param events in rising order, unless they are provisional
     * @param gaps in reading order
     */
    public static VisibleEvents of(StreamSource source, List<Slice> events, List<Gap> gaps, boolean descending) {
        Erasure erasure = source.stream().erasure();
        if (erasure.isEmpty() || events.isEmpty()) {
            return new VisibleEvents(events, gaps);
        }
        if (events.get(0).chunk().provisional(events.get(0).from())) {
            // Provisional events aren't in id order, so no gap can describe the erased ones. All of those become
            // blanks.
            return new VisibleEvents(erasure.forReader(events), gaps);
        }
        List<Slice> kept = Slice.after(events, erasure.through());
        List<Slice> shown = erasure.singles().isEmpty() && erasure.copies().isEmpty() ? kept : erasure.forReader(kept);
        if (events.get(0).first().isAfter(erasure.through())) {
            return new VisibleEvents(shown, gaps);
        }
        // The page begins at or below the horizon, for example because the erasure came during its read. Replace these
        // events with one gap.
        List<Slice> old = Slice.through(events, erasure.through());
        Gap expired = new Gap(
                EventId.lastBelow(old.get(0).first()), old.get(old.size() - 1).last(), Gap.Reason.EXPIRED);
        return new VisibleEvents(
                shown,
                Stream.concat(gaps.stream(), Stream.of(expired))
                        .sorted(descending ? RISING.reversed() : RISING)
                        .toList());
    }

    /**
     * Applies erasures to events in the order of arrival. A gap can't describe a subset of these, so all erased ones
     * become blanks.
     */
    public static List<Slice> ofArrivals(StreamSource source, List<Slice> events) {
        return source.stream().erasure().forReader(events);
    }
}
