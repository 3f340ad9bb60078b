package dev.tidemark.read;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.stream.LiveStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The starting point of a subscription that a relay runs, on this node or another.
 *
 * @param cursor the reader's position after the events in {@code first}
 * @param fromEarliest true to begin at the earliest event, wherever that is when the relay reads
 * @param gap a gap to report before all events; null if there is none
 * @param first events to deliver before those after the cursor
 */
public record FoundStart(
        LiveStream stream,
        Cursor cursor,
        boolean fromEarliest,
        @Nullable Gap gap,
        List<Slice> first,
        Seam seam) {}
