package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.archive.Trees;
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
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Format 11 opens whole. The sample has the tier of a killed node that has missed its replica, its Redis, and a copy of that Redis from before
 * the last event. Only the copies of the reservation in the tier distinguish the two.
 */
@Nightly
class TermsFormatIT extends FormatSample {
    static final Path SAMPLE = Path.of("src/test/resources/formats/11.tar.gz");
    private static final String EVENTS = Api.stream("plain") + "/events";

    TermsFormatIT() {
        super(SAMPLE, Duration.ofSeconds(10), List.of("redis", "stale-redis", "tier"));
    }

    private static Map<String, String> ofNode(Path folder, RedisProcess redis) throws IOException {
        Map<String, String> settings = Release.ofNode(folder.resolve("tier"), redis.port(), TestJvms.freePort());
        settings.put("TIDEMARK_REDIS_REPLICAS", "1");
        return settings;
    }

    private static ServerProcess serving(ServerProcess node) {
        Waiting.await().until(() -> NewerFormatIT.serves(node, 2));
        return node;
    }

    @Test
    void streamsGoOnFromRedisAndTheTier() throws Exception {
        try (RedisProcess redis = RedisProcess.start(work.resolve("redis"), TestJvms.freePort());
                ServerProcess node = serving(start("new", ofNode(work, redis)))) {
            SamplesIT.assertHas(recorded.getJsonObject("streams"), Release.streams(node.api()), "");
            assertEquals(201, Release.produce(node.api(), 1).status());
            assertEquals(0, node.api().get(EVENTS).json().getJsonArray("gaps").size());
        }
    }

    @Test
    void aStaleRedisShowsItsLoss() throws Exception {
        try (RedisProcess redis = RedisProcess.start(work.resolve("stale-redis"), TestJvms.freePort());
                ServerProcess node = serving(start("new", ofNode(work, redis)))) {
            JsonObject read = node.api().get(EVENTS).json();
            assertEquals("lost", read.getJsonArray("gaps").getJsonObject(0).getString("reason"), read::encode);
        }
    }

    private static List<String> copies(Path into) throws IOException {
        try (Stream<Path> claims = Files.list(into.resolve("tier/shard-0/owner"));
                Stream<Path> others = Files.list(into.resolve("tier/shard-1/owner"))) {
            return Stream.concat(claims, others)
                    .map(Path::toString)
                    .filter(name -> name.contains("reserved_"))
                    .toList();
        }
    }

    @Override
    JsonObject record(Path into) throws Exception {
        try (RedisProcess redis =
                        RedisProcess.start(Files.createDirectories(into.resolve("redis")), TestJvms.freePort());
                ServerProcess node = serving(ServerProcess.start(into.resolve("old"), ofNode(into, redis)))) {
            Api api = node.api();
            Waiting.await().until(() -> copies(into).size() == 2);
            Waiting.await().until(() -> Release.produce(api, 0).status() < 300);
            api.fold("plain");
            Trees.copy(redis.directory(), into.resolve("stale-redis"));
            List<String> before = copies(into);
            Waiting.await().pollInterval(Duration.ofSeconds(1)).until(() -> {
                api.append("plain", List.of("1"));
                return !copies(into).equals(before);
            });
            JsonObject answers = JsonObject.of("streams", Release.streams(api));
            node.kill();
            return answers;
        }
    }
}
