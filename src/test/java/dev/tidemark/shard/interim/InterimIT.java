package dev.tidemark.shard.interim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Trees;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Signals;
import dev.tidemark.support.Speed;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.LocalCluster;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.math.BigInteger;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Take-overs from Redis alone, and a node that stands still. Two nodes share one shard, so the second one gets all streams when the first one ends. */
@Nightly
class InterimIT {

    private static final String SHORT = "{\"live_max_events\":2}";
    private static final long READ_WAITS_NS = 5_000_000_000L;

    @TempDir
    Path dir;

    private final List<AutoCloseable> running = new ArrayList<>();
    private LocalCluster cluster;
    private RedisProcess redis;
    private ServerProcess first;
    private ServerProcess second;

    @BeforeEach
    void start() throws IOException {
        cluster = LocalCluster.of(dir, 1)
                .with(Map.of(
                        "TIDEMARK_ARCHIVE_YOUNG_BYTES",
                        "8KiB",
                        "TIDEMARK_MEMORY_IDLE_AFTER",
                        "1s",
                        "TIDEMARK_FOLD_MAX_LAG",
                        "100ms",
                        "TIDEMARK_TIER_MAX_LAG",
                        "1s"));
        redis = cluster.singleRedis();
        first = node("first");
        await(() -> hasInTier("shared"));
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
        for (AutoCloseable one : running) {
            one.close();
        }
    }

    private ServerProcess node(String name) {
        return cluster.node(name);
    }

    private static void await(Callable<Boolean> condition) {
        Waiting.await().ignoreExceptions().until(condition);
    }

    private boolean hasInTier(String part) throws IOException {
        try (Stream<Path> all = Trees.walk(dir.resolve("tier"))) {
            return all.anyMatch(file -> dir.relativize(file).toString().contains(part));
        }
    }

    private static void awaitIdle(Api api, int streams) {
        await(() -> api.get("/metrics")
                .text()
                .lines()
                .filter(line -> line.startsWith("tidemark_streams_idle"))
                .anyMatch(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))) == streams));
    }

    private void takeTierAway() throws IOException {
        Files.move(dir.resolve("tier"), dir.resolve("away"));
        Files.writeString(dir.resolve("tier"), "");
    }

    private void bringTierBack() throws IOException {
        Files.delete(dir.resolve("tier"));
        Files.move(dir.resolve("away"), dir.resolve("tier"));
    }

    private static boolean isInterim(Api api) {
        return api.get("/health/ready").text().contains("the archives are being fetched");
    }

    private static void append(Api api, String stream, String... payloads) {
        Api.Answer answer = api.append(stream, List.of(payloads));
        assertEquals(201, answer.status(), answer::text);
    }

    private static Api.Answer post(Api api, String path, String body, String... headers) {
        HttpRequest.Builder request = api.request(path)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(body));
        return api.send(headers.length == 0 ? request : request.headers(headers));
    }

    private static Api.Answer keyed(Api api, String stream) {
        return post(api, Api.stream(stream) + "/events", "0", "Idempotency-Key", "once");
    }

    /** Fails at a gap. */
    private static List<String> read(Api api, String stream) {
        return api.payloads(Api.stream(stream) + "/events");
    }

    private static List<String> names(Api api) {
        return api.get("/v1/streams").json().getJsonArray("streams").stream()
                .map(stream -> ((JsonObject) stream).getString("stream"))
                .toList();
    }

    private static List<String> numbers(int from, int to) {
        return IntStream.rangeClosed(from, to).mapToObj(Integer::toString).toList();
    }

    @Test
    void aShardIsTakenOverWhileTheTierIsAway() throws IOException {
        Api api = first.api();
        for (String name : List.of("idle", "untouched", "deleted", "changed", "gone")) {
            append(api, name, "1", "2");
        }
        String firstId = keyed(api, "keyed").json().getString("first");
        assertEquals(
                201,
                post(api, Api.stream("finished") + "/events?finish=done", "1").status());
        assertEquals(
                201, api.put("striped", "{\"stripes\":2,\"live_max_events\":2}").status());
        assertEquals(201, api.put("folder", SHORT).status());
        String large = "\"" + new BigInteger(80_000, new Random(1)).toString(36) + "\"";
        append(api, "folder", large);
        for (String name : List.of("striped", "folder")) {
            append(api, name, numbers(1, 200).toArray(String[]::new));
            await(() -> api.fold(name).status() == 200 && api.seam(name).getLong("live_events") < 100);
        }
        second = node("second");
        awaitIdle(api, 7);
        assertEquals(204, api.delete("gone").status());
        String watermark = api.watermark("folder");
        String end = api.seam("idle").getString("tail");

        takeTierAway();
        append(api, "folder", "201");
        append(api, "only-in-redis", "1");
        first.terminate();

        Api next = second.api();
        await(() -> isInterim(next));
        append(next, "idle", "3");
        append(next, "folder", "202");
        append(next, "striped", "201");
        append(next, "new", "1");
        assertEquals(List.of("3"), next.payloads(Api.stream("idle") + "/events?after=" + end));
        assertEquals(List.of("201", "202"), next.payloads(Api.stream("folder") + "/events?after=" + watermark));
        assertEquals(List.of("1"), read(next, "only-in-redis"));
        assertEquals(watermark, next.watermark("folder"));
        assertEquals(firstId, keyed(next, "keyed").json().getString("first"));
        assertEquals(409, next.append("finished", List.of("2")).status());
        Api.Answer history = next.get(Api.stream("untouched") + "/events");
        assertEquals(503, history.status());
        assertTrue(history.text().contains("object storage"), history::text);
        assertFalse(next.get(Api.stream("idle") + "/tail?n=3").json().getBoolean("complete"));
        assertEquals(503, next.fold("folder").status());
        Api.Answer stored = next.send(next.request(Api.stream("only-in-redis") + "/events?ack=archived&finish=done")
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString("2")));
        assertEquals(202, stored.status(), stored::text);
        assertEquals(503, next.delete("deleted").status());
        append(next, "deleted", "9");
        assertEquals(200, next.put("changed", "{\"live_max_events\":7}").status());
        List<String> all = List.of(
                "changed",
                "deleted",
                "finished",
                "folder",
                "idle",
                "keyed",
                "new",
                "only-in-redis",
                "striped",
                "untouched");
        assertEquals(all, names(next));

        bringTierBack();
        await(() -> !isInterim(next) && read(next, "untouched").equals(numbers(1, 2)));
        assertEquals(all, names(next));
        assertEquals(numbers(1, 3), read(next, "idle"));
        assertEquals(List.of("0"), read(next, "keyed"));
        assertEquals(List.of("9"), read(next, "deleted"));
        assertEquals(List.of("1"), read(next, "new"));
        assertEquals(Stream.concat(Stream.of(large), numbers(1, 202).stream()).toList(), read(next, "folder"));
        await(() -> read(next, "striped").equals(numbers(1, 201)));
        assertEquals(
                7,
                next.get(Api.stream("changed")).json().getJsonObject("settings").getInteger("live_max_events"));
        assertEquals(409, next.append("only-in-redis", List.of("3")).status());
        assertTrue(second.log().stream().noneMatch(line -> line.contains("didn't stop in order")));
        second.assertCleanLog();
    }

    @Test
    void readsOfALargeShardWaitForItsArchives() throws IOException {
        Api api = first.api();
        append(api, "idle", "1", "2");
        second = node("second");
        awaitIdle(api, 1);
        // Without the tier, these stay awake.
        takeTierAway();
        List<String> names = numbers(1, 110);
        names.forEach(name -> append(api, name, "1"));
        bringTierBack();
        first.kill();

        Api next = second.api();
        long beganNs = System.nanoTime();
        Api.Answer held = next.get(Api.stream("idle") + "/events");
        if (held.status() != 200) {
            // On a busy machine, the archives may take longer than a read waits.
            assertEquals(503, held.status(), held::text);
            assertTrue(System.nanoTime() - beganNs >= READ_WAITS_NS, held::text);
            await(() -> !read(next, "idle").isEmpty());
        } else {
            assertEquals(2, held.json().getJsonArray("events").size(), held::text);
        }
        Speed.expectSince("the first read after a take-over", beganNs, READ_WAITS_NS / 1e6);
        assertEquals(numbers(1, 2), read(next, "idle"));
        assertEquals(
                names.size() + 1,
                next.get("/v1/streams?limit=1000")
                        .json()
                        .getJsonArray("streams")
                        .size());
        assertTrue(second.log().stream().anyMatch(line -> line.contains("Redis alone serves")));
        assertFalse(isInterim(next));

        // The shared queue was opened under the interim owner, and takes writes after its end.
        append(next, "idle", "3");
        await(() -> next.fold("idle").status() == 200);
        assertEquals(3, next.seam("idle").getLong("archived_events"));
    }

    @Test
    void aPausedNodeDropsAChangeWhoseClientHasGoneElsewhere() throws Exception {
        second = node("second");
        assertEquals(201, second.api().put("orders", "{\"live_max_events\":1}").status());
        URI address = URI.create(second.url());
        Signals.send("STOP", second.pid());
        try (Socket socket = new Socket(address.getHost(), address.getPort())) {
            socket.getOutputStream()
                    .write(
                            ("PUT /v1/streams/orders HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\nContent-Length: "
                                            + SHORT.length() + "\r\n\r\n" + SHORT)
                                    .getBytes(StandardCharsets.UTF_8));
            socket.shutdownOutput();
            assertEquals(
                    200, first.api().put("orders", "{\"live_max_events\":3}").status());
            Waiting.ms(2_100);
            Signals.send("CONT", second.pid());
            var unused = socket.getInputStream().readAllBytes();
        }

        assertEquals(
                3,
                second.api()
                        .get(Api.stream("orders"))
                        .json()
                        .getJsonObject("settings")
                        .getInteger("live_max_events"));
    }
}
