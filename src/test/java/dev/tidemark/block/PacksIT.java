package dev.tidemark.block;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.RollFileBytes;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.jvm.FreshJvms;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Packs and blocks as an operator meets them. Fault model: the disk changes a bit of an archive. */
class PacksIT {
    private static final int EACH = 400;

    @TempDir
    Path data;

    private final List<String> sent = new ArrayList<>();

    private void batch(Api api, String stream) {
        List<String> lines = IntStream.range(sent.size(), sent.size() + EACH)
                .mapToObj(n -> "{\"n\":" + n + ",\"origin\":\"DTW\",\"destination\":\"LAS\"}")
                .toList();
        assertEquals(201, api.append(stream, lines).status());
        sent.addAll(lines);
    }

    @Test
    @FreshJvms
    void anotherRedisGetsPacksOnlyOnRequestAndBothFormsAreReadTogether() throws IOException {
        try (RedisProcess redis = RedisProcess.start()) {
            List<String> entries = new ArrayList<>();
            for (String pack : List.of("auto", "on", "off")) {
                Map<String, String> settings =
                        Map.of("TIDEMARK_REDIS_URL", "redis://127.0.0.1:" + redis.port(), "TIDEMARK_REDIS_PACK", pack);
                try (ServerProcess server = ServerProcess.start(data, settings)) {
                    batch(server.api(), "a");
                    batch(server.api(), "a");
                    entries.add(
                            redis.ask("XLEN", redis.ask("KEYS", "*{a#0*:live").get(0))
                                    .get(0));
                    assertEquals(sent, server.api().payloads("/v1/streams/a/events?limit=10000"));
                    assertEquals(sent.size(), server.api().seam("a").getInteger("live_events"));
                    assertEquals(
                            0, server.api().get("/v1/streams/a/audit").json().getInteger("mismatches"));
                    assertEquals(
                            pack.equals("auto") ? 1 : 0,
                            server.log().stream()
                                    .filter(line -> line.contains("redis.pack: on"))
                                    .count());
                    if (pack.equals("off")) {
                        server.api().fold("a");
                        Waiting.await()
                                .until(() -> redis.ask("GET", "tidemark:{a}:archived")
                                        .toString()
                                        .contains(server.api().watermark("a")));
                    }
                    server.assertCleanLog();
                }
            }
            assertEquals(List.of("800", "802", "1602"), entries);
        }
    }

    @Test
    @Tag("failure-18")
    void aDamagedBlockIsFoldedAgainIfRedisHasItAndIsAnExactGapOtherwise() throws IOException {
        Map<String, String> settings = Map.of("TIDEMARK_FOLD_MAX_LAG", "300ms");
        List<String> ids;
        try (ServerProcess server = ServerProcess.start(data, settings)) {
            server.api().put("trimmed", "{\"live_max_events\":100}");
            for (String stream : List.of("kept", "trimmed")) {
                for (int i = 0; i < 10; i++) {
                    batch(server.api(), stream);
                }
                server.api().fold(stream);
            }
            ids = Api.ids(server.api().events("/v1/streams/trimmed/events?limit=10000"));
            server.terminate();
        }
        RollFileBytes.flipBlock(RollFileBytes.all(data).get(0), 2);
        RollFileBytes.flipBlock(RollFileBytes.all(data).get(1), 2);
        try (ServerProcess server = ServerProcess.start(data, settings)) {
            Api api = server.api();
            List<JsonObject> lines = api.lines("/v1/streams/trimmed/events?on_gap=continue");
            List<String> left = new ArrayList<>(ids);
            left.subList(2 * EACH, 3 * EACH).clear();
            assertEquals(
                    left,
                    Api.ids(lines.stream()
                            .filter(line -> !line.containsKey("type"))
                            .toList()));
            assertEquals(
                    1,
                    lines.stream()
                            .filter(line -> "gap".equals(line.getString("type")))
                            .count());
            assertEquals("gap", lines.get(2 * EACH).getString("type"));

            assertTrue(
                    api.ndjson("/v1/streams/kept/events?on_gap=continue").text().contains("\"gap\""));
            api.fold("kept");
            api.fold("trimmed");
            assertEquals(sent.subList(0, 10 * EACH), api.payloads("/v1/streams/kept/events?limit=10000"));
            assertEquals(
                    lines.size(),
                    api.lines("/v1/streams/trimmed/events?on_gap=continue").size());
            String disk = api.get("/health/ready")
                    .json()
                    .getJsonObject("checks")
                    .getJsonObject("disk")
                    .getString("detail");
            assertTrue(disk.contains("trimmed") && !disk.contains("kept"), disk);
        }
    }
}
