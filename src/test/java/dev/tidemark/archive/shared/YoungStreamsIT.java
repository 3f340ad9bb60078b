package dev.tidemark.archive.shared;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.Command;
import dev.tidemark.support.InstalledRedis;
import dev.tidemark.support.PayloadSearch;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Speed;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.Follower;
import dev.tidemark.support.client.PlainRedis;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Streams in the shared queue, through the API of real servers. */
@Nightly
class YoungStreamsIT {
    private static final Map<String, String> YOUNG = Map.of(
            "TIDEMARK_ARCHIVE_YOUNG_BYTES", "8KiB",
            "TIDEMARK_MEMORY_IDLE_AFTER", "1s",
            "TIDEMARK_FOLD_MAX_LAG", "1s",
            "TIDEMARK_ERASE_WITHIN", "4s");

    @TempDir
    Path dir;

    private ServerProcess start(String data, String... more) {
        Map<String, String> environment = new HashMap<>(YOUNG);
        for (int i = 0; i < more.length; i += 2) {
            environment.put(more[i], more[i + 1]);
        }
        return ServerProcess.start(dir.resolve(data), environment);
    }

    private static List<String> lines(String stream, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> "\"" + stream + " " + i + "\"")
                .toList();
    }

    /** Lines that don't compress, so that a block has them as they are. */
    private static String secret(int seed, int bytes) {
        byte[] random = new byte[bytes];
        new Random(seed).nextBytes(random);
        return new String(random, StandardCharsets.ISO_8859_1);
    }

    private static void append(Api api, String stream, String secret) {
        assertEquals(
                201,
                api.append(stream, "application/octet-stream", secret.getBytes(StandardCharsets.ISO_8859_1))
                        .status());
    }

    private static void await(Callable<Boolean> condition) {
        Waiting.await().ignoreExceptions().until(condition);
    }

    private static void awaitIdle(Api api, int streams) {
        await(() -> areIdle(api, streams));
    }

    private static boolean areIdle(Api api, int streams) {
        return api.get("/metrics").text().contains("\ntidemark_streams_idle " + streams + ".0\n");
    }

    private static List<String> keys(ServerProcess server) throws IOException {
        try (PlainRedis redis = PlainRedis.ofChild(server.data())) {
            return redis.ask("KEYS", "*").stream().sorted().toList();
        }
    }

    private List<String> folders(String data) throws IOException {
        try (Stream<Path> all = Files.list(dir.resolve(data).resolve("archive"))) {
            return all.filter(Files::isDirectory)
                    .map(folder -> folder.getFileName().toString())
                    .filter(name -> !name.startsWith("%1fshared"))
                    .sorted()
                    .toList();
        }
    }

    private static List<String> read(Api api, String stream) {
        return api.payloads(Api.stream(stream) + "/events");
    }

    private List<Path> filesWith(String secret) throws IOException {
        return PayloadSearch.filesWith(dir, secret.substring(100, 140));
    }

    @Test
    void streamsBecomeIdleWakeAndMoveWithoutAnybodyNoticing() throws IOException {
        try (ServerProcess server = start("data")) {
            Api api = server.api();
            for (String stream : List.of("followed", "grows", "keyed", "plain")) {
                assertEquals(201, api.append(stream, lines(stream, 20)).status());
            }
            HttpRequest.Builder once = api.request(Api.stream("keyed") + "/events")
                    .header("Content-Type", "application/json")
                    .header("Idempotency-Key", "once")
                    .POST(HttpRequest.BodyPublishers.ofString("1"));
            String first = api.send(once).json().getString("first");
            assertEquals(201, api.put("empty", "{}").status());
            assertEquals(201, api.put("striped", "{\"stripes\":2}").status());
            try (Follower follower = Follower.of(server.url(), "followed", "after=earliest")) {
                // A parked follower doesn't keep its stream awake.
                awaitIdle(api, 5);
                assertEquals(201, api.append("followed", List.of("21")).status());
                assertEquals(21, follower.awaitEvents(21).size());
            }
            await(() -> api.get("/v1/streams").status() == 200 && areIdle(api, 5));
            await(() -> keys(server).stream().allMatch(key -> key.contains("striped") || !key.contains("{")));
            assertEquals(List.of("striped"), folders("data"));

            JsonArray listed = api.get("/v1/streams").json().getJsonArray("streams");
            assertEquals(
                    List.of("empty 0", "followed 21", "grows 20", "keyed 21", "plain 20", "striped 0"),
                    listed.stream()
                            .map(JsonObject.class::cast)
                            .map(stream -> stream.getString("stream") + " " + stream.getLong("appended"))
                            .toList());
            assertEquals(
                    1,
                    api.get("/v1/streams?contains=LAI")
                            .json()
                            .getJsonArray("streams")
                            .size());
            assertTrue(api.get("/metrics").text().contains("\ntidemark_streams_idle 5.0\n"), "a list wakes no stream");

            JsonObject again = api.send(once).json();
            assertEquals(List.of(true, first), List.of(again.getBoolean("duplicate"), again.getString("first")));
            assertEquals(lines("plain", 20), read(api, "plain"));
            assertEquals(0, api.get(Api.stream("plain") + "/audit").json().getInteger("mismatches"));
            append(api, "grows", secret(1, 9_000));
            assertEquals(200, api.fold("grows").status());
            assertEquals(List.of("grows", "striped"), folders("data"));
            assertEquals(21, api.events(Api.stream("grows") + "/events").size());
            assertTrue(
                    Command.against(server.url(), "verify").succeeded().text().endsWith("6 streams: all good\n"));
            assertEquals(201, api.append("plain", List.of("\"last\"")).status());
            server.assertCleanLog();
            server.kill();
        }
        // Without the setting, young streams stay readable, and new ones get folders.
        try (ServerProcess server = start("data", "TIDEMARK_ARCHIVE_YOUNG_BYTES", "none")) {
            Api api = server.api();
            await(() -> folders("data").contains("plain"));
            assertEquals(21, read(api, "plain").size());
            assertEquals(21, read(api, "keyed").size());
            assertEquals(21, api.events(Api.stream("grows") + "/events").size());
            assertEquals(201, api.put("new", "{}").status());
            assertEquals(List.of("grows", "new", "plain", "striped"), folders("data"));
            assertEquals(ServerProcess.TERMINATED, server.terminate());
            server.assertCleanLog();
        }
        Command verified = Command.run(
                        List.of("verify", "--data", dir.resolve("data").toString(), "keyed"))
                .succeeded();
        assertTrue(verified.text().contains("(shared queue): good"), verified.text());
    }

    @Test
    void theTierAndABackupHaveYoungStreamsAndNoFileKeepsADeletedOne() throws IOException {
        String[] tier = {
            "TIDEMARK_TIER_URL",
            dir.resolve("tier").toUri().toString(),
            "TIDEMARK_TIER_MAX_LAG",
            "1s",
            "TIDEMARK_TIER_REQUIRED",
            "true"
        };
        try (ServerProcess server = start("data", tier)) {
            Api api = server.api();
            append(api, "deleted", secret(1, 4_000));
            append(api, "expires", secret(2, 4_000));
            append(api, "moves", secret(3, 4_000));
            assertEquals(201, api.append("stays", lines("stays", 20)).status());
            assertEquals(201, api.put("stays/groups", "{}").status());
            awaitIdle(api, 5);
            assertTrue(filesWith(secret(1, 4_000)).stream().anyMatch(file -> file.startsWith("tier")));
            assertFalse(Files.exists(dir.resolve("tier/s/stays")));

            append(api, "moves", secret(4, 9_000));
            assertEquals(204, api.delete("deleted").status());
            assertEquals(200, api.put("expires", "{\"expire_after\":\"4s\"}").status());
            for (int seed : List.of(1, 2)) {
                Waiting.await()
                        .ignoreExceptions()
                        .untilAsserted(() -> assertEquals(List.of(), filesWith(secret(seed, 4_000))));
            }
            assertEquals(404, api.get(Api.stream("expires")).status());
            Command.against(server.url(), "backup", dir.resolve("backup").toString())
                    .succeeded();
            assertEquals(ServerProcess.TERMINATED, server.terminate());
            server.assertCleanLog();
        }
        try (ServerProcess server = start("new", tier)) {
            Api api = server.api();
            assertEquals(lines("stays", 20), read(api, "stays"));
            assertEquals(2, api.events(Api.stream("moves") + "/events").size());
            assertEquals(
                    3, api.get("/v1/streams").json().getJsonArray("streams").size());
            assertEquals(List.of("moves"), folders("new"));
            server.assertCleanLog();
            server.killWithRedis();
        }
        for (String copy : List.of("backup", "tier")) {
            Command.run(List.of(
                            "restore",
                            dir.resolve(copy).toString(),
                            "--data",
                            dir.resolve("of-" + copy).toString()))
                    .succeeded();
            try (ServerProcess server = start("of-" + copy)) {
                JsonObject read =
                        server.api().get(Api.stream("stays") + "/events").json();
                assertEquals(20, read.getJsonArray("events").size(), copy);
                assertEquals("lost", read.getJsonArray("gaps").getJsonObject(0).getString("reason"), copy);
            }
        }
    }

    @Test
    @Smoke
    void recordsAndErasuresDoNotWaitForTheLagOfTheTier() throws IOException {
        String url = dir.resolve("tier").toUri().toString();
        String[] tier = {"TIDEMARK_TIER_URL", url, "TIDEMARK_TIER_MAX_LAG", "1h"};
        try (ServerProcess server = start("data", tier)) {
            Api api = server.api();
            append(api, "deleted", secret(1, 4_000));
            assertEquals(201, api.put("kept", "{\"expire_after\":\"1d\"}").status());
            awaitIdle(api, 2);
            assertEquals(200, api.put("kept", "{\"expire_after\":\"none\"}").status());
            await(() -> filesWith(secret(1, 4_000)).stream().anyMatch(file -> file.startsWith("tier")));
            assertEquals(204, api.delete("deleted").status());
            await(() -> filesWith(secret(1, 4_000)).isEmpty());
            server.kill();
        }
        assertTrue(Command.run(List.of("verify", "--backup", url))
                .succeeded()
                .text()
                .contains("and the shared queue: all good"));
        assertTrue(Command.run(List.of("verify", "--backup", url, "kept"))
                .succeeded()
                .text()
                .contains("(shared queue): good"));
        try (ServerProcess server = start("new", tier)) {
            assertEquals(404, server.api().get(Api.stream("deleted")).status());
            assertEquals(
                    "none",
                    server.api()
                            .get(Api.stream("kept"))
                            .json()
                            .getJsonObject("settings")
                            .getString("expire_after"));
            assertEquals(ServerProcess.TERMINATED, server.terminate());
        }
        assertFalse(Files.exists(dir.resolve("new/needs-tier")));
    }

    @Test
    void retentionReachesIdleStreamsThatNobodyUses() throws IOException {
        List<String> streams = List.of("aged", "kept", "sized");
        for (String day : List.of("0d", "2d")) {
            try (ServerProcess server = start("data", "TIDEMARK_TEST_CLOCK_OFFSET", day)) {
                Api api = server.api();
                api.put("aged", "{\"archive_max_age\":\"3d\",\"archive_max_bytes\":\"1GiB\"}");
                api.put("kept", "{\"archive_max_age\":\"30d\",\"archive_max_bytes\":\"1GiB\"}");
                streams.forEach(stream -> api.append(stream, lines(day, 1)));
                awaitIdle(api, 3);
                assertEquals(ServerProcess.TERMINATED, server.terminate());
            }
        }
        assertEquals(List.of(), folders("data"));
        try (ServerProcess server = start(
                "data", "TIDEMARK_TEST_CLOCK_OFFSET", "6d", "TIDEMARK_STREAMS_DEFAULTS_ARCHIVE_MAX_BYTES", "1B")) {
            await(() -> folders("data").equals(List.of("aged", "sized")));
            Api api = server.api();
            for (String stream : List.of("aged", "sized")) {
                await(() -> api.seam(stream).getLong("archived_events") == 1);
                assertEquals(lines("2d", 1), read(api, stream));
            }
            assertEquals(2, read(api, "kept").size());
        }
    }

    private static void awaitAdopted(Api api, String stream, int events) {
        Waiting.await(stream)
                .pollDelay(Duration.ZERO)
                .until(() -> api.get(Api.stream(stream)).status() == 200
                        && api.seam(stream).getLong("appended") == events);
    }

    /**
     * {@code -Dtidemark.keys=20000} writes so many keys, a thousand a second. The writer waits for a slower server, because a key that expires
     * unread becomes a gap.
     */
    @Test
    void aRuleKeepsTheWholeHistoryOfShortLivedKeys() throws IOException, InterruptedException {
        int keys = Integer.getInteger("tidemark.keys", 200);
        int unreadKeysMax = 1_000;
        Map<String, String> environment =
                Map.of("TIDEMARK_ARCHIVE_YOUNG_BYTES", "8KiB", "TIDEMARK_ADOPT_RULES", "match=run:*:events");
        String hundred = "for k = ARGV[1], ARGV[1] + 99 do local key = 'run:' .. k .. ':events'"
                + " for n = 0, 19 do redis.call('XADD', key, '*', 'n', k .. '/' .. n) end redis.call('EXPIRE', key, 30) end return 1";
        try (RedisProcess redis = InstalledRedis.start(dir);
                PlainRedis producer = PlainRedis.at(redis.port())) {
            String[] source = {"--source", "redis://127.0.0.1:" + redis.port()};
            try (ServerProcess server = ServerProcess.start(dir.resolve("data"), environment, source)) {
                long beganNs = System.nanoTime();
                for (int first = 0; first < keys; first += 100) {
                    Waiting.untilNs(beganNs + first * 1_000_000L);
                    if (first >= unreadKeysMax) {
                        awaitAdopted(server.api(), "run:" + (first - unreadKeysMax) + ":events", 20);
                    }
                    assertEquals("1", producer.text("EVAL", hundred, "0", "" + first));
                }
                Speed.expectSince("adopting a thousand keys a second", beganNs, keys + 5_000);
                Waiting.await()
                        .pollInterval(Duration.ofSeconds(1))
                        .until(
                                () -> server.api().get("/metrics").text(),
                                text -> text.contains("\ntidemark_streams " + (double) keys + "\n")
                                        && text.contains("\ntidemark_adopted_behind_events 0.0\n"));
                for (int key = 0; key < keys; key++) {
                    String stream = "run:" + key + ":events";
                    Waiting.await(stream)
                            .pollInSameThread()
                            .pollDelay(Duration.ZERO)
                            .until(() -> server.api().seam(stream).getLong("archived_events") == 20);
                }
                producer.call("FLUSHALL");
                server.kill();
            }
            try (ServerProcess server = ServerProcess.start(dir.resolve("data"), environment, source)) {
                Api api = server.api();
                for (int key = 0; key < keys; key++) {
                    String start = "{\"n\":\"" + key + "/";
                    String stream = "run:" + key + ":events";
                    // No answer is complete before the first look at the key.
                    List<String> history = Waiting.await(stream)
                            .pollInSameThread()
                            .pollDelay(Duration.ZERO)
                            .ignoreException(IllegalStateException.class)
                            .until(() -> read(api, stream), whole -> true);
                    assertEquals(
                            IntStream.range(0, 20)
                                    .mapToObj(n -> start + n + "\"}")
                                    .toList(),
                            history);
                }
                assertEquals(List.of(), folders("data"));
                // A key that is written anew gives its past another name, and so a folder.
                producer.text("XADD", "run:0:events", "1-1", "n", "anew");
                await(() -> read(api, "run:0:events").equals(List.of("{\"n\":\"anew\"}")));
                String past = api.get("/v1/streams?contains=@")
                        .json()
                        .getJsonArray("streams")
                        .getJsonObject(0)
                        .getString("stream");
                assertEquals(20, read(api, past).size());
            }
        }
    }

    @Test
    void damageIsAGapInExactlyTheStreamsThatItHits() throws IOException {
        try (ServerProcess server = start("data", "TIDEMARK_ERASE_WITHIN", "2d")) {
            for (int i = 0; i < 3; i++) {
                append(server.api(), "s" + i, secret(i, 4_000));
                assertEquals(200, server.api().fold("s" + i).status());
            }
            awaitIdle(server.api(), 3);
            server.kill();
        }
        Path file = dir.resolve(filesWith(secret(1, 4_000)).stream()
                .filter(path -> path.startsWith("data/archive"))
                .findFirst()
                .orElseThrow());
        try (FileChannel damaged = FileChannel.open(file, StandardOpenOption.WRITE)) {
            assertEquals(
                    16,
                    damaged.write(
                            ByteBuffer.allocate(16),
                            Files.readString(file, StandardCharsets.ISO_8859_1).indexOf(secret(1, 4_000)) + 500));
        }
        try (ServerProcess server = start("data")) {
            Api api = server.api();
            for (int round = 0; round < 2; round++) {
                assertEquals(1, api.events(Api.stream("s0") + "/events").size());
                assertEquals(1, api.events(Api.stream("s2") + "/events").size());
                JsonObject hit = api.get(Api.stream("s1") + "/events").json();
                assertEquals(
                        List.of(0, 1),
                        List.of(
                                hit.getJsonArray("events").size(),
                                hit.getJsonArray("gaps").size()),
                        hit.encode());
                awaitIdle(api, 3);
            }
            assertEquals(201, api.append("s1", List.of("1")).status());
            assertEquals(200, api.fold("s1").status());
            JsonObject later = api.get(Api.stream("s1") + "/events").json();
            assertEquals(1, later.getJsonArray("events").size());
            assertNotEquals(0, later.getJsonArray("gaps").size());
            server.kill();
        }
        Files.move(file.getParent().getParent(), dir.resolve("away"));
        Command refused = Command.run(
                List.of("serve", "--port", "0", "--data", dir.resolve("data").toString()));
        assertNotEquals(0, refused.exit());
        assertTrue((refused.text() + refused.err()).contains("perhaps its disk isn't mounted"), refused.err());
    }

    @Test
    void aStreamWithEventsOfTwoDaysKeepsTheOlderDayWhenItMoves() {
        try (ServerProcess past = start("data", "TIDEMARK_TEST_CLOCK_OFFSET", "-24h")) {
            assertEquals(201, past.api().append("s", List.of("1")).status());
            past.terminate();
        }
        try (ServerProcess server = start("data")) {
            Api api = server.api();
            assertEquals(201, api.append("s", List.of("2")).status());
            assertEquals(200, api.fold("s").status());
            append(api, "s", secret(1, 20_000));
            await(() -> folders("data").contains("s"));
            assertEquals(200, api.fold("s").status());
            assertEquals(3, api.events("/v1/streams/s/events").size());
            assertEquals(
                    3,
                    api.get("/v1/streams/s/tail").json().getJsonArray("events").size());
        }
    }
}
