package dev.tidemark.ingest;

import dev.tidemark.event.NewEvent;
import dev.tidemark.event.ProducerRequest;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The events for one stream out of a request for many: an ordinary append. The sender has checked the rights and the limits, and counts the
 * memory.
 *
 * @param member see {@link AppendRequest#member}
 * @param events at least one
 * @param once makes the part exactly-once; null without a producer
 * @param connection see {@link AppendRequest#connection}
 * @param lifetimes for the stream, if the part creates it
 * @param onlyAppends true if the part must not create the stream; see {@link Sender#onlyAppends}
 * @param archived see {@link AppendRequest#archived}
 */
public record Part(
        StreamName stream,
        int member,
        List<NewEvent> events,
        @Nullable ProducerRequest once,
        String connection,
        Map<Setting, Object> lifetimes,
        boolean onlyAppends,
        boolean archived) {

    /** True if some events have keys of their own. */
    public boolean hasEventKeys() {
        return once != null && once.producer().isEventKeys();
    }

    /** The same part for the member of a spread stream that takes the events of this producer, or else of this connection. */
    public Part forMemberAmong(int members) {
        return forMember(StreamWriter.stripeOf(once == null ? null : once.producer(), connection, members), events);
    }

    Part forMember(int chosen, List<NewEvent> its) {
        return new Part(stream, chosen, its, once, connection, lifetimes, onlyAppends, archived);
    }
}
