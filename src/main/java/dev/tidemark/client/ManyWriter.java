package dev.tidemark.client;

import dev.tidemark.client.wire.BytesBody;
import java.net.http.HttpRequest;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The producer that implements {@link TidemarkClient#appendMany}. A stream doesn't see every request, so each request has the next epoch and the number 0.
 * Thread-safe; calls run one at a time, in their order.
 */
final class ManyWriter {
    private final Http http;
    private final RetryPolicy retryPolicy;
    private final String id = "client-" + UUID.randomUUID();
    private final ReentrantLock oneAtATime = new ReentrantLock(true);

    // guarded by oneAtATime
    private long epoch;

    ManyWriter(Http http, RetryPolicy retryPolicy) {
        this.http = http;
        this.retryPolicy = retryPolicy;
    }

    Map<String, Appended> append(Map<String, ? extends List<NewEvent>> events, Lifetimes lifetimes) {
        ManyParts parts = new ManyParts(events);
        try {
            oneAtATime.lockInterruptibly();
        } catch (InterruptedException e) {
            throw parts.failure(Http.interrupted(e));
        }
        try {
            HttpRequest.Builder request =
                    http.request(lifetimes.query, "events").header("Content-Type", NewEvent.ENVELOPES);
            if (!parts.hasKeys) {
                request.header("Producer-Id", id)
                        .header("Producer-Epoch", Long.toString(epoch++))
                        .header("Producer-Seq", "0");
            }
            try {
                send(parts, request);
            } catch (TidemarkException refused) {
                if (!parts.reopenForbidden(() -> http.credentials.hasOtherThan(http.credentials.current()))) {
                    throw refused;
                }
                send(parts, request);
            }
        } catch (TidemarkException last) {
            throw parts.failure(last);
        } finally {
            oneAtATime.unlock();
        }
        return parts.result();
    }

    private void send(ManyParts parts, HttpRequest.Builder request) {
        var unused = retryPolicy.append(
                parts.bytes(),
                false,
                within -> parts.tryOpen(body ->
                        http.call(request.POST(new BytesBody(body)), within).body()));
    }
}
