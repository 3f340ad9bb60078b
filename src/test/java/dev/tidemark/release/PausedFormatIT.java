package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.GroupAt;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A paused group of format 11 opens as paused, and without its discarded job. */
@Nightly
class PausedFormatIT extends FormatSample {
    static final Path SAMPLE = Path.of("src/test/resources/formats/11-paused.tar.gz");

    PausedFormatIT() {
        super(SAMPLE, Duration.ofHours(2));
    }

    private static GroupAt group(ServerProcess server) {
        return new GroupAt(server.api(), "jobs", "g");
    }

    private void assertGoesOn(ServerProcess server) throws IOException {
        GroupAt group = group(server);
        Waiting.await().untilAsserted(() -> SamplesIT.assertHas(recorded.getJsonObject("g"), group.state(), "g"));
        assertEquals(List.of(), group.rest());
        assertEquals(200, group.put("{\"paused\":false}").status());
        assertEquals(List.of(2, 3), group.rest());
        assertMarked(server);
        server.assertCleanLog();
    }

    @Test
    void aKilledServerGoesOn() throws IOException {
        try (ServerProcess server = startKilled()) {
            assertGoesOn(server);
        }
    }

    @Test
    void theTierAndTheBackupOpen() throws IOException {
        try (ServerProcess restored = startRestored();
                ServerProcess filled = startFilled()) {
            assertGoesOn(restored);
            assertGoesOn(filled);
        }
    }

    @Override
    JsonObject record(Path into) throws Exception {
        Map<String, String> settings = Release.withTier(into.resolve("tier"));
        JsonObject answers = new JsonObject();
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), settings)) {
            server.api().append("jobs", List.of("1", "2", "3"));
            assertEquals(201, group(server).put("{}").status());
            group(server).postpone(1, "1h");
            assertEquals(200, group(server).put("{\"paused\":true}").status());
            Command.against(server.url(), "groups", "discard", "jobs", "g", "--pending")
                    .succeeded();
            answers.put("g", group(server).state());
            Command.against(server.url(), "backup", into.resolve("backup").toString())
                    .succeeded();
            server.terminate();
        }
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), settings)) {
            assertEquals(List.of(), group(server).rest());
            server.killWithRedis();
        }
        return answers;
    }
}
