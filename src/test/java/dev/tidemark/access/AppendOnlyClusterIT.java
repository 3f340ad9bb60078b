package dev.tidemark.access;

import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.cluster.LocalCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** The same on two nodes, where appends are forwarded and parts travel as calls. */
class AppendOnlyClusterIT extends AppendOnlyIT {
    private LocalCluster cluster;

    @Override
    List<ServerProcess> start(Path dir, Map<String, String> settings) throws IOException {
        cluster = LocalCluster.of(dir, 4).with(settings);
        List<ServerProcess> nodes = List.of(cluster.node("a"), cluster.node("b"));
        // A part with a producer waits only briefly for a moving shard.
        LocalCluster.awaitShards(nodes.get(1), 2);
        return nodes;
    }

    @AfterAll
    @Override
    void stop() {
        cluster.close();
    }

    @Test
    void aSpreadStreamKeepsEachSendersKeysAndProducersApart() throws GeneralSecurityException {
        checkKeysAndProducers(room("{\"spread\":4}"));
    }
}
