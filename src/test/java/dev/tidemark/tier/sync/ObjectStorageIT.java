package dev.tidemark.tier.sync;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Trees;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Speed;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.tier.DirectoryStore;
import dev.tidemark.tier.FakeBucket;
import dev.tidemark.tier.S3Server;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server copies its archive to S3 under load, and loses its machine. Another one goes on from the copy. */
@Tag("failure-17")
class ObjectStorageIT {
    private static final String BUSY = "busy/ü";
    private static final int BATCH = 200;

    @TempDir
    Path dir;

    @Test
    @Nightly
    void aNewMachineServesWhatTheTierHasAndTellsOfTheRest() throws Exception {
        try (FakeBucket bucket = new FakeBucket()) {
            Map<String, String> environment = new HashMap<>(S3Server.LOGIN);
            environment.put("TIDEMARK_TIER_URL", bucket.url());
            environment.put("TIDEMARK_TIER_MAX_LAG", "1s");
            environment.put("TIDEMARK_FOLD_MAX_LAG", "200ms");
            environment.put("TIDEMARK_STREAMS_DEFAULTS_LIVE_MAX_EVENTS", "1000");
            List<String> acknowledged = new ArrayList<>();
            try (ServerProcess first = ServerProcess.start(dir.resolve("data"), environment)) {
                assertEquals(
                        201, first.api().put("quiet", "{\"roll\":\"hourly\"}").status());
                write(first.api(), acknowledged);
                first.kill();
                first.assertCleanLog();
            }
            Disk.deleteTree(dir.resolve("data"));
            try (ServerProcess second = ServerProcess.start(dir.resolve("data"), environment)) {
                goesOn(second.api(), acknowledged);
                second.terminate();
                // It tells of the loss, and of nothing else.
                assertEquals(
                        List.of(),
                        second.troubles().stream()
                                .filter(line -> !line.contains(" are lost: "))
                                .toList());
            }
            try (ServerProcess again = ServerProcess.start(dir.resolve("data"), environment)) {
                assertEquals(acknowledged.get(0), ids(again.api()).get(0));
            }
        }
    }

    @Nightly
    @Test
    void oldFilesLeaveTheDiskAndTrimsWaitForTheCopy() throws Exception {
        Path tier = dir.resolve("tier");
        Map<String, String> environment = new HashMap<>(Map.of(
                "TIDEMARK_TIER_URL", "file://" + tier,
                "TIDEMARK_TIER_MAX_LAG", "1s",
                "TIDEMARK_TIER_REQUIRED", "true",
                "TIDEMARK_TIER_LOCAL_MAX_AGE", "1m",
                "TIDEMARK_FOLD_MAX_LAG", "200ms",
                "TIDEMARK_STREAMS_DEFAULTS_ROLL", "hourly",
                "TIDEMARK_STREAMS_DEFAULTS_LIVE_MAX_EVENTS", "10",
                "TIDEMARK_TEST_CLOCK_OFFSET", "-3h"));
        List<String> lines =
                IntStream.range(0, BATCH).mapToObj(i -> "{\"n\":" + i + "}").toList();
        try (ServerProcess server = ServerProcess.start(dir.resolve("data"), environment)) {
            String first = server.api().append(BUSY, lines).json().getString("first");
            Waiting.await("trimmed without another append")
                    .until(() -> server.api().seam(BUSY).getString("first_live").compareTo(first) > 0);
            assertTrue(metric(server.api(), "tidemark_tier_segments_total") >= 1);
            server.terminate();
        }
        environment.remove("TIDEMARK_TEST_CLOCK_OFFSET");
        List<String> all;
        try (ServerProcess server = ServerProcess.start(dir.resolve("data"), environment)) {
            assertEquals(201, server.api().append(BUSY, lines).status());
            all = ids(server.api());
            assertEquals(2 * BATCH, all.size());
            Waiting.await("the old file leaves")
                    .pollInterval(Duration.ofMillis(500))
                    .until(() -> {
                        // Retention looks at an archive that has grown.
                        assertEquals(
                                201, server.api().append(BUSY, List.of("0")).status());
                        assertEquals(200, server.api().fold(BUSY).status());
                        return files() == 1;
                    });
            assertEquals(
                    200,
                    server.api().get(Api.stream(BUSY) + "/events/" + all.get(0)).status());
            assertEquals(all, ids(server.api()).subList(0, all.size()));
            assertEquals(all.get(0), server.api().seam(BUSY).getString("earliest"));
            server.terminate();
        }
        Files.move(tier, dir.resolve("unmounted"));
        try (ServerProcess server = ServerProcess.start(dir.resolve("data"), environment)) {
            assertEquals(
                    503,
                    server.api().get(Api.stream(BUSY) + "/events/" + all.get(0)).status());
            assertEquals(
                    200,
                    server.api()
                            .get(Api.stream(BUSY) + "/events/" + all.get(BATCH))
                            .status());
            assertTrue(server.api().get("/health/ready").text().contains("the tier is empty"));
        }
    }

    @Test
    @Nightly
    void deletionsAndSizeLimitsWaitForATierThatIsAway() throws Exception {
        Path tier = dir.resolve("tier");
        Map<String, String> environment = new HashMap<>(Map.of(
                "TIDEMARK_TIER_URL", "file://" + tier,
                "TIDEMARK_TIER_MAX_LAG", "1s",
                "TIDEMARK_TIER_REQUIRED", "true",
                "TIDEMARK_STREAMS_DEFAULTS_ROLL", "hourly",
                "TIDEMARK_TEST_CLOCK_OFFSET", "-3h"));
        try (ServerProcess server = ServerProcess.start(dir.resolve("data"), environment)) {
            assertEquals(201, server.api().put("gone", "{}").status());
            Waiting.await()
                    .until(() ->
                            !new DirectoryStore(tier).list("s/gone/", "", 1).isEmpty());
            Files.move(tier, dir.resolve("away"));
            Files.createFile(tier);
            assertEquals(503, server.api().delete("gone").status());
            assertEquals(
                    201,
                    server.api().put(BUSY, "{\"archive_max_bytes\":\"1MiB\"}").status());
            // Events of this size get no block. So they are too much for the disk, but not for the tier, which packs
            // them.
            assertEquals(
                    201,
                    server.api()
                            .append(BUSY, Collections.nCopies(7, "\"" + "x".repeat(300_000) + "\""))
                            .status());
            server.kill();
        }

        environment.remove("TIDEMARK_TEST_CLOCK_OFFSET");
        try (ServerProcess server = ServerProcess.start(dir.resolve("data"), environment)) {
            assertEquals(201, server.api().append(BUSY, List.of("1")).status());
            assertEquals(200, server.api().fold(BUSY).status());
            assertEquals(200, server.api().fold(BUSY).status());
            assertEquals(2, files());

            Files.delete(tier);
            Files.move(dir.resolve("away"), tier);
            Waiting.await().ignoreExceptions().untilAsserted(() -> {
                assertEquals(1, files());
                assertEquals(8, ids(server.api()).size());
                assertEquals(List.of(), new DirectoryStore(tier).list("s/gone/", "", 10));
                assertFalse(Files.exists(dir.resolve("data/archive/gone")));
            });
        }
    }

    /** Number of roll files of all archives. */
    private long files() throws IOException {
        try (Stream<Path> files = Trees.walk(dir.resolve("data").resolve("archive"))) {
            return files.filter(file -> file.toString().endsWith(".cq4")).count();
        }
    }

    @Test
    void withoutATierNothingOfItIsLoaded() throws Exception {
        Path classes = dir.resolve("classes");
        try (ServerProcess server =
                ServerProcess.startJvm(dir.resolve("plain"), Map.of(), List.of("-Xlog:class+load:file=" + classes))) {
            assertEquals(201, server.api().append(BUSY, List.of("1")).status());
            assertEquals(200, server.api().fold(BUSY).status());
            assertEquals(1, server.api().events(Api.stream(BUSY) + "/events").size());
            assertFalse(server.api().get("/metrics").text().contains("tidemark_tier"));
            try (Stream<Path> threads = Files.list(Path.of("/proc", String.valueOf(server.pid()), "task"))) {
                for (Path thread : threads.toList()) {
                    assertFalse(Files.readString(thread.resolve("comm")).startsWith("tidemark-tier"));
                }
            }
        }
        String loaded = Files.readString(classes);
        assertTrue(loaded.contains("dev.tidemark.archive.Archive "));
        assertFalse(loaded.contains("software.amazon"));
    }

    /** Appends until the tier has some segments, and notes the ids. */
    private static void write(Api api, List<String> acknowledged) {
        AtomicBoolean stop = new AtomicBoolean();
        Thread writer = new Thread(() -> {
            for (int n = 0; !stop.get(); n += BATCH) {
                List<String> lines = IntStream.range(n, n + BATCH)
                        .mapToObj(i -> "{\"n\":" + i + ",\"text\":\"" + "x".repeat(i % 300) + "\"}")
                        .toList();
                JsonObject answer = api.append(BUSY, lines).json();
                acknowledged.add(answer.getString("first"));
                acknowledged.add(answer.getString("last"));
                // The test reads all of these events four times.
                Waiting.ms(30);
            }
        });
        writer.start();
        try {
            Waiting.await().until(() -> metric(api, "tidemark_tier_segments_total") >= 5);
            assertEquals(1, metric(api, "tidemark_tier_up"));
        } finally {
            stop.set(true);
            try {
                writer.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static double metric(Api api, String name) {
        return api.get("/metrics")
                .text()
                .lines()
                .filter(line -> line.startsWith(name + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(name.length() + 1)))
                .findFirst()
                .orElse(0);
    }

    private static List<String> ids(Api api) {
        return Api.ids(api.lines(Api.stream(BUSY) + "/events?on_gap=continue").stream()
                .filter(line -> !line.containsKey("type"))
                .toList());
    }

    private static void goesOn(Api api, List<String> acknowledged) {
        long startNs = System.nanoTime();
        Api.Answer old = api.get(Api.stream(BUSY) + "/events/" + acknowledged.get(0));
        long tookMs = (System.nanoTime() - startNs) / 1_000_000;
        assertEquals(200, old.status(), old::text);
        Speed.expect("the first event", tookMs, 2_000);
        assertEquals("hourly", settings(api, "quiet").getString("roll"));

        List<String> ids = ids(api);
        Api.assertRising(ids);
        assertEquals(acknowledged.get(0), ids.get(0));
        String last = ids.get(ids.size() - 1);
        assertTrue(
                Set.copyOf(ids)
                        .containsAll(acknowledged.stream()
                                .filter(id -> id.compareTo(last) <= 0)
                                .toList()),
                "all events up to the last one are there");
        assertTrue(ids.size() >= 1_000, () -> ids.size() + " events");

        JsonObject appended = api.append(BUSY, List.of("\"new\"")).json();
        assertTrue(appended.getString("first").compareTo(acknowledged.get(acknowledged.size() - 1)) > 0);
        List<JsonObject> gaps = api.lines(Api.stream(BUSY) + "/events?on_gap=continue").stream()
                .filter(line -> "gap".equals(line.getString("type")))
                .toList();
        assertEquals(1, gaps.size(), gaps::toString);
        assertEquals("lost", gaps.get(0).getString("reason"));
        assertEquals(ids.size() + 1, ids(api).size());
        assertFalse(api.get("/health/ready").text().contains("tier can't"));
        assertEquals(200, api.fold(BUSY).status());
        JsonObject audit = api.get(Api.stream(BUSY) + "/audit").json();
        assertEquals(0, audit.getInteger("mismatches"), audit::encode);
    }

    private static JsonObject settings(Api api, String stream) {
        return api.get(Api.stream(stream)).json().getJsonObject("settings");
    }
}
