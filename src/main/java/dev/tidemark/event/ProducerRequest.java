package dev.tidemark.event;

import dev.tidemark.event.id.Problem;
import org.jspecify.annotations.Nullable;

/**
 * The data that identifies a request, so that its events are stored exactly once.
 *
 * @param producer producer and number of the request, or its idempotency key
 * @param body hash of its body
 * @param client sender as {@code address#connection}; empty if unknown
 * @param refusalIfNew set if the request may only repeat one that is stored; else null
 */
public record ProducerRequest(
        Producer producer,
        BodyHash body,
        String client,
        @Nullable Problem refusalIfNew) {
    public ProducerRequest(Producer producer, BodyHash body, String client) {
        this(producer, body, client, null);
    }

    public ProducerRequest onlyAsRepeat(Problem refusal) {
        return new ProducerRequest(producer, body, client, refusal);
    }
}
