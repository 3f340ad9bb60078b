package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.ingest.KeyChecks;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupAt;
import dev.tidemark.tier.DirectoryStore;
import dev.tidemark.tier.FormatMark;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Nodes of releases beside today's. {@code .ci/long releases} builds the jars: the last release's, and that of the one before. */
@Nightly
class RollingUpgradeIT {
    private static final List<String> STREAMS =
            IntStream.range(0, 8).mapToObj(n -> "device-" + n).toList();
    private static final String TRACE = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";

    @TempDir
    Path work;

    private final AtomicInteger rounds = new AtomicInteger();
    private volatile Api door;
    private volatile boolean isOver;
    private volatile int tracedFrom = Integer.MAX_VALUE;

    private ServerProcess launch(String jar, String name, RedisProcess redis) throws IOException {
        Map<String, String> settings = Release.ofNode(work.resolve("tier"), redis.port(), TestJvms.freePort());
        return ServerProcess.launchJar(jar, work.resolve(name), settings, "serve", "--port", "0");
    }

    private ServerProcess node(String jar, String name, RedisProcess redis) throws IOException {
        ServerProcess node = launch(jar, name, redis);
        node.awaitReady();
        return node;
    }

    private int format() throws IOException {
        return FormatMark.of(new DirectoryStore(work.resolve("tier")));
    }

    @Test
    @EnabledIfSystemProperty(named = "tidemark.older.jar", matches = ".+")
    void aLivingOlderNodeIsNamedAndNothingIsWritten() throws Exception {
        try (RedisProcess redis = RedisProcess.start();
                ServerProcess old = node(System.getProperty("tidemark.older.jar"), "old", redis)) {
            Waiting.await().until(() -> old.api().append("a", List.of("1")).status() == 201);
            Waiting.await().until(() -> format() == 11);
            List<String> before = NewerFormatIT.files(work.resolve("tier/cluster"));
            try (ServerProcess refused = launch(ServerProcess.jar(), "refused", redis)) {
                refused.awaitEnd();
                refused.awaitLogEnd();
                String log = String.join("\n", refused.log());
                assertEquals(1, refused.process().exitValue(), log);
                assertTrue(log.matches("(?s).*the node \\S+ at http\\S+ runs a release that is too old.*"), log);
            }
            assertEquals(before, NewerFormatIT.files(work.resolve("tier/cluster")));
            old.kill();
            try (ServerProcess next = node(ServerProcess.jar(), "next", redis)) {
                Waiting.await().until(() -> NewerFormatIT.serves(next, 2));
                assertEquals(List.of("1"), next.api().payloads("/v1/streams/a/events"));
                assertEquals(12, format());
            }
        }
    }

    @Test
    @EnabledIfSystemProperty(named = "tidemark.release.jar", matches = ".+")
    void anUpgradeUnderLoadWithAKillAndAnOutageOfTheBucketLosesNothing() throws Exception {
        String last = System.getProperty("tidemark.release.jar");
        try (RedisProcess redis = RedisProcess.start();
                ServerProcess first = node(last, "first", redis);
                ServerProcess second = node(last, "second", redis)) {
            awaitShared(first, second);
            door = second.api();
            CompletableFuture<Void> load = CompletableFuture.runAsync(this::appendUntilOver);
            try {
                awaitRounds(load);
                assertTrue(format() < 12);
                first.kill();
                try (ServerProcess third = node(ServerProcess.jar(), "third", redis)) {
                    assertEquals(12, format());
                    awaitShared(second, third);
                    tracedFrom = rounds.get() + 2;
                    for (String stream : STREAMS) {
                        GroupAt group = new GroupAt(third.api(), stream, "traced");
                        Waiting.await()
                                .until(() -> group.put("{\"order_key\":\"header('traceparent')\"}")
                                                .status()
                                        < 300);
                    }
                    awaitRounds(load);
                    door = third.api();
                    awaitRoundsWithoutBucket(load);
                    second.terminate();
                    awaitRounds(load);
                    isOver = true;
                    load.join();
                    STREAMS.forEach(stream -> assertWhole(third.api(), stream));
                }
            } finally {
                isOver = true;
            }
        }
    }

    /** The last release refuses such envelopes, so a relay gets through only in part until the upgrade is over. */
    @Test
    @EnabledIfSystemProperty(named = "tidemark.release.jar", matches = ".+")
    void eventsWithKeysAreStoredOnceBesideTheLastRelease() throws Exception {
        try (RedisProcess redis = RedisProcess.start();
                ServerProcess old = node(System.getProperty("tidemark.release.jar"), "old", redis);
                ServerProcess upgraded = node(ServerProcess.jar(), "upgraded", redis)) {
            awaitShared(old, upgraded);
            Set<Integer> statuses = new TreeSet<>();
            for (String stream : STREAMS) {
                assertEquals(
                        201,
                        upgraded.api()
                                .put(stream, stream.endsWith("0") ? "{\"spread\":2}" : "{}")
                                .status());
                for (ServerProcess node : List.of(old, upgraded)) {
                    KeyChecks relay = new KeyChecks(node.api(), stream);
                    statuses.add(relay.send(KeyChecks.rows(0, 10)).status());
                    statuses.add(relay.sendToMany(KeyChecks.rows(0, 20)).status());
                }
            }
            assertTrue(statuses.containsAll(List.of(201, 400)), statuses::toString);
            old.terminate();
            for (String stream : STREAMS) {
                KeyChecks relay = new KeyChecks(upgraded.api(), stream);
                Waiting.await().until(() -> relay.send(KeyChecks.rows(0, 30)).status() < 300);
                assertEquals(
                        IntStream.range(0, 30).boxed().toList(),
                        relay.stored().stream().sorted().toList(),
                        stream);
            }
        }
    }

    private static void awaitShared(ServerProcess one, ServerProcess other) {
        Waiting.await().until(() -> NewerFormatIT.serves(one, 1) && NewerFormatIT.serves(other, 1));
        Waiting.await().until(() -> other.api().get("/health/settled").status() == 200);
    }

    private void appendUntilOver() {
        while (!isOver) {
            int seq = rounds.get();
            String[] headers = {
                "Producer-Id", "device", "Producer-Epoch", "0", "Producer-Seq", "" + seq, "traceparent", TRACE
            };
            String query = seq >= tracedFrom ? "?headers=traceparent" : "";
            // Retries as a producer does, until a node has acknowledged the event.
            STREAMS.forEach(stream -> Waiting.await()
                    .pollDelay(Duration.ofMillis(5))
                    .pollInSameThread()
                    .ignoreExceptions()
                    .until(() -> door.send(door.request(Api.stream(stream) + "/events" + query)
                                            .header("Content-Type", "application/json")
                                            .headers(headers)
                                            .POST(HttpRequest.BodyPublishers.ofString("" + seq)))
                                    .status()
                            < 300));
            rounds.incrementAndGet();
        }
    }

    private void awaitRounds(CompletableFuture<Void> load) {
        int before = rounds.get();
        Waiting.await().until(() -> load.isDone() || rounds.get() > before + 5);
    }

    /** Appends may wait for the bucket, so the outage ends after the first upload that fails. */
    private void awaitRoundsWithoutBucket(CompletableFuture<Void> load) throws IOException {
        Path tier = work.resolve("tier");
        Path away = Files.move(tier, work.resolve("away"));
        Files.createFile(tier);
        assertEquals(503, door.fold(STREAMS.get(0)).status());
        Files.delete(tier);
        Files.move(away, tier);
        awaitRounds(load);
    }

    private void assertWhole(Api api, String stream) {
        List<Integer> all = IntStream.range(0, rounds.get()).boxed().toList();
        List<JsonObject> lines = api.events(Api.stream(stream) + "/events?limit=" + (all.size() + 1));
        assertEquals(all, lines.stream().map(line -> line.getInteger("data")).toList(), stream);
        assertEquals(
                all.size() - tracedFrom,
                lines.stream().filter(line -> line.containsKey("headers")).count(),
                stream);
        assertEquals(
                all, new GroupAt(api, stream, "traced").rest().stream().sorted().toList(), stream);
    }
}
