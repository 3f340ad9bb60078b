package dev.tidemark.ingest;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.StreamName;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of an append.
 *
 * @param ids in the order of the events as sent; only the first and the last for a duplicate whose ids are too
 *     scattered to be remembered
 * @param count number of events
 * @param cursor position after all of them
 * @param duplicate true if this is the response to an earlier request
 * @param ack location of the events now: {@code live} or {@code archived}
 * @param complete false if {@code ack=archived} was asked for and didn't happen in time
 * @param hint warns the sender that the events were stored in a form that was probably not meant; else null
 * @param finished true if the last of the events is the stream's finish
 */
public record AppendResult(
        StreamName stream,
        List<EventId> ids,
        int count,
        Cursor cursor,
        boolean duplicate,
        String ack,
        boolean complete,
        @Nullable String hint,
        boolean finished) {
    public AppendResult {
        ids = List.copyOf(ids);
    }

    /** A copy with {@code advice} in front of any existing hint. */
    AppendResult hinting(String advice) {
        return new AppendResult(
                stream,
                ids,
                count,
                cursor,
                duplicate,
                ack,
                complete,
                hint == null ? advice : advice + "; " + hint,
                finished);
    }
}
