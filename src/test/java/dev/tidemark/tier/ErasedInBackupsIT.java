package dev.tidemark.tier;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.PlainRedis;
import dev.tidemark.support.cluster.LocalCluster;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Erased events are no loss in a backup. A restored collection copies each later event and no erased one, whatever ids its sources have. */
class ErasedInBackupsIT {
    private static final String COPIES = Api.stream("all") + "/events?on_gap=continue";

    @TempDir
    Path dir;

    /** @param hasCheckpoints false for a backup as older versions make it */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void idsThatAreNoTimes(boolean hasCheckpoints) throws IOException {
        String backup = dir.resolve("backup").toString();
        try (RedisProcess source = RedisProcess.start();
                PlainRedis redis = PlainRedis.at(source.port())) {
            Map<String, String> adopting = Map.of("TIDEMARK_ADOPT_SOURCES_SHOP", "redis://127.0.0.1:" + source.port());
            redis.text("XADD", "k:3", "0-1", "n", "low");
            redis.text("XADD", "k:2", "18446744073709551615-5", "n", "high");
            try (ServerProcess first = ServerProcess.start(dir.resolve("first"), adopting)) {
                Api api = first.api();
                assertEquals(201, api.put("k:3", "{\"adopt\":{}}").status());
                assertEquals(201, api.put("k:2", "{\"adopt\":{}}").status());
                assertEquals(201, api.put("all", "{\"collect\":\"k:\"}").status());
                Waiting.await().until(() -> copies(api).size() == 2);
                eraseAllBut(api, "k:1");
                Command.against(first.url(), "backup", backup).succeeded();
            }
            DirectoryStore store = new DirectoryStore(Path.of(backup));
            List<ObjectStore.Stored> checkpoints = store.list("s/!1fcollect!2fall/");
            for (ObjectStore.Stored object : hasCheckpoints ? List.<ObjectStore.Stored>of() : checkpoints) {
                store.delete(object.name());
            }
            if (!hasCheckpoints) {
                removeList(Path.of(backup));
            }
            Command.run(List.of("verify", "--backup", backup)).succeeded();
            Command.run(List.of(
                            "restore", backup, "--data", dir.resolve("second").toString()))
                    .succeeded();
            redis.text("XADD", "k:3", "0-2", "n", "new");

            try (ServerProcess second = ServerProcess.start(dir.resolve("second"), adopting)) {
                Api api = second.api();
                Waiting.await()
                        .until(() ->
                                payloads(api, Api.stream("k:3") + "/events").size() == 2);
                Waiting.await().untilAsserted(() -> assertEquals(List.of("k:1 kept", "k:3 new"), copies(api)));
                assertEquals(!hasCheckpoints, hasNoticeOfAll(api));
            }
            assertFalse(checkpoints.isEmpty());
        }
    }

    @Test
    void filesThatWereErasedBetweenTwoBackupsAreNoDamage() {
        String backup = dir.resolve("backup").toString();
        String restored = dir.resolve("restored").toString();
        String last;
        try (ServerProcess server = ServerProcess.start(
                dir.resolve("first"), Map.of("TIDEMARK_ERASE_WITHIN", "4s", "TIDEMARK_ARCHIVE_YOUNG_BYTES", "none"))) {
            Api api = server.api();
            importDay(api, 1);
            Command.against(server.url(), "backup", backup).succeeded();
            importDay(api, 2);
            importDay(api, 3);
            last = importDay(api, 4);
            Command.against(server.url(), "erase", "days", "--before", last, "--yes")
                    .succeeded();
            Waiting.await().until(() -> !api.get(Api.stream("days")).text().contains("\"erasing\":true"));
            Command.against(server.url(), "backup", backup).succeeded();
        }
        Command.run(List.of("verify", "--backup", backup)).succeeded();
        Command.run(List.of("restore", backup, "--data", restored)).succeeded();
        Command.run(List.of("verify", "--data", restored)).succeeded();
        try (ServerProcess server = ServerProcess.start(Path.of(restored))) {
            List<JsonObject> lines = server.api().lines(Api.stream("days") + "/events?on_gap=continue");
            assertEquals(
                    List.of(last),
                    Api.ids(lines.stream()
                            .filter(line -> line.containsKey("data"))
                            .toList()));
            assertEquals(
                    List.of(last),
                    lines.stream()
                            .filter(line -> "lost".equals(line.getString("reason")))
                            .map(gap -> gap.getString("from"))
                            .toList());
        }
    }

    @Test
    void anImportedBlankOutlivesAKillAndARestore() {
        String backup = dir.resolve("backup").toString();
        String blank = "{\"id\":\"" + EventId.of(new Position(EventId.EPOCH_MS + 1, 0))
                + "\",\"content_type\":\"application/vnd.tidemark.erased+json\",\"data\":{\"erased\":true}}";
        try (ServerProcess server = ServerProcess.start(dir.resolve("first"))) {
            assertEquals(
                    201,
                    server.api()
                            .append("s", "application/vnd.tidemark.events+ndjson", blank.getBytes(UTF_8))
                            .status());
            server.kill();
        }
        try (ServerProcess server = ServerProcess.start(dir.resolve("first"))) {
            Command.against(server.url(), "backup", backup).succeeded();
        }
        Command.run(List.of("restore", backup, "--data", dir.resolve("second").toString()))
                .succeeded();
        try (ServerProcess server = ServerProcess.start(dir.resolve("second"))) {
            assertTrue(server.api().lines(Api.stream("s") + "/events").get(0).getBoolean("erased"));
        }
    }

    /** Older versions write no list of the content, and have other names for records. */
    private static void removeList(Path backup) throws IOException {
        Disk.deleteTree(backup.resolve("contents"));
        try (Stream<Path> all = Files.walk(backup)) {
            for (Path record : all.filter(file -> StreamObjects.isListedRecord(file.toString()))
                    .toList()) {
                Files.move(record, Path.of(record.toString().replace(".listed.json", ".json")));
            }
        }
    }

    private static String importDay(Api api, int day) {
        String id = EventId.of(new Position(EventId.EPOCH_MS + day * 86_400_000L, 0))
                .toString();
        String envelope = "{\"id\":\"" + id + "\",\"data\":1}";
        assertEquals(
                201,
                api.append("days", "application/vnd.tidemark.events+ndjson", envelope.getBytes(UTF_8))
                        .status());
        assertEquals(200, api.fold("days").status());
        return id;
    }

    @Test
    void aSourceWithoutItsFolderHoldsUpNoErasure() throws IOException {
        Path data = dir.resolve("data");
        Map<String, String> folders = Map.of("TIDEMARK_ARCHIVE_YOUNG_BYTES", "none");
        try (ServerProcess server = ServerProcess.start(data, folders)) {
            Api api = server.api();
            assertEquals(201, api.put("all", "{\"collect\":\"k\"}").status());
            api.append("k2", List.of("{\"n\":\"erased\"}"));
            Waiting.await().until(() -> copies(api).size() == 1);
            assertEquals(200, api.fold("k2").status());
            assertEquals(ServerProcess.TERMINATED, server.terminate());
        }
        Files.move(data.resolve("archive/k2"), dir.resolve("k2"));
        try (ServerProcess server = ServerProcess.start(data, folders)) {
            eraseAllBut(server.api(), "k1");
            assertEquals(ServerProcess.TERMINATED, server.terminate());
        }
        Files.move(dir.resolve("k2"), data.resolve("archive/k2"));
        try (ServerProcess server = ServerProcess.start(data, folders)) {
            assertEquals(
                    201, server.api().append("k2", List.of("{\"n\":\"new\"}")).status());
            Waiting.await().untilAsserted(() -> assertEquals(List.of("k1 kept", "k2 new"), copies(server.api())));
        }
    }

    @Test
    @Nightly
    void eachMemberOfACollectionInAClusterKeepsItsPositions() throws IOException {
        String backup = dir.resolve("backup").toString();
        try (LocalCluster cluster = LocalCluster.of(dir.resolve("old"), 2)) {
            cluster.start(1);
            Api api = cluster.api();
            assertEquals(201, api.put("all", "{\"collect\":\"k:\"}").status());
            // These names belong to different shards.
            api.append("k:2", List.of("{\"n\":\"erased\"}"));
            api.append("k:3", List.of("{\"n\":\"erased\"}"));
            Waiting.await().until(() -> copies(api).size() == 2);
            eraseAllBut(api, "k:1");
            Command.against(api.url(), "backup", backup).succeeded();
            assertTrue(api.delete("k:2")
                    .response()
                    .headers()
                    .firstValue("Tidemark-Hint")
                    .isPresent());
        }
        try (RedisProcess redis = RedisProcess.start()) {
            String configuration = Files.writeString(dir.resolve("node.yaml"), """
                    redis: {url: 'redis://127.0.0.1:%d', replicas: 0}
                    tier: {url: '%s'}
                    cluster: {name: restored, shards: 2, secret: the-secret-of-the-restored-cluster, listen: '127.0.0.1:%d'}
                    """.formatted(
                                    redis.port(), dir.resolve("tier").toUri(), TestJvms.freePort()))
                    .toString();
            Command.run(List.of("cluster", "restore", backup, "--config", configuration))
                    .succeeded();
            try (ServerProcess node = ServerProcess.start(dir.resolve("node"), Map.of(), "--config", configuration)) {
                Api api = node.api();
                Command.run(List.of("cluster", "wait", "--url", api.url())).succeeded();
                assertEquals(201, api.append("k:2", List.of("{\"n\":\"new\"}")).status());
                Waiting.await().untilAsserted(() -> assertEquals(List.of("k:1 kept", "k:2 new"), copies(api)));
                assertFalse(hasNoticeOfAll(api));
            }
        }
    }

    /** Appends an event to a source, and erases all copies before that of this event. */
    private static void eraseAllBut(Api api, String source) {
        int before = copies(api).size();
        assertEquals(201, api.append(source, List.of("{\"n\":\"kept\"}")).status());
        Waiting.await().until(() -> copies(api).size() == before + 1);
        String last = Api.ids(api.lines(COPIES).stream()
                        .filter(line -> line.containsKey("data"))
                        .toList())
                .get(before);
        Waiting.await()
                .until(() -> api.send(api.request(Api.stream("all") + "/events?before=" + last)
                                        .DELETE())
                                .status()
                        == 200);
        assertEquals(1, copies(api).size());
    }

    private static List<String> copies(Api api) {
        return payloads(api, COPIES).stream()
                .filter(copy -> !copy.containsKey("gap"))
                .map(copy -> copy.getString("stream") + " "
                        + copy.getJsonObject("data").getString("n"))
                .toList();
    }

    private static boolean hasNoticeOfAll(Api api) {
        return payloads(api, COPIES).stream().anyMatch(copy -> !copy.containsKey("stream"));
    }

    private static List<JsonObject> payloads(Api api, String path) {
        return api.lines(path).stream()
                .filter(line -> line.containsKey("data"))
                .map(event -> event.getJsonObject("data"))
                .toList();
    }
}
