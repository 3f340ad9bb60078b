package dev.tidemark.read;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.StreamId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of a tail read: a stream's newest events.
 *
 * @param events oldest first; the list isn't copied and must not change
 * @param complete true if these are certainly the newest n events that the client asked for, or all events of a shorter
 *     stream
 * @param behind number of entries in an adopted stream's Redis key that weren't read yet; 0 if there are none, or if
 *     the number is unknown
 * @param cursor the position after the newest of the events; the stream's end if there are none
 * @param seam a spread stream's seam, which lists the members whose events are left out; null for other streams
 */
public record TailAnswer(
        StreamId stream,
        List<Slice> events,
        boolean complete,
        long behind,
        Cursor cursor,
        @Nullable Seam seam) {
    /** A tail from memory up to this size is written at once, and never waits for a reservation of memory. */
    public static final int SMALL_BYTES_MAX = 256 << 10;

    public TailAnswer(StreamId stream, List<Slice> events, boolean complete, long behind, Cursor cursor) {
        this(stream, events, complete, behind, cursor, null);
    }

    /** Returns the same tail, marked as incomplete because there may be newer events. */
    public TailAnswer incomplete(long entriesBehind) {
        return new TailAnswer(stream, events, false, entriesBehind, cursor, seam);
    }
}
