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
 * @param count number of events, without the skipped ones
 * @param cursor position after all of them
 * @param duplicate true if this is the response to an earlier request
 * @param ack location of the events now: {@code live} or {@code archived}
 * @param complete false if {@code ack=archived} was asked for and didn't happen in time
 * @param hint warns the sender that the events were stored in a form that was probably not meant; else null
 * @param finished true if the last of the events is the stream's finish
 * @param skipped the rising indexes of the events whose keys were known; null if no event has a key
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
        boolean finished,
        @Nullable List<Integer> skipped) {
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
                finished,
                skipped);
    }

    /** The id of the first event that was stored now; if none was, of the first event. */
    public EventId first() {
        int index = 0;
        while (skipped != null && !duplicate && index < skipped.size() && skipped.get(index) == index) {
            index++;
        }
        return ids.get(index);
    }

    /** Like {@link #first}, for the last event. */
    public EventId last() {
        int index = ids.size() - 1;
        for (int i = skipped == null ? -1 : skipped.size() - 1;
                skipped != null && !duplicate && i >= 0 && skipped.get(i) == index;
                i--) {
            index--;
        }
        return ids.get(index);
    }
}
