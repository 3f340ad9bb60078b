package dev.tidemark.http.durable;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.NpmModules;
import dev.tidemark.support.build.Program;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The protocol's own client and transports, unchanged from npm. The cases are in {@code src/test/npm/durable/clients.js}. */
@Timeout(Waiting.TEST_DEADLINE_S)
class OfficialClientsIT {
    @Test
    void theyWriteAndResume(@TempDir Path dir) throws Exception {
        Path modules = NpmModules.install("durable");
        try (ServerProcess server = ServerProcess.start(dir)) {
            Process node = new ProcessBuilder(Program.NODE.path(), "clients.js", server.url())
                    .directory(modules.toFile())
                    .redirectErrorStream(true)
                    .start();
            try {
                assertEquals(
                        List.of(
                                "client",
                                "aiSdk",
                                "tanStack",
                                "overtaking",
                                "forgotten",
                                "burst",
                                "history",
                                "manyValues"),
                        node.inputReader().lines().toList());
                assertEquals(0, node.waitFor());
            } finally {
                node.destroyForcibly();
            }
            server.assertCleanLog();
        }
    }
}
