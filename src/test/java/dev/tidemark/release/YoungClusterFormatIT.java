package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;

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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A cluster whose shared queues have format 6 opens whole. Only a cluster that began before 0.3.0 keeps that format, so the sample continues
 * the one of 0.2.0. It has the Redis and the tier of a killed node, with idle streams, a deleted one, one that has moved, and unfolded events.
 */
@Nightly
class YoungClusterFormatIT extends FormatSample {
    private static final List<String> YOUNG = List.of("idle", "woken", "moved", "last");

    YoungClusterFormatIT() {
        super(Path.of("src/test/resources/formats/6-cluster.tar.gz"), Duration.ofMinutes(1), List.of("cluster"));
    }

    private static Map<String, String> ofNode(Path folder, RedisProcess redis, String youngBytes) throws IOException {
        Map<String, String> settings =
                Release.ofNode(folder.resolve("cluster/tier"), redis.port(), TestJvms.freePort());
        settings.put("TIDEMARK_ARCHIVE_YOUNG_BYTES", youngBytes);
        return settings;
    }

    private static ServerProcess serving(ServerProcess node) {
        Waiting.await().until(() -> NewerFormatIT.serves(node, 2));
        return node;
    }

    @Test
    void aKillAtAnyPointOfTheFirstStartLosesNothing() throws Throwable {
        killAtEachPoint(
                "killed",
                start -> {
                    try (RedisProcess redis = RedisProcess.start(work.resolve("cluster/redis"), TestJvms.freePort())) {
                        start.apply(ofNode(work, redis, "auto")).close();
                    }
                },
                () -> streamsGoOnFromRedisAndTheTier("auto"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"8KiB", "auto", "none"})
    void streamsGoOnFromRedisAndTheTier(String youngBytes) throws Exception {
        try (RedisProcess redis = RedisProcess.start(work.resolve("cluster/redis"), TestJvms.freePort());
                ServerProcess node = serving(start("new", ofNode(work, redis, youngBytes)))) {
            Api api = node.api();
            JsonObject streams = Release.streams(api);
            assertEquals(recorded.getJsonObject("streams").fieldNames(), streams.fieldNames());
            SamplesIT.assertHas(recorded.getJsonObject("streams"), streams, "");
            for (String stream : YOUNG) {
                assertEquals(201, api.append(stream, List.of("3")).status(), stream);
                assertEquals(200, api.fold(stream).status(), stream);
            }
            node.assertCleanLog();
        }
    }

    @Override
    JsonObject record(Path into) throws Exception {
        Path older = Release.FOLDER.resolve("0.2.0").resolve(Release.SAMPLES);
        Release.tar("-xzf", older, "--no-same-owner", "-C", into, "./cluster");
        try (RedisProcess redis = RedisProcess.start(into.resolve("cluster/redis"), TestJvms.freePort())) {
            Map<String, String> settings = ofNode(into, redis, "8KiB");
            settings.put("TIDEMARK_MEMORY_IDLE_AFTER", "1s");
            settings.put("TIDEMARK_FOLD_MAX_LAG", "1s");
            settings.put("TIDEMARK_TIER_MAX_LAG", "1s");
            try (ServerProcess node = serving(ServerProcess.start(into.resolve("old"), settings))) {
                for (String shard : List.of("shard-0", "shard-1")) {
                    Waiting.await()
                            .until(() -> Files.exists(into.resolve("cluster/tier/" + shard + "/s/!1fshared!2fqueue")));
                }
                fill(node.api());
                JsonObject answers = JsonObject.of("streams", Release.streams(node.api()));
                node.kill();
                return answers;
            }
        }
    }

    private static void fill(Api api) {
        for (String stream : List.of("idle", "woken", "moved", "gone")) {
            assertEquals(201, api.append(stream, List.of("1", "\"twö\"")).status());
            assertEquals(200, api.fold(stream).status());
        }
        assertEquals(204, api.delete("gone").status());
        for (int fold = 0; fold < 70; fold++) {
            assertEquals(201, api.append("moved", List.of("" + fold)).status());
            assertEquals(200, api.fold("moved").status());
        }
        Waiting.await()
                .until(() -> api.get("/metrics")
                        .text()
                        .lines()
                        .anyMatch(line -> line.matches("tidemark_streams_idle\\S* [1-9].*")));
        assertEquals(201, api.append("woken", List.of("2")).status());
        assertEquals(201, api.append("last", List.of("1")).status());
    }
}
