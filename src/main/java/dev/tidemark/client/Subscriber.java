package dev.tidemark.client;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Receives the events of a subscription, and reports about its connection. All methods are called on the subscription's own thread, one call after the other,
 * in the stream's order. A slow method slows down only its own subscription: little is fetched ahead, and the rest waits in the stream.
 *
 * <p>A method that throws ends the subscription: with the exception itself if that is a {@link TidemarkException}, otherwise with {@link
 * TidemarkException#SUBSCRIBER_FAILED}. The cursor is then before the event at which the method threw.
 */
@FunctionalInterface
public interface Subscriber {
    /** Receives one event. When this method returns, the subscription's cursor moves past the event, so that a reconnect doesn't deliver it again. */
    void event(Event event) throws Exception;

    /**
     * Reports that events are missing here. The same gap may be reported again if the connection ends before the next event. By default
     * this throws and so ends the subscription, because nobody should read past a gap without knowing.
     */
    default void gap(Gap gap) throws Exception {
        throw gap.refusedByDefault();
    }

    /**
     * Reports that the stream is finished, and that all its events were delivered. Called in place of {@link #event} for the finish, and also for a
     * subscription that begins after the finish. The subscription then ends without a failure.
     *
     * @param reason the writer's text, such as {@code done}; {@code idle} if the server has finished the stream
     */
    default void onFinish(String reason) throws Exception {}

    /** Reports once that the stream doesn't exist yet. Only with {@link Follow#waiting}. */
    default void waiting() throws Exception {}

    /**
     * Reports that all events stored so far were delivered. From here on, events are delivered as they are appended. Also called after each {@link
     * #fellBehind}, once the subscriber has caught up.
     */
    default void caughtUp(String cursor) throws Exception {}

    /** Reports that events are appended faster than this subscriber handles them. They now come from memory or the archive. */
    default void fellBehind(String cursor) throws Exception {}

    /** Reports that order is final up to this id. Only in streams whose events can be provisional. */
    default void sealed(String through) throws Exception {}

    /** Reports that a connection was made, the first one or a later one. */
    default void connected() throws Exception {}

    /**
     * Reports, before the first event, that {@link Follow#tail} with a filter may lack older matches. The subscription continues. By default this is logged.
     *
     * @param next as {@link Tail#next}
     */
    default void tailIncomplete(@Nullable String next) throws Exception {
        System.getLogger(Subscriber.class.getName())
                .log(
                        System.Logger.Level.WARNING,
                        "a subscription may lack older matches" + (next == null ? "" : ", before cursor " + next));
    }

    /**
     * Reports that the connection ended or couldn't be made, and will be tried again. By default, a proxy's response in Tidemark's place is logged.
     *
     * @param retryIn time until the next try
     */
    default void disconnected(TidemarkException why, Duration retryIn) throws Exception {
        if (why.status() > 0 && !why.isTidemarks()) {
            System.getLogger(Subscriber.class.getName())
                    .log(System.Logger.Level.WARNING, "a subscription tries again: " + why.getMessage());
        }
    }

    /**
     * Reports the end of the subscription. This is the last call. By default a failure is logged.
     *
     * @param why the failure that ended the subscription, for example a deleted stream (404), an expired position (410), or an exception
     *     from this subscriber; null after {@link Subscription#close} and after {@link #onFinish}
     */
    default void ended(@Nullable TidemarkException why) {
        if (why != null) {
            System.getLogger(Subscriber.class.getName())
                    .log(System.Logger.Level.WARNING, "a subscription ended: " + why.getMessage(), why);
        }
    }
}
