package dev.tidemark.event;

import dev.tidemark.event.id.Problem;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The data that identifies a request, so that its events are stored exactly once.
 *
 * @param producer producer and number of the request, or its idempotency key
 * @param body hash of its body, or of its event if it has a key and one event
 * @param sentBody hash of the body as it was sent, which a stored request may have instead; null if {@code body} is that
 * @param client sender as {@code address#connection}; empty if unknown
 * @param refusalIfNew set if the request may only repeat one that is stored; else null
 * @param owned the producer that this request would have had while its sender could only append; null if it has that one, or no sender
 */
public record ProducerRequest(
        Producer producer,
        BodyHash body,
        @Nullable BodyHash sentBody,
        String client,
        @Nullable Problem refusalIfNew,
        @Nullable Producer owned) {
    public ProducerRequest(Producer producer, BodyHash body, String client) {
        this(producer, body, null, client, null, null);
    }

    public ProducerRequest onlyAsRepeat(Problem refusal) {
        return new ProducerRequest(producer, body, sentBody, client, refusal, owned);
    }

    /** The same request, compared by its only event. So a retry may have another format, or be a line of a batch. */
    public ProducerRequest ofEvent(BodyHash event) {
        return new ProducerRequest(producer, event, body, client, refusalIfNew, owned);
    }

    /** The same request under its {@link #owned} producer. */
    public ProducerRequest asOwned() {
        return new ProducerRequest(Objects.requireNonNull(owned), body, sentBody, client, refusalIfNew, null);
    }
}
