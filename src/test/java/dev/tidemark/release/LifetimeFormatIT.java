package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.client.NewEvent;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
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
 * Format 5 opens whole. The sample has the data directory of a killed server, and its tier and a backup from before the last stream. It has
 * finished streams, and lifetimes that are counting.
 */
@Nightly
class LifetimeFormatIT extends FormatSample {
    static final Path SAMPLE = Path.of("src/test/resources/formats/5.tar.gz");

    LifetimeFormatIT() {
        super(SAMPLE, Duration.ofHours(2));
    }

    private void assertGoesOn(ServerProcess server, List<String> finished) {
        Api api = server.api();
        for (String stream : finished) {
            SamplesIT.assertHas(
                    recorded.getJsonObject(stream),
                    api.get(Api.stream(stream) + "/events").json(),
                    stream);
            assertEquals(409, api.append(stream, List.of("3")).status(), stream);
        }
        assertEquals(404, api.get(Api.stream("short") + "/tail").status());
        JsonObject settings = api.get(Api.stream("long")).json().getJsonObject("settings");
        assertEquals("1h 1d", settings.getString("finish_after_idle") + " " + settings.getString("expire_after"));
        assertEquals(201, api.append("long", List.of("2")).status());
    }

    @Test
    void aKilledServerGoesOn() throws IOException {
        try (ServerProcess server = startKilled()) {
            assertGoesOn(server, List.of("done", "last"));
            Command.against(server.url(), "verify").succeeded();
            server.assertCleanLog();
        }
    }

    @Test
    void theTierAndTheBackupOpen() throws IOException {
        try (ServerProcess restored = startRestored("--prune");
                ServerProcess filled = startFilled()) {
            for (ServerProcess server : List.of(restored, filled)) {
                assertGoesOn(server, List.of("done"));
                assertMarked(server);
            }
        }
    }

    /** Writes a finished stream, and gives what a read must answer. */
    private static JsonObject finished(ServerProcess server, String stream) {
        TidemarkClient.at(server.url())
                .producer(stream)
                .finish(List.of(NewEvent.json("1"), NewEvent.text("two")), "all \"dône\"");
        JsonObject page = server.api().get(Api.stream(stream) + "/events").json();
        return JsonObject.of("events", page.getValue("events"), "gaps", page.getValue("gaps"), "finished", true);
    }

    @Override
    JsonObject record(Path into) throws Exception {
        Map<String, String> settings = Release.withTier(into.resolve("tier"));
        JsonObject answers = new JsonObject();
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), settings)) {
            TidemarkClient client = TidemarkClient.at(server.url());
            client.producer("short").expireAfter(Duration.ofHours(1)).finish("done");
            client.producer("long")
                    .finishAfterIdle(Duration.ofHours(1))
                    .expireAfter(Duration.ofDays(1))
                    .append(NewEvent.json("1"));
            answers.put("done", finished(server, "done"));
            Command.against(server.url(), "backup", into.resolve("backup").toString())
                    .succeeded();
            server.terminate();
        }
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), settings)) {
            answers.put("last", finished(server, "last"));
            server.killWithRedis();
        }
        return answers;
    }
}
