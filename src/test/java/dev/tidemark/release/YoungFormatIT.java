package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Format 6 opens whole, also without {@code archive.young_bytes}. The sample has the data directory of a killed server, and its tier and a
 * backup from before the last stream. Its shared queue has idle streams, a deleted one and one that has moved.
 */
@Nightly
class YoungFormatIT extends FormatSample {
    static final Path SAMPLE = Path.of("src/test/resources/formats/6.tar.gz");

    private static final List<String> COPIED = List.of("idle", "woken", "moved");

    YoungFormatIT() {
        super(SAMPLE, Duration.ofHours(1));
    }

    private void assertGoesOn(Api api, List<String> streams) {
        for (String stream : streams) {
            SamplesIT.assertHas(recorded.getJsonObject(stream), events(api, stream), stream);
            assertEquals(201, api.append(stream, List.of("3")).status(), stream);
        }
        assertEquals(404, api.get(Api.stream("deleted") + "/tail").status());
    }

    private static JsonObject events(Api api, String stream) {
        return JsonObject.of(
                "events", api.get(Api.stream(stream) + "/events").json().getValue("events"));
    }

    @Test
    void aKilledServerGoesOn() throws IOException {
        try (ServerProcess server = startKilled()) {
            assertMarked(server);
            assertGoesOn(server.api(), List.of("idle", "woken", "moved", "last"));
            Command.against(server.url(), "verify").succeeded();
            server.assertCleanLog();
        }
    }

    @Test
    void aKillAtAnyPointOfTheFirstStartLosesNothing() throws Throwable {
        assumeTrue(place.equals(SAMPLE.getParent()), "later releases wrote these steps in later formats");
        killAtEachPoint(
                "data",
                start -> start.apply(Release.withTier(work.resolve("tier"))).close(),
                () -> {
                    try (ServerProcess server = startKilled()) {
                        assertGoesOn(server.api(), List.of("idle", "woken", "moved", "last"));
                        Command.against(server.url(), "verify").succeeded();
                    }
                });
    }

    @Test
    void theTierAndTheBackupOpen() throws IOException {
        try (ServerProcess restored = startRestored();
                ServerProcess filled = startFilled()) {
            assertGoesOn(restored.api(), COPIED);
            assertGoesOn(filled.api(), COPIED);
        }
    }

    @Override
    JsonObject record(Path into) throws Exception {
        Map<String, String> settings = Release.withTier(into.resolve("tier"));
        settings.put("TIDEMARK_ARCHIVE_YOUNG_BYTES", "8KiB");
        settings.put("TIDEMARK_MEMORY_IDLE_AFTER", "1s");
        settings.put("TIDEMARK_FOLD_MAX_LAG", "1s");
        JsonObject answers = new JsonObject();
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), settings)) {
            Api api = server.api();
            for (String stream : List.of("idle", "woken", "moved", "deleted")) {
                assertEquals(201, api.append(stream, List.of("1", "\"twö\"")).status());
            }
            Waiting.await().until(() -> api.get("/metrics").text().contains("\ntidemark_streams_idle 4.0\n"));
            assertEquals(204, api.delete("deleted").status());
            assertEquals(201, api.append("woken", List.of("2")).status());
            for (int fold = 0; fold < 70; fold++) {
                assertEquals(201, api.append("moved", List.of("" + fold)).status());
                assertEquals(200, api.fold("moved").status());
            }
            COPIED.forEach(stream -> answers.put(stream, events(api, stream)));
            Command.against(server.url(), "backup", into.resolve("backup").toString())
                    .succeeded();
            server.terminate();
        }
        settings.put("TIDEMARK_FOLD_MAX_LAG", "30m");
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), settings)) {
            assertEquals(201, server.api().append("last", List.of("1")).status());
            answers.put("last", events(server.api(), "last"));
            server.killWithRedis();
        }
        return answers;
    }
}
