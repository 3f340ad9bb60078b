package dev.tidemark.cluster.nodes;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.archive.Trees;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupAt;
import dev.tidemark.support.cluster.LocalCluster;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Stops, losses and take-overs of a cluster with the default lags of fold and tier. Short lags would hide that only Redis has something. */
@Nightly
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
        try (Stream<Path> all = Trees.walk(dir.resolve("tier"))) {
            return all.filter(Files::isRegularFile)
                    .map(file -> dir.relativize(file).toString())
                    .filter(name -> name.contains("shared"))
                    .toList();
        }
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
}
