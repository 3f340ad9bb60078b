package dev.tidemark.cluster.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.StoredFormat;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.remote.Shards;
import dev.tidemark.support.Command;
import dev.tidemark.support.Prometheus;
import dev.tidemark.support.Signals;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.browser.BrowserPage;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.DurableAt;
import dev.tidemark.support.client.GroupAt;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.support.cluster.NodeProcess;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** An operator's view of three nodes, while faults come and go. The last cases leave a node dead, and then Redis. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Nightly
class ClusterStatusIT {
    @TempDir
    static Path dir;

    private static LocalCluster cluster;
    private static Api asked;

    @BeforeAll
    static void start() throws IOException {
        cluster = LocalCluster.withFailover(dir).deadAfter("8s");
        cluster.start();
        asked = cluster.nodes().get(0).api();
        assertEquals(
                201, asked.append("jobs", List.of("1", "2", "3", "4", "5", "6")).status());
        var unused = new GroupAt(asked, "jobs", "workers").begun();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static Command run(String... words) {
        return Command.run(Stream.of(List.of("cluster"), List.of(words), List.of("--url", asked.url()))
                .flatMap(List::stream)
                .toList());
    }

    private static JsonObject awaitStatus(String part) {
        return Waiting.await(part)
                .pollInterval(Duration.ofMillis(300))
                .until(
                        () -> asked.get("/v1/cluster").json(),
                        status -> status.encode().contains(part));
    }

    private static void assertShows(String... patterns) {
        Waiting.await().untilAsserted(() -> {
            String text = run("status").succeeded().text();
            for (String pattern : patterns) {
                assertTrue(Pattern.compile(pattern).matcher(text).find(), pattern + " in:\n" + text);
            }
        });
    }

    private static Api.Answer drain(String method, String node) {
        return asked.send(asked.request("/v1/cluster/nodes/" + node + "/drain")
                .method(method, HttpRequest.BodyPublishers.noBody()));
    }

    private static void assertRefused(int status, String why, Api.Answer answer) {
        assertEquals(status, answer.status(), answer::text);
        assertTrue(answer.json().getString("detail").contains(why), answer::text);
    }

    @Test
    @Order(1)
    void aHealthyClusterHasNodesOwnersAndLags() {
        JsonObject status = awaitStatus("\"problems\":[]");
        assertTrue(status.getBoolean("complete") && status.getBoolean("settled"), status::encode);
        JsonObject home =
                status.getJsonArray("shards").getJsonObject(Shards.home(new StreamName("jobs"), LocalCluster.SHARDS));
        assertEquals(cluster.owner("jobs").name(), home.getString("owner"));
        assertShows(
                "^cluster harness: settled, format " + StoredFormat.newest() + "\n\n",
                "node-2 +serving +\\d\\S+ +2 +yes: other nodes",
                "\n5 +node-\\d +\\d+\\.\\ds +\\d");
    }

    @Test
    @Order(2)
    void theConsoleShowsTheSame() throws Exception {
        try (BrowserPage page = new BrowserPage("")) {
            page.open(asked.url() + "/#screen=server");
            page.awaitText("Cluster harness");
            page.awaitText("Yes: other nodes can take its shards");
            assertEquals(3 + LocalCluster.SHARDS, page.value("document.querySelectorAll('.cluster tbody tr').length"));
            assertEquals(List.of(), page.troubles);
        }
    }

    @Test
    @Order(3)
    void everyPanelAndEveryAlertHasData() throws IOException {
        try (Prometheus prometheus = new Prometheus(
                dir, cluster.nodes().stream().map(node -> node.api().url()).toList())) {
            List<String> expressions = new ArrayList<>(Prometheus.expressionsOf("cluster-dashboard.json"));
            expressions.addAll(Prometheus.expressionsOf("tidemark-dashboard.json"));
            Prometheus.alerts().forEach(group -> expressions.addAll(Prometheus.expressionsOf(group)));
            prometheus.awaitData(expressions);
        }
    }

    @Test
    @Order(4)
    void aDrainIsRefusedForTheLastNodeAndCanBeUndone() {
        assertRefused(404, "the nodes are node-0, node-1, node-2", drain("PUT", "node-7"));
        List<Stream<String>> readers = new ArrayList<>();
        for (int i = 0; i < LocalCluster.SHARDS; i++) {
            DurableAt stream = new DurableAt(asked.url(), "answer-" + i);
            stream.put(DurableAt.TEXT, "a").expect(201);
            if (!cluster.owner(stream.name()).name().equals("node-2")) {
                readers.add(stream.events("-1").body());
            }
        }
        assertEquals(204, drain("PUT", "node-0").status());
        assertEquals(204, drain("PUT", "node-1").status());
        assertRefused(409, "no other node could take its shards: node-0 is drain", drain("PUT", "node-2"));
        assertEquals(0, run("drain", "node-1").exit());
        assertShows("node-0 +drained +\\S+ +0 +yes", "node-2 +serving +\\S+ +6 +no: no other node");
        // Event streams of the Durable Streams protocol end without a broken connection, here and through another node.
        assertEquals(
                List.of(true, true, true, true),
                readers.stream().map(lines -> lines.toList().contains("data:a")).toList());
        assertEquals(6, asked.payloads("/v1/streams/jobs/events").size());

        assertEquals(0, run("drain", "node-0", "--undo").exit());
        Command early = run("wait", "--nodes", "3", "--timeout", "100ms");
        assertEquals(1, early.exit());
        assertTrue(early.err().contains("2 of 3 nodes"), early.err());
        assertEquals(204, drain("DELETE", "node-1").status());
        assertEquals(0, run("wait", "--nodes", "3").exit());
        assertEquals(
                List.of(2, 2, 2),
                cluster.nodes().stream().map(NodeProcess::shards).toList());
    }

    @Test
    @Order(5)
    void aPausedNodeIsSilent() throws Exception {
        long pid = cluster.nodes().get(1).process().pid();
        Signals.send("STOP", pid);
        try {
            var unused = awaitStatus("and writes no heartbeats");
            assertShows("problem: node-1: \\S+ doesn't respond: the node is paused", "node-1 +silent");
            assertRefused(409, "doesn't respond", drain("PUT", "node-1"));
        } finally {
            Signals.send("CONT", pid);
        }
        assertEquals(0, run("wait", "--nodes", "3").exit());
    }

    @Test
    @Order(6)
    void withoutTheTierNoNodeMayStopAndAKilledOnesShardsWait() throws Exception {
        var settled = awaitStatus("\"problems\":[]");
        assertTrue(settled.getBoolean("settled"));
        cluster.takeTier();
        assertShows("problem: object storage is unreachable", "node-0 +serving .* no: object storage is unreachable");
        assertRefused(409, "object storage is unreachable", drain("PUT", "node-1"));

        cluster.nodes().get(2).process().kill();
        JsonObject waiting = awaitStatus("which must have the claim of the next owner");
        assertFalse(waiting.getBoolean("settled") || waiting.getBoolean("complete"));
        assertShows("problem: node-2: its process has ended", "node-2 +dead");

        cluster.returnTier();
        assertEquals(0, run("wait", "--nodes", "2").exit());
    }

    @Test
    @Order(7)
    void withoutRedisTheNodesAreStillShown() {
        cluster.redis().close();
        assertFalse(awaitStatus("Redis hasn't answered this node").getBoolean("complete"));
        assertShows("node-1 +serving +\\d\\S+ +3 +no: Redis hasn't answered");
    }
}
