package dev.tidemark.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.ServerProcess;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** zstd's native library can't be unpacked in the temporary directory. */
class NoTemporaryDirectoryIT {
    @TempDir
    Path work;

    @Test
    void theServerUsesItsDataDirectoryAndAnOfflineCheckNamesTheRemedy() throws Exception {
        String noFolder = "-Djava.io.tmpdir=" + work.resolve("missing");
        Path data = work.resolve("data");
        List<String> events = Collections.nCopies(500, "{\"origin\":\"DTW\"}");
        try (ServerProcess server = ServerProcess.startJvm(data, Map.of(), List.of(noFolder))) {
            assertEquals(201, server.api().append("s", events).status());
            assertEquals(200, server.api().fold("s").status());
            assertEquals(events, server.api().payloads("/v1/streams/s/events?limit=500"));
            assertEquals(ServerProcess.TERMINATED, server.terminate());
        }

        Process verify = new ProcessBuilder(
                        ServerProcess.java(),
                        noFolder,
                        "-jar",
                        ServerProcess.jar(),
                        "verify",
                        "--data",
                        data.toString())
                .redirectErrorStream(true)
                .start();
        String said = new String(verify.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(2, verify.waitFor(), said);
        assertTrue(said.contains("-Djava.io.tmpdir=DIR") && !said.contains("damaged"), said);
    }
}
