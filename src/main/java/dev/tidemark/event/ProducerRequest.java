package dev.tidemark.event;

/**
 * The data that identifies a request, so that its events are stored exactly once.
 *
 * @param producer producer and number of the request, or its idempotency key
 * @param body hash of its body
 * @param client sender as {@code address#connection}; empty if unknown
 */
public record ProducerRequest(Producer producer, BodyHash body, String client) {}
