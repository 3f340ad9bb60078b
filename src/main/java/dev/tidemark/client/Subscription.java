package dev.tidemark.client;

import dev.tidemark.client.wire.Backoff;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.client.wire.ServerSentEvents;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A stream that is being followed, over Server-Sent Events. A subscription lasts until it is closed, the stream is finished, a permanent error occurs, or the
 * subscriber throws. After any other failure the client reconnects, and resumes after the last event that the subscriber received.
 *
 * <pre>
 *  connect ──head──> listen ──broken, silent, ended, or a transient error───────> pause ──> connect
 *     `──a permanent error──> ended      listen ──a permanent error, the finish, or the subscriber throws──> ended
 * </pre>
 *
 * <p>An error is transient if the server calls it {@code retryable}, or if the status is 408, 429, or 500 and above. So is a 401, if the
 * client gets a new token, and a proxy's 404 or redirect, once Tidemark has responded.
 *
 * <p>Any thread may call the methods.
 */
public final class Subscription implements AutoCloseable {
    private static final long FIRST_WAIT_MS = 100;
    private static final long LONGEST_WAIT_MS = 10_000;
    private static final String NOT_THE_PROTOCOL = "the server sent what isn't its protocol";

    private static final int BATCH_EVENTS_MAX = 1_000;
    private static final long BATCH_BYTES_MAX = 4 << 20;

    private final Http http;
    private final String stream;
    private final Follow from;
    private final Subscriber subscriber;
    private final CompletableFuture<Void> done = new CompletableFuture<>();
    private final CountDownLatch closing = new CountDownLatch(1);
    /** Completes with false if the wait for the stream has reached its limit. */
    private final CompletableFuture<Boolean> found = new CompletableFuture<>();

    // used by the subscription's thread only
    private final Backoff backoff = newBackoff();
    private final FollowConnection connection;

    /** The events that wait for a {@link BatchSubscriber}, and their size. */
    private final List<Event> batch = new ArrayList<>();

    private long batchBytes;
    /** True if the stream was absent. All its events are then newer than this subscription, whatever start was chosen. */
    private boolean wasAbsent;

    // written by the subscription's thread, read by any
    private volatile String cursor = "";
    private volatile @Nullable Thread thread;

    Subscription(Http http, String stream, Follow from, Subscriber subscriber) {
        this.http = http;
        this.stream = stream;
        this.from = from;
        this.subscriber = subscriber;
        connection = new FollowConnection(http, this::closed, this::awaitsStream);
    }

    static Backoff newBackoff() {
        return new Backoff(FIRST_WAIT_MS, LONGEST_WAIT_MS, new SplittableRandom());
    }

    void start() {
        Thread own = new Thread(this::run, "tidemark-subscription " + stream);
        own.setDaemon(true);
        thread = own;
        own.start();
    }

    // ---- for users

    /**
     * The position after the last event that the subscriber received, or that a filter has skipped. {@link Follow#after} this cursor continues with the next
     * event, in this process or another. Empty before the first connection.
     */
    public String cursor() {
        return cursor;
    }

    /**
     * Completes when the subscription has ended, after the subscriber's last call. Fails with a {@link TidemarkException} unless the
     * subscription was closed, or the stream is finished.
     */
    public CompletableFuture<Void> done() {
        return done.copy();
    }

    /**
     * Ends the subscription, and waits until the subscriber's last call has returned. Returns at once if called from the subscriber, or if the subscription
     * belongs to {@link Subscriptions}.
     */
    @Override
    public void close() {
        stop();
        awaitEnd(thread);
    }

    static void awaitEnd(@Nullable Thread own) {
        if (own != null && own != Thread.currentThread()) {
            boolean interrupted = false;
            while (own.isAlive()) {
                try {
                    own.join();
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void stop() {
        closing.countDown();
        connection.cut();
    }

    // ---- the subscription's thread

    private void run() {
        Throwable failure = null;
        try {
            while (!closed()) {
                TidemarkException why = connection.once(
                        http.request(query(), "streams", stream, "events"),
                        from.silenceMsMax(http.rules),
                        new FollowConnection.Receiver() {
                            @Override
                            public @Nullable TidemarkException receive(ServerSentEvents.Message message)
                                    throws Exception {
                                return Subscription.this.receive(message);
                            }

                            @Override
                            public boolean holdsEvents() {
                                return !batch.isEmpty();
                            }

                            @Override
                            public void flush() throws Exception {
                                Subscription.this.flush();
                            }
                        });
                // The next connection brings these events again.
                dropBatch();
                if (why != null && !closed()) {
                    long waitMs = pauseMs(why);
                    disconnected(why, waitMs);
                    boolean unused = closing.await(waitMs, TimeUnit.MILLISECONDS);
                }
            }
        } catch (Throwable e) {
            failure = e instanceof InterruptedException interruption ? Http.interrupted(interruption) : e;
        }
        end(failure);
    }

    long pauseMs(TidemarkException why) {
        return pauseMs(why, backoff);
    }

    /** The tries with an expired token are counted, so their pause doesn't grow. */
    static long pauseMs(TidemarkException why, Backoff backoff) {
        return why.retryAfterMs() + (why.status() == 401 && why.retryAfterMs() > 0 ? 0 : backoff.nextMs());
    }

    /** True while this subscription would wait for a stream that doesn't exist. */
    boolean awaitsStream() {
        return cursor.isEmpty() && query().containsKey("wait");
    }

    void disconnected(TidemarkException why, long waitMs) throws Exception {
        subscriber.disconnected(why, Duration.ofMillis(waitMs));
    }

    private @Nullable TidemarkException reasonOf(@Nullable Throwable failure) {
        if (failure == null) {
            return found.complete(true) || found.join()
                    ? null
                    : TidemarkException.stillNoStream(stream, Objects.requireNonNull(from.waitMax));
        }
        return failure instanceof TidemarkException known
                ? known
                : TidemarkException.of(
                        TidemarkException.SUBSCRIBER_FAILED, "the subscriber threw " + failure, false, failure);
    }

    /** Reports the end to the subscriber, unless that was done already. */
    void end(@Nullable Throwable failure) {
        if (done.isDone()) {
            return;
        }
        closing.countDown();
        TidemarkException why = reasonOf(failure);
        try {
            subscriber.ended(why);
        } finally {
            if (why == null) {
                done.complete(null);
            } else {
                done.completeExceptionally(why);
            }
        }
    }

    boolean closed() {
        return closing.getCount() == 0;
    }

    private Map<String, String> query() {
        return from.query(cursor.isEmpty() && wasAbsent ? "earliest" : cursor);
    }

    /** Returns this subscription's entry in the request of a shared connection. */
    Map<String, String> fields() {
        Map<String, String> fields = Http.with(query(), "stream", stream);
        fields.remove("heartbeat");
        return fields;
    }

    static JsonFields fieldsOf(byte[] message) {
        return TidemarkException.parsing(NOT_THE_PROTOCOL, () -> JsonFields.of(message));
    }

    /** Handles one message. Returns the error if the server sent one, else null. */
    private @Nullable TidemarkException receive(ServerSentEvents.Message message) throws Exception {
        JsonFields fields = fieldsOf(message.data());
        if (message.type().equals("error")) {
            flush();
            return TidemarkException.ofMessage(fields);
        }
        take(message.type(), fields, message.data());
        return null;
    }

    /** Passes any message but an error to the subscriber. */
    void take(String type, JsonFields fields, byte[] json) throws Exception {
        if (!type.equals("hello")) {
            backoff.reset();
        }
        if (!type.equals(ServerSentEvents.UNNAMED)) {
            flush();
            if (closed()) {
                return;
            }
        }
        switch (type) {
            case "hello" -> hello(fields);
            case ServerSentEvents.UNNAMED -> {
                Event event = TidemarkException.parsing(NOT_THE_PROTOCOL, () -> new Event(fields, json));
                // The message "finished" follows the finish.
                if (!event.isFinish() && subscriber instanceof BatchSubscriber) {
                    addToBatch(event, json.length);
                } else if (!event.isFinish()) {
                    subscriber.event(event);
                    cursor = event.cursor();
                }
            }
            case "finished" -> finished(fields);
            case "waiting" -> absent();
            case "gap" -> subscriber.gap(Gap.of(fields));
            case "sealed" -> subscriber.sealed(fields.text("through", ""));
            case "caught_up" -> subscriber.caughtUp(moved(fields));
            case "fell_behind" -> subscriber.fellBehind(moved(fields));
            case "heartbeat" -> {
                String unused = moved(fields);
            }
            default -> {
                // A kind of message that later servers may send.
            }
        }
    }

    private void addToBatch(Event event, int bytes) throws Exception {
        batch.add(event);
        batchBytes += bytes;
        if (batch.size() == BATCH_EVENTS_MAX || batchBytes >= BATCH_BYTES_MAX) {
            flush();
        }
    }

    /** Passes the waiting events to the subscriber. */
    void flush() throws Exception {
        if (!batch.isEmpty() && !closed() && subscriber instanceof BatchSubscriber batches) {
            List<Event> events = List.copyOf(batch);
            dropBatch();
            batches.events(events);
            cursor = events.get(events.size() - 1).cursor();
        }
    }

    private void dropBatch() {
        batch.clear();
        batchBytes = 0;
    }

    private void hello(JsonFields fields) throws Exception {
        found.complete(true);
        if (cursor.isEmpty()) {
            // With tail=N this cursor lies before the N events.
            cursor = fields.text("cursor", "");
        }
        subscriber.connected();
        if (fields.has("complete") && !fields.isTrue("complete")) {
            subscriber.tailIncomplete(fields.text("next"));
        }
    }

    private void absent() throws Exception {
        if (!wasAbsent) {
            wasAbsent = true;
            limitWait();
            subscriber.waiting();
        }
    }

    private void limitWait() {
        if (from.waitMax != null) {
            var unused = found.completeOnTimeout(false, from.waitMax.toMillis(), TimeUnit.MILLISECONDS)
                    .thenAccept(inTime -> {
                        if (!inTime) {
                            stop();
                        }
                    });
        }
    }

    private void finished(JsonFields fields) throws Exception {
        subscriber.onFinish(fields.text("reason", ""));
        String unused = moved(fields);
        closing.countDown();
    }

    private String moved(JsonFields fields) {
        cursor = fields.text("cursor", cursor);
        return cursor;
    }
}
