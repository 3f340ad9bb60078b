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
 * @param cursor the place to go on from, exclusive: use this as {@code after}, or as {@code before} in a descending read
 * @param end true if the read ends here: at a bound, the tail or the limit, or because the next part is away
 * @param bounded true if the read ended at a bound or the tail
 * @param complete false if something couldn't be given for now, because a part is away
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

    public ReadPage {
        events = List.copyOf(events);
        gaps = List.copyOf(gaps);
    }

    /** The same page with only some of its events. The others count as skipped. */
    public ReadPage keeping(List<Slice> kept, long incomparable) {
        return new ReadPage(
                kept, gaps, cursor, end, bounded, complete, skipped.plus(Skipped.between(events, kept, incomparable)));
    }

    /** The same page, with more events that were left out on the way. */
    public ReadPage skipping(Skipped more) {
        return more.events() == 0
                ? this
                : new ReadPage(events, gaps, cursor, end, bounded, complete, skipped.plus(more));
    }

    /** Bytes of JSON that were looked at for this page. */
    public long searchedBytes() {
        return Slice.jsonBytes(events) + skipped.bytes();
    }
}
