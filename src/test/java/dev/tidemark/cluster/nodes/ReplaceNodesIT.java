package dev.tidemark.cluster.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Trees;
import dev.tidemark.support.Command;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.DurableAt;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.support.cluster.NodeProcess;
import dev.tidemark.support.load.Ledger;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** "Replace a node" of the manual, for each of three nodes under load. */
@Timeout(Waiting.TEST_DEADLINE_S)
@Nightly
class ReplaceNodesIT {
    @TempDir
    Path dir;

    private final Ledger stops = new Ledger();

    private LocalCluster newCluster() throws IOException {
        return LocalCluster.withFailover(dir);
    }

    private static Command cluster(Api node, String... words) {
        return Command.run(Stream.of(List.of("cluster"), List.of(words), List.of("--url", node.url()))
                .flatMap(List::stream)
                .toList());
    }

    /** The successor has an empty disk. */
    private void replace(LocalCluster cluster, NodeProcess node) throws IOException {
        cluster.stop(node, stops);
        Trees.delete(node.data());
        node.restart(stops);
        assertEquals(
                "the shards are settled\n",
                cluster(node.api(), "wait", "--nodes", "3").succeeded().text());
        assertEquals(2, node.shards());
        assertEquals(200, node.api().get("/health/settled").status());
    }

    @Test
    void eachNodeIsDrainedStoppedAndReplaced() throws Exception {
        drainAndReplaceEachNode(null);
    }

    @Test
    @EnabledIfSystemProperty(named = "tidemark.release.format", matches = "9|\\d\\d+")
    void fromAReleaseThatDrains() throws Exception {
        drainAndReplaceEachNode(Objects.requireNonNull(System.getProperty("tidemark.release.jar")));
    }

    /** @param jar of the first nodes; null for the present build */
    private void drainAndReplaceEachNode(String jar) throws Exception {
        try (LocalCluster cluster = newCluster()) {
            cluster.start(jar);
            try (ClusterClients clients = new ClusterClients(cluster)) {
                for (NodeProcess node : cluster.nodes()) {
                    clients.awaitAppends();
                    Command drained = cluster(cluster.apiBeside(node), "drain", node.name())
                            .succeeded();
                    assertEquals(node.name() + " is drained, and may be stopped\n", drained.text());
                    assertTrue(drained.err().contains(" left"), drained.err());
                    assertEquals(0, node.shards());
                    assertEquals(200, node.api().get("/health/ready").status());
                    replace(cluster, node);
                }
                clients.assertWhole();
            }
        }
        stops.assertClean();
    }

    @Test
    @EnabledIfSystemProperty(named = "tidemark.release.format", matches = "6")
    void fromAReleaseWithoutDrains() throws Exception {
        try (LocalCluster cluster = newCluster()) {
            cluster.start(System.getProperty("tidemark.release.jar"));
            List<NodeProcess> nodes = cluster.nodes();
            assertTrue(cluster(cluster.api(), "status").err().contains("ask a newer node"));
            try (ClusterClients clients = new ClusterClients(cluster)) {
                replace(cluster, nodes.get(0));
                Api newer = nodes.get(0).api();
                JsonObject mixed = newer.get("/v1/cluster").json();
                assertFalse(mixed.getBoolean("complete"), mixed::encode);
                for (int shard = 0; shard < LocalCluster.SHARDS; shard++) {
                    // An older owner would call a stream of the Durable Streams protocol missing, and its reader would
                    // give up.
                    String stream = "flights-" + shard;
                    int wanted = cluster.owner(stream).equals(nodes.get(0)) ? 200 : 503;
                    assertEquals(
                            wanted, new DurableAt(newer.url(), stream).head().status());
                }
                for (NodeProcess old : nodes.subList(1, nodes.size())) {
                    clients.awaitAppends();
                    Command refused = cluster(newer, "drain", old.name());
                    assertEquals(1, refused.exit());
                    assertTrue(refused.err().contains("stop it with SIGTERM"), refused.err());
                    replace(cluster, old);
                }
                assertTrue(newer.get("/v1/cluster").json().getBoolean("complete"));
                clients.assertWhole();
            }
        }
        stops.assertClean();
    }
}
