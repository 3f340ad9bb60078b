package dev.tidemark.cluster.nodes;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupAt;
import dev.tidemark.support.cluster.LocalCluster;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Stops, losses and take-overs of a cluster with the default lags of fold and tier. Short lags would hide that only Redis has something. */
class DefaultLagsIT {
    private static final ConditionFactory SOON = Waiting.await().ignoreExceptions();

    @TempDir
    Path dir;

    private LocalCluster cluster;

    @BeforeEach
    void start() throws IOException {
        cluster = LocalCluster.of(dir, 1).deadAfter("10s").with(Map.of("TIDEMARK_ARCHIVE_YOUNG_BYTES", "64KiB"));
    }

    @AfterEach
    void stop() {
        cluster.close();
        cluster.nodes().forEach(node -> node.process().log().forEach(System.out::println));
    }

    private ServerProcess node(String... flags) {
        ServerProcess node = cluster.node("node-" + cluster.nodes().size(), flags);
        SOON.until(() -> node.api().get("/v1/streams").json().getBoolean("complete", true));
        return node;
    }

    private ServerProcess nodeOnAnEmptyRedis() {
        cluster.replaceRedis();
        return node("--take-prefix");
    }

    /** The objects of the shared queues in the tier. */
    private List<String> queueObjects() throws IOException {
        try (Stream<Path> all = Files.walk(dir.resolve("tier"))) {
            return all.filter(Files::isRegularFile)
                    .map(file -> dir.relativize(file).toString())
                    .filter(name -> name.contains("shared"))
                    .toList();
        }
    }

    /** Waits for the segment that a change of a young stream causes. */
    private void uploaded(Runnable change) throws IOException {
        List<String> before = queueObjects();
        change.run();
        SOON.until(() -> queueObjects().stream().anyMatch(name -> name.endsWith(".seg") && !before.contains(name)));
    }

    private static void append(Api api, String stream, String query) {
        Api.Answer stored = api.send(api.request(Api.stream(stream) + "/events" + query)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString("1")));
        assertEquals(201, stored.status(), stored::text);
    }

    private static List<String> numbers(int count) {
        return IntStream.range(0, count).mapToObj(Integer::toString).toList();
    }

    private static long logged(ServerProcess node, String text) {
        return node.log().stream().filter(line -> line.contains(text)).count();
    }

    /** The numbers of events and of gaps. */
    private static List<Integer> counts(Api api, String stream) {
        Api.Answer read = api.get(Api.stream(stream) + "/events?on_gap=continue");
        assertEquals(200, read.status(), read::text);
        return List.of(
                read.json().getJsonArray("events").size(),
                read.json().getJsonArray("gaps").size());
    }

    @Test
    void youngStreamsAndTheirSettingsOutliveTheLossOfNodeAndRedis() throws IOException {
        ServerProcess first = node();
        Api api = first.api();
        SOON.until(() -> !queueObjects().isEmpty());
        append(api, "finished", "?finish=done");
        SOON.until(() -> api.watermark("finished").equals(api.seam("finished").getString("tail")));
        append(api, "kept", "?expire_after=1h&ack=archived");
        uploaded(() ->
                assertEquals(200, api.put("kept", "{\"expire_after\":\"none\"}").status()));
        uploaded(() -> append(api, "young", ""));
        first.kill();

        Api next = nodeOnAnEmptyRedis().api();
        assertEquals(1, counts(next, "young").get(1));
        assertEquals(
                "none",
                next.get(Api.stream("kept")).json().getJsonObject("settings").getString("expire_after", "none"));
        assertEquals(409, next.append("finished", List.of("2")).status());
    }

    @Test
    void aPlannedMoveToAnEmptyRedisHasNoGapAndAStopNamesWhatIsLeft() {
        cluster.with(Map.of("TIDEMARK_CLUSTER_SHARDS", "2"));
        ServerProcess first = node();
        SOON.until(() -> queueObjects().size() >= 2);
        Map<String, String> streams = Map.of(
                "young", "{}",
                "jobs", "{}",
                "striped", "{\"stripes\":3}",
                "spread", "{\"spread\":2}",
                "sorted", "{\"acceptance_window\":\"10m\"}");
        streams.forEach((name, its) -> {
            assertEquals(201, first.api().put(name, its).status());
            assertEquals(201, first.api().append(name, numbers(5)).status());
        });
        GroupAt group = new GroupAt(first.api(), "jobs", "workers").begun();
        JsonObject state = group.state();
        first.terminate();

        ServerProcess again = node();
        assertEquals(
                200, again.api().put("sorted", "{\"acceptance_window\":\"0s\"}").status());
        streams.keySet().forEach(name -> append(again.api(), name, ""));
        again.terminate();

        // The owner after the move opens no stream, so the one after that has neither the mark nor the keys of an
        // opening.
        ServerProcess moved = nodeOnAnEmptyRedis();
        moved.kill();
        Api last = node().api();
        assertAll(streams.keySet().stream().map(name -> () -> assertEquals(List.of(6, 0), counts(last, name), name)));
        assertEquals(state, group.on(last).state());
        assertEquals(List.of(4, 1), group.on(last).rest());
        assertEquals(1, logged(first, "only Redis has the events in the acceptance window of: sorted"));
        assertEquals(1, logged(first, "still needs this Redis"));
        assertEquals(2, logged(again, "has stopped clean"));
        // A start on a busy machine may log a blocked thread.
        assertEquals(0, logged(first, " ERROR ") + logged(again, " ERROR "));
    }

    @Test
    void aLargeShardStopsCleanRightAfterAHandOverAndItsMarkHidesNoLaterLoss() {
        ServerProcess first = node();
        ServerProcess second = node();
        SOON.until(() -> !queueObjects().isEmpty());
        numbers(110).forEach(name -> append(first.api(), name, ""));
        first.terminate();
        second.terminate();
        assertEquals(1, logged(second, "has stopped clean"));

        ServerProcess again = node();
        assertEquals(List.of(1, 0), counts(again.api(), "7"));
        append(again.api(), "7", "");
        again.kill();
        assertEquals(0, logged(again, "Redis alone serves"));
        assertEquals(List.of(1, 1), counts(nodeOnAnEmptyRedis().api(), "7"));
    }

    /** Folds and uploads a stream and its journal. The second fold trims what the first has uploaded. */
    private static void archive(Api api, String stream) {
        for (String query : List.of("", "?journal=true", "?journal=true")) {
            Api.Answer folded = api.send(
                    api.request(Api.stream(stream) + "/fold" + query).POST(HttpRequest.BodyPublishers.noBody()));
            assertEquals(200, folded.status(), folded::text);
        }
    }

    @Test
    void quietAndBusyGroupsGoOnUnderAnInterimOwner() throws IOException {
        Path clock = Files.writeString(dir.resolve("clock"), "0s");
        cluster.with(Map.of("TIDEMARK_TEST_CLOCK_FILE", clock.toString()));
        ServerProcess first = node();
        Api api = first.api();
        GroupAt quiet = new GroupAt(api, "quiet", "workers");
        GroupAt busy = new GroupAt(api, "busy", "workers");
        append(api, "quiet", "");
        assertEquals(201, quiet.put("{}").status());
        assertEquals(List.of(1), quiet.rest());
        Files.writeString(clock, "2h");
        Api next = node().api();

        // The dead letters make a snapshot so large that more than 1,000 records follow it.
        assertEquals(201, api.append("busy", numbers(1_500)).status());
        assertEquals(
                201, busy.put("{\"ack_wait\":\"none\",\"max_pending\":2000}").status());
        List<String> ids = new ArrayList<>(Api.ids(busy.take(750)));
        ids.addAll(Api.ids(busy.take(750)));
        for (String id : ids.subList(0, 300)) {
            busy.post(
                    "reject", JsonObject.of("consumer", "worker", "ids", List.of(id), "reason", id + "r".repeat(176)));
        }
        ids.subList(300, 1_500)
                .forEach(id -> busy.post("ack", JsonObject.of("consumer", "worker", "ids", List.of(id))));
        archive(api, "quiet");
        archive(api, "busy");
        Map<GroupAt, JsonObject> states = Map.of(quiet.on(next), quiet.state(), busy.on(next), busy.state());

        Files.move(dir.resolve("tier"), dir.resolve("away"));
        Files.createFile(dir.resolve("tier"));
        // This creation waits for the tier, and is repeated at the next owner.
        GroupAt late = new GroupAt(next, "late", "workers");
        append(api, "late", "");
        CompletableFuture<Api.Answer> created = CompletableFuture.supplyAsync(() -> late.put("{}"));
        SOON.until(() -> api.get(late.path()).status() == 200);
        first.kill();
        SOON.until(() -> next.get("/health/ready").text().contains("the archives are being fetched"));
        assertEquals(200, created.join().status(), created.join()::text);
        assertEquals(List.of(1), late.rest());
        assertAll(states.keySet().stream().map(group -> () -> {
            assertEquals(states.get(group), group.state());
            assertEquals(201, next.append(group.stream(), List.of("7")).status());
            assertEquals(List.of(7), group.rest());
        }));
    }
}
