package dev.tidemark.event.filter;

import dev.tidemark.event.chunk.Slice;
import java.util.List;

/**
 * Events that a filter has looked at and left out.
 *
 * @param bytes about the size of their JSON
 */
public record Skipped(long events, long bytes) {
    public static final Skipped NONE = new Skipped(0, 0);

    /** The events of {@code all} that aren't among {@code kept}. */
    public static Skipped between(List<Slice> all, List<Slice> kept) {
        return new Skipped(Slice.count(all) - Slice.count(kept), Slice.jsonBytes(all) - Slice.jsonBytes(kept));
    }

    public Skipped plus(Skipped more) {
        return more.events == 0 ? this : new Skipped(events + more.events, bytes + more.bytes);
    }
}
