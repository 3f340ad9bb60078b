package dev.tidemark.archive.shared;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Requests race with the deletion of young streams, which lose their archives a moment before they count as deleted.
 * {@code -Dtidemark.rounds} sets the number of rounds.
 */
class DeletionRaceIT {
    private static final int ROUNDS = Integer.getInteger("tidemark.rounds", 10);
    private static final int STREAMS = 6;
    private static final int EVENTS = 20;
    private static final List<String> READS = List.of("", "/events", "/tail?n=100", "/seam", "/audit", "/groups");

    @TempDir
    Path dir;

    private ServerProcess start() {
        return ServerProcess.start(
                dir.resolve("data"),
                Map.of(
                        "TIDEMARK_ARCHIVE_YOUNG_BYTES",
                        "64KiB",
                        "TIDEMARK_MEMORY_IDLE_AFTER",
                        "1s",
                        "TIDEMARK_TIER_URL",
                        dir.resolve("tier").toUri().toString(),
                        "TIDEMARK_TIER_MAX_LAG",
                        "1s"));
    }

    @Test
    void anAppendThatWakesAStreamIsStoredThereOrInANewOne() {
        try (ServerProcess server = start()) {
            Api api = server.api();
            int streams = ROUNDS * STREAMS;
            for (int i = 0; i < streams; i++) {
                assertEquals(201, api.append("s" + i, List.of("1")).status());
            }
            Waiting.await()
                    .until(() -> api.get("/metrics").text().contains("\ntidemark_streams_idle " + streams + ".0\n"));
            for (int i = 0; i < streams; i++) {
                String path = Api.stream("s" + i);
                CompletableFuture<Api.Answer> deleted =
                        api.later(api.request(path).DELETE());
                Api.Answer appended = api.append("s" + i, List.of("2"));
                assertEquals(201, appended.status(), appended.text());
                assertEquals(204, deleted.join().status());
                if (api.get(path).status() != 404) {
                    assertEquals(List.of("2"), api.payloads(path + "/events"));
                }
            }
            server.assertCleanLog();
        }
    }

    @Test
    void aRequestGetsTheWholeStreamOrNoneAndNothingCountsAsAFailure() {
        try (ServerProcess server = start()) {
            Api api = server.api();
            Set<String> wrong = new TreeSet<>();
            for (int round = 0; round < ROUNDS; round++) {
                List<HttpRequest.Builder> requests = new ArrayList<>();
                for (int i = 0; i < STREAMS; i++) {
                    requests.addAll(requestsOfNew(api, "s" + round + "-" + i));
                }
                Collections.shuffle(requests, new Random(round));
                requests.stream().map(api::later).toList().stream()
                        .map(CompletableFuture::join)
                        .filter(answer -> !isRight(answer))
                        .forEach(answer -> wrong.add(answer.response() + " " + answer.text()));
            }
            assertEquals(Set.of(), wrong);
            server.assertCleanLog();
            assertTrue(api.get("/metrics").text().contains("\ntidemark_fold_failures_total 0.0\n"));
            assertEquals(
                    0, api.get("/v1/streams").json().getJsonArray("streams").size());
        }
    }

    private static List<HttpRequest.Builder> requestsOfNew(Api api, String stream) {
        assertEquals(201, api.append(stream, Collections.nCopies(EVENTS, "1")).status());
        assertEquals(200, api.fold(stream).status());
        String path = Api.stream(stream);
        List<HttpRequest.Builder> requests = new ArrayList<>();
        READS.forEach(read -> requests.add(api.request(path + read)));
        requests.add(api.request(path + "/fold").POST(HttpRequest.BodyPublishers.noBody()));
        requests.add(api.request("/v1/streams"));
        requests.add(api.request(path).DELETE());
        return requests;
    }

    private static boolean isRight(Api.Answer answer) {
        String path = answer.response().uri().getPath();
        if (answer.status() != 200) {
            return answer.status() == 204 || (answer.status() == 404 && !path.equals("/v1/streams"));
        }
        JsonObject body = answer.json();
        return !path.matches(".*/(events|tail)")
                || (body.getBoolean("complete") && body.getJsonArray("events").size() == EVENTS);
    }
}
