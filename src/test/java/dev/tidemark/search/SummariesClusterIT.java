package dev.tidemark.search;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.cluster.LocalCluster;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code newest_by} and counts through each node of a cluster. */
@Timeout(Waiting.TEST_DEADLINE_S)
@Nightly
class SummariesClusterIT {
    @Test
    void eachNodeServesOrdinaryAndSpreadStreams(@TempDir Path dir) throws Exception {
        try (LocalCluster cluster = LocalCluster.of(dir, 4)) {
            List<ServerProcess> nodes = cluster.start(2);
            for (int node = 0; node < 2; node++) {
                for (String settings : List.of("{}", "{\"spread\":3}")) {
                    String stream = "s" + node + settings.length();
                    assertEquals(201, nodes.get(0).api().put(stream, settings).status());
                    SummaryChecks.fill(nodes.get(0).api(), stream);
                    SummaryChecks.assertEveryRead(nodes.get(node).api(), stream);
                }
            }
        }
    }
}
