package dev.tidemark.client;

import java.util.List;

/** A {@link Handler} that processes all events of a take in one call. {@link Consume#max} is then 100 by default. */
@FunctionalInterface
public interface BatchHandler extends Handler {
    /**
     * Processes some events, in their order. Returning acknowledges all. An exception fails each of them, as in {@link #handle}, so one bad
     * event can make dead letters of the others.
     */
    void handleAll(List<Event> events) throws Exception;

    @Override
    default void handle(Event event) throws Exception {
        handleAll(List.of(event));
    }

    /** Reports that {@link #handleAll} has thrown, before the events are released or rejected. By default, {@link #failed} gets the first one. */
    default void failedAll(List<Event> events, Exception why) throws Exception {
        failed(events.get(0), why);
    }
}
