package dev.tidemark.release;

import static dev.tidemark.support.client.DurableAt.TEXT;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.DurableAt;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Format 9 opens whole. The sample has the data directory of a killed server, and its tier and a backup from one event earlier. */
@Nightly
class DurableFormatIT extends FormatSample {
    static final Path SAMPLE = Path.of("src/test/resources/formats/9.tar.gz");

    /** The streams get their sequence in an excerpt, and in a block. */
    private static final Map<String, String> FIRST = Map.of("single", "[1]", "packed", "[" + "1,".repeat(499) + "1]");

    DurableFormatIT() {
        super(SAMPLE, Duration.ofSeconds(10));
    }

    private static JsonObject answers(ServerProcess server) {
        JsonObject all = new JsonObject();
        for (String name : List.of("single", "packed", "text")) {
            DurableAt.Reply read = new DurableAt(server.url(), name).get("on_gap=continue");
            DurableAt.Reply head = new DurableAt(server.url(), name).head();
            all.put(
                    name,
                    JsonArray.of(
                            read.text(),
                            read.offset(),
                            read.header("Content-Type"),
                            head.header("Stream-TTL"),
                            head.header("Stream-Expires-At")));
        }
        return all;
    }

    private void assertGoesOn(ServerProcess server, String moment, String sequence) throws IOException {
        SamplesIT.assertHas(recorded.getJsonObject(moment), answers(server), moment);
        for (String name : FIRST.keySet()) {
            DurableAt stream = new DurableAt(server.url(), name);
            stream.post(DurableAt.JSON, "9", "Stream-Seq", sequence).expect(409);
            stream.post(DurableAt.JSON, "9", "Stream-Seq", sequence + "0").expect(204);
        }
        assertMarked(server);
        server.assertCleanLog();
    }

    @Test
    void aKilledServerGoesOn() throws IOException {
        try (ServerProcess server = startKilled()) {
            assertGoesOn(server, "killed", "b");
            Command.against(server.url(), "verify").succeeded();
            assertEquals(
                    409, server.api().get("/v1/streams/single/segment?format=8").status());
        }
    }

    @Test
    void theTierAndTheBackupOpen() throws IOException {
        try (ServerProcess restored = startRestored();
                ServerProcess filled = startFilled()) {
            assertGoesOn(restored, "copied", "a");
            assertGoesOn(filled, "copied", "a");
        }
    }

    @Override
    JsonObject record(Path into) throws IOException {
        Map<String, String> settings = Release.withTier(into.resolve("tier"));
        JsonObject answers = new JsonObject();
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), settings)) {
            new DurableAt(server.url(), "text")
                    .put(TEXT, "grün", "Stream-Expires-At", "2999-01-01T00:00:00Z")
                    .expect(201);
            FIRST.forEach((name, body) -> {
                DurableAt stream = new DurableAt(server.url(), name);
                stream.put(DurableAt.JSON, "", "Stream-TTL", "86400").expect(201);
                stream.post(DurableAt.JSON, body, "Stream-Seq", "a").expect(204);
            });
            answers.put("copied", answers(server));
            Command.against(server.url(), "backup", into.resolve("backup").toString())
                    .succeeded();
            server.terminate();
        }
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), settings)) {
            FIRST.forEach((name, body) -> new DurableAt(server.url(), name)
                    .post(DurableAt.JSON, body, "Stream-Seq", "b")
                    .expect(204));
            answers.put("killed", answers(server));
            server.killWithRedis();
        }
        return answers;
    }
}
