package dev.tidemark.client;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;

/** The body of a response as it arrives. A read fails if it waits too long; the time between reads doesn't count. Not thread-safe. */
final class WatchedBody extends FilterInputStream {
    private final Flow.Subscriber<?> source;
    private final Duration silenceMax;
    private volatile boolean hasTimedOut;

    private WatchedBody(InputStream body, Flow.Subscriber<?> source, Duration silenceMax) {
        super(body);
        this.source = source;
        this.silenceMax = silenceMax;
    }

    static HttpResponse.BodyHandler<InputStream> handler(Duration silenceMax) {
        return head -> {
            HttpResponse.BodySubscriber<InputStream> source = HttpResponse.BodySubscribers.ofInputStream();
            return HttpResponse.BodySubscribers.mapping(source, body -> new WatchedBody(body, source, silenceMax));
        };
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int from, int length) throws IOException {
        CompletableFuture<Boolean> inTime = new CompletableFuture<>();
        var unused = inTime.completeOnTimeout(false, TimeUnit.NANOSECONDS.convert(silenceMax), TimeUnit.NANOSECONDS)
                .thenAccept(hasEnded -> {
                    if (!hasEnded) {
                        giveUp();
                    }
                });
        try {
            return in.read(into, from, length);
        } catch (IOException e) {
            throw hasTimedOut ? timeout() : e;
        } finally {
            inTime.complete(true);
        }
    }

    private static IOException timeout() {
        return new HttpTimeoutException("the response stands still");
    }

    /** Fails the waiting read. Closing alone frees the connection, but doesn't wake the reader in every JDK. */
    private void giveUp() {
        hasTimedOut = true;
        try {
            in.close();
            source.onError(timeout());
        } catch (IOException e) {
            source.onError(e);
        }
    }
}
