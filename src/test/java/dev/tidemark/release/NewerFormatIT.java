package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.StoredFormat;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Signals;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.cluster.Patience;
import dev.tidemark.tier.FormatMark;
import dev.tidemark.tier.StoreUrl;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** This build refuses each place that is marked with a newer format, and changes nothing there. */
@Nightly
class NewerFormatIT {
    private static final int NEWER = StoredFormat.newest() + 1;
    private static final ConditionFactory SOON = Waiting.await();
    /** One stream of each shard. */
    static final List<String> STREAMS = List.of("a", "b");

    @TempDir
    Path work;

    @BeforeEach
    void unpack() throws Exception {
        Release.tar("-xzf", Release.all().get(0).resolve(Release.SAMPLES), "--no-same-owner", "-C", work);
    }

    void mark(Path store) throws IOException {
        FormatMark.write(StoreUrl.parse(store.toUri().toString()).open(), "", NEWER, work.resolve("scratch"));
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

    void assertRefused(Path kept, String data, Map<String, String> settings, String... words) throws IOException {
        List<String> before = files(kept);
        try (ServerProcess refusing =
                ServerProcess.launchJar(ServerProcess.jar(), work.resolve(data), settings, words)) {
            refusing.awaitEnd();
            refusing.awaitLogEnd();
            String log = String.join("\n", refusing.log());
            assertEquals(1, refusing.process().exitValue(), log);
            assertFalse(log.contains("Server: ready on"), log);
            assertTrue(log.contains("has format " + NEWER + ", and this version of Tidemark reads"), log);
        }
        assertEquals(before, files(kept));
    }

    @Test
    void aDataDirectoryIsRefused() throws IOException {
        Files.writeString(work.resolve("data/id"), "format " + NEWER + "\n", StandardOpenOption.APPEND);
        assertRefused(work.resolve("data/archive"), "data", Map.of(), "serve", "--port", "0");
    }

    @Test
    void aTierIsRefused() throws IOException {
        Path tier = work.resolve("stopped-tier");
        mark(tier);
        assertRefused(tier, "new", Release.withTier(tier), "serve", "--port", "0");
    }

    @Test
    void aBackupIsNotRestored() throws IOException {
        Path backup = work.resolve("backup");
        mark(backup);
        assertRefused(backup, "new", Map.of(), "restore", backup.toString());
    }

    @Test
    void aClusterIsRefusedAlsoWithAnEmptyRedis() throws IOException {
        Path tier = work.resolve("cluster/tier");
        mark(tier);
        try (RedisProcess empty = RedisProcess.start()) {
            Map<String, String> settings = Release.ofNode(tier, empty.port(), TestJvms.freePort());
            assertRefused(tier, "node", settings, "serve", "--port", "0", "--take-prefix");
        }
    }

    static boolean serves(ServerProcess node, int shards) {
        return node.api().get("/metrics").text().contains("\ntidemark_cluster_shards " + shards);
    }

    @Test
    void theNextBuildMarksEachPlaceThatItWrites() throws Exception {
        Path tier = work.resolve("next-tier");
        Map<String, String> settings = Release.withTier(tier);
        String nextJar = NextBuild.jar();
        Path backup = work.resolve("next-backup");
        try (ServerProcess next =
                ServerProcess.launchJar(nextJar, work.resolve("next"), settings, "serve", "--port", "0")) {
            assertEquals(201, next.api().append("a", List.of("1")).status());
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
        assertRefused(work.resolve("next/archive"), "next", settings, "serve", "--port", "0");
        assertTrue(isMarked(tier) && isMarked(backup));

        try (ServerProcess restore = ServerProcess.launchJar(
                        nextJar, work.resolve("restored"), Map.of(), "restore", backup.toString());
                ServerProcess filled =
                        ServerProcess.launchJar(nextJar, work.resolve("filled"), settings, "serve", "--port", "0")) {
            restore.awaitEnd();
            assertEquals(0, restore.process().exitValue());
            assertEquals(List.of("1"), filled.api().payloads("/v1/streams/a/events"));
        }
        for (String data : List.of("restored", "filled")) {
            assertRefused(work.resolve(data + "/archive"), data, Map.of(), "serve", "--port", "0");
        }
    }

    private static boolean isMarked(Path tier) {
        return Files.exists(tier.resolve("s/!needs-a-newer-version/format-" + NEWER));
    }

    private ServerProcess launchNode(String jar, String name, RedisProcess redis) throws IOException {
        Map<String, String> settings = Release.ofNode(work.resolve("mixed"), redis.port(), TestJvms.freePort());
        settings.put(Patience.SETTING, Patience.SHORT);
        return ServerProcess.launchJar(jar, work.resolve(name), settings, "serve", "--port", "0");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLivingOlderNodeIsNamedAndAPausedOneGetsNoShardBack(boolean redisIsEmptied) throws Exception {
        Path tier = work.resolve("mixed");
        String nextJar = NextBuild.jar();
        try (RedisProcess redis = RedisProcess.start();
                ServerProcess old = launchNode(ServerProcess.jar(), "old", redis)) {
            old.awaitReady();
            // An upload that the pause interrupts would end later, and look like a write of the node that was shut out.
            for (String stream : STREAMS) {
                SOON.until(() -> old.api().append(stream, List.of("1")).status() == 201);
                assertEquals(200, old.api().fold(stream).status());
            }
            try (ServerProcess refused = launchNode(nextJar, "refused", redis)) {
                refused.awaitEnd();
                refused.awaitLogEnd();
                assertTrue(
                        String.join("\n", refused.log()).contains("too old to work beside"), refused.log()::toString);
            }
            assertFalse(isMarked(tier) || isMarked(tier.resolve("shard-0")));

            Signals.send("STOP", old.pid());
            try (ServerProcess next = launchNode(nextJar, "next", redis)) {
                next.awaitReady();
                SOON.until(() -> serves(next, 2));
                assertTrue(isMarked(tier) && isMarked(tier.resolve("shard-0")));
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
        }
    }
}
