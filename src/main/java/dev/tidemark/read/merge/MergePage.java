package dev.tidemark.read.merge;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import java.util.List;

/**
 * A page of a {@link PagedRead}. The caller reads on while {@code end} is {@link End#MORE}.
 *
 * <p>A page that ends as {@link End#UNREACHABLE} is incomplete. In a falling read, other pages can be incomplete too:
 * the read goes on with older events although newer ones couldn't be read.
 *
 * @param events in rising order
 * @param gaps in reading order, so the newest first in a falling read
 * @param end says if more pages follow
 * @param complete false if some events can't be read for now
 */
public record MergePage(List<Slice> events, List<Gap> gaps, End end, boolean complete) {
    /** Says if more pages follow, or why not. */
    public enum End {
        /** More pages follow. */
        MORE,
        /** The read has reached the end of its range, or of the stream. */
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
