package dev.tidemark.twins;

import dev.tidemark.support.Seed;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonObject;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A stream with one writer, who numbers its events from 0, and repeats each request until it is acknowledged. */
final class Room {
    final String name;

    private final Site site;
    private int size;
    private String firstCursor;
    private int refusals;
    private boolean isFinished;
    private boolean isDeleted;

    Room(Site site, String name) {
        this.site = site;
        this.name = name;
    }

    String path() {
        return Api.stream(name);
    }

    int size() {
        return size;
    }

    /** The cursor of event 0, which must have been appended alone. */
    String firstCursor() {
        return firstCursor;
    }

    /** The number of requests that had to be repeated. */
    int refusals() {
        return refusals;
    }

    boolean isFinished() {
        return isFinished;
    }

    boolean isDeleted() {
        return isDeleted;
    }

    void append(int count) {
        append(count, "");
    }

    /** Appends a last event and the finish with one request. */
    void finish() {
        append(1, "?finish=done");
        isFinished = true;
    }

    private void append(int count, String query) {
        String lines = IntStream.range(size, size + count)
                .mapToObj(n -> payload(n).encode() + "\n")
                .collect(Collectors.joining());
        Response stored = insist(
                "POST", "/events" + query, lines, "Content-Type", Response.NDJSON, "Idempotency-Key", "from-" + size);
        if (size == 0) {
            firstCursor = stored.json().getString("cursor");
        }
        size += count;
    }

    JsonObject payload(int n) {
        Random random = new Random(Objects.hash(Seed.value(), n));
        return JsonObject.of("n", n, "even", n % 2 == 0, "text", "ä\"\n".repeat(random.nextInt(8)));
    }

    void delete() {
        insist("DELETE", "", "");
        isDeleted = true;
    }

    Response insist(String method, String route, String body, String... headers) {
        for (long untilNs = Waiting.deadlineNs(); ; Waiting.ms(20)) {
            Response response = Response.of(method, site.url() + path() + route, body, headers);
            if (response.isSuccess()) {
                return response;
            }
            if (!response.isPassing() || System.nanoTime() > untilNs) {
                throw new AssertionError(method + " " + name + route + ": " + response.text());
            }
            refusals++;
        }
    }
}
