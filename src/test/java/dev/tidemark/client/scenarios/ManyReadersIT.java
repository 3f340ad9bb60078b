package dev.tidemark.client.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The scenarios with tails and subscriptions of many streams that every client must pass. Takes the options of {@link ManyCallersIT}. */
@Nightly
class ManyReadersIT {
    private static final int ROUNDS = Integer.getInteger("tidemark.rounds", 1);
    private static final int STREAMS = Integer.getInteger("tidemark.streams", 30);

    private static Site site;
    private static String token;
    private static List<Driver> drivers = List.of();
    private static int epoch;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        site = Boolean.getBoolean("tidemark.cluster")
                ? new Site.Cluster(folder, null)
                : new GuardedServer(folder, null);
        token = site.tokenFor("admin").orElse("none");
        drivers = Driver.start(site::url, Files.writeString(folder.resolve("token"), token));
    }

    @AfterAll
    static void stop() {
        drivers.forEach(Driver::close);
        site.close();
    }

    private static String event(String stream, String text) {
        return Api.envelope(stream, Json.encode(text));
    }

    /** Stores once, and waits while a shard moves. */
    private static void append(List<String> envelopes) {
        int own = epoch++;
        Waiting.await()
                .until(
                        () -> site.api()
                                .send(site.api()
                                        .many("test", own, envelopes)
                                        .header("Authorization", "Bearer " + token))
                                .status(),
                        status -> status == 200 || status == 201);
    }

    @Test
    void tailsHaveEachStreamWithItsUnreadCountOrItsProblem() {
        append(List.of(event("t/b", "1"), event("t/b", "2"), event("t/a", "]}")));
        var counted =
                site.api().request("/v1/tails?prefix=t/&limit=1&count=true").header("Authorization", "Bearer " + token);
        Waiting.await()
                .untilAsserted(
                        () -> assertEquals(2, site.api().send(counted).json().getInteger("count")));
        JsonObject cursors = JsonObject.of("t/b", "earliest");
        JsonArray expected = new JsonArray();
        // More than a request takes.
        for (int n = 1_000; n < 2_001; n++) {
            cursors.put("absent/" + n, "earliest");
            expected.add(JsonArray.of("absent/" + n, List.of(), false, 404));
        }
        expected.add(JsonArray.of("t/b", List.of("2"), true, 2));
        Driver.each(drivers, "", (client, unused) -> {
            client.run("tails", "", "prefix", "t/");
            assertEquals(
                    "[[\"t/a\",[\"]}\"],true,0],[\"t/b\",[\"2\"],true,0]]",
                    client.end().getJsonArray("tails").encode());
            client.run("tails", "", "cursors", cursors);
            assertEquals(expected.encode(), client.end().getJsonArray("tails").encode());
        });
    }

    /** In each round, one stream hands over to a new one. An illegal name is among them from the start. */
    @Test
    void aChangingSetGetsEachEventOnceAndInOrderThroughKills() {
        List<String> streams = new ArrayList<>(
                IntStream.range(1, STREAMS).mapToObj(n -> "f/" + n).toList());
        List<String> first = new ArrayList<>(streams);
        first.add("\t");
        Map<String, List<String>> expected = new HashMap<>(Map.of("\t", List.of("400")));
        Driver.each(drivers, "", (client, unused) -> client.begin("many", "", "streams", first));
        for (int round = 0; round <= ROUNDS; round++) {
            String leaving = streams.get(round % streams.size());
            String next = "f/new" + round;
            List<String> envelopes = new ArrayList<>();
            for (String stream : streams) {
                String text = stream.equals(leaving) ? ">" + next : "é" + round;
                expected.computeIfAbsent(stream, fresh -> new ArrayList<>()).add(text);
                envelopes.add(event(stream, text));
            }
            envelopes.add(event(leaving, "too late"));
            append(envelopes);
            streams.set(round % streams.size(), next);
            drivers.forEach(client -> client.await(line -> next.equals(line.getString("added"))));
            if (round < ROUNDS) {
                site.killAndRestart();
            }
        }
        append(streams.stream()
                .map(stream -> JsonObject.of("stream", stream, "finish", "done").encode())
                .toList());
        Driver.each(drivers, "", (client, unused) -> {
            client.output();
            assertEquals(new JsonObject(Json.encode(expected)), client.end().getJsonObject("got"));
        });
    }
}
