package dev.tidemark.read;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.StreamId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The newest N events.
 *
 * @param events oldest first; the list isn't copied and must not change
 * @param complete true if these are exactly the newest min(n, available) events
 * @param behind number of entries that Redis has and that an adopted stream lacks as yet; 0 if there are none, or if nobody knows
 * @param cursor the place after the newest of them; the tail if there are none
 * @param seam that of a spread stream, with the members whose events are left out; null for other streams
 */
public record TailAnswer(
        StreamId stream,
        List<Slice> events,
        boolean complete,
        long behind,
        Cursor cursor,
        @Nullable Seam seam) {
    /** Largest tail from memory that is written at once, and so never waits for room. */
    public static final int SMALL_BYTES_MAX = 256 << 10;

    public TailAnswer(StreamId stream, List<Slice> events, boolean complete, long behind, Cursor cursor) {
        this(stream, events, complete, behind, cursor, null);
    }

    /** The same answer, marked as maybe not the newest events. */
    public TailAnswer incomplete(long entriesBehind) {
        return new TailAnswer(stream, events, false, entriesBehind, cursor, seam);
    }
}
