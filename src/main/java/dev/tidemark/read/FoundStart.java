package dev.tidemark.read;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.stream.LiveStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The starting point of a subscription that a relay runs, on this node or another. The subscriber first gets
 * {@code gap}, then the events in {@code first}, and then the events after {@code cursor}.
 *
 * @param cursor the reader's position after the events in {@code first}
 * @param fromEarliest true to begin at the earliest event, wherever that is when the relay reads. The cursor is then
 *     the position up to which retention has removed events so far
 * @param gap a gap to report before all events; null if there is none
 * @param first events to deliver before those after the cursor; may be empty
 * @param seam the stream's status when this start was found, for the subscriber's first message
 */
public record FoundStart(
        LiveStream stream,
        Cursor cursor,
        boolean fromEarliest,
        @Nullable Gap gap,
        List<Slice> first,
        Seam seam) {}
