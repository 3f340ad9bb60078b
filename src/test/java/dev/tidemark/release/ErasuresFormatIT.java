package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Format 10 opens whole: a collection whose last copy is erased, and erasures before and after their sweep. */
@Nightly
class ErasuresFormatIT extends FormatSample {
    static final Path SAMPLE = Path.of("src/test/resources/formats/10.tar.gz");

    ErasuresFormatIT() {
        super(SAMPLE, Duration.ofSeconds(10));
    }

    private static List<String> payloads(Api api, String stream) {
        return api.lines(Api.stream(stream) + "/events").stream()
                .filter(line -> line.containsKey("data"))
                .map(event -> Json.encode(event.getValue("data")))
                .toList();
    }

    private static List<Object> copies(Api api) {
        return payloads(api, "all").stream()
                .map(JsonObject::new)
                .filter(copy -> !copy.containsKey("gap"))
                .map(copy -> copy.getValue("data", "blank"))
                .toList();
    }

    private static void assertGoesOn(ServerProcess server) throws IOException {
        for (String stream : List.of("swept", "hidden")) {
            assertEquals(List.of("2", "{\"erased\":true}", "4"), payloads(server.api(), stream));
        }
        server.api().append("o/1", List.of("9"));
        Waiting.await().until(() -> copies(server.api()).contains(9));
        assertEquals(List.of(7, "blank", 9), copies(server.api()));
        assertMarked(server);
    }

    @Test
    void aKilledServerGoesOn() throws IOException {
        try (ServerProcess server = startKilled()) {
            assertGoesOn(server);
            Command.against(server.url(), "verify").succeeded();
            server.assertCleanLog();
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

    private static void fillAndErase(ServerProcess server, String stream) {
        server.api().put(stream, "{\"event_max_age\":\"3650d\"}");
        server.api().append(stream, List.of("1", "2", "3", "4"));
        List<String> ids = Api.ids(server.api().events(Api.stream(stream) + "/events"));
        Command.against(server.url(), "erase", stream, "--yes", "--before", ids.get(1))
                .succeeded();
        Command.against(server.url(), "erase", stream, "--yes", "--id", ids.get(2))
                .succeeded();
    }

    @Override
    JsonObject record(Path into) throws IOException {
        Map<String, String> settings = new HashMap<>(Release.withTier(into.resolve("tier")));
        settings.put("TIDEMARK_ERASE_WITHIN", "8s");
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), settings)) {
            server.api().append("o/1", List.of("7", "8"));
            server.api().put("all", "{\"collect\":\"o/\"}");
            Waiting.await().until(() -> copies(server.api()).contains(8));
            String last =
                    Api.ids(server.api().events(Api.stream("all") + "/events")).get(1);
            Command.against(server.url(), "erase", "all", "--yes", "--id", last).succeeded();
            fillAndErase(server, "swept");
            Waiting.await()
                    .until(() -> !server.api().get(Api.stream("swept")).json().getBoolean("erasing"));
            server.terminate();
        }
        settings.remove("TIDEMARK_ERASE_WITHIN");
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), settings)) {
            fillAndErase(server, "hidden");
            Command.against(server.url(), "backup", into.resolve("backup").toString())
                    .succeeded();
            server.terminate();
        }
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), settings)) {
            server.killWithRedis();
        }
        return new JsonObject();
    }
}
