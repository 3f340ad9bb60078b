package dev.tidemark.client;

import java.util.List;

/**
 * A {@link Subscriber} that receives all events that have already arrived in one call, so that it can commit them together. It never
 * waits for a batch to fill.
 */
@FunctionalInterface
public interface BatchSubscriber extends Subscriber {
    /**
     * Receives 1 to 1,000 events, in their order. No gap lies between them. When this method returns, the subscription's cursor moves past
     * the last one. If it throws, the cursor stays before the first one.
     */
    void events(List<Event> events) throws Exception;

    @Override
    default void event(Event event) throws Exception {
        events(List.of(event));
    }
}
