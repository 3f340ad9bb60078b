package dev.tidemark.client.scenarios;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The scenarios with many calls at once that every client must pass. Each acknowledged event must be there once and in order, and each other
 * call must fail with the right {@code stored}.
 *
 * <p>{@code -Dtidemark.cluster=true} runs them on a cluster. With {@code -Dtidemark.release.jar}, the server or some nodes are older.
 * {@code -Dtidemark.rounds} is the number of kills, and {@code -Dtidemark.streams} that of each client's streams.
 */
@Nightly
class ManyCallersIT {
    private static final int ROUNDS = Integer.getInteger("tidemark.rounds", 1);
    private static final int STREAMS = Integer.getInteger("tidemark.streams", 60);
    private static final boolean CLUSTER = Boolean.getBoolean("tidemark.cluster");
    private static final String OLDER_JAR = System.getProperty("tidemark.release.jar");
    private static final int CALLERS = 16;
    private static final String STORED = "\"duplicate\":false";
    /** Text of the responses that get lost. */
    private static final String SHARED = OLDER_JAR == null ? "{\"streams\":[" : STORED;

    @TempDir
    static Path folder;

    private static Site site;
    private static String token;
    private static List<Driver> drivers = List.of();

    /** @param outcome has {@code id}, or {@code status} and {@code stored} */
    private record Call(int caller, String stream, String data, JsonObject outcome) {
        boolean failed() {
            return !outcome.containsKey("id");
        }
    }

    @BeforeAll
    static void start() throws Exception {
        site = CLUSTER ? new Site.Cluster(folder, OLDER_JAR) : new GuardedServer(folder, OLDER_JAR);
        token = site.tokenFor("admin").orElse("none");
        drivers = Driver.start(site::url, Files.writeString(folder.resolve("token"), token));
    }

    @AfterAll
    static void stop() {
        drivers.forEach(Driver::close);
        site.close();
    }

    @Test
    void lostResponsesLoseAndRepeatNothingInAnyKindOfStream() {
        Driver.each(drivers, "lost", (client, prefix) -> {
            for (boolean waits : List.of(true, false)) {
                List<String> streams = ofEachKind(prefix + waits);
                client.proxy.lose(SHARED, () -> {});
                assertEquals(List.of(), failures(run(client, streams, 400, waits)));
                assertTrue(client.proxy.hasLost(), "requests were shared");
            }
        });
    }

    @Test
    void killsLoseAndRepeatNothing() {
        for (int round = 0; round < ROUNDS; round++) {
            boolean waits = round % 2 == 0;
            CompletableFuture<Void> allBusy = new CompletableFuture<>();
            CompletableFuture<Void> restarted = allBusy.thenRunAsync(site::killAndRestart);
            CyclicBarrier unanswered = new CyclicBarrier(drivers.size(), () -> allBusy.complete(null));
            Driver.each(drivers, "kill" + round, (client, prefix) -> {
                List<String> streams = ofEachKind(prefix);
                client.proxy.lose(
                        SHARED, () -> assertDoesNotThrow(() -> unanswered.await(Waiting.DEADLINE_S, TimeUnit.SECONDS)));
                List<Call> calls = run(client, streams, 800, waits);
                restarted.get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
                assertEquals(List.of(), failures(calls));
            });
        }
    }

    @Test
    void aForbiddenOrFinishedStreamFailsAlone() {
        Driver.each(drivers, "among", (client, prefix) -> {
            Optional<String> narrow = site.tokenFor("write:" + prefix + "/");
            List<String> streams = new ArrayList<>(names(prefix, STREAMS));
            String finished = streams.get(STREAMS / 2);
            request("POST", finished, "/events?finish=done", "");
            Set<String> expected = new HashSet<>(Set.of(finished + " 409"));
            if (narrow.isPresent()) {
                streams.set(STREAMS - 1, "secret");
                expected.add("secret 403");
            }
            Path file = Files.writeString(folder.resolve(client.name), narrow.orElse(token));
            List<Call> failed = failures(run(client, streams, 2 * STREAMS, false, "token_file", file));
            assertEquals(
                    expected,
                    failed.stream()
                            .map(call -> call.stream + " " + call.outcome.getValue("status"))
                            .collect(Collectors.toSet()));
            failed.forEach(call -> assertEquals("no", call.outcome.getString("stored"), call::toString));
        });
    }

    @Test
    void callsThatRunOutOfTimeKnowWhatMayBeStored() {
        Driver.each(drivers, "away", (client, prefix) -> {
            client.proxy.losesAll = true;
            try {
                List<Call> calls = run(client, names(prefix, 8), 32, false, "deadline_ms", 1_000);
                assertTrue(
                        failures(calls).stream().anyMatch(call -> "unknown".equals(call.outcome.getString("stored"))),
                        calls::toString);
            } finally {
                client.proxy.losesAll = false;
            }
        });
    }

    @Test
    void aFullBufferHoldsItsCallerOrRefusesTheCall() {
        // An AsyncClient has no buffer: its callers wait.
        Driver.each(
                drivers.stream()
                        .filter(client -> !client.name.equals("python-async"))
                        .toList(),
                "full",
                (client, prefix) -> {
                    List<Call> failed = failures(run(client, names(prefix, 3), 100, false, "buffer_bytes", 20 * 256));
                    int mostOpen = client.end().getInteger("most_open");
                    assertTrue(mostOpen > 0 && mostOpen <= 40, () -> mostOpen + " calls were open");
                    assertEquals(client.name.startsWith("javascript") ? 100 - mostOpen : 0, failed.size());
                    failed.forEach(call -> assertEquals("no", call.outcome.getString("stored")));
                });
    }

    @Test
    void settingsAreChangedAndRead() {
        Driver.each(drivers, "settings", (client, stream) -> {
            client.run("configure", stream, "changes", JsonObject.of("live_max_events", 77));
            assertEquals("77", client.end().getJsonObject("settings").getString("live_max_events"));
        });
    }

    private static List<String> names(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(n -> prefix + "/" + n).toList();
    }

    private static List<String> ofEachKind(String prefix) {
        List<String> streams = names(prefix, 21);
        request("PUT", streams.get(0), "", "{\"stripes\":4}");
        if (CLUSTER) {
            request("PUT", streams.get(1), "", "{\"spread\":3}");
        }
        return streams;
    }

    /** Makes calls to the streams in turn: by many callers that each wait, or by one that doesn't. */
    private static List<Call> run(Driver client, List<String> streams, int count, boolean waits, Object... options)
            throws IOException {
        int callers = waits ? CALLERS : 1;
        List<List<String>> plan = IntStream.range(0, count)
                .mapToObj(n -> List.of(streams.get(n % streams.size()), "é" + n))
                .toList();
        client.run(
                "calls",
                "",
                Stream.concat(Stream.of("calls", plan, "callers", waits ? callers : 0), Stream.of(options))
                        .toArray());
        JsonArray outcomes = client.end().getJsonArray("outcomes");
        return IntStream.range(0, count)
                .mapToObj(n ->
                        new Call(n % callers, plan.get(n).get(0), plan.get(n).get(1), outcomes.getJsonObject(n)))
                .toList();
    }

    /** Compares the outcomes with the streams, and returns the failed calls. */
    private static List<Call> failures(List<Call> calls) {
        calls.stream().collect(Collectors.groupingBy(Call::stream)).forEach((stream, own) -> {
            Map<String, String> ids = storedIds(stream);
            Map<Integer, String> lastIds = new HashMap<>();
            for (Call call : own) {
                String id = ids.remove(call.data);
                if (!call.failed()) {
                    assertEquals(call.outcome.getString("id"), id, call::toString);
                } else if (!"unknown".equals(call.outcome.getString("stored"))) {
                    assertEquals("no", call.outcome.getString("stored"), call::toString);
                    assertNull(id, call::toString);
                }
                String before = id == null ? null : lastIds.put(call.caller, id);
                assertTrue(before == null || before.compareTo(id) < 0, () -> call + " is out of order");
            }
            assertEquals(Map.of(), ids);
        });
        return calls.stream().filter(Call::failed).toList();
    }

    /** The id of each payload. */
    private static Map<String, String> storedIds(String stream) {
        Map<String, String> ids = new HashMap<>();
        for (Object stored : request("GET", stream, "/tail?n=1000", "").getJsonArray("events", new JsonArray())) {
            JsonObject event = (JsonObject) stored;
            if (!event.containsKey("finish")) {
                assertNull(
                        ids.put(event.getJsonArray("data").getString(0), event.getString("id")),
                        () -> stream + " repeats " + event);
            }
        }
        return ids;
    }

    /** Waits while a shard moves. */
    private static JsonObject request(String method, String stream, String route, String body) {
        Api api = site.api();
        // After a kill, a release may call a tail incomplete for good. Its events are compared all the same.
        boolean isOlderServer = OLDER_JAR != null && !CLUSTER;
        Api.Answer answer = Waiting.await()
                .dontCatchUncaughtExceptions()
                .pollDelay(Duration.ZERO)
                .until(
                        () -> api.send(api.request(Api.stream(stream) + route)
                                .headers("Authorization", "Bearer " + token, "Content-Type", "application/json")
                                .method(method, HttpRequest.BodyPublishers.ofString(body))),
                        got -> got.status() != 503
                                && (isOlderServer || got.json().getBoolean("complete", true)));
        assertTrue(answer.status() < 300 || answer.status() == 404, answer::text);
        return answer.json();
    }
}
