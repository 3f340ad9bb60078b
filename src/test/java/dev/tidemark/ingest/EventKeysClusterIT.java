package dev.tidemark.ingest;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.LocalCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code idempotency_key} through each node of a cluster. */
@Timeout(Waiting.TEST_DEADLINE_S)
@Nightly
class EventKeysClusterIT {
    @Test
    void ordinaryAndSpreadStreamsKeepTheirKeysWhenANodeIsKilled(@TempDir Path dir) throws Exception {
        try (LocalCluster cluster = LocalCluster.of(dir, 4)) {
            List<ServerProcess> nodes = cluster.start(2);
            List<String> streams = new ArrayList<>();
            for (int node = 0; node < 2; node++) {
                for (String settings : List.of("{}", "{\"spread\":3}")) {
                    String stream = "s" + node + settings.length();
                    assertEquals(201, nodes.get(0).api().put(stream, settings).status());
                    new KeyChecks(nodes.get(node).api(), stream).assertEachRouteKnowsTheKeysOfEachOther();
                    streams.add(stream);
                }
            }
            nodes.get(0).kill();
            for (String stream : streams) {
                KeyChecks checks = new KeyChecks(nodes.get(1).api(), stream);
                Api.Answer again = checks.send(KeyChecks.rows(0, 32));
                while (again.status() == 503) {
                    again = checks.send(KeyChecks.rows(0, 32));
                }
                KeyChecks.assertCounts(0, 32, again.json());
            }
        }
    }
}
