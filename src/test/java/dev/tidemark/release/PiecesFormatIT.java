package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupAt;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Format 8 opens whole, with default settings. The sample has the data directory of a killed server, and its tier and a backup from one event
 * earlier. Its shared queue has a stream of pieces, one with a folder and pieces after its base, a journal, and a deleted stream.
 */
@Nightly
class PiecesFormatIT extends FormatSample {
    static final Path SAMPLE = Path.of("src/test/resources/formats/8.tar.gz");

    private static final List<String> STREAMS = List.of("plain", "based");

    PiecesFormatIT() {
        super(SAMPLE, Duration.ofSeconds(10));
    }

    private static GroupAt group(Api api) {
        return new GroupAt(api, "plain", "billing");
    }

    private static JsonObject answers(Api api) {
        JsonObject all = JsonObject.of("group", group(api).state());
        STREAMS.forEach(stream ->
                all.put(stream, api.get(Api.stream(stream) + "/events").json().getValue("events")));
        return all;
    }

    private void assertGoesOn(ServerProcess server, String moment) throws IOException {
        Api api = server.api();
        Waiting.await().untilAsserted(() -> SamplesIT.assertHas(recorded.getJsonObject(moment), answers(api), moment));
        assertTrue(Release.produce(api, 0).json().getBoolean("duplicate"));
        for (String stream : STREAMS) {
            assertEquals(201, api.append(stream, List.of("9")).status(), stream);
            assertEquals(200, api.fold(stream).status(), stream);
        }
        assertEquals(404, api.get(Api.stream("deleted")).status());
    }

    @Test
    void aKilledServerGoesOn() throws IOException {
        try (ServerProcess server = startKilled()) {
            assertGoesOn(server, "killed");
            assertMarked(server);
            Command.against(server.url(), "verify").succeeded();
            server.assertCleanLog();
        }
    }

    @Test
    void theTierAndTheBackupOpen() throws IOException {
        try (ServerProcess restored = startRestored();
                ServerProcess filled = startFilled()) {
            assertGoesOn(restored, "copied");
            assertGoesOn(filled, "copied");
        }
    }

    private Command verify(String place, String... stream) {
        List<String> words = new ArrayList<>(List.of(
                "verify",
                place.equals("data") ? "--data" : "--backup",
                work.resolve(place).toString()));
        words.addAll(List.of(stream));
        return Command.run(words);
    }

    @Test
    void verifyFindsAStreamInBothPlacesOrFailsAndWritesNothing() throws IOException {
        List<String> before = NewerFormatIT.files(work.resolve("data"));
        Command plain = verify("data", "plain").succeeded();
        // The server of a sample may have written to the queue just before its kill.
        String verdict = plain.text().replaceFirst("^.*: note: .*was written after the last clean stop.*\n", "");
        assertTrue(verdict.startsWith("(shared queue): good"), plain::text);
        assertEquals(1, plain.err().lines().count(), plain::err);
        for (String place : List.of("data", "tier")) {
            String both = verify(place, "based").succeeded().text();
            assertTrue(both.startsWith("based: good, 3 events") && both.contains("(shared queue): good"), both);
        }
        for (String name : List.of("unknown", "deleted")) {
            Command refused = verify("data", name);
            assertEquals(1, refused.exit());
            assertTrue(refused.err().contains("there is no stream '" + name + "'"), refused::err);
        }
        assertEquals(before, NewerFormatIT.files(work.resolve("data")));
    }

    @Test
    void verifyFindsAFolderThatEndsBelowItsBaseOrIsMissing() throws IOException {
        Path folder = work.resolve("data/archive/based");
        for (Path file : Disk.entries(Disk.entries(folder).get(0))) {
            if (!file.endsWith(StreamRecords.FILE)) {
                Disk.deleteTree(file);
            }
        }
        Command early = verify("data", "based");
        assertEquals(1, early.exit());
        assertTrue(early.text().contains("the folder of based ends too early"), early::text);
        Disk.deleteTree(folder);
        Command missing = verify("data");
        assertEquals(1, missing.exit());
        assertTrue(missing.text().contains("the folder of based is missing"), missing::text);
    }

    @Test
    void aRestoreFromTheTierCountsEachStreamOnceAndHasAllEvents() throws IOException {
        Command restore = Command.run(List.of(
                        "restore",
                        work.resolve("tier").toString(),
                        "--data",
                        work.resolve("restored").toString()))
                .succeeded();
        assertTrue(
                restore.text().endsWith("streams in the shared queue: 1\n1 stream and the shared queue restored\n"),
                restore::text);
        assertTrue(restore.err().contains("newer events may be in the shared queue"), restore::err);
        try (ServerProcess server = start("restored", Map.of())) {
            assertGoesOn(server, "copied");
        }
    }

    private static void archive(Api api, String stream, String payload) {
        assertEquals(201, api.append(stream, List.of(payload)).status());
        assertEquals(200, api.fold(stream).status());
    }

    @Override
    JsonObject record(Path into) throws Exception {
        Map<String, String> settings = Release.withTier(into.resolve("tier"));
        settings.put("TIDEMARK_ARCHIVE_YOUNG_BYTES", "8KiB");
        JsonObject answers = new JsonObject();
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), settings)) {
            Api api = server.api();
            Waiting.await().until(() -> server.log().stream().anyMatch(line -> line.contains("share one queue")));
            archive(api, "deleted", "1");
            archive(api, "plain", "1");
            archive(api, "plain", "\"twö\"");
            assertEquals(201, Release.produce(api, 0).status());
            assertEquals(201, group(api).put("{\"ack_wait\":\"none\"}").status());
            assertEquals(List.of(1), group(api).settle("ack", 1));
            assertEquals(204, api.delete("deleted").status());
            // A body, and two pieces that are too large together. So all three move.
            Random random = new Random(8);
            for (int fold = 0; fold < 3; fold++) {
                archive(api, "based", "\"" + new BigInteger(36_000, random).toString(36) + "\"");
            }
            Waiting.await().until(() -> Files.exists(into.resolve("data/archive/based")));
            server.terminate();
        }
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), settings)) {
            Api api = server.api();
            archive(api, "based", "3");
            archive(api, "based", "4");
            // The base rises in the background.
            Waiting.ms(3_000);
            answers.put("copied", answers(api));
            Command.against(server.url(), "backup", into.resolve("backup").toString())
                    .succeeded();
            server.terminate();
        }
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), settings)) {
            assertEquals(201, server.api().append("based", List.of("5")).status());
            answers.put("killed", answers(server.api()));
            server.killWithRedis();
        }
        return answers;
    }
}
