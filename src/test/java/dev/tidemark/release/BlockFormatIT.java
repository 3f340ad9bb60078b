package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Format 3 opens whole. The sample has the data directory of a killed server, with blocks in the archive and packs that only Redis has, and
 * its tier and a backup from before those packs.
 */
@Nightly
class BlockFormatIT extends FormatSample {
    static final Path SAMPLE = Path.of("src/test/resources/formats/3.tar.gz");

    private static final List<String> STREAMS = List.of("plain", "sorted");

    BlockFormatIT() {
        super(SAMPLE, Duration.ofSeconds(10));
    }

    private static Api.Answer batch(Api api, String stream, int seq) {
        String lines = IntStream.range(0, 300)
                .mapToObj(n ->
                        "{\"batch\":" + seq + ",\"n\":" + n + ",\"text\":\"large enough to be archived as it is\"}")
                .collect(Collectors.joining("\n"));
        return api.send(api.request(Api.stream(stream) + "/events")
                .header("Content-Type", "application/x-ndjson")
                .headers("Producer-Id", "batches", "Producer-Epoch", "1", "Producer-Seq", "" + seq)
                .POST(HttpRequest.BodyPublishers.ofString(lines)));
    }

    @Test
    void aKilledServerGoesOn() throws IOException {
        try (ServerProcess server = startKilled()) {
            JsonObject streams = recorded.getJsonObject("killed");
            Waiting.await().untilAsserted(() -> SamplesIT.assertHas(streams, Release.streams(server.api()), ""));
            for (String stream : STREAMS) {
                assertTrue(batch(server.api(), stream, 1).json().getBoolean("duplicate"));
                assertTrue(batch(server.api(), stream, 2).json().getBoolean("duplicate"));
                assertEquals(201, batch(server.api(), stream, 3).status());
                assertEquals(
                        0,
                        server.api().get(Api.stream(stream) + "/audit").json().getInteger("mismatches"));
            }
            Command.against(server.url(), "verify").succeeded();
            server.assertCleanLog();
        }
    }

    @Test
    void theTierAndTheBackupOpen() throws IOException {
        try (ServerProcess restored = startRestored();
                ServerProcess filled = startFilled()) {
            for (ServerProcess server : List.of(restored, filled)) {
                assertHasCopied(server);
                assertMarked(server);
            }
        }
    }

    private void assertHasCopied(ServerProcess server) {
        for (String stream : STREAMS) {
            SamplesIT.assertHas(
                    recorded.getJsonObject("copied").getJsonObject(stream).getJsonArray("events"),
                    Release.streams(server.api()).getJsonObject(stream).getJsonArray("events"),
                    stream);
        }
    }

    private static JsonObject whenFinal(Api api, int events) {
        Waiting.await()
                .until(() -> api.events("/v1/streams/sorted/events?view=sealed").size() == events);
        return Release.streams(api);
    }

    @Override
    JsonObject record(Path into) throws Exception {
        Map<String, String> settings = Release.withTier(into.resolve("tier"));
        settings.put("TIDEMARK_FOLD_MAX_LAG", "1h");
        JsonObject answers = new JsonObject();
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), settings)) {
            Api api = server.api();
            api.put("sorted", "{\"stripes\":2,\"acceptance_window\":\"1s\"}");
            for (String stream : STREAMS) {
                batch(api, stream, 0);
                api.append(stream, "text/plain", "no JSON".getBytes(StandardCharsets.UTF_8));
                api.fold(stream);
                batch(api, stream, 1);
            }
            answers.put("copied", whenFinal(api, 601));
            STREAMS.forEach(api::fold);
            Command.against(server.url(), "backup", into.resolve("backup").toString())
                    .succeeded();
            server.terminate();
        }
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), settings)) {
            // After a fold, the next batch is packed for certain.
            server.api().append("other", Collections.nCopies(10, "0"));
            server.api().fold("other");
            for (String stream : STREAMS) {
                batch(server.api(), stream, 2);
                Release.append(server.api(), stream, "1", "Idempotency-Key", "last");
            }
            answers.put("killed", whenFinal(server.api(), 902));
            server.killWithRedis();
        }
        return answers;
    }
}
