package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.event.StoredFormat;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Signals;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.Patience;
import dev.tidemark.tier.FormatMark;
import dev.tidemark.tier.StoreUrl;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A build refuses each place that is marked with a newer format, and changes nothing there. */
abstract class NewerFormatContract {
    private static final int NEWER = StoredFormat.newest() + 1;
    static final ConditionFactory SOON = Waiting.await();
    /** One stream of each shard. */
    static final List<String> STREAMS = List.of("a", "b");

    private static final String NEW_SETTING = "{\"late\":\"refuse\"}";

    @TempDir
    Path work;

    /** For the nodes that a test starts from now on. */
    String deadAfter = Patience.LONG;

    /** The build that must refuse. */
    abstract String jar();

    /** The newest format that it reads. */
    int format() {
        return StoredFormat.newest();
    }

    /** A pattern in the message with which that build refuses a place. */
    abstract String reason(String place);

    @BeforeEach
    void unpack() throws Exception {
        Release.tar("-xzf", Release.all().get(0).resolve(Release.SAMPLES), "--no-same-owner", "-C", work);
    }

    void mark(Path store) throws IOException {
        FormatMark.write(StoreUrl.parse(store.toUri().toString()).open(), NEWER, work.resolve("scratch"));
    }

    static List<String> files(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(Files::isRegularFile)
                    .map(file -> file + " " + file.toFile().length() + " "
                            + file.toFile().lastModified())
                    .sorted()
                    .toList();
        }
    }

    void assertRefused(String place, Path kept, String data, Map<String, String> settings, String... words)
            throws IOException {
        List<String> before = files(kept);
        try (ServerProcess refusing = ServerProcess.launchJar(jar(), work.resolve(data), settings, words)) {
            refusing.awaitEnd();
            refusing.awaitLogEnd();
            String log = String.join("\n", refusing.log());
            assertEquals(1, refusing.process().exitValue(), log);
            assertFalse(log.contains("Server: ready on"), log);
            assertTrue(Pattern.compile(reason(place)).matcher(log).find(), log);
        }
        assertEquals(before, files(kept));
    }

    @Test
    void aDataDirectoryIsRefused() throws IOException {
        try (DataDirectory data = DataDirectory.open(work.resolve("data"))) {
            data.mark(NEWER);
        }
        assertRefused("data", work.resolve("data/archive"), "data", Map.of(), "serve", "--port", "0");
    }

    @Test
    void aTierIsRefused() throws IOException {
        Path tier = work.resolve("stopped-tier");
        mark(tier);
        assertRefused("copy", tier, "new", Release.withTier(tier), "serve", "--port", "0");
    }

    @Test
    void aBackupIsNotRestored() throws IOException {
        Path backup = work.resolve("backup");
        mark(backup);
        assertRefused("copy", backup, "new", Map.of(), "restore", backup.toString());
    }

    @Test
    void aClusterIsRefusedAlsoWithAnEmptyRedis() throws IOException {
        Path tier = work.resolve("cluster/tier");
        mark(tier);
        try (RedisProcess empty = RedisProcess.start()) {
            Map<String, String> settings = Release.ofNode(tier, empty.port(), TestJvms.freePort());
            assertRefused("cluster", tier, "node", settings, "serve", "--port", "0", "--take-prefix");
        }
    }

    ServerProcess node(String jar, String name, RedisProcess redis) throws IOException {
        return node(jar, name, redis, Map.of());
    }

    ServerProcess node(String jar, String name, RedisProcess redis, Map<String, String> further) throws IOException {
        Map<String, String> settings = Release.ofNode(work.resolve("mixed"), redis.port(), TestJvms.freePort());
        settings.put(Patience.SETTING, deadAfter);
        settings.putAll(further);
        ServerProcess node = ServerProcess.launchJar(jar, work.resolve(name), settings, "serve", "--port", "0");
        node.awaitReady();
        return node;
    }

    static boolean serves(ServerProcess node, int shards) {
        return node.api().get("/metrics").text().contains("\ntidemark_cluster_shards " + shards);
    }

    @Test
    void eachPlaceThatGetsANewerSettingIsMarked() throws Exception {
        Path tier = work.resolve("next-tier");
        Map<String, String> settings = Release.withTier(tier);
        String nextJar = NextBuild.jar();
        Path backup = work.resolve("next-backup");
        try (ServerProcess next =
                ServerProcess.launchJar(nextJar, work.resolve("next"), settings, "serve", "--port", "0")) {
            assertEquals(201, next.api().append("a", List.of("1")).status());
            assertFalse(isMarked(tier));
            assertEquals(201, next.api().put("b", NEW_SETTING).status());
            ProcessBuilder backingUp = new ProcessBuilder(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-jar",
                    nextJar,
                    "backup",
                    backup.toString(),
                    "--url",
                    next.url());
            assertEquals(
                    0,
                    backingUp
                            .redirectErrorStream(true)
                            .redirectOutput(work.resolve("log").toFile())
                            .start()
                            .waitFor());
            next.terminate();
            next.assertCleanLog();
        }
        assertRefused("data", work.resolve("next/archive"), "next", settings, "serve", "--port", "0");
        assertTrue(isMarked(tier) && isMarked(backup));

        try (ServerProcess restore = ServerProcess.launchJar(
                        nextJar, work.resolve("restored"), Map.of(), "restore", backup.toString());
                ServerProcess filled =
                        ServerProcess.launchJar(nextJar, work.resolve("filled"), settings, "serve", "--port", "0")) {
            restore.awaitEnd();
            assertEquals(0, restore.process().exitValue());
            assertEquals("refuse", late(filled, "b"));
        }
        for (String data : List.of("restored", "filled")) {
            assertRefused("data", work.resolve(data + "/archive"), data, Map.of(), "serve", "--port", "0");
        }
    }

    private static boolean isMarked(Path tier) {
        return Files.exists(tier.resolve("s/!needs-a-newer-version/format-" + NEWER));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aClusterStoresANewerSettingOnlyWithoutOlderNodesAndAPausedOneGetsNoShardBack(boolean redisIsEmptied)
            throws Exception {
        deadAfter = Patience.SHORT;
        Path tier = work.resolve("mixed");
        String nextJar = NextBuild.jar();
        try (RedisProcess redis = RedisProcess.start();
                ServerProcess old = node(jar(), "old", redis)) {
            STREAMS.forEach(stream -> old.api().append(stream, List.of("1")));
            String ofNext;
            try (ServerProcess next = node(nextJar, "next", redis)) {
                SOON.until(() -> serves(next, 1) && serves(old, 1));
                // The older node takes the setting for its own stream, because it knows it.
                ofNext = next.api().put("a", NEW_SETTING).status() == 200 ? "b" : "a";
                Api.Answer refused = next.api().put(ofNext, NEW_SETTING);
                assertEquals(409, refused.status());
                assertTrue(refused.text().contains("reads only format " + format()), refused::text);
                assertEquals("rescue", late(next, ofNext));
                // An upload that the pause interrupts would end later, and look like a write of the node that was shut
                // out.
                STREAMS.forEach(
                        stream -> assertEquals(200, old.api().fold(stream).status()));
                assertFalse(isMarked(tier) || isMarked(tier.resolve("shard-0")));

                Signals.send("STOP", old.pid());
                SOON.until(() -> serves(next, 2));
                Api.Answer whilePaused = next.api().put(ofNext, NEW_SETTING);
                assertEquals(409, whilePaused.status());
                assertTrue(whilePaused.text().contains("may only be paused"), whilePaused::text);
                forget(redis);
                SOON.until(() -> next.api().put(ofNext, NEW_SETTING).status() == 200);
                // The record goes to the tier with the next events.
                assertEquals(201, next.api().append(ofNext, List.of("2")).status());
                STREAMS.forEach(
                        stream -> assertEquals(200, next.api().fold(stream).status()));
            }
            if (redisIsEmptied) {
                redis.ask("FLUSHALL");
            }
            List<String> before = files(tier);
            Signals.send("CONT", old.pid());
            SOON.until(
                    () -> String.join("\n", old.log()),
                    log -> log.contains("shard 0 didn't start") && log.contains("shard 1 didn't start"));
            assertTrue(serves(old, 0));
            assertEquals(before, files(tier));

            try (ServerProcess again = node(nextJar, "again", redis)) {
                SOON.until(() -> serves(again, 2));
                assertEquals("refuse", late(again, ofNext));
                for (String stream : STREAMS) {
                    assertEquals(
                            1,
                            again.api()
                                    .lines(Api.stream(stream) + "/events?limit=1")
                                    .get(0)
                                    .getInteger("data"));
                }
            }
        }
    }

    /** Removes the lines of older nodes from the table, as the others do when such a node has been out of reach for a minute. */
    private static void forget(RedisProcess redis) {
        String table = redis.ask("KEYS", "*:nodes").get(0);
        List<String> lines = redis.ask("HGETALL", table);
        for (int i = 0; i < lines.size(); i += 2) {
            if (!lines.get(i + 1).contains(" format=" + NEWER)) {
                redis.ask("HDEL", table, lines.get(i));
            }
        }
    }

    private static String late(ServerProcess node, String stream) {
        return node.api()
                .get(Api.stream(stream))
                .json()
                .getJsonObject("settings")
                .getString("late");
    }
}
