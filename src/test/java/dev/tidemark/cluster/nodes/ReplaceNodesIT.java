package dev.tidemark.cluster.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Trees;
import dev.tidemark.support.Command;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.support.cluster.NodeProcess;
import dev.tidemark.support.load.Ledger;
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
    @EnabledIfSystemProperty(named = "tidemark.release.jar", matches = ".+")
    void fromTheLastRelease() throws Exception {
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
}
