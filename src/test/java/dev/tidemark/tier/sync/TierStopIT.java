package dev.tidemark.tier.sync;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.catalog.RecordText;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.tier.FakeBucket;
import dev.tidemark.tier.S3Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A single server stops or starts with a bucket that is slow or lacks something, and another one begins on an empty disk. */
@Tag("failure-17")
class TierStopIT {
    private final Map<String, String> environment = new HashMap<>(S3Server.LOGIN);
    private FakeBucket bucket;

    @TempDir
    Path dir;

    @BeforeEach
    void startBucket() throws IOException {
        bucket = new FakeBucket();
        environment.put("TIDEMARK_TIER_URL", bucket.url());
    }

    @AfterEach
    void stopBucket() {
        bucket.close();
    }

    private ServerProcess start(String disk) {
        return ServerProcess.start(dir.resolve(disk), environment);
    }

    private static void append(ServerProcess server, String stream, int event) {
        assertEquals(
                201, server.api().append(stream, List.of(String.valueOf(event))).status());
    }

    /** The events and gaps of a stream. */
    private static List<String> read(ServerProcess server, String stream) {
        return server.api().lines(Api.stream(stream) + "/events?on_gap=continue").stream()
                .filter(line -> !"end".equals(line.getString("type")))
                .map(line -> line.containsKey("data") ? line.getValue("data").toString() : line.getString("reason"))
                .toList();
    }

    private static void assertLogged(ServerProcess server, String text) {
        server.awaitLogEnd();
        assertTrue(server.log().stream().anyMatch(line -> line.contains(text)), () -> String.join("\n", server.log()));
    }

    @Test
    void aStopCopiesEverythingAndLeavesNoGapUntilTheNextServerRuns() {
        environment.put("TIDEMARK_FOLD_MAX_LAG", "1h");
        bucket.delay = Duration.ofMillis(30);
        List<String> streams = IntStream.range(0, 120).mapToObj(i -> "s" + i).toList();
        try (ServerProcess killed = start("first")) {
            assertEquals(201, killed.api().put("s0", "{\"stripes\":3}").status());
            streams.forEach(stream -> append(killed, stream, 1));
            killed.kill();
            // This server stops before it has opened all streams.
            try (ServerProcess first = start("first")) {
                first.terminate();
                first.assertCleanLog();
            }
        }
        assertTrue(bucket.mostAtOnce.get() > 1);

        try (ServerProcess second = start("second")) {
            streams.forEach(stream -> assertEquals(List.of("1"), read(second, stream), stream));
            assertTrue(second.api().get(Api.stream("s1") + "/tail?n=1").json().getBoolean("complete"));
            append(second, "s1", 2);
            assertEquals(List.of("1", "2"), read(second, "s1"));
            second.kill();
            second.assertCleanLog();
        }
        try (ServerProcess outdated = ServerProcess.launch(dir.resolve("first"), environment, List.of())) {
            outdated.awaitEnd();
            assertLogged(outdated, "another server has used the tier since this data directory did");
        }
        try (ServerProcess third = start("third")) {
            assertEquals(List.of("1", "lost"), read(third, "s1"));
        }
    }

    @Test
    void anEventInItsAcceptanceWindowIsAnnouncedAsLost() {
        try (ServerProcess first = start("first")) {
            assertEquals(
                    201,
                    first.api().put("sorted", "{\"acceptance_window\":\"10m\"}").status());
            append(first, "sorted", 1);
            first.terminate();
        }
        try (ServerProcess second = start("second")) {
            assertEquals(List.of("lost"), read(second, "sorted"));
        }
    }

    @Test
    void aStopThatRunsOutOfTimeNamesTheStreamsThatAreLeft() {
        environment.put("TIDEMARK_SHUTDOWN_TIMEOUT", "2s");
        bucket.hangs = (kind, name) -> name.endsWith(".seg");
        try (ServerProcess server = start("first")) {
            append(server, "a", 1);
            append(server, "b", 1);
            assertEquals(200, server.api().fold("a").status());
            assertEquals(200, server.api().fold("b").status());
            server.terminate();
            assertLogged(server, "of 2 streams: shutdown_timeout is over");
            assertLogged(server, "not copied to the tier: a, b");
        }
        assertFalse(bucket.objects.keySet().toString().contains("stopped"));
    }

    @Test
    void missingRightsEndANewStartAndWarnAServerThatHasItsData() {
        String missing = "put (s3:PutObject): 403 AccessDenied, list (s3:ListBucket): 403 AccessDenied";
        bucket.refused.addAll(List.of("PUT", "LIST"));
        try (ServerProcess refused = ServerProcess.launch(dir.resolve("data"), environment, List.of())) {
            refused.awaitEnd();
            assertLogged(refused, missing);
        }
        try (ServerProcess plain = ServerProcess.start(dir.resolve("data"))) {
            append(plain, "a", 1);
            plain.terminate();
        }
        try (ServerProcess server = start("data")) {
            assertEquals(List.of("1"), read(server, "a"));
            Waiting.await().until(() -> server.api().get("/health/ready").text().contains(missing));
        }
    }

    @Test
    void aNewDiskFinishesTheDeletionsThatWereLostWithTheOldOne() throws IOException {
        Path tier = dir.resolve("tier");
        environment.put("TIDEMARK_TIER_URL", tier.toUri().toString());
        Map<Path, byte[]> old = new HashMap<>();
        try (ServerProcess first = start("first")) {
            Stream.of("buried", "replaced").forEach(stream -> append(first, stream, 1));
            first.terminate();
        }
        try (Stream<Path> all = Files.walk(tier.resolve("s"))) {
            for (Path file : all.filter(Files::isRegularFile).toList()) {
                old.put(file, Files.readAllBytes(file));
            }
        }
        ConditionFactory soon = Waiting.await();
        try (ServerProcess first = start("first")) {
            Stream.of("buried", "replaced")
                    .forEach(stream ->
                            assertEquals(204, first.api().delete(stream).status()));
            append(first, "replaced", 2);
            soon.until(() -> old.keySet().stream().noneMatch(Files::exists));
            first.terminate();
        }
        // One removal got as far as its tombstone, and the other never began.
        for (Map.Entry<Path, byte[]> object : old.entrySet()) {
            Path file = object.getKey();
            Files.createDirectories(file.getParent());
            Files.write(file, object.getValue());
            if (file.toString().matches(".*/buried/.*json")) {
                Files.writeString(
                        file,
                        RecordText.file(RecordText.parse(Files.readString(file)).tombstone()));
            }
        }
        try (ServerProcess second = start("second")) {
            soon.untilAsserted(() -> assertEquals(
                    List.of(), old.keySet().stream().filter(Files::exists).toList()));
            assertEquals(List.of("2"), read(second, "replaced"));
            assertEquals(404, second.api().get(Api.stream("buried")).status());
            second.assertCleanLog();
        }
    }
}
