package dev.tidemark.erase;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.PayloadSearch;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;

/** Appends and erases in one stream of a real server. */
record ErasingAt(Api api, String stream) {
    static final String BLANK = "{\"erased\":true}";

    static List<String> texts(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(n -> '"' + prefix + n + '"').toList();
    }

    /** Fails unless the files below a folder lose a text. A search that a sweep disturbs is done again. */
    static void awaitGone(Path folder, String text) {
        Waiting.await()
                .ignoreExceptions()
                .untilAsserted(() -> assertEquals(List.of(), PayloadSearch.filesWith(folder, text)));
    }

    void append(List<String> payloads) {
        assertEquals(201, api.append(stream, payloads).status());
    }

    /** Appends events that claim a time. Gives the response's cursor. */
    String appendAt(long timeMs, List<String> payloads) {
        Api.Answer stored = api.send(api.request(Api.stream(stream) + "/events")
                .header("Content-Type", "application/x-ndjson")
                .header("Event-Time", Instant.ofEpochMilli(timeMs).toString())
                .POST(HttpRequest.BodyPublishers.ofString(String.join("\n", payloads))));
        assertEquals(201, stored.status(), stored::text);
        return stored.json().getString("cursor");
    }

    List<String> ids() {
        return Api.ids(api.events(Api.stream(stream) + "/events"));
    }

    List<String> payloads() {
        return api.payloads(Api.stream(stream) + "/events");
    }

    void awaitFinal(int events) {
        Waiting.await()
                .until(() ->
                        api.events(Api.stream(stream) + "/events?view=sealed").size() == events);
    }

    /** @param what {@code /ID} or a query */
    Api.Answer tryErase(String what) {
        return api.send(api.request(Api.stream(stream) + "/events" + what).DELETE());
    }

    void erase(String what) {
        Api.Answer erased = tryErase(what);
        assertEquals(200, erased.status(), erased::text);
    }

    boolean isErasing() {
        return api.get(Api.stream(stream)).json().getBoolean("erasing", true);
    }

    void awaitSweep() {
        Waiting.await("the sweep of " + stream).until(() -> !isErasing());
    }
}
