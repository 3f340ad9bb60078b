package dev.tidemark.client;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Frees the user's {@link HttpClient} of dead idle connections. That class can't close them, so each gets a small request, whose timeout closes it. Thread-safe.
 */
final class IdleSweep {
    private static final int REQUESTS_MAX = 256;

    private final AtomicInteger underWay = new AtomicInteger();
    /** The most requests at a time since the last sweep, and so the most connections. */
    private final AtomicInteger peak = new AtomicInteger();

    void begun() {
        peak.accumulateAndGet(underWay.incrementAndGet(), Math::max);
    }

    void ended() {
        underWay.decrementAndGet();
    }

    /** Waits for at most twice the time {@code within}. */
    void run(HttpClient client, URI health, Duration within) {
        int idle = Math.min(REQUESTS_MAX, peak.getAndSet(0) - underWay.get());
        HttpRequest request = HttpRequest.newBuilder(health)
                .version(HttpClient.Version.HTTP_1_1)
                .timeout(within)
                .build();
        CompletableFuture<?>[] all = Stream.generate(
                        () -> client.sendAsync(request, HttpResponse.BodyHandlers.discarding()))
                .limit(Math.max(0, idle))
                .toArray(CompletableFuture<?>[]::new);
        var unused = CompletableFuture.allOf(all)
                .orTimeout(2 * within.toNanos(), TimeUnit.NANOSECONDS)
                .exceptionally(expected -> null)
                .join();
    }
}
