package dev.tidemark.access;

import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.cluster.LocalCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;

/** The same on one of two nodes, which forwards about half of the requests. */
@Nightly
class ReachClusterIT extends ReachIT {

    private LocalCluster cluster;

    @Override
    ServerProcess start(Path dir, Map<String, String> settings) throws IOException {
        cluster = LocalCluster.of(dir, 4).with(settings);
        ServerProcess first = cluster.node("a");
        ServerProcess second = cluster.node("b");
        LocalCluster.awaitShards(second, 2);
        return first;
    }

    @AfterAll
    @Override
    void stop() {
        cluster.close();
    }
}
