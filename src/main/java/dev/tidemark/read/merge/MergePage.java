package dev.tidemark.read.merge;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import java.util.List;

/**
 * A page of a {@link PagedRead}.
 *
 * @param events in rising order
 * @param gaps in reading order
 * @param end says if more pages follow
 * @param complete false if some events can't be read for now
 */
public record MergePage(List<Slice> events, List<Gap> gaps, End end, boolean complete) {
    /** Says if more pages follow, or why not. */
    public enum End {
        /** More pages follow. */
        MORE,
        /** The bound or the tail was reached. */
        REACHED,
        /** The source of the next events is unreachable for now. */
        UNREACHABLE
    }

    public int count() {
        return Slice.count(events);
    }

    /** Returns this page, marked as followed by more. New events may have come since the page was read. */
    public MergePage notTheLast() {
        return new MergePage(events, gaps, End.MORE, complete);
    }
}
