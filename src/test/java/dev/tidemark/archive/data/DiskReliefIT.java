package dev.tidemark.archive.data;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupCaller;
import dev.tidemark.support.jvm.FreshJvms;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Appends resume without an operator if Redis's files have filled the disk. */
@Tag("failure-7")
@Nightly
@FreshJvms // a reused JVM keeps a mapping until its next collection, and so the disk stays busy
class DiskReliefIT {
    private static final int DISK_MIB = 160;
    private static final int EVENT_BYTES = 200_000;
    /** Without early trims, the disk takes about 110 events. */
    private static final int EVENTS = 190;

    @TempDir
    Path dir;

    private int stored;

    @Test
    void appendsResumeWithoutAnOperatorAndNothingIsLost() {
        Path data = dir.resolve("data");
        try (MountedDisk disk = MountedDisk.on(data, DISK_MIB)) {
            try (ServerProcess server = ServerProcess.start(data)) {
                Api api = server.api();
                assertEquals(201, append(api).status());
                GroupCaller group = new GroupCaller(api, "s", "g");
                assertEquals(201, group.put("").status());
                assertEquals(
                        1,
                        group.settle("ack", "w", group.take("w", 1, "10s"), "").getInteger("count"));

                while (stored < EVENTS) {
                    Waiting.await("event " + stored).until(() -> append(api).status() == 201);
                }
                awaitLine(server, "archived events are trimmed from Redis early");
                assertWhole(api);
                assertTrue(disk.freeBytes() > 64L << 20);
                server.killWithRedis();
            }
            try (ServerProcess again = ServerProcess.start(data)) {
                assertWhole(again.api());
                List<JsonObject> jobs = new GroupCaller(again.api(), "s", "g").take("w", 1, "10s");
                assertEquals(payload(1), jobs.get(0).getString("base64"), "the group keeps its place");
            }
        }
    }

    @Test
    void aServerThatStartsOnAFullDiskTrimsStreamsThatNobodyOpens() throws IOException {
        Path data = dir.resolve("data");
        try (MountedDisk disk = MountedDisk.on(data, 2 * DISK_MIB)) {
            try (ServerProcess server = ServerProcess.start(data)) {
                assertEquals(201, server.api().put("s", "{\"stripes\":2}").status());
                while (stored < EVENTS) {
                    assertEquals(201, append(server.api()).status());
                }
                assertEquals(200, server.api().fold("s").status());
                assertEquals(EVENTS, server.api().seam("s").getInteger("live_events"), "there was room");
            }
            var unused = disk.fill(90L << 20);
            try (ServerProcess again = ServerProcess.start(data)) {
                Api api = again.api();
                awaitLine(again, "archived events are trimmed from Redis early");
                Waiting.await().until(() -> api.get("/health/ready").status() == 200);
                assertEquals(201, append(api).status());
                assertWhole(api);
            }
        }
    }

    @Test
    void eventsStayInRedisUntilARequiredTierHasThem() throws IOException {
        Path data = dir.resolve("data");
        Path store = dir.resolve("store");
        Map<String, String> settings =
                Map.of("TIDEMARK_TIER_URL", store.toUri().toString(), "TIDEMARK_TIER_REQUIRED", "true");
        try (MountedDisk disk = MountedDisk.on(data, 2 * DISK_MIB);
                MountedDisk tier = MountedDisk.on(store, DISK_MIB);
                ServerProcess server = ServerProcess.start(data, settings)) {
            Api api = server.api();
            assertEquals(201, api.put("s", "{}").status());
            Path blocking = tier.fill(64 << 10);
            while (stored < EVENTS) {
                assertEquals(201, append(api).status());
            }
            Waiting.await("the fold").until(() -> api.seam("s").getInteger("archived_events") == EVENTS);
            var unused = disk.fill(90L << 20);
            awaitLine(server, "archived events are trimmed from Redis early");
            Waiting.await("refusals")
                    .during(Duration.ofSeconds(3))
                    .until(() -> api.get("/health/ready").text().contains("with tier.required uploaded"));
            assertEquals(503, append(api).status());
            assertEquals(EVENTS, api.seam("s").getInteger("live_events"));

            Files.delete(blocking);
            Waiting.await("appends resume").until(() -> append(api).status() == 201);
            assertWhole(api);
        }
    }

    @Test
    void aDiskThatOthersHaveFilledIsExplainedAndLoggedOnce() throws IOException {
        Path data = dir.resolve("data");
        try (MountedDisk disk = MountedDisk.on(data, DISK_MIB);
                ServerProcess server = ServerProcess.start(data)) {
            Api api = server.api();
            assertEquals(201, append(api).status());
            Path foreign = disk.fill(80L << 20);
            Waiting.await().until(() -> api.get("/health/ready").status() == 503);
            for (int i = 0; i < 20; i++) {
                JsonObject problem = append(api).json();
                assertEquals("urn:tidemark:problem:overloaded", problem.getString("type"));
                assertEquals("The disk is nearly full", problem.getString("title"));
                assertTrue(problem.getString("detail").contains("streams list --sort size"), problem::encode);
            }
            assertTrue(api.get("/health/ready").text().contains("streams list --sort size"));

            Files.delete(foreign);
            Waiting.await().until(() -> api.get("/health/ready").status() == 200);
            assertEquals(201, append(api).status());
            awaitLine(server, "refusals have ended (disk): 20 in ");
            assertEquals(1, lines(server, "WARN  RefusalLog: appends are refused (disk): the disk of"));
            assertWhole(api);
        }
    }

    private static void awaitLine(ServerProcess server, String part) {
        Waiting.await(part).until(() -> lines(server, part) > 0);
    }

    private static long lines(ServerProcess server, String part) {
        return server.log().stream().filter(line -> line.contains(part)).count();
    }

    private Api.Answer append(Api api) {
        Api.Answer answer = api.append("s", "application/octet-stream", noise(stored));
        if (answer.status() == 201) {
            stored++;
        } else {
            assertTrue(answer.status() == 503 && answer.text().contains("disk"), answer::text);
        }
        return answer;
    }

    private void assertWhole(Api api) {
        List<JsonObject> events = api.events(Api.stream("s") + "/events");
        assertEquals(stored, events.size());
        for (int i = 0; i < stored; i++) {
            assertTrue(payload(i).equals(events.get(i).getString("base64")), "event " + i);
        }
    }

    private static String payload(int event) {
        return Base64.getEncoder().encodeToString(noise(event));
    }

    private static byte[] noise(int event) {
        byte[] noise = new byte[EVENT_BYTES];
        new Random(event).nextBytes(noise);
        return noise;
    }
}
