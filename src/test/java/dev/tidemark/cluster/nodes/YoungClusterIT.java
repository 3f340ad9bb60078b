package dev.tidemark.cluster.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Trees;
import dev.tidemark.server.OfflineRestore;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.tier.DirectoryStore;
import dev.tidemark.tier.ObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Streams in the shared queues of a cluster's shards. One node runs at a time, so each start is a take-over of all shards. */
@Nightly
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

    private List<String> inTier(String part) throws IOException {
        try (Stream<Path> all = Trees.walk(dir.resolve("tier"))) {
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
        ObjectStore tier = new DirectoryStore(dir.resolve("tier"));
        String refusal = assertThrows(
                        IOException.class,
                        () -> OfflineRestore.run(
                                tier,
                                dir.resolve("restored"),
                                new OfflineRestore.Options(false, false, false, null),
                                stream -> {},
                                progress -> {}))
                .getMessage();
        assertTrue(refusal.contains("/shard-0"), refusal);
    }
}
