package dev.tidemark.event;

import dev.tidemark.event.id.Problem;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The data that identifies a request, so that its events are stored exactly once.
 *
 * @param producer producer and number of the request, or its idempotency key
 * @param body hash of its body
 * @param client sender as {@code address#connection}; empty if unknown
 * @param refusalIfNew set if the request may only repeat one that is stored; else null
 * @param owned the producer that this request would have had while its sender could only append; null if it has that one, or no sender
 */
public record ProducerRequest(
        Producer producer,
        BodyHash body,
        String client,
        @Nullable Problem refusalIfNew,
        @Nullable Producer owned) {
    public ProducerRequest(Producer producer, BodyHash body, String client) {
        this(producer, body, client, null, null);
    }

    public ProducerRequest onlyAsRepeat(Problem refusal) {
        return new ProducerRequest(producer, body, client, refusal, owned);
    }

    /** The same request under its {@link #owned} producer. */
    public ProducerRequest asOwned() {
        return new ProducerRequest(Objects.requireNonNull(owned), body, client, refusalIfNew, null);
    }
}
