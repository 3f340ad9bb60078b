package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.server.Api;
import dev.tidemark.server.ServerProcess;
import dev.tidemark.server.TestJvms;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Format 2 opens whole. The sample has the Redis and the tier of a killed node with two spread streams, some of whose events are only in Redis.
 * If the file is missing, this build writes it.
 */
class SpreadFormatIT {
    private static final Path SAMPLE = Path.of("src/test/resources/formats/2.tar.gz");

    @TempDir
    Path work;

    private ServerProcess start(RedisProcess redis, String data, long clockOffsetMs) throws IOException {
        Map<String, String> settings = Release.ofNode(work.resolve("tier"), redis.port(), TestJvms.freePort());
        settings.put("TIDEMARK_TEST_CLOCK_OFFSET", clockOffsetMs / 1_000 + "s");
        ServerProcess node = ServerProcess.start(work.resolve(data), settings);
        NewerFormatContract.SOON.until(() -> NewerFormatContract.serves(node, 2));
        return node;
    }

    @Test
    void spreadStreamsGoOnFromRedisAndTheTier() throws Exception {
        if (!Files.exists(SAMPLE)) {
            record();
        }
        Release.tar("-xzf", SAMPLE, "--no-same-owner", "-C", work);
        JsonObject recorded = new JsonObject(Files.readString(work.resolve("recorded.json")));
        long offsetMs = recorded.getLong("ended_ms") - System.currentTimeMillis() + 10_000;
        try (RedisProcess redis = RedisProcess.start(work.resolve("redis"), TestJvms.freePort());
                ServerProcess node = start(redis, "new", offsetMs)) {
            JsonObject streams = recorded.getJsonObject("streams");
            SamplesIT.assertHas(streams, Release.streams(node.api()), "");
            SamplesIT.assertCursorsWork(streams, node.api());
            assertEquals(
                    2, streams.getJsonObject("plain").getJsonObject("settings").getInteger("spread"));
            assertTrue(Release.produce(node.api(), 0).json().getBoolean("duplicate"));
            assertEquals(201, Release.produce(node.api(), 1).status());
            node.assertCleanLog();
        }
    }

    private void record() throws Exception {
        try (RedisProcess redis =
                        RedisProcess.start(Files.createDirectories(work.resolve("redis")), TestJvms.freePort());
                ServerProcess node = start(redis, "old", 0)) {
            Api api = node.api();
            api.put("plain", "{\"spread\":2}");
            api.put("sorted", "{\"spread\":2,\"acceptance_window\":\"1s\"}");
            Release.produce(api, 0);
            for (int n = 0; n < 16; n++) {
                Release.append(api, n % 2 == 0 ? "plain" : "sorted", "" + n, "Idempotency-Key", "key-" + n / 2);
                if (n == 7) {
                    api.fold("plain");
                }
            }
            NewerFormatContract.SOON.until(
                    () -> api.events("/v1/streams/sorted/events?view=sealed").size() == 8);
            JsonObject recorded =
                    JsonObject.of("streams", Release.streams(api), "ended_ms", System.currentTimeMillis());
            Files.writeString(work.resolve("recorded.json"), recorded.encode());
        }
        Files.createDirectories(SAMPLE.getParent());
        Release.tar(
                "-czf",
                SAMPLE,
                "--owner=0",
                "--group=0",
                "--numeric-owner",
                "-C",
                work,
                "recorded.json",
                "redis",
                "tier");
    }
}
