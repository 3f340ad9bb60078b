package dev.tidemark.support.load;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** Sends flights to a stream for each origin through {@code POST /v1/events}, round and round, and retries the parts that fail. */
public final class FlightGateway implements AutoCloseable {
    private static final int FLIGHTS_A_REQUEST = 500;

    private final List<String> flights;
    private final Supplier<Api> servers;
    private final AtomicInteger acknowledged = new AtomicInteger();
    private final CompletableFuture<Void> sending;
    private volatile boolean stopping;

    // written by the sender's thread
    private final Map<String, List<String>> sent = new LinkedHashMap<>();
    private int retries;
    private int duplicates;

    /** Begins to send. */
    public FlightGateway(List<String> flights, Supplier<Api> servers) {
        this.flights = flights;
        this.servers = servers;
        sending = CompletableFuture.runAsync(this::send, task -> new Thread(task, "gateway").start());
    }

    private void send() {
        for (int epoch = 0; !stopping; epoch++) {
            Map<String, List<String>> open = new LinkedHashMap<>();
            for (int n = epoch * FLIGHTS_A_REQUEST; n < (epoch + 1) * FLIGHTS_A_REQUEST; n++) {
                String stream = streamOf(n);
                String payload = "[" + n + "," + flights.get(n % flights.size()) + "]";
                sent.computeIfAbsent(stream, first -> new ArrayList<>()).add(payload);
                open.computeIfAbsent(stream, first -> new ArrayList<>()).add(Api.envelope(stream, payload));
            }
            int request = epoch;
            Waiting.await("request " + epoch)
                    .pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(50))
                    .pollInSameThread()
                    .dontCatchUncaughtExceptions()
                    .until(() -> tryToStore(request, open));
            acknowledged.incrementAndGet();
        }
    }

    /** Removes the parts that are stored, and returns true if none is left. */
    private boolean tryToStore(int epoch, Map<String, List<String>> open) {
        Api api = servers.get();
        try {
            Api.Answer answer = api.send(api.many(
                    "gateway",
                    epoch,
                    open.values().stream().flatMap(List::stream).toList()));
            assertTrue(answer.status() < 300 || answer.json().getBoolean("retryable"), answer::text);
            for (Object each : answer.json().getJsonArray("streams", new JsonArray())) {
                JsonObject part = (JsonObject) each;
                if (!part.containsKey("problem")) {
                    assertEquals(open.remove(part.getString("stream")).size(), part.getInteger("count"));
                    duplicates += part.getBoolean("duplicate") ? 1 : 0;
                }
            }
            assertEquals(answer.status() < 300, open.isEmpty(), answer::text);
        } catch (UncheckedIOException noAnswer) {
            // The server is down, and all open parts are sent again.
        }
        retries += open.isEmpty() ? 0 : 1;
        return open.isEmpty();
    }

    /** Waits until a later request has its first part stored. A kill right then tends to hit that request halfway. */
    public void awaitProgress() {
        int first = (acknowledged.get() + 1) * FLIGHTS_A_REQUEST;
        String tail = Api.stream(streamOf(first)) + "/tail?n=1";
        Waiting.await("the gateway goes on")
                .pollInterval(Duration.ofMillis(5))
                .pollInSameThread()
                .ignoreExceptions()
                .until(() -> sending.isDone() || numberIn(servers.get().get(tail)) >= first);
        sending.getNow(null);
    }

    private static int numberIn(Api.Answer tail) {
        JsonObject newest = tail.json().getJsonArray("events").getJsonObject(0);
        return newest.getJsonArray("data").getInteger(0);
    }

    private String streamOf(int n) {
        return "from/" + new JsonObject(flights.get(n % flights.size())).getString("origin");
    }

    /** Stops sending, and checks that each stream has its flights once and in order. */
    public void assertAllStoredOnce() {
        close();
        System.out.println(acknowledged + " requests to " + sent.size() + " streams, " + retries + " retries, "
                + duplicates + " duplicate parts");
        sent.forEach((stream, payloads) -> assertEquals(payloads, payloads(servers, stream), stream));
    }

    /** Reads a whole stream. Waits for that, because a node may be dead, or an interim owner. */
    public static List<String> payloads(Supplier<Api> servers, String stream) {
        return Waiting.await("a read of " + stream)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(10))
                .pollInSameThread()
                .ignoreExceptions()
                .until(() -> servers.get().payloads(Api.stream(stream) + "/events"), read -> true);
    }

    @Override
    public void close() {
        stopping = true;
        sending.join();
    }
}
