package dev.tidemark.tier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A restored server measures {@code retention_max_pause} from the time that the old one trusted, whatever the ids are. */
@Timeout(Waiting.TEST_DEADLINE_S)
@Nightly
class RestoredClockIT {
    private static final String WAITS = "because retention_max_pause is 7d";

    @TempDir
    Path dir;

    private ServerProcess start(String data, String clockOffset, String maxPause) {
        return ServerProcess.start(
                dir.resolve(data),
                Map.of("TIDEMARK_TEST_CLOCK_OFFSET", clockOffset, "TIDEMARK_RETENTION_MAX_PAUSE", maxPause));
    }

    private void backUp(ServerProcess server) {
        Command.against(server.url(), "backup", dir.resolve("backup").toString())
                .succeeded();
        server.terminate();
    }

    /** The health of a server that starts 400 days ahead on a new restore. */
    private String restoredAhead(String data) {
        Command.run(List.of(
                        "restore",
                        dir.resolve("backup").toString(),
                        "--data",
                        dir.resolve(data).toString()))
                .succeeded();
        try (ServerProcess server = start(data, "400d", "7d")) {
            return server.api().get("/health/ready").text();
        }
    }

    @Test
    void anAppendUnderAWrongClockEndsNoWait() {
        try (ServerProcess server = start("old", "0s", "7d")) {
            assertEquals(201, server.api().append("s", List.of("1")).status());
            server.terminate();
        }
        try (ServerProcess server = start("old", "400d", "7d")) {
            assertEquals(201, server.api().append("s", List.of("2")).status());
            backUp(server);
        }
        assertTrue(restoredAhead("in-doubt").contains(WAITS));

        try (ServerProcess server = start("old", "0s", "7d")) {
            backUp(server);
        }
        assertTrue(restoredAhead("corrected").contains(WAITS));

        try (ServerProcess server = start("old", "400d", "none")) {
            Waiting.await().until(() -> server.log().stream().anyMatch(line -> line.contains("expiry go on")));
            backUp(server);
        }
        assertFalse(restoredAhead("accepted").contains(WAITS));
    }
}
