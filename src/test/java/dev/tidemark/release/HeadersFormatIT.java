package dev.tidemark.release;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Events of format 12 keep their headers: packed and single ones, in the archive and in the live log. */
@Nightly
class HeadersFormatIT extends FormatSample {
    static final Path SAMPLE = Path.of("src/test/resources/formats/12.tar.gz");
    private static final String EVENTS = "/v1/streams/s/events?on_gap=continue";

    HeadersFormatIT() {
        super(SAMPLE, Duration.ofHours(2));
    }

    static Api.Answer append(Api api, String stream, int count) {
        String envelopes = IntStream.range(0, count)
                .mapToObj(i ->
                        "{\"headers\":{\"n\":\"é" + i / 2 + "\"},\"" + (i % 3 == 0 ? "text" : "data") + "\":\"\"}\n")
                .collect(Collectors.joining());
        return api.append(stream, "application/vnd.tidemark.events+ndjson", envelopes.getBytes(UTF_8));
    }

    private void assertHas(String events, ServerProcess started) throws IOException {
        try (ServerProcess server = started) {
            // A copy may end with a gap, because it can't tell whether newer events exist.
            List<JsonObject> found = server.api().lines(EVENTS + "&control=false");
            SamplesIT.assertHas(recorded.getJsonArray(events), new JsonArray(found), events);
            assertEquals("é0", found.get(0).getJsonObject("headers").getString("n"));
            assertMarked(server);
        }
    }

    @Test
    void aKilledServerHasAllHeaders() throws IOException {
        assertHas("all", startKilled());
    }

    @Test
    void theTierAndTheBackupHaveTheArchivedOnes() throws IOException {
        assertHas("archived", startRestored());
        assertHas("archived", startFilled());
    }

    @Override
    JsonObject record(Path into) throws Exception {
        JsonObject answers = new JsonObject();
        for (String events : List.of("archived", "all")) {
            try (ServerProcess server =
                    ServerProcess.start(into.resolve("data"), Release.withTier(into.resolve("tier")))) {
                assertEquals(201, append(server.api(), "s", 30).status());
                assertEquals(201, append(server.api(), "s", 1).status());
                answers.put(events, new JsonArray(server.api().events(EVENTS)));
                if (events.equals("all")) {
                    server.killWithRedis();
                } else {
                    Command.against(
                                    server.url(),
                                    "backup",
                                    into.resolve("backup").toString())
                            .succeeded();
                    server.terminate();
                }
            }
        }
        return answers;
    }
}
