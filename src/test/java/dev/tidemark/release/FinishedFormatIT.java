package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Trees;
import dev.tidemark.client.NewEvent;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.DurableAt;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Finished streams stay finished if only the format of their record shows that they may be. Each stream of the sample used a feature of a
 * later format before its finish, so its record has no {@code life}. The sample has the data directory of a killed server, its tier and a
 * backup.
 */
@Nightly
class FinishedFormatIT extends FormatSample {
    private static final List<String> STREAMS = List.of("headers", "erased", "typed", "sequenced");

    FinishedFormatIT() {
        super(Path.of("src/test/resources/formats/12-finished.tar.gz"), Duration.ofHours(2));
    }

    private static JsonObject read(Api api, String stream) {
        JsonObject page = api.get(Api.stream(stream) + "/events").json();
        assertEquals(true, page.getValue("finished"), page::encode);
        return JsonObject.of("events", page.getValue("events"), "gaps", page.getValue("gaps"));
    }

    private void assertFinished(ServerProcess server) {
        for (String stream : STREAMS) {
            Api.Answer refused = server.api().append(stream, List.of("3"));
            assertEquals(409, refused.status(), stream);
            assertTrue(refused.text().contains("finished"), refused::text);
            SamplesIT.assertHas(recorded.getJsonObject(stream), read(server.api(), stream), stream);
        }
    }

    @Test
    void afterAKill() throws IOException {
        try (ServerProcess server = startKilled()) {
            assertFinished(server);
            server.assertCleanLog();
        }
    }

    @Test
    void afterALossOfRedis() throws IOException {
        Trees.delete(work.resolve("data/redis"));
        try (ServerProcess server = startKilled()) {
            assertFinished(server);
        }
    }

    @Test
    void inTheTierAndTheBackup() throws IOException {
        try (ServerProcess restored = startRestored();
                ServerProcess filled = startFilled()) {
            assertFinished(restored);
            assertFinished(filled);
        }
    }

    private static void fill(ServerProcess server) {
        TidemarkClient client = TidemarkClient.at(server.url());
        client.producer("headers").append(NewEvent.json("1").withHeader("type", "first"));
        Api api = server.api();
        assertEquals(201, api.append("erased", List.of("1", "2")).status());
        client.erase(
                "erased", Api.ids(api.events(Api.stream("erased") + "/events")).get(0));
        new DurableAt(server.url(), "typed").put(DurableAt.JSON, "1").expect(201);
        assertEquals(201, api.append("sequenced", List.of("1")).status());
        new DurableAt(server.url(), "sequenced")
                .post(DurableAt.JSON, "2", "Stream-Seq", "a")
                .expect(204);
        STREAMS.forEach(stream -> client.producer(stream).finish("done"));
    }

    @Override
    JsonObject record(Path into) throws IOException {
        Map<String, String> settings = Release.withTier(into.resolve("tier"));
        JsonObject answers = new JsonObject();
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), settings)) {
            fill(server);
            STREAMS.forEach(stream -> answers.put(stream, read(server.api(), stream)));
            Command.against(server.url(), "backup", into.resolve("backup").toString())
                    .succeeded();
            server.terminate();
        }
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), settings)) {
            server.killWithRedis();
        }
        return answers;
    }
}
