package dev.tidemark.tier.sync;

import static dev.tidemark.support.Waiting.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.client.TidemarkClient;
import dev.tidemark.support.Command;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.Json;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Retention and backups of a server with a tier, and of its successor on an empty disk. */
@Timeout(Waiting.TEST_DEADLINE_S)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class TierRetentionIT {
    private static final List<String> PRUNED = List.of("a", "b", "c");
    private static final List<String> BRANCHED = List.of("longer", "shorter");
    private static final String LIMITED =
            "{\"roll\":\"hourly\",\"archive_max_bytes\":\"1KiB\",\"live_max_events\":1,\"tail_capacity\":1}";
    private static final long HOUR_MS = 3_600_000;

    /** Sets the servers' clocks to the start of an hour, so that no file rolls meanwhile. */
    private static final long BEHIND_MS = System.currentTimeMillis() % HOUR_MS;

    @TempDir
    static Path dir;

    private static ServerProcess server;
    private static List<String> firstLog;

    private static void start(String disk, int hoursAgo, String lag) throws IOException {
        server = ServerProcess.start(
                dir.resolve(disk),
                Map.of(
                        "TIDEMARK_TIER_URL",
                        Files.createDirectories(dir.resolve("tier")).toUri().toString(),
                        "TIDEMARK_TIER_MAX_LAG",
                        lag,
                        "TIDEMARK_TEST_CLOCK_OFFSET",
                        "-" + (BEHIND_MS + hoursAgo * HOUR_MS) + "ms"));
    }

    private static void append(String stream, List<String> lines) {
        assertEquals(201, server.api().append(stream, lines).status());
        assertEquals(200, server.api().fold(stream).status());
    }

    private static Command backUp() {
        return Command.against(server.url(), "backup", dir.resolve("backup").toString());
    }

    private static List<String> files(String folder, String pattern) {
        return RunningServer.files(dir.resolve(folder)).stream()
                .filter(name -> name.matches(pattern))
                .toList();
    }

    private static void createGroup(String stream, String group) {
        Api api = server.api();
        assertEquals(
                201,
                api.send(api.request(Api.stream(stream) + "/groups/" + group)
                                .header("Content-Type", "application/json")
                                .PUT(HttpRequest.BodyPublishers.ofString("{}")))
                        .status());
    }

    /** Five hours ago, each stream got its first file. That of "large" has two segments. */
    @BeforeAll
    static void writeThePast() throws IOException {
        start("first", 5, "1s");
        for (String stream : PRUNED) {
            assertEquals(201, server.api().put(stream, LIMITED).status());
            append(stream, List.of("1"));
        }
        // These records need a newer format, and are uploaded side by side.
        Api api = server.api();
        IntStream.range(0, 16)
                .mapToObj(n -> api.later(api.request(Api.stream("mortal" + n))
                        .header("Content-Type", "application/json")
                        .PUT(HttpRequest.BodyPublishers.ofString("{\"expire_after\":\"9d\"}"))))
                .toList()
                .forEach(created -> assertEquals(201, created.join().status()));
        BRANCHED.forEach(stream -> append(stream, List.of("1")));
        assertEquals(201, server.api().put("large", LIMITED).status());
        Random random = new Random(1);
        append(
                "large",
                Stream.generate(() -> {
                            byte[] noise = new byte[600_000];
                            random.nextBytes(noise);
                            return Json.encode(noise);
                        })
                        .limit(4)
                        .toList());
        await().ignoreExceptions().until(() -> !files("tier", "s/large/.*seg").isEmpty());
        append("large", List.of("5"));
        server.terminate();
        firstLog = server.log();
        start("first", 0, "1h");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Test
    @Order(1)
    void uploadsDoNotCollideAtTheMarkOfAFormat() {
        assertEquals(
                List.of(),
                firstLog.stream()
                        .filter(line -> line.contains("can't be written"))
                        .toList());
    }

    @Test
    @Order(2)
    void readsSucceedWhileRetentionRemovesTheFirstFile() {
        Api api = server.api();
        for (String stream : PRUNED) {
            append(stream, List.of("2"));
            await().pollInterval(Duration.ofMillis(1))
                    .ignoreException(UncheckedIOException.class)
                    .until(() -> {
                        boolean isPruned =
                                files("first/archive/" + stream, ".*cq4").size() == 1;
                        Api.Answer read = api.get(Api.stream(stream) + "/events");
                        assertEquals(200, read.status(), read::text);
                        assertNotNull(api.seam(stream).getString("earliest"));
                        return isPruned;
                    });
        }
    }

    @Test
    @Order(3)
    void aBackupRefusesAHistoryThatHasBranchedAndStaysSound() throws IOException {
        BRANCHED.forEach(stream -> append(stream, List.of("2", "3")));
        TidemarkClient.at(server.url()).producer("longer").finish("done");
        backUp().succeeded();
        List<String> before = files("backup", ".*(longer|shorter).*");
        server.kill();
        server.close();
        start("second", 0, "1h");
        append("longer", List.of("20", "21"));
        createGroup("longer", "g");

        Command refused = backUp();
        assertEquals(1, refused.exit(), refused::text);
        BRANCHED.forEach(stream -> assertTrue(
                refused.err().contains(stream + " isn't complete: the server's history differs"), refused::err));
        assertFalse(refused.err().contains("large isn't complete"), refused::err);
        // The start from the tier follows a kill, so each stream may lack its newest events.
        assertTrue(refused.err().contains("for which the backup has a gap: large, "), refused::err);
        assertEquals(before, files("backup", ".*(longer|shorter).*"));
        Command.run(List.of("verify", "--backup", dir.resolve("backup").toString()))
                .succeeded();
    }

    @Test
    @Order(4)
    void theSuccessorHasAllEventsOfTheNewestFileUntilThereIsANewerOne() {
        assertEquals(
                5,
                server.api()
                        .get(Api.stream("large") + "/events")
                        .json()
                        .getJsonArray("events")
                        .size());
        assertEquals(List.of(), files("tier", "s/large/.*/pruned/.*"));
        append("large", List.of("6"));
        server.terminate();
        assertEquals(1, files("tier", "s/large/.*/pruned/.*").size());
    }
}
