package dev.tidemark.client;

import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;

/** Sends a request with a time limit for the response's head alone. */
final class HeadTimeout {
    /** True if {@link HttpRequest#timeout} also covers the body, and so would cut off a long read. */
    static final boolean JDK_LIMITS_THE_BODY = Runtime.version().feature() >= 26;

    private HeadTimeout() {}

    /** Returns and fails like {@link HttpClient#send}. The request must have no timeout of its own. */
    static <T> HttpResponse<T> send(
            HttpClient client, HttpRequest request, HttpResponse.BodyHandler<T> handler, Duration within)
            throws IOException, InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        CompletableFuture<Boolean> sendsBody = new CompletableFuture<>();
        HttpRequest gated = request.bodyPublisher()
                .filter(body -> body.contentLength() != 0)
                .map(body -> HttpRequest.newBuilder(request, (name, value) -> true)
                        .method(request.method(), new Gate(body, sendsBody))
                        .build())
                .orElse(null);
        CountDownLatch head = new CountDownLatch(1);
        CompletableFuture<HttpResponse<T>> exchange = client.sendAsync(gated == null ? request : gated, info -> {
            head.countDown();
            return handler.apply(info);
        });
        var unused = exchange.whenComplete((response, failure) -> head.countDown());
        try {
            if (head.await(TimeUnit.NANOSECONDS.convert(within), TimeUnit.NANOSECONDS)) {
                return exchange.get();
            }
        } catch (ExecutionException e) {
            throw failure(e);
        } catch (InterruptedException e) {
            giveUp(exchange);
            throw e;
        }
        boolean isUnsent = gated != null && sendsBody.complete(false);
        giveUp(exchange);
        throw isUnsent
                ? new HttpConnectTimeoutException("connect timed out")
                : new HttpTimeoutException("request timed out");
    }

    private static IOException failure(ExecutionException e) {
        if (e.getCause() instanceof IllegalArgumentException misuse) {
            throw misuse;
        }
        return e.getCause() instanceof IOException broken ? broken : new IOException(e.getCause());
    }

    /** Cancels the exchange and frees its connection, even if the response has just arrived. */
    private static <T> void giveUp(CompletableFuture<HttpResponse<T>> exchange) throws IOException {
        exchange.cancel(true);
        HttpResponse<T> late = exchange.exceptionally(failure -> null).getNow(null);
        if (late != null && late.body() instanceof InputStream unread) {
            unread.close();
        }
    }

    /** A body that is withheld once {@code sends} is false. So an append that never got a connection is known to have stored nothing. */
    private record Gate(HttpRequest.BodyPublisher body, CompletableFuture<Boolean> sends)
            implements HttpRequest.BodyPublisher {
        @Override
        public long contentLength() {
            return body.contentLength();
        }

        @Override
        public void subscribe(Flow.Subscriber<? super ByteBuffer> subscriber) {
            sends.complete(true);
            (sends.join() ? body : HttpRequest.BodyPublishers.noBody()).subscribe(subscriber);
        }
    }
}
