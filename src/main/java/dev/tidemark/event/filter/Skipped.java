package dev.tidemark.event.filter;

import dev.tidemark.event.chunk.Slice;
import java.util.List;

/**
 * Events that a filter has tested and left out.
 *
 * @param bytes about the size of their JSON
 * @param incomparable number of those in which a condition failed on a value of another type
 */
public record Skipped(long events, long bytes, long incomparable) {
    public static final Skipped NONE = new Skipped(0, 0, 0);

    /**
     * Divisor for skipped bytes when they count towards the size of a page that the archive reads upwards. They cost no memory, and a call to a worker costs as
     * much as testing hundreds of events.
     */
    public static final int DISCOUNT = 8;

    /** The events of {@code all} that aren't among {@code kept}. */
    public static Skipped between(List<Slice> all, List<Slice> kept, long incomparable) {
        return new Skipped(
                Slice.count(all) - Slice.count(kept), Slice.jsonBytes(all) - Slice.jsonBytes(kept), incomparable);
    }

    public Skipped plus(Skipped more) {
        return more.events == 0
                ? this
                : new Skipped(events + more.events, bytes + more.bytes, incomparable + more.incomparable);
    }
}
