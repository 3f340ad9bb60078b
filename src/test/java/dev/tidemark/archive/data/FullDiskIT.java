package dev.tidemark.archive.data;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Command;
import dev.tidemark.support.HeaderSample;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupCaller;
import dev.tidemark.support.jvm.FreshJvms;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Deletion, expiry and retention work on a full disk, and appends then resume by themselves. */
@Tag("failure-7")
@FreshJvms // a reused JVM keeps a mapping until its next collection, and so the disk stays busy
class FullDiskIT {
    private static final int DISK_MIB = Integer.getInteger("tidemark.disk", 150);
    private static final int ROUNDS = Integer.getInteger("tidemark.rounds", 1);
    /** Time for which appends must stay refused, so that the server has freed all that it can. */
    private static final Duration REFUSED = Duration.ofSeconds(Integer.getInteger("tidemark.seconds", 1));

    private static final String YOUNG_BYTES = "TIDEMARK_ARCHIVE_YOUNG_BYTES";

    /** The streams that fill a disk. */
    enum Filling {
        YOUNG,
        FOLDERS,
        BOTH,
        /** Young streams on a disk without Redis, where only the archive's own reserve is left. */
        APART
    }

    @TempDir
    Path dir;

    private final List<Integer> living = new ArrayList<>();
    private int next;

    static Stream<Filling> fillings() {
        return Stream.of(System.getProperty("tidemark.fillings", "BOTH").split(","))
                .map(Filling::valueOf);
    }

    @ParameterizedTest
    @MethodSource("fillings")
    @Nightly
    void appendsResumeWhenHalfOfTheStreamsAreDeleted(Filling filling) {
        Path data = dir.resolve("data");
        Map<String, String> settings = Map.of(
                YOUNG_BYTES,
                filling == Filling.FOLDERS ? "none" : "64KiB",
                "TIDEMARK_MEMORY_IDLE_AFTER",
                System.getProperty("tidemark.idle", "1s"));
        try (MountedDisk disk = MountedDisk.on(filling == Filling.APART ? data.resolve("archive") : data, DISK_MIB)) {
            try (ServerProcess server = ServerProcess.start(data, settings)) {
                Api api = server.api();
                for (int round = 1; round <= ROUNDS; round++) {
                    fill(api, filling);
                    String full = living.size() + " streams leave " + (disk.freeBytes() >> 20) + " MiB";
                    deleteHalf(api);
                    long deletedNs = System.nanoTime();
                    eventually(
                            "appends resume", () -> api.get("/health/ready").status() == 200 && append(api, filling));
                    long resumedMs = (System.nanoTime() - deletedNs) / 1_000_000;
                    assertWhole(api, filling);
                    System.out.printf(
                            "%s, round %d: %s; appends resume %d ms after the deletions; %d streams are whole, %d MiB free%n",
                            filling, round, full, resumedMs, living.size(), disk.freeBytes() >> 20);
                }
                server.killWithRedis();
            }
            try (ServerProcess again = ServerProcess.start(data, settings)) {
                assertWhole(again.api(), filling);
            }
        }
    }

    @Nightly
    @Test
    void deletionExpiryAndRetentionUseTheRoomThatFoldsLeave() throws IOException {
        Path data = dir.resolve("data");
        try (MountedDisk disk = MountedDisk.on(data.resolve("archive"), 140)) {
            try (ServerProcess earlier = ServerProcess.start(data, Map.of("TIDEMARK_TEST_CLOCK_OFFSET", "-5h"))) {
                assertEquals(
                        201,
                        earlier.api().put("pruned", "{\"roll\":\"hourly\"}").status());
                archiveAsProducer(earlier.api(), 0);
                earlier.killWithRedis();
            }
            try (ServerProcess server = ServerProcess.start(data, Map.of(YOUNG_BYTES, "64KiB"))) {
                Api api = server.api();
                archiveAsProducer(api, 1);
                // The streams that stay take more room than is left for their copies.
                while (living.size() < 750) {
                    assertTrue(append(api, Filling.YOUNG));
                }
                living.forEach(n -> assertEquals(200, api.fold("s" + n).status()));
                var unused = disk.fill(39L << 20);

                assertEquals(204, api.delete("s" + living.remove(0)).status());
                assertEquals(503, api.put("young", "{}").status());
                assertEquals(503, api.put("folder", "{\"stripes\":2}").status());

                assertEquals(
                        200, api.put("pruned", "{\"archive_max_age\":\"1h\"}").status());
                eventually("retention", () -> api.seam("pruned").getInteger("archived_events") == 1);

                for (int i = 0; i < 60; i++) {
                    String expiring = "s" + living.remove(living.size() - 1);
                    eventually(
                            "a lifetime",
                            () -> api.put(expiring, "{\"expire_after\":\"1s\"}").status() == 200);
                }
                eventually("expiry and compaction", () -> disk.freeBytes() > 42L << 20);
                assertWhole(api, Filling.YOUNG);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "64KiB"})
    @Nightly
    void aStreamIsDeletedWithNoByteFree(String youngBytes) throws IOException {
        Path data = dir.resolve("data");
        try (MountedDisk disk = MountedDisk.on(data, 200);
                ServerProcess server = ServerProcess.start(data, Map.of(YOUNG_BYTES, youngBytes))) {
            Api api = server.api();
            byte[] noise = new byte[900_000];
            new Random(1).nextBytes(noise);
            for (String stream : List.of("first", "second", "kept")) {
                for (int i = 0; i < 3; i++) {
                    assertEquals(
                            201,
                            api.append(stream, "application/octet-stream", noise)
                                    .status());
                }
                assertEquals(201, new GroupCaller(api, stream, "g").put("{}").status());
                assertEquals(200, api.fold(stream).status());
            }
            for (String stream : List.of("first", "second")) {
                eventually("a full disk", () -> {
                    disk.fillCompletely();
                    return api.append("kept", "application/octet-stream", noise).status() == 503;
                });
                if (stream.equals("second")) {
                    // A write to the full disk would end it too.
                    server.killRedis();
                }
                disk.fillCompletely();
                Api.Answer deleted = api.delete(stream);
                assertEquals(204, deleted.status(), deleted::text);
                eventually(
                        "the stream's files go",
                        () -> RunningServer.files(data).stream()
                                .noneMatch(
                                        file -> file.startsWith("archive/" + stream + "/") && file.endsWith(".cq4")));
            }
            Files.delete(data.resolve("ballast"));
            eventually("appends resume", () -> api.append("kept", List.of("1")).status() == 201);
            assertEquals(404, api.get(Api.stream("first")).status());
        }
    }

    @Test
    @Nightly
    void anIdleStreamIsExportedWithNoByteFree() throws IOException {
        Path data = dir.resolve("data");
        Map<String, String> settings = Map.of(YOUNG_BYTES, "64KiB", "TIDEMARK_MEMORY_IDLE_AFTER", "1s");
        try (MountedDisk disk = MountedDisk.on(data, 200);
                ServerProcess server = ServerProcess.start(data, settings)) {
            Api api = server.api();
            List<String> streams = List.of("first", "second");
            for (String stream : streams) {
                assertEquals(201, api.append(stream, List.of("1", "2", "3")).status());
                assertEquals(200, api.fold(stream).status());
            }
            eventually("idle streams", () -> api.get("/metrics").text().contains("tidemark_streams_idle 2"));
            eventually("a full disk", () -> {
                disk.fillCompletely();
                return api.get("/health/ready").text().contains("appends are refused");
            });

            for (String stream : streams) {
                if (stream.equals("second") && server.redis().isPresent()) {
                    server.killRedis();
                }
                disk.fillCompletely();
                String exported = new String(
                        Command.against(server.url(), "export", stream)
                                .succeeded()
                                .out(),
                        StandardCharsets.UTF_8);
                assertEquals(3, exported.lines().count(), exported);
                Api.Answer read = api.get(Api.stream(stream) + "/events");
                assertTrue(new JsonObject(read.text()).getBoolean("complete"), read::text);
            }

            Files.delete(data.resolve("ballast"));
            eventually(
                    "appends resume", () -> api.append("second", List.of("4")).status() == 201);
            assertEquals(4, api.events(Api.stream("second") + "/events").size());
        }
    }

    @Test
    void appendsAndGroupsAreRefusedUntilThereIsRoom() throws IOException {
        Path data = dir.resolve("data");
        try (MountedDisk disk = MountedDisk.on(data, 200);
                ServerProcess server = ServerProcess.start(data, Map.of(YOUNG_BYTES, "none"))) {
            Api api = server.api();
            for (String stream : List.of("plain", "grouped")) {
                assertEquals(201, api.append(stream, List.of("1")).status());
                assertEquals(200, api.fold(stream).status());
            }
            assertEquals(201, new GroupCaller(api, "grouped", "g").put("{}").status());
            Path ballast = disk.fill(70L << 20);
            eventually("a full disk", () -> api.get("/health/ready").text().contains("appends are refused"));
            byte[] withHeaders = HeaderSample.lines(HeaderSample.ALL).getBytes(StandardCharsets.UTF_8);
            String filter = JsonObject.of("filter", HeaderSample.FILTER).encode();

            for (Api.Answer refused : List.of(
                    api.append("plain", HeaderSample.TYPE, withHeaders),
                    api.append("plain", HeaderSample.TYPE, "{\"finish\":\"done\"}".getBytes(StandardCharsets.UTF_8)),
                    new GroupCaller(api, "plain", "h").put(filter),
                    new GroupCaller(api, "grouped", "h").put(filter))) {
                assertEquals(503, refused.status(), refused::text);
                assertTrue(refused.text().contains("nearly full"), refused::text);
            }

            Files.delete(ballast);
            eventually(
                    "appends resume",
                    () -> api.append("plain", HeaderSample.TYPE, withHeaders).status() == 201);
        }
    }

    /** Retention must write a checkpoint of the producer before it removes a file. */
    private static void archiveAsProducer(Api api, int seq) {
        Api.Answer appended = api.send(api.request(Api.stream("pruned") + "/events?ack=archived")
                .headers(
                        "Content-Type",
                        "application/json",
                        "Producer-Id",
                        "p",
                        "Producer-Epoch",
                        "0",
                        "Producer-Seq",
                        "" + seq)
                .POST(HttpRequest.BodyPublishers.ofString("1")));
        assertEquals(201, appended.status(), appended::text);
    }

    private void fill(Api api, Filling filling) {
        Waiting.await("a full disk").during(REFUSED).until(() -> {
            int before = next;
            while (append(api, filling)) {
                assertTrue(living.size() < DISK_MIB * 100, "the disk never gets full");
            }
            return next == before && api.get("/health/ready").status() == 503;
        });
    }

    /** Appends to a new stream; false if the disk is too full. */
    private boolean append(Api api, Filling filling) {
        Api.Answer answer = api.append("s" + next, "application/octet-stream", payload(next, filling));
        if (answer.status() == 503 && answer.text().contains("disk")) {
            return false;
        }
        assertEquals(201, answer.status(), answer::text);
        living.add(next++);
        return true;
    }

    private static byte[] payload(int stream, Filling filling) {
        byte[] noise = new byte[filling == Filling.BOTH && stream % 5 == 0 ? 200_000 : 58_000];
        new Random(stream).nextBytes(noise);
        return noise;
    }

    /** Every second stream goes, so that no file of the shared queue becomes empty. */
    private void deleteHalf(Api api) {
        for (int i = living.size() - 1; i >= 0; i -= 2) {
            Api.Answer deleted = api.delete("s" + living.remove(i));
            assertEquals(204, deleted.status(), deleted::text);
        }
    }

    private void assertWhole(Api api, Filling filling) {
        for (int stream : living) {
            List<JsonObject> events = api.events(Api.stream("s" + stream) + "/events");
            assertEquals(1, events.size(), "events of s" + stream);
            assertEquals(
                    Base64.getEncoder().encodeToString(payload(stream, filling)),
                    events.get(0).getString("base64"));
        }
    }

    private static void eventually(String what, Callable<Boolean> condition) {
        Waiting.await(what).pollDelay(Duration.ZERO).until(condition);
    }
}
