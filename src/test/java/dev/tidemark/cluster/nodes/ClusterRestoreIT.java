package dev.tidemark.cluster.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Trees;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupAt;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.support.load.Seen;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A cluster of six shards is backed up under load, and restored as one of seven. */
@Timeout(Waiting.TEST_DEADLINE_S)
@Nightly
class ClusterRestoreIT {
    private static final int SHARDS = 7;

    /** The ids of each stream before the last backup began, and long after it. */
    private static final Map<String, List<String>> BEFORE = new TreeMap<>();

    private static final Map<String, List<String>> AFTER = new TreeMap<>();

    @TempDir
    static Path dir;

    private static Set<String> acknowledged;
    private static JsonObject group;

    @BeforeAll
    @Timeout(Waiting.TEST_DEADLINE_S)
    static void backUp() throws Exception {
        try (LocalCluster cluster = LocalCluster.withFailover(dir.resolve("old"))) {
            cluster.start();
            Api api = cluster.api();
            assertEquals(
                    201,
                    api.append("jobs", List.of("1", "2", "3", "4", "5", "6")).status());
            group = new GroupAt(api, "jobs", "workers").begun().state();
            assertEquals(201, api.put("deleted", "{\"spread\":2}").status());
            assertEquals(201, api.append("deleted", List.of("1")).status());
            try (ClusterClients clients = new ClusterClients(cluster)) {
                clients.awaitAppends();
                backUp(api);
                assertEquals(204, api.delete("deleted").status());
                acknowledged = clients.acknowledged();
                read(cluster, clients, BEFORE);
                backUp(api);
                clients.awaitAppends();
                clients.assertWhole();
                read(cluster, clients, AFTER);
            }
        }
    }

    /** As the manual says, a run that meets a moving shard is repeated. */
    private static void backUp(Api api) {
        Waiting.await()
                .until(() -> Command.against(
                                        api.url(),
                                        "backup",
                                        dir.resolve("backup").toString())
                                .exit()
                        == 0);
    }

    private static void read(LocalCluster cluster, ClusterClients clients, Map<String, List<String>> into)
            throws InterruptedException {
        for (String name : clients.names()) {
            into.put(
                    name,
                    ClusterStream.whole(cluster, name, "/events").stream()
                            .map(Seen::id)
                            .toList());
        }
    }

    private static Path configuration(Path in, String redis, int shards) throws IOException {
        return Files.writeString(
                in.resolve("node.yaml"), """
                redis: {url: '%s', replicas: 0}
                tier: {url: '%s'}
                cluster: {name: restored, shards: %d, secret: the-secret-of-the-restored-cluster, listen: '127.0.0.1:%d'}
                """.formatted(redis, in.resolve("tier").toUri(), shards, TestJvms.freePort()));
    }

    private static Command restore(Path backup, Path configuration, String... more) {
        return Command.run(Stream.concat(
                        Stream.of("cluster", "restore", backup.toString(), "--config", configuration.toString()),
                        Stream.of(more))
                .toList());
    }

    private static Command verify(Path place) {
        return Command.run(List.of("verify", "--backup", place.toString()));
    }

    private static void assertRefused(String why, Command command) {
        assertEquals(1, command.exit(), command::err);
        assertTrue(command.err().contains(why), command.err());
    }

    private static List<JsonObject> gaps(Api api, String name) {
        return api.lines(Api.stream(name) + "/events").stream()
                .filter(line -> "gap".equals(line.getString("type")))
                .map(gap -> JsonObject.of("from", gap.getString("from"), "to", gap.getString("to")))
                .toList();
    }

    /** The events are the first ones of the old stream, and a gap covers all others. Returns the ids. */
    private static List<String> assertWholeOrAnnounced(Api api, String name) {
        List<JsonObject> lines = api.lines(Api.stream(name) + "/events");
        List<String> ids =
                Api.ids(lines.stream().filter(line -> line.containsKey("data")).toList());
        List<JsonObject> gaps = lines.stream()
                .filter(line -> "gap".equals(line.getString("type")))
                .toList();
        Api.assertRising(ids);
        assertTrue(AFTER.get(name).containsAll(ids), name);
        List<String> missing = new ArrayList<>(AFTER.get(name));
        missing.removeAll(Set.copyOf(ids));
        assertFalse(missing.isEmpty(), name);
        missing.removeIf(id -> gaps.stream()
                .anyMatch(gap ->
                        (gap.getString("from") == null || gap.getString("from").compareTo(id) < 0)
                                && id.compareTo(gap.getString("to")) <= 0));
        assertEquals(List.of(), missing, name + " has the gaps " + gaps);
        return ids;
    }

    @Test
    void theNewClusterHasEventsAndGroupsAndAGapForTheRest(@TempDir Path in) throws Exception {
        assertTrue(verify(dir.resolve("backup")).succeeded().text().endsWith("8 streams: all good\n"));
        try (RedisProcess redis = RedisProcess.start()) {
            Path configuration = configuration(in, "redis://127.0.0.1:" + redis.port(), SHARDS);
            assertTrue(restore(dir.resolve("backup"), configuration)
                    .succeeded()
                    .text()
                    .startsWith("8 streams in 7 shards."));
            assertTrue(restore(dir.resolve("backup"), configuration)
                    .succeeded()
                    .text()
                    .contains("Objects copied: 0 "));
            try (ServerProcess node =
                    ServerProcess.start(in.resolve("node"), Map.of(), "--config", configuration.toString())) {
                Api api = node.api();
                assertEquals(
                        0,
                        Command.run(List.of("cluster", "wait", "--url", api.url()))
                                .exit());
                BEFORE.forEach((name, ids) ->
                        assertTrue(assertWholeOrAnnounced(api, name).containsAll(ids), name));
                assertEquals(404, api.get(Api.stream("deleted")).status());
                assertEquals(
                        LocalCluster.SHARDS,
                        api.get(Api.stream("spread"))
                                .json()
                                .getJsonArray("members")
                                .size());
                assertGroups(api);
                List<JsonObject> gaps = gaps(api, "spread");
                assertEquals(201, api.append("spread", List.of("1")).status());
                assertEquals(gaps, gaps(api, "spread"), "an event after them moves no gap");
                for (String name : BEFORE.keySet()) {
                    assertEquals(201, api.append(name, List.of("\"new\"")).status());
                    assertEquals(200, api.fold(name).status());
                }
                assertEquals(0, Command.against(api.url(), "verify").exit());
                assertEquals(ServerProcess.TERMINATED, node.terminate());
            }
            assertTrue(verify(in.resolve("tier")).succeeded().text().endsWith("8 streams: all good\n"));
            assertRefused("a cluster has used this tier", restore(dir.resolve("backup"), configuration));
            Trees.delete(in.resolve("tier/shard-6"));
            assertRefused("shard-6 of 7 shards is missing", verify(in.resolve("tier")));
        }
    }

    private static void assertGroups(Api api) {
        JsonObject restored = new GroupAt(api, "jobs", "workers").state();
        for (String field : List.of("settings", "acknowledged", "pending", "dead")) {
            assertEquals(group.getValue(field), restored.getValue(field), field);
        }
        assertFalse(acknowledged.isEmpty());
        GroupAt busy = new GroupAt(api, ClusterClients.JOBS, "workers");
        assertTrue(busy.show().getLong("acknowledged") >= acknowledged.size());
        assertEquals(
                List.of(),
                Api.ids(busy.take(1_000)).stream()
                        .filter(acknowledged::contains)
                        .toList());
    }

    @Test
    void aDamagedBackupIsRestoredOnlyOnRequestAndWithAGap(@TempDir Path in) throws Exception {
        Path backup = in.resolve("backup");
        assertEquals(
                0,
                new ProcessBuilder("cp", "-r", dir.resolve("backup").toString(), backup.toString())
                        .start()
                        .waitFor());
        try (Stream<Path> files = Files.walk(backup.resolve("s/flights-1"))) {
            Files.delete(files.filter(file -> file.toString().endsWith(".seg"))
                    .sorted()
                    .findFirst()
                    .orElseThrow());
        }
        try (RedisProcess redis = RedisProcess.start()) {
            Path configuration = configuration(in, "redis://127.0.0.1:" + redis.port(), SHARDS);
            assertRefused("add --accept-loss", restore(backup, configuration));
            assertFalse(Files.exists(in.resolve("tier")));
            assertTrue(restore(backup, configuration, "--accept-loss")
                    .succeeded()
                    .err()
                    .contains("flights-1: no segment has"));
            try (ServerProcess node =
                    ServerProcess.start(in.resolve("node"), Map.of(), "--config", configuration.toString())) {
                assertEquals(
                        0,
                        Command.run(List.of("cluster", "wait", "--url", node.url()))
                                .exit());
                assertFalse(assertWholeOrAnnounced(node.api(), "flights-1")
                        .contains(BEFORE.get("flights-1").get(0)));
            }
        }
    }

    @Test
    void tooFewShardsATierAndNothingAreRefused(@TempDir Path in) throws IOException {
        Path configuration = configuration(in, "redis://127.0.0.1:1", LocalCluster.SHARDS - 1);
        assertRefused("needs a shard of its own: spread", restore(dir.resolve("backup"), configuration));
        assertRefused("is a tier, not a backup", restore(dir.resolve("old/tier"), configuration));
        assertRefused("there is no backup with a stream", restore(in.resolve("nothing"), configuration));
    }
}
