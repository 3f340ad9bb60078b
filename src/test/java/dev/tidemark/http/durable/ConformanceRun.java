package dev.tidemark.http.durable;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.support.load.Ledger;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts the servers for {@code .ci/durable-streams}, which has their settings. The suite has short deadlines, so it runs alone. */
class ConformanceRun {
    @TempDir
    Path dir;

    private static void assertConforms(String url) throws IOException {
        Process suite = new ProcessBuilder(".ci/ds-conformance.sh", url, "--failures")
                .redirectErrorStream(true)
                .start();
        List<String> lines = suite.inputReader().lines().toList();
        lines.forEach(System.out::println);
        assertEquals("250 passed, 0 failed, 88 skipped", lines.get(lines.size() - 1), () -> String.join("\n", lines));
    }

    @Test
    void single() throws IOException {
        try (ServerProcess server = ServerProcess.start(dir)) {
            assertConforms(server.url());
            server.assertCleanLog();
        }
    }

    @Test
    void cluster() throws IOException {
        Ledger logs = new Ledger();
        try (LocalCluster cluster = LocalCluster.withFailover(dir)) {
            cluster.start();
            assertConforms(cluster.api().url());
            cluster.checkLogs(logs);
        }
        logs.assertClean();
    }
}
