package dev.tidemark.client;

import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The options of a {@link Worker}. Immutable: each method returns a changed copy. */
public final class Consume {
    static final int EVENTS_MAX = 10_000;
    private static final int CONCURRENCY_MAX = 256;
    private static final int BATCH_EVENTS = 100;

    final @Nullable String consumer;

    /** 0 for the default. */
    private final int max;

    final Map<String, ?> settings;
    final boolean untilDone;
    final @Nullable Duration timeout;
    final @Nullable Duration waitMax;
    final int concurrency;

    private Consume(
            @Nullable String consumer,
            int max,
            Map<String, ?> settings,
            boolean untilDone,
            @Nullable Duration timeout,
            @Nullable Duration waitMax,
            int concurrency) {
        this.consumer = consumer;
        this.max = max;
        this.settings = settings;
        this.untilDone = untilDone;
        this.timeout = timeout;
        this.waitMax = waitMax;
        this.concurrency = concurrency;
    }

    /**
     * Returns the default options. The worker takes one event at a time under a random name, until it is closed or the stream is finished. A new group begins
     * with the earliest event.
     */
    public static Consume defaults() {
        return new Consume(null, 0, Map.of(), false, null, null, 1);
    }

    /**
     * Names the consumer. No other running worker of the group may have this name, because a starting worker releases all events that are held under its name.
     */
    public Consume as(String consumer) {
        return new Consume(consumer, max, settings, untilDone, timeout, waitMax, concurrency);
    }

    /** The most events of one take. */
    int maxFor(Handler handler) {
        return max > 0 ? max : handler instanceof BatchHandler ? BATCH_EVENTS : 1;
    }

    /** Sets the most events of one take, 1 to 10,000. The events of a take share one wait for the disk, and other workers can't get them meanwhile. */
    public Consume max(int max) {
        if (max < 1 || max > EVENTS_MAX) {
            throw new IllegalArgumentException("max is " + max + "; allowed is 1 to " + EVENTS_MAX);
        }
        return new Consume(consumer, max, settings, untilDone, timeout, waitMax, concurrency);
    }

    /**
     * Sets the number of handler calls that run in parallel, 1 to 256. Each runs in a consumer with its own thread and its own {@link #max}, so a group's order
     * still holds. The consumers are named {@code NAME}, {@code NAME-2} and so on. An error that ends one consumer ends them all.
     */
    public Consume concurrency(int concurrency) {
        if (concurrency < 1 || concurrency > CONCURRENCY_MAX) {
            throw new IllegalArgumentException(
                    "concurrency is " + concurrency + "; allowed is 1 to " + CONCURRENCY_MAX);
        }
        return new Consume(consumer, max, settings, untilDone, timeout, waitMax, concurrency);
    }

    /** Sets the group's start and settings, as for {@link Group#create}. */
    public Consume settings(Map<String, ?> settings) {
        return new Consume(
                consumer,
                max,
                Collections.unmodifiableMap(new LinkedHashMap<>(settings)),
                untilDone,
                timeout,
                waitMax,
                concurrency);
    }

    /** Ends the worker once the group has nothing new and nothing pending. The worker then doesn't wait for its stream to be created. */
    public Consume untilDone() {
        return new Consume(consumer, max, settings, true, timeout, waitMax, concurrency);
    }

    /**
     * Limits the time for one event, or for one batch. {@link Handler#handle} then runs on a thread of its own, which is interrupted at the limit. The delivery fails with a
     * {@link java.util.concurrent.TimeoutException}. A call that hasn't ended 3 s later keeps running while the worker continues. The worker ends once 16 such
     * calls are running.
     */
    public Consume timeout(Duration limit) {
        return new Consume(consumer, max, settings, untilDone, RetryPolicy.limit(limit), waitMax, concurrency);
    }

    /** Limits the wait for a stream that doesn't exist, also with {@link #untilDone}. After this time the worker ends with status 404. */
    public Consume waiting(Duration atMost) {
        return new Consume(consumer, max, settings, untilDone, timeout, RetryPolicy.limit(atMost), concurrency);
    }
}
