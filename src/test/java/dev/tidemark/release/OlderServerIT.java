package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.server.Api;
import dev.tidemark.server.ServerProcess;
import dev.tidemark.server.Signals;
import dev.tidemark.server.TestJvms;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The first release knows no marks of formats, and must be kept out by them all the same. {@code .ci/long} builds its jar. */
@EnabledIfSystemProperty(named = "tidemark.release.jar", matches = ".+")
class OlderServerIT extends NewerFormatContract {
    private static final ConditionFactory SOON = Awaitility.await().atMost(Duration.ofMinutes(1));
    /** One stream of each shard. */
    private static final List<String> STREAMS = List.of("a", "b");

    @Override
    String jar() {
        return System.getProperty("tidemark.release.jar");
    }

    @Override
    String reason(String place) {
        return switch (place) {
            case "data" -> "doesn't hold an id";
            case "cluster" -> "belongs to the cluster 'needs-a-newer-version'";
            default -> "format";
        };
    }

    private ServerProcess node(String jar, String name, RedisProcess redis) throws IOException {
        Map<String, String> settings = Release.ofNode(work.resolve("mixed"), redis.port(), TestJvms.freePort());
        ServerProcess node = ServerProcess.launchJar(jar, work.resolve(name), settings, "serve", "--port", "0");
        node.awaitReady();
        return node;
    }

    private static boolean serves(ServerProcess node, int shards) {
        return node.api().get("/metrics").text().contains("\ntidemark_cluster_shards " + shards);
    }

    @Test
    void bothBuildsShareAClusterAndHandShardsBackAndForth() throws IOException {
        try (RedisProcess redis = RedisProcess.start();
                ServerProcess old = node(jar(), "old", redis)) {
            STREAMS.forEach(stream -> old.api().append(stream, List.of("1")));
            try (ServerProcess present = node(ServerProcess.jar(), "present", redis)) {
                SOON.until(() -> serves(present, 1) && serves(old, 1));
                STREAMS.forEach(stream -> assertEquals(
                        201, present.api().append(stream, List.of("2")).status()));
                present.terminate();
            }
            for (String stream : STREAMS) {
                assertEquals(List.of("1", "2"), old.api().payloads(Api.stream(stream) + "/events"));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNodeThatWasPausedWhileTheTierWasMarkedGetsNoShardBack(boolean redisIsEmptied) throws Exception {
        Path tier = work.resolve("mixed");
        try (RedisProcess redis = RedisProcess.start();
                ServerProcess old = node(jar(), "old", redis)) {
            STREAMS.forEach(stream -> old.api().append(stream, List.of("1")));
            Signals.send("STOP", old.pid());
            try (ServerProcess present = node(ServerProcess.jar(), "present", redis)) {
                SOON.until(() -> serves(present, 2));
            }
            for (Path store : List.of(tier, tier.resolve("shard-0"), tier.resolve("shard-1"))) {
                mark(store);
            }
            if (redisIsEmptied) {
                redis.ask("FLUSHALL");
            }
            List<String> before = files(tier);
            Signals.send("CONT", old.pid());

            SOON.until(() -> List.of("shard 0 didn't start", "shard 1 didn't start").stream()
                    .allMatch(text -> old.log().stream().anyMatch(line -> line.contains(text))));
            assertTrue(serves(old, 0));
            assertEquals(before, files(tier));
        }
    }
}
