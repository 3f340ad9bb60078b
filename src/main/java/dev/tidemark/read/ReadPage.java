package dev.tidemark.read;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.Skipped;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import java.util.List;

/**
 * A page of a read. In a descending read, take the slices, and the events in each slice, from the end.
 *
 * @param events in rising order
 * @param gaps the missing parts within this page, in reading order
 * @param cursor the position to continue from, exclusive: pass it as {@code after}, or as {@code before} in a
 *     descending read
 * @param end true if the read ends here: at a bound, the tail or the limit, or because the next events are unreachable
 * @param bounded true if the read ended at a bound or the tail
 * @param complete false if some events can't be read for now, because their source is unreachable
 * @param skipped the events that a filter has left out since the last page
 */
public record ReadPage(
        List<Slice> events,
        List<Gap> gaps,
        Cursor cursor,
        boolean end,
        boolean bounded,
        boolean complete,
        Skipped skipped) {
    public ReadPage(List<Slice> events, List<Gap> gaps, Cursor cursor, boolean end, boolean bounded, boolean complete) {
        this(events, gaps, cursor, end, bounded, complete, Skipped.NONE);
    }

    /** The last page of a read whose next events can't be reached. */
    public static ReadPage unreachable(Cursor cursor) {
        return new ReadPage(List.of(), List.of(), cursor, /* end= */ true, /* bounded= */ false, /* complete= */ false);
    }

    public ReadPage {
        events = List.copyOf(events);
        gaps = List.copyOf(gaps);
    }

    /**
     * Returns this page with only the events in {@code kept}. The others count as skipped.
     *
     * @param incomparable number of skipped events in which a condition of the filter met a value of another type
     */
    public ReadPage keeping(List<Slice> kept, long incomparable) {
        return new ReadPage(
                kept, gaps, cursor, end, bounded, complete, skipped.plus(Skipped.between(events, kept, incomparable)));
    }

    /** Returns this page with {@code more} added to its skipped events. */
    public ReadPage skipping(Skipped more) {
        return more.events() == 0
                ? this
                : new ReadPage(events, gaps, cursor, end, bounded, complete, skipped.plus(more));
    }

    /** Bytes of JSON that were searched for this page, including the skipped events. */
    public long searchedBytes() {
        return Slice.jsonBytes(events) + skipped.bytes();
    }
}
