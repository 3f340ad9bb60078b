package dev.tidemark.read;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.stream.LiveStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The start of a subscription that runs elsewhere.
 *
 * @param cursor the place after {@code first}
 * @param gap to announce before all events; null if there is none
 * @param first to give before the events behind the cursor
 */
public record FoundStart(
        LiveStream stream,
        Cursor cursor,
        boolean fromEarliest,
        @Nullable Gap gap,
        List<Slice> first,
        Seam seam) {}
