package dev.tidemark.client;

import java.lang.System.Logger.Level;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Processes the events that a {@link Worker} takes. All methods are called on the worker's own thread, one at a time. If a method other than {@link #handle}
 * throws, the worker releases its events, and ends with {@link TidemarkException#SUBSCRIBER_FAILED}.
 *
 * <p>With {@link Consume#timeout}, {@link #handle} runs on other threads. With {@link Consume#concurrency}, the consumers call in parallel, each from its own
 * thread; {@link #onFinish} and {@link #ended} are still called once.
 */
@FunctionalInterface
public interface Handler {

    /**
     * Processes one event, for as long as that takes. Returning acknowledges the event. An event may be delivered more than once.
     *
     * <p>An exception releases the event, which is delivered again after a growing delay. The exception's message becomes the event's {@link
     * PendingEvent#lastFailure}. A {@link Rejection} makes the event a dead letter at once. A {@link Postponement} schedules the event for later, and isn't a
     * failure.
     *
     * <p>An {@link Error} counts as an exception, and {@link #failed} gets it as the cause of an {@code ExecutionException}. Only a {@link VirtualMachineError}
     * other than a stack overflow ends the worker.
     */
    void handle(Event event) throws Exception;

    /** Reports that {@link #handle} has thrown, before the event is released or rejected. By default this is logged. */
    default void failed(Event event, Exception why) throws Exception {
        warn("event " + event.id() + " failed in its delivery " + event.deliveries(), why);
    }

    /** Reports, after {@link #failed}, that the server has confirmed the event as a dead letter. By default this is logged. */
    default void onDeadLetter(Event event, Exception why) throws Exception {
        warn("event " + event.id() + " is a dead letter", null);
    }

    /** Reports that the group has passed missing events. Only one of the group's consumers gets this report. By default this is logged. */
    default void gap(Gap gap) throws Exception {
        warn("a group has missed the events from " + gap.from() + " to " + gap.to() + " (" + gap.reason() + ")", null);
    }

    /** Reports each cause of {@link GroupInfo#trouble} once, in a group with {@code due_at} or {@code order_key}. By default this is logged. */
    default void onTrouble(String trouble) throws Exception {
        warn(trouble, null);
    }

    /** Reports that the stream is finished, and that each of its events is acknowledged or dead. The worker then ends without a failure. */
    default void onFinish() throws Exception {}

    /** Reports that the server has responded for the first time, or again after {@link #disconnected}. */
    default void connected() throws Exception {}

    /**
     * Reports a failed call that will be tried again. Tidemark's own 404 means that the stream doesn't exist yet. By default other failures are
     * logged.
     *
     * @param retryIn time until the next try
     */
    default void disconnected(TidemarkException why, Duration retryIn) throws Exception {
        if (why.status() != 404 || !why.isTidemarks()) {
            warn("a worker tries again: " + why.getMessage(), null);
        }
    }

    /**
     * Reports the end of the worker. This is the last call. By default a failure is logged.
     *
     * @param why for example a deleted group (404), or a gap with {@code on_gap: stop} (410); null if the worker was closed or is done
     */
    default void ended(@Nullable TidemarkException why) {
        if (why != null) {
            warn("a worker ended: " + why.getMessage(), why);
        }
    }

    private static void warn(String message, @Nullable Throwable cause) {
        System.getLogger(Handler.class.getName()).log(Level.WARNING, message, cause);
    }
}
