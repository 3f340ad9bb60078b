package dev.tidemark.client;

import dev.tidemark.client.wire.NetworkRules;
import dev.tidemark.client.wire.ServerSentEvents;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.ResponseInfo;
import java.util.Locale;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Opens the Server-Sent Events connections of a subscription, one after the other, and decides which failures are worth a retry. Used by one thread, except for
 * {@link #cut}.
 */
final class FollowConnection {
    /** Most renewals of a token in a row. One isn't enough, because a new token may expire during an outage, before its first use. */
    private static final int RENEWALS_MAX = 2;

    private static final int MESSAGE_BYTES_MAX = 256 << 20;
    /** Message of the JDK client when the thread that serves its connections is gone. */
    private static final String NO_SELECTOR = "selector manager closed";

    interface Receiver {
        /** Handles one message. Returns the error if the server ends the connection with one, else null. */
        @Nullable
        TidemarkException receive(ServerSentEvents.Message message) throws Exception;

        /** True if events wait for {@link #flush}. */
        default boolean holdsEvents() {
            return false;
        }

        /** Called if events wait, and no further message has arrived. */
        default void flush() throws Exception {}
    }

    private final Http http;
    private final BooleanSupplier isClosed;
    private final BooleanSupplier awaitsStream;
    private volatile @Nullable ResponseStream responseStream;
    /** The connection that was cut, so that the next one shows another token. */
    private volatile @Nullable ResponseStream outdated;

    /** The number of 401s since the server last accepted a token. */
    private int refusals;
    /** The token of the current connection. */
    private @Nullable String token;

    /** @param awaitsStream true while the subscription would wait for a stream that doesn't exist */
    FollowConnection(Http http, BooleanSupplier isClosed, BooleanSupplier awaitsStream) {
        this.awaitsStream = awaitsStream;
        this.http = http;
        this.isClosed = isClosed;
    }

    /** Closes the current connection. Any thread. */
    void cut() {
        ResponseStream open = responseStream;
        if (open != null) {
            open.close();
        }
    }

    /**
     * Makes one connection and listens until its end. Returns the failure if a new connection may help; null if this side closed the
     * connection.
     */
    @Nullable
    TidemarkException once(HttpRequest.Builder request, long silenceMsMax, Receiver receiver) throws Exception {
        // The response's head comes with the first message, for which a busy server may take as long as for any other.
        ResponseStream response =
                new ResponseStream(Math.max(http.rules.response().toMillis(), silenceMsMax), silenceMsMax);
        responseStream = response;
        if (isClosed.getAsBoolean()) {
            return null;
        }

        Runnable stopListening = http.credentials.whenDropped(() -> outdate(response));
        try {
            return connect(request, response, receiver);
        } finally {
            stopListening.run();
        }
    }

    private void outdate(ResponseStream response) {
        outdated = response;
        response.close();
    }

    private boolean isCut(ResponseStream response) {
        return isClosed.getAsBoolean() || response.equals(outdated);
    }

    private @Nullable TidemarkException connect(HttpRequest.Builder request, ResponseStream response, Receiver receiver)
            throws Exception {
        try {
            token = http.credentials.current();
        } catch (TidemarkException e) {
            return unlessFinal(e);
        }
        HttpClient client = http.client();
        var exchange = http.follow(client, token, request, response);
        try {
            TidemarkException why = listen(client, request.build().uri(), response, receiver);
            if (response.equals(outdated)) {
                return null;
            }
            if (why != null && why.type().equals(TidemarkException.CONNECTION_DEAD)) {
                http.renew(client);
            }
            return why;
        } finally {
            response.close();
            boolean unused = exchange.cancel(true);
        }
    }

    private @Nullable TidemarkException listen(
            HttpClient client, URI address, ResponseStream response, Receiver receiver) throws Exception {
        TidemarkException refused;
        try {
            refused = refusal(address, response);
        } catch (IOException e) {
            return broken(client, e);
        }
        if (refused != null) {
            return unlessFinal(refused);
        }
        ServerSentEvents messages = new ServerSentEvents(response, MESSAGE_BYTES_MAX);
        while (!isCut(response)) {
            ServerSentEvents.Message message;
            boolean mayWait = !receiver.holdsEvents();
            try {
                message = mayWait ? messages.next() : messages.poll();
            } catch (IOException e) {
                return broken(client, e);
            }
            if (response.equals(outdated)) {
                return null;
            }
            if (message == null && !mayWait) {
                receiver.flush();
                continue;
            }
            if (message == null) {
                String what = "the connection to " + http + " was ended";
                return isClosed.getAsBoolean()
                        ? null
                        : TidemarkException.of(TidemarkException.CONNECTION_LOST, what, true, null);
            }
            TidemarkException error = receiver.receive(message);
            if (error != null) {
                return unlessFinal(error);
            }
            if (!message.type().equals("error")) {
                refusals = 0;
                http.credentials.noteAccepted();
            }
        }
        return null;
    }

    /** Waits for the response's head. Returns the failure if the response isn't an event stream, else null. */
    private @Nullable TidemarkException refusal(URI address, ResponseStream response) throws IOException {
        ResponseInfo head = response.head();
        if (head == null) {
            return null;
        }
        if (head.statusCode() != 200) {
            return http.refusal(address, head, response);
        }
        String contentType = head.headers().firstValue("Content-Type").orElse("");
        if (contentType.toLowerCase(Locale.ROOT).startsWith(Http.EVENT_STREAM)) {
            http.responded(address);
            return null;
        }
        // The cause is usually a wrong address, which the user should see at once. But if Tidemark has responded here
        // before, this response came from something
        // in between, such as a network's sign-in page. That is temporary, so retry.
        return TidemarkException.of(
                TidemarkException.NOT_UNDERSTOOD,
                "what answered at " + http + " isn't Tidemark: it sent "
                        + (contentType.isEmpty() ? "no content type" : contentType) + " instead of an event stream",
                http.hasResponded(address),
                null);
    }

    /** Returns the error if a retry may help, and otherwise throws it. Renews a refused token first. */
    private TidemarkException unlessFinal(TidemarkException error) {
        Credentials credentials = http.credentials;
        if (error.status() == 401 && credentials.isRenewable()) {
            try {
                var unused = credentials.after(token);
                credentials.checkRefused(token);
            } catch (TidemarkException noToken) {
                refusals = 0;
                return noToken;
            }
            if (++refusals <= RENEWALS_MAX) {
                return error;
            }
            if (credentials.waitsOut(error, refusals)) {
                return error.pausing(Credentials.EXPIRED_PAUSE_MS);
            }
        }
        if (isTransient(error) || (refusals++ == 0 && mayGainRight(error, awaitsStream.getAsBoolean()))) {
            return error;
        }
        throw error;
    }

    /** True if the current connection's token lacks a right, and there is another token. A stream that the token may not read gets 404 instead of a wait. */
    boolean mayGainRight(TidemarkException refusal, boolean waits) {
        return refusal.isTidemarks()
                && (refusal.status() == 403 || (refusal.status() == 404 && waits))
                && http.credentials.hasOtherThan(token);
    }

    static boolean isTransient(TidemarkException error) {
        return error.retryable()
                || error.type().equals(TidemarkException.NO_TOKEN)
                || NetworkRules.isOutlasted(error.status());
    }

    private TidemarkException broken(HttpClient client, IOException e) {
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
        return http.lost(client, e);
    }
}
