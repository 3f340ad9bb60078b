package dev.tidemark.client;

import dev.tidemark.client.wire.Backoff;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.client.wire.ServerSentEvents;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.http.HttpClient;
import java.net.http.HttpResponse.ResponseInfo;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A stream that is being followed, over Server-Sent Events. A subscription lasts until it is closed, the stream is finished, an error comes
 * that doesn't pass, or the subscriber throws. After any other failure the client connects again, behind the last event that the subscriber
 * took.
 *
 * <pre>
 *  connect ──head──> listen ──broken, silent, ended, or an error that may pass──> pause ──> connect
 *     `──an error that doesn't pass──> ended      listen ──such an error, the finish, or the subscriber throws──> ended
 * </pre>
 *
 * <p>An error may pass if the server calls it {@code retryable}, or if the status is 408, 429, or 500 and above. So may a 401, if the
 * client gets a new token.
 *
 * <p>Any thread may call the methods.
 */
public final class Subscription implements AutoCloseable {
    private static final long FIRST_WAIT_MS = 100;
    private static final long LONGEST_WAIT_MS = 10_000;
    /** Renewals of a token in a row. A new token may expire during an outage, before its first use. */
    private static final int RENEWALS_MAX = 2;

    private static final long HEAD_MS_MAX = 10_000;
    private static final String NOT_THE_PROTOCOL = "the server sent what isn't its protocol";
    private static final int MESSAGE_BYTES_MAX = 256 << 20;
    /** Message of the JDK client when the thread that serves its connections is gone. */
    private static final String NO_SELECTOR = "selector manager closed";

    private final Http http;
    private final String stream;
    private final Follow from;
    private final Subscriber subscriber;
    private final CompletableFuture<Void> done = new CompletableFuture<>();
    private final CountDownLatch closing = new CountDownLatch(1);
    /** Completes with false if the wait for the stream has reached its limit. */
    private final CompletableFuture<Boolean> found = new CompletableFuture<>();

    // used by the subscription's thread only
    private final Backoff backoff = new Backoff(FIRST_WAIT_MS, LONGEST_WAIT_MS, new SplittableRandom());
    private boolean everGreeted;
    /** The number of 401s since the server last accepted a token. */
    private int refusals;
    /** The token of the current connection. */
    private @Nullable String token;
    /** True if the stream was absent. All its events are then newer than this subscription, whatever start was chosen. */
    private boolean wasAbsent;

    // written by the subscription's thread, read by any
    private volatile String cursor = "";
    private volatile @Nullable Inbox inbox;
    private volatile @Nullable Thread thread;

    Subscription(Http http, String stream, Follow from, Subscriber subscriber) {
        this.http = http;
        this.stream = stream;
        this.from = from;
        this.subscriber = subscriber;
    }

    void start() {
        Thread own = new Thread(this::run, "tidemark-subscription " + stream);
        own.setDaemon(true);
        thread = own;
        own.start();
    }

    // ---- for users

    /**
     * The position behind the last event that the subscriber took, or that a filter has passed over. {@link Follow#after} this cursor
     * continues with the next event, in this process or another. Empty before the first connection.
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

    /** Ends the subscription, and waits until the subscriber's last call has returned. From within such a call this returns at once. */
    @Override
    public void close() {
        stop();
        Thread own = thread;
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
        Inbox open = inbox;
        if (open != null) {
            open.close();
        }
    }

    // ---- the subscription's thread

    private void run() {
        TidemarkException end = null;
        try {
            while (!closed()) {
                TidemarkException why = oneConnection();
                if (why != null && !closed()) {
                    long waitMs = why.retryAfterMs() + backoff.nextMs();
                    subscriber.disconnected(why, Duration.ofMillis(waitMs));
                    boolean unused = closing.await(waitMs, TimeUnit.MILLISECONDS);
                }
            }
            if (!found.complete(true) && !found.join()) {
                end = TidemarkException.stillNoStream(stream, Objects.requireNonNull(from.waitMax));
            }
        } catch (TidemarkException e) {
            end = e;
        } catch (InterruptedException e) {
            end = Http.interrupted(e);
        } catch (Throwable e) {
            end = TidemarkException.of(TidemarkException.SUBSCRIBER_FAILED, "the subscriber threw " + e, false, e);
        }
        end(end);
    }

    private void end(@Nullable TidemarkException why) {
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

    private boolean closed() {
        return closing.getCount() == 0;
    }

    /**
     * Makes one connection and listens until its end. Returns the failure if a new connection may help; null if this side closed the
     * connection.
     */
    private @Nullable TidemarkException oneConnection() throws Exception {
        // The head comes with the first message. A busy server may take as long for that one as for any other.
        Inbox answer = new Inbox(Math.max(HEAD_MS_MAX, from.silenceMsMax()), from.silenceMsMax());
        inbox = answer;
        if (closed()) {
            return null;
        }
        try {
            token = http.credentials.current();
        } catch (TidemarkException e) {
            return unlessFinal(e);
        }
        HttpClient client = http.client();
        String after = cursor.isEmpty() && wasAbsent ? "earliest" : cursor;
        var exchange = http.follow(client, token, http.request(from.query(after), "streams", stream, "events"), answer);
        try {
            TidemarkException why = listen(answer);
            if (why != null && why.type().equals(TidemarkException.CONNECTION_DEAD)) {
                http.renew(client);
            }
            return why;
        } finally {
            answer.close();
            boolean unused = exchange.cancel(true);
        }
    }

    private @Nullable TidemarkException listen(Inbox answer) throws Exception {
        TidemarkException refused;
        try {
            refused = refusal(answer);
        } catch (IOException e) {
            return broken(e);
        }
        if (refused != null) {
            return unlessFinal(refused);
        }
        ServerSentEvents messages = new ServerSentEvents(answer, MESSAGE_BYTES_MAX);
        while (!closed()) {
            ServerSentEvents.Message message;
            try {
                message = messages.next();
            } catch (IOException e) {
                return broken(e);
            }
            if (message == null) {
                String what = "the connection to " + http + " was ended";
                return closed() ? null : TidemarkException.of(TidemarkException.CONNECTION_LOST, what, true, null);
            }
            TidemarkException error = receive(message);
            if (error != null) {
                return unlessFinal(error);
            }
        }
        return null;
    }

    /** The failure if the answer isn't an event stream, else null. */
    private @Nullable TidemarkException refusal(Inbox answer) throws IOException {
        ResponseInfo head = answer.head();
        if (head == null) {
            return null;
        }
        if (head.statusCode() != 200) {
            return Http.refusal(head, answer);
        }
        String contentType = head.headers().firstValue("Content-Type").orElse("");
        if (contentType.toLowerCase(Locale.ROOT).startsWith(Http.EVENT_STREAM)) {
            return null;
        }
        // Usually a wrong address, so the user should see it at once. But if Tidemark was here before, something in
        // between answered, such as the sign-in page of a network. That goes away again, so retry.
        return TidemarkException.of(
                TidemarkException.NOT_UNDERSTOOD,
                "what answered at " + http + " isn't Tidemark: it sent "
                        + (contentType.isEmpty() ? "no content type" : contentType) + " instead of an event stream",
                everGreeted,
                null);
    }

    /** Returns an error that may pass; throws any other. */
    private TidemarkException unlessFinal(TidemarkException error) {
        if (error.status() == 401 && http.credentials.isRenewable() && refusals++ < RENEWALS_MAX) {
            try {
                http.credentials.renew(token);
                return error;
            } catch (TidemarkException noToken) {
                refusals = 0;
                return unlessFinal(noToken);
            }
        }
        if (error.retryable() || error.status() >= 500 || error.status() == 408) {
            return error;
        }
        throw error;
    }

    /** Handles one message. Returns the error if the server sent one, else null. */
    private @Nullable TidemarkException receive(ServerSentEvents.Message message) throws Exception {
        JsonFields fields = TidemarkException.understood(NOT_THE_PROTOCOL, () -> JsonFields.of(message.data()));
        if (message.type().equals("error")) {
            return TidemarkException.ofMessage(fields);
        }
        refusals = 0;
        if (!message.type().equals("hello")) {
            backoff.reset();
        }
        switch (message.type()) {
            case "hello" -> hello(fields);
            case ServerSentEvents.UNNAMED -> {
                Event event = TidemarkException.understood(NOT_THE_PROTOCOL, () -> new Event(fields, message.data()));
                // The message "finished" follows the finish.
                if (!event.isFinish()) {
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
        return null;
    }

    private void hello(JsonFields fields) throws Exception {
        found.complete(true);
        everGreeted = true;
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
        everGreeted = true;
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

    private TidemarkException broken(IOException e) {
        boolean silent = e instanceof SocketTimeoutException;
        if (silent
                || e.getCause() instanceof Error
                || String.valueOf(e.getMessage()).contains(NO_SELECTOR)) {
            return TidemarkException.of(
                    TidemarkException.CONNECTION_DEAD,
                    "the connection to " + http + " is dead: " + e.getMessage(),
                    true,
                    e);
        }
        return http.lost(e);
    }
}
