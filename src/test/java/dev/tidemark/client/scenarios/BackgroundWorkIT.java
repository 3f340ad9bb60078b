package dev.tidemark.client.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.client.Consume;
import dev.tidemark.client.Event;
import dev.tidemark.client.EventReader;
import dev.tidemark.client.Follow;
import dev.tidemark.client.Lifetimes;
import dev.tidemark.client.NewEvent;
import dev.tidemark.client.ReadRange;
import dev.tidemark.client.Subscription;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.View;
import dev.tidemark.client.Worker;
import dev.tidemark.support.Seed;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.LocalCluster;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Collections and sweeps on three real nodes, of which one is killed again and again. Runs in {@code .ci/long}. */
@EnabledIfSystemProperty(named = "tidemark.rounds", matches = "\\d+")
@Nightly
class BackgroundWorkIT {
    private static final int ROUNDS = Integer.getInteger("tidemark.rounds", 1);
    private static final int SOURCES = Integer.getInteger("tidemark.streams", 1_000);
    private static final int AT_ONCE = 250;
    private static final String BLANK = "{\"erased\":true}";

    private Site site;
    private TidemarkClient client;

    @BeforeEach
    void start(@TempDir Path folder) throws IOException {
        site = new Site.Cluster(
                LocalCluster.of(folder, LocalCluster.SHARDS).with(Map.of("TIDEMARK_ERASE_WITHIN", "8s")), null);
        client = TidemarkClient.builder(site.api().url())
                .deadline(Duration.ofSeconds(Waiting.TEST_DEADLINE_S))
                .build();
    }

    @AfterEach
    void stop() {
        site.close();
    }

    private void duringAKill(Runnable work) {
        CompletableFuture<Void> working = CompletableFuture.runAsync(work);
        site.killAndRestart();
        working.join();
    }

    /** The events of each source, as one character each: its digit, F for a finish, and D for the notice of a deletion. */
    private static void note(Map<String, String> seen, Event copy) {
        JsonObject json = new JsonObject(copy.text());
        String sign = json.containsKey("gap")
                ? json.getJsonObject("gap").getString("reason").replace("deleted", "D")
                : json.getValue("data") instanceof Integer digit ? digit.toString() : "F";
        seen.merge(json.getString("stream"), sign, String::concat);
    }

    @Test
    void aFollowerAndEightWorkersGetWhatExpiringSourcesAcknowledged() {
        Waiting.await()
                .until(() -> site.api().put("all", "{\"collect\":\"o/\"}").status() < 300);
        client.group("all", "g").create(Map.of("order_key", "@.stream", "ack_wait", "5s", "max_deliveries", 1_000));
        Map<String, String> expected = new ConcurrentHashMap<>();
        Map<String, String> followed = new ConcurrentHashMap<>();
        Map<String, String> handled = new ConcurrentHashMap<>();
        try (Subscription follower = client.subscribe("all", Follow.earliest(), copy -> note(followed, copy));
                Worker workers = client.consume(
                        "all", "g", Consume.defaults().concurrency(8).max(50), copy -> note(handled, copy))) {
            for (int round = 0; round < ROUNDS; round++) {
                String prefix = "o/" + round + "/";
                duringAKill(() -> write(prefix, expected));
                // A worker that dies with its events.
                client.group("all", "g").take("dying", 20, Duration.ZERO);
            }
            Waiting.await().untilAsserted(() -> assertEquals(List.of(), differences(expected, followed, seen -> seen)));
            Waiting.await()
                    .untilAsserted(() -> assertEquals(
                            List.of(), differences(expected, handled, seen -> seen.replaceAll("(.)\\1+", "$1"))));
            assertEquals(expected.size(), followed.size());
            assertFalse(follower.done().isDone() || workers.done().isDone());
        }
        Waiting.await("the expiry").until(() -> client.streams("o/").count() == ROUNDS);
    }

    private void write(String prefix, Map<String, String> expected) {
        List<NewEvent> events = List.of(NewEvent.json("1"), NewEvent.json("2"));
        for (int first = 0; first < SOURCES / ROUNDS; first += AT_ONCE) {
            Map<String, List<NewEvent>> batch = new HashMap<>();
            for (int n = first; n < first + AT_ONCE; n++) {
                batch.put(prefix + n, events);
            }
            client.appendMany(batch, Lifetimes.defaults().expireAfter(Duration.ofSeconds(30)))
                    .keySet()
                    .forEach(source -> expected.put(source, "12"));
        }
        client.producer(prefix + "finished").finish(events, "done");
        expected.put(prefix + "finished", "12F");
        client.producer(prefix + "deleted").append(events);
        Waiting.await().until(() -> site.api().delete(prefix + "deleted").status() != 503);
        // A source that opens too slowly gets a notice for an unknown rest. After a kill, its events may follow that.
        expected.put(prefix + "deleted", "D*12D*|1?D+");
    }

    /** @param expected a pattern for each source */
    private static List<String> differences(
            Map<String, String> expected, Map<String, String> seen, UnaryOperator<String> counted) {
        return expected.keySet().stream()
                .filter(source -> !counted.apply(seen.getOrDefault(source, "")).matches(expected.get(source)))
                .limit(10)
                .map(source -> source + ": " + seen.get(source))
                .toList();
    }

    @Test
    void sweepsOfASpreadStreamKeepAllOtherEvents() {
        Waiting.await().until(() -> site.api().put("spread", "{\"spread\":6}").status() < 300);
        TreeMap<String, String> expected = new TreeMap<>();
        Random random = new Random(Seed.value());
        for (int round = 0; round < ROUNDS; round++) {
            Set<String> written = new HashSet<>();
            for (int writer = 0; writer < 12; writer++) {
                List<String> texts =
                        random.longs(300).mapToObj(n -> "\"" + n + "\"").toList();
                client.producer("spread", "w" + writer, round)
                        .append(texts.stream().map(NewEvent::json).toList());
                written.addAll(texts);
            }
            Waiting.await()
                    .until(this::sealed, all -> new HashSet<>(all.values()).containsAll(written))
                    .forEach((id, text) -> {
                        if (written.remove(text)) {
                            expected.put(id, text);
                        }
                    });
            List<String> ids = List.copyOf(expected.keySet());
            // Erasures go on through the kill, so that it can meet a sweep.
            Runnable erasing = () -> {
                for (int i = 0; i < 12; i++) {
                    String id = ids.get(random.nextInt(100, ids.size()));
                    client.erase("spread", id);
                    expected.put(id, BLANK);
                }
            };
            client.eraseBefore("spread", ids.get(100));
            expected.headMap(ids.get(100)).clear();
            erasing.run();
            duringAKill(erasing);
            assertTrue(expected.equals(sealed()), "the events differ in round " + round);
        }
        Waiting.await("the last sweep")
                .until(() -> !site.api().get(Api.stream("spread")).json().getBoolean("erasing", true));
        assertTrue(expected.equals(sealed()), "the events differ after the last sweep");
    }

    private Map<String, String> sealed() {
        Map<String, String> all = new TreeMap<>();
        try (EventReader reader = client.read("spread", ReadRange.all().view(View.SEALED))) {
            reader.forEachRemaining(event -> assertNull(all.put(event.id(), event.text())));
        }
        return all;
    }
}
