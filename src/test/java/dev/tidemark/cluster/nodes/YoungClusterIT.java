package dev.tidemark.cluster.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.server.OfflineRestore;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.PlainRedis;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.tier.DirectoryStore;
import dev.tidemark.tier.ObjectStore;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Streams in the shared queues of a cluster's shards. One node runs at a time, so each start is a take-over of all shards. */
class YoungClusterIT {
    private static final List<String> NAMES =
            IntStream.range(0, 12).mapToObj(i -> "run-" + i).toList();

    @TempDir
    Path dir;

    private LocalCluster cluster;
    private final Map<String, String> settings = new HashMap<>(Map.of(
            "TIDEMARK_ARCHIVE_YOUNG_BYTES", "8KiB",
            "TIDEMARK_MEMORY_IDLE_AFTER", "1s",
            "TIDEMARK_FOLD_MAX_LAG", "100ms",
            "TIDEMARK_TIER_MAX_LAG", "1s",
            "TIDEMARK_ERASE_WITHIN", "4s"));

    @BeforeEach
    void startRedis() throws IOException {
        cluster = LocalCluster.of(dir, 2);
    }

    @AfterEach
    void stopRedis() {
        cluster.close();
    }

    private ServerProcess node(String name) {
        return cluster.with(settings).node(name);
    }

    private static void await(Callable<Boolean> condition) {
        Waiting.await().ignoreExceptions().until(condition);
    }

    private static void awaitIdle(Api api, int streams) {
        await(() -> api.get("/metrics")
                        .text()
                        .lines()
                        .filter(line -> line.startsWith("tidemark_streams_idle"))
                        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                        .sum()
                == streams);
    }

    private List<String> inTier(String part) throws IOException {
        try (Stream<Path> all = Files.walk(dir.resolve("tier"))) {
            return all.map(file -> dir.relativize(file).toString())
                    .filter(name -> name.contains(part))
                    .toList();
        }
    }

    /** Fails at a gap. */
    private static List<String> read(Api api, String stream) {
        return api.payloads(Api.stream(stream) + "/events");
    }

    private static void append(Api api, String stream, String... payloads) {
        Api.Answer answer = api.append(stream, List.of(payloads));
        assertEquals(201, answer.status(), answer::text);
    }

    @Test
    void theNextOwnerHasWhatTheTierHasAndWhatOnlyRedisHas() throws IOException {
        String large = "\"" + new BigInteger(80_000, new Random(1)).toString(36) + "\"";
        try (ServerProcess node = node("first")) {
            Api api = node.api();
            await(() -> inTier("shared").stream()
                            .filter(name -> name.endsWith(".json"))
                            .count()
                    == 2);
            NAMES.forEach(name -> append(api, name, "1", "2"));
            append(api, "grown", "1");
            awaitIdle(api, NAMES.size() + 1);
            assertEquals(List.of(), inTier("run-"));
            try (PlainRedis plain = PlainRedis.at(cluster.singleRedis().port())) {
                // The keys go once a stream is idle.
                await(() -> plain.text("EVAL", "return #redis.call('KEYS', '*run-*')", "0")
                        .equals("0"));
            }
            append(api, "grown", large);
            await(() -> !inTier("grown").isEmpty());
            assertEquals(ServerProcess.TERMINATED, node.terminate());
            node.assertCleanLog();
        }
        settings.put("TIDEMARK_TIER_MAX_LAG", "1h");
        String watermark;
        try (ServerProcess node = node("second")) {
            Api api = node.api();
            assertEquals(
                    204, api.send(api.request(Api.stream("run-0")).DELETE()).status());
            assertEquals(
                    204, api.send(api.request(Api.stream("run-1")).DELETE()).status());
            watermark = api.seam("run-2").getString("watermark");
            assertEquals(api.events(Api.stream("run-2") + "/events").get(1).getString("id"), watermark);
            append(api, "run-1", "9");
            append(api, "run-2", "3");
            append(api, "new", "1");
            assertEquals(200, api.put("run-3", "{\"expire_after\":\"1d\"}").status());
            assertEquals(watermark, api.seam("run-2").getString("watermark"));
            node.kill();
        }
        settings.put("TIDEMARK_TIER_MAX_LAG", "1s");
        try (ServerProcess node = node("third")) {
            Api api = node.api();
            assertEquals(404, api.get(Api.stream("run-0")).status());
            assertEquals(List.of("9"), read(api, "run-1"));
            assertEquals(List.of("1", "2", "3"), read(api, "run-2"));
            assertEquals(
                    "1d",
                    api.get(Api.stream("run-3"))
                            .json()
                            .getJsonObject("settings")
                            .getString("expire_after"));
            assertEquals(List.of("1"), read(api, "new"));
            assertEquals(List.of("1", large), read(api, "grown"));
            NAMES.subList(3, NAMES.size()).forEach(name -> assertEquals(List.of("1", "2"), read(api, name)));
            assertEquals(
                    NAMES.size() + 1,
                    api.get("/v1/streams").json().getJsonArray("streams").size());
            awaitIdle(api, NAMES.size());
            await(() -> inTier("run-").isEmpty());
            node.assertCleanLog();
            node.kill();
        }
        ObjectStore tier = new DirectoryStore(dir.resolve("tier"));
        String refusal = assertThrows(
                        IOException.class,
                        () -> OfflineRestore.run(tier, dir.resolve("restored"), stream -> {}, progress -> {}))
                .getMessage();
        assertTrue(refusal.contains("/shard-0"), refusal);
    }

    @Test
    void aSingleServerWithYoungStreamsBecomesACluster() throws Exception {
        String from = dir.resolve("single").toUri().toString();
        Map<String, String> single = new HashMap<>(settings);
        single.put("TIDEMARK_TIER_URL", from);
        try (ServerProcess server = ServerProcess.start(dir.resolve("data"), single)) {
            NAMES.forEach(name -> append(server.api(), name, "1", "2"));
            assertEquals(ServerProcess.TERMINATED, server.terminate());
        }
        ClusterInitIT.assertInitSays(
                cluster.with(settings).settings("init"), from, "Finished: the copy has every event");
        List<String> copied = inTier(".seg");
        assertFalse(copied.isEmpty());
        try (ServerProcess node = node("first")) {
            Api api = node.api();
            assertEquals(
                    NAMES.size(),
                    api.get("/v1/streams").json().getJsonArray("streams").size());
            NAMES.forEach(name -> assertEquals(List.of("1", "2"), read(api, name)));
            append(api, "run-0", "3");
            // Each shard drops the streams of the other one.
            await(() -> inTier(".seg").stream().noneMatch(copied::contains));
            node.kill();
        }
        try (ServerProcess node = node("second")) {
            assertEquals(List.of("1", "2", "3"), read(node.api(), "run-0"));
            assertTrue(NAMES.stream()
                    .skip(1)
                    .allMatch(name -> read(node.api(), name).equals(List.of("1", "2"))));
            node.assertCleanLog();
        }
    }
}
