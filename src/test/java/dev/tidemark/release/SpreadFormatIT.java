package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Format 2 opens whole. The sample has the Redis and the tier of a killed node with two spread streams, some of whose events are only in Redis.
 */
@Nightly
class SpreadFormatIT extends FormatSample {
    private static final Path SAMPLE = Path.of("src/test/resources/formats/2.tar.gz");

    SpreadFormatIT() {
        super(SAMPLE, Duration.ofSeconds(10), List.of("redis", "tier"));
    }

    private static Map<String, String> ofNode(Path folder, RedisProcess redis) throws IOException {
        return Release.ofNode(folder.resolve("tier"), redis.port(), TestJvms.freePort());
    }

    private static ServerProcess serving(ServerProcess node) {
        Waiting.await().until(() -> NewerFormatIT.serves(node, 2));
        return node;
    }

    @Test
    void spreadStreamsGoOnFromRedisAndTheTier() throws Exception {
        try (RedisProcess redis = RedisProcess.start(work.resolve("redis"), TestJvms.freePort());
                ServerProcess node = serving(start("new", ofNode(work, redis)))) {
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

    @Override
    JsonObject record(Path into) throws Exception {
        try (RedisProcess redis =
                        RedisProcess.start(Files.createDirectories(into.resolve("redis")), TestJvms.freePort());
                ServerProcess node = serving(ServerProcess.start(into.resolve("old"), ofNode(into, redis)))) {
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
            Waiting.await()
                    .until(() ->
                            api.events("/v1/streams/sorted/events?view=sealed").size() == 8);
            JsonObject answers = JsonObject.of("streams", Release.streams(api));
            node.kill();
            return answers;
        }
    }
}
