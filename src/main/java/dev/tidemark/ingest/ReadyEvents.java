package dev.tidemark.ingest;

import dev.tidemark.event.BodyHash;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.Producer;
import dev.tidemark.event.ProducerRequest;
import dev.tidemark.event.id.StreamName;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An append whose events need no parsing. The caller has checked the rights and the limits, and counts the memory.
 *
 * @param member see {@link AppendRequest#member}
 * @param events at least one
 * @param connection see {@link AppendRequest#connection}
 * @param creates false to fail with "not found" if there is no such stream
 * @param key an idempotency key; null for none. A repeat gets the first ids, whatever its events are
 */
public record ReadyEvents(
        StreamName stream,
        int member,
        List<NewEvent> events,
        String connection,
        boolean creates,
        @Nullable String key) {

    /** The same append for the member of a spread stream that takes the events of this key, or else of this connection. */
    public ReadyEvents forMemberAmong(int members) {
        return new ReadyEvents(
                stream,
                StreamWriter.stripeOf(key == null ? null : Producer.idempotencyKey(key), connection, members),
                events,
                connection,
                false,
                key);
    }

    @Nullable
    ProducerRequest once() {
        return key == null ? null : new ProducerRequest(Producer.idempotencyKey(key), BodyHash.of(), connection);
    }
}
