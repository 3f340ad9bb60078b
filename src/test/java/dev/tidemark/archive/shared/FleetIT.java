package dev.tidemark.archive.shared;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupAt;
import dev.tidemark.support.client.PlainRedis;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Many streams on a new server whose operator hasn't chosen {@code archive.young_bytes}. Only the times are shortened. */
@Nightly
class FleetIT {
    private static final Map<String, String> SETTINGS = Map.of(
            "TIDEMARK_MEMORY_IDLE_AFTER", "1s",
            "TIDEMARK_FOLD_MAX_LAG", "1s",
            "TIDEMARK_STREAMS_DEFAULTS_LIVE_MAX_AGE", "1s",
            "TIDEMARK_METRICS_STREAMS", "watched");
    private static final List<String> WRITTEN = List.of("watched", "early", "grouped", "late");
    private static final int STREAMS = 1_004;

    @TempDir
    Path dir;

    private static double metric(Api api, String name) {
        return Api.figure(api.get("/metrics").text(), name);
    }

    private static boolean hasQueue(ServerProcess server) {
        return Files.exists(server.data().resolve("needs-shared-queue"));
    }

    private static void create(Api api, int from, int to) {
        IntStream.range(from, to)
                .forEach(n -> assertEquals(201, api.put("device-" + n, "{}").status()));
    }

    private static void assertHave(List<Integer> payloads, Api api) {
        for (String stream : WRITTEN) {
            assertEquals(
                    payloads,
                    api.lines(Api.stream(stream) + "/events").stream()
                            .filter(line -> line.containsKey("data"))
                            .map(event -> event.getInteger("data"))
                            .toList(),
                    stream);
        }
        assertEquals(STREAMS, metric(api, "tidemark_streams"));
    }

    @Test
    void theQueueBeginsWithAThousandStreamsAndNobodyNotices() throws IOException {
        Path backup = dir.resolve("backup");
        try (ServerProcess server = ServerProcess.start(dir.resolve("data"), SETTINGS)) {
            Api api = server.api();
            assertEquals(201, api.append("early", List.of("1")).status());
            assertEquals(201, api.append("watched", List.of("1")).status());
            create(api, 0, 990);
            assertEquals(200, api.fold("early").status());
            assertFalse(hasQueue(server));
            create(api, 990, 1_000);
            Waiting.await().until(() -> server.log().stream().anyMatch(line -> line.contains("share one queue")));
            assertTrue(hasQueue(server));

            assertEquals(201, api.append("late", List.of("1")).status());
            assertEquals(201, api.append("grouped", List.of("1")).status());
            GroupAt group = new GroupAt(api, "grouped", "billing");
            assertEquals(201, group.put("{}").status());
            assertEquals(List.of(1), group.settle("ack", 1));
            group.post("leave", JsonObject.of("consumer", "worker"));
            Waiting.await()
                    .pollInterval(Duration.ofSeconds(1))
                    .untilAsserted(() -> assertEquals(STREAMS - 1, metric(api, "tidemark_streams_idle")));
            assertFalse(Files.exists(server.data().resolve("archive/late")));
            assertEquals(1, metric(api, "tidemark_groups"));
            assertTrue(api.get("/metrics").text().contains("{stream=\"watched\"}"));
            assertEquals(STREAMS - 1, metric(api, "tidemark_streams_idle"), "a scrape wakes no stream");
            Waiting.await().untilAsserted(() -> assertOnlyTheActiveStreamHasKeys(server));

            Command.against(server.url(), "backup", backup.toString()).succeeded();
            WRITTEN.forEach(
                    stream -> assertEquals(201, api.append(stream, List.of("2")).status()));
            assertEquals(200, api.fold("early").status());
            server.assertCleanLog();
            server.kill();
        }
        try (ServerProcess server = ServerProcess.start(dir.resolve("data"), SETTINGS)) {
            assertHave(List.of(1, 2), server.api());
            assertEquals(List.of(2), new GroupAt(server.api(), "grouped", "billing").rest());
        }
        Command.run(List.of(
                        "restore",
                        backup.toString(),
                        "--data",
                        dir.resolve("restored").toString()))
                .succeeded();
        try (ServerProcess server = ServerProcess.start(dir.resolve("restored"), SETTINGS)) {
            assertHave(List.of(1), server.api());
        }
    }

    private static void assertOnlyTheActiveStreamHasKeys(ServerProcess server) throws IOException {
        try (PlainRedis redis = PlainRedis.ofChild(server.data())) {
            for (String stream : WRITTEN) {
                List<String> types = new ArrayList<>();
                for (String key : redis.ask("KEYS", "tidemark:{" + stream + "*")) {
                    types.addAll(redis.ask("TYPE", key));
                }
                assertTrue(
                        stream.equals("watched") ? types.containsAll(List.of("stream", "string")) : types.isEmpty(),
                        stream + " has " + types);
            }
        }
    }
}
