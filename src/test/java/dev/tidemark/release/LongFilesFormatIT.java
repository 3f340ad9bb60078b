package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.PastDays;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The long files of format 11 open whole, two days later. The sample has the data directory of a killed server. */
@Nightly
class LongFilesFormatIT extends FormatSample {
    static final Path SAMPLE = Path.of("src/test/resources/formats/11-long-files.tar.gz");

    private static final Map<String, String> FOLDERS = Map.of("TIDEMARK_ARCHIVE_YOUNG_BYTES", "none");

    /** The number of roll files of each stream. */
    private static final Map<String, Integer> FILES = Map.of("single", 1, "blocks", 2);

    LongFilesFormatIT() {
        super(SAMPLE, Duration.ofDays(2), List.of("data"));
    }

    @Test
    void aKilledServerGoesOnInItsLongFiles() throws IOException {
        Command.run(List.of("verify", "--data", work.resolve("data").toString()))
                .succeeded();
        try (ServerProcess server = start("data", FOLDERS)) {
            Api api = server.api();
            SamplesIT.assertHas(recorded.getJsonObject("streams"), Release.streams(api), "streams");
            for (String stream : FILES.keySet()) {
                assertEquals(201, api.append(stream, List.of("1")).status());
                assertEquals(200, api.fold(stream).status());
                assertEquals(
                        FILES.get(stream),
                        PastDays.rollFiles(server.data(), stream).size());
            }
            Command.against(server.url(), "verify").succeeded();
            assertMarked(server);
            server.assertCleanLog();
        }
    }

    @Override
    JsonObject record(Path into) {
        Map<String, String> small = Map.of("TIDEMARK_ARCHIVE_YOUNG_BYTES", "none", "TIDEMARK_TEST_FILE_BYTES", "8KiB");
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), small)) {
            Api api = server.api();
            new PastDays(1).archive(api, "single", 20, 0);
            new PastDays(10).archive(api, "blocks", 12, 0);
            assertEquals(
                    201,
                    Release.append(api, "single", "7", "Idempotency-Key", "once")
                            .status());
            assertEquals(200, api.fold("single").status());
            JsonObject answers = JsonObject.of("streams", Release.streams(api));
            server.killWithRedis();
            return answers;
        }
    }
}
