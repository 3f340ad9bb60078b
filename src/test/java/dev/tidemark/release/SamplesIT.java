package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Data that a {@link Release} has written opens whole: each answer has all that the release's own answer had. */
@ParameterizedClass
@MethodSource("dev.tidemark.release.Release#all")
@Nightly
class SamplesIT {
    @Parameter
    Path release;

    @TempDir
    Path work;

    private JsonObject recorded;

    @BeforeEach
    void unpack() throws Exception {
        Release.tar("-xzf", release.resolve(Release.SAMPLES), "--no-same-owner", "-C", work);
        recorded = new JsonObject(Files.readString(work.resolve("recorded.json")));
    }

    /** Starts a server whose clock goes on shortly after the recording, because producers and keys are remembered only for a while. */
    private ServerProcess start(String data, Map<String, String> settings, String... flags) {
        Map<String, String> all = new HashMap<>(settings);
        long seconds = (recorded.getLong("ended_ms") - System.currentTimeMillis()) / 1_000 + 10;
        all.put("TIDEMARK_TEST_CLOCK_OFFSET", seconds + "s");
        return ServerProcess.start(work.resolve(data), all, flags);
    }

    @Test
    void aKilledServerGoesOnWithItsAdoptedStreamAndItsFollowedFile() throws Exception {
        try (RedisProcess source = RedisProcess.start()) {
            source.ask("XADD", "orders", "5-1", "n", "5");
            source.ask("XADD", "orders", "6-1", "n", "6");
            String[] flags = {"--source", "redis://127.0.0.1:" + source.port(), "--resp-port", "" + TestJvms.freePort()
            };
            try (ServerProcess server = start("data", Release.withTier(work.resolve("tier")), flags)) {
                assertGoesOn(recorded.getJsonObject("killed"), server.api());

                source.ask("XADD", "orders", "7-1", "n", "7");
                Waiting.await().until(() -> ids(server.api(), "orders").contains("7-1"));
                assertEquals(List.of("1-1", "5-1", "6-1", "7-1"), ids(server.api(), "orders"));

                assertFollowingGoesOn(server);
                Command.against(server.url(), "verify").succeeded();
                server.assertCleanLog();
            }
        }
    }

    @Test
    void aClusterGoesOnFromItsRedisAndItsTier() throws Exception {
        try (RedisProcess redis = RedisProcess.start(work.resolve("cluster/redis"), TestJvms.freePort());
                ServerProcess node = start(
                        "node", Release.ofNode(work.resolve("cluster/tier"), redis.port(), TestJvms.freePort()))) {
            // A node listens before it has taken its shards over.
            Waiting.await("all shards are served").until(() -> {
                Api.Answer list = node.api().get("/v1/streams");
                return list.status() == 200 && list.json().getBoolean("complete", true);
            });
            assertGoesOn(recorded.getJsonObject("cluster"), node.api());
            node.assertCleanLog();
        }
    }

    @Test
    void anEmptyDiskGetsAllStreamsFromATierAndAnExportIsImported() throws Exception {
        try (ServerProcess server = start("new", Release.withTier(work.resolve("stopped-tier")))) {
            assertCopyIsWhole(server.api());

            Command.against(
                            server.url(),
                            "import",
                            "copy",
                            work.resolve("export.ndjson").toString())
                    .succeeded();
            JsonArray exported =
                    recorded.getJsonObject("stopped").getJsonObject("plain").getJsonArray("events");
            exported.forEach(event -> ((JsonObject) event).remove("cursor"));
            assertHas(exported, new JsonArray(server.api().events("/v1/streams/copy/events")), "copy");
        }
    }

    @Test
    void aBackupIsRestored() {
        Command.run(List.of(
                        "restore",
                        work.resolve("backup").toString(),
                        "--data",
                        work.resolve("new").toString()))
                .succeeded();
        try (ServerProcess server = start("new", Map.of())) {
            assertCopyIsWhole(server.api());
        }
    }

    @Test
    void tokensKeepTheirRights() {
        try (ServerProcess server = start(
                "new",
                Map.of("TIDEMARK_AUTH_TOKENS_FILE", work.resolve("tokens.yaml").toString()))) {
            assertEquals(201, status(server, "admin", "POST", "a/x"));
            assertEquals(201, status(server, "writer", "POST", "plain"));
            assertEquals(200, status(server, "reader", "GET", "a/x"));
            assertEquals(404, status(server, "reader", "GET", "plain"));
            assertEquals(403, status(server, "reader", "POST", "a/x"));
            assertTrue(server.api().raw("GET /v1/streams/plain/events HTTP/1.1").startsWith("HTTP/1.1 401"));
        }
    }

    private int status(ServerProcess server, String token, String method, String stream) {
        Api api = server.api();
        return api.send(api.request(Api.stream(stream) + "/events")
                        .header("Authorization", "Bearer " + recorded.getString(token))
                        .header("Content-Type", "application/json")
                        .method(method, HttpRequest.BodyPublishers.ofString(method.equals("GET") ? "" : "1")))
                .status();
    }

    private static List<String> ids(Api api, String stream) {
        return Api.ids(api.lines(Api.stream(stream) + "/events?on_gap=continue").stream()
                .filter(line -> !line.containsKey("type"))
                .toList());
    }

    private static void assertGoesOn(JsonObject before, Api api) {
        JsonObject streams = before.getJsonObject("streams");
        JsonObject now = Release.streams(api);
        assertEquals(streams.fieldNames(), now.fieldNames());
        assertHas(streams, now, "");
        assertCursorsWork(streams, api);

        List<Object> metrics =
                new ArrayList<>(before.getJsonArray("metrics").stream().toList());
        assertFalse(metrics.isEmpty());
        metrics.removeAll(Release.metrics(api));
        assertEquals(List.of(), metrics, "metrics that are gone");

        assertDuplicate(before.getJsonObject("produced"), Release.produce(api, 1));
        assertDuplicate(before.getJsonObject("keyed"), Release.keyed(api));
        assertEquals(201, Release.produce(api, 2).status());
        Api.assertRising(ids(api, "plain"));
    }

    private static void assertDuplicate(JsonObject first, Api.Answer again) {
        assertEquals(true, again.json().getBoolean("duplicate"), again::text);
        assertEquals(first.getString("last"), again.json().getString("last"));
    }

    /** A copy may end with one more gap, because it can't tell whether newer events exist. */
    private void assertCopyIsWhole(Api api) {
        JsonObject streams = recorded.getJsonObject("stopped").copy();
        JsonObject now = Release.streams(api);
        assertEquals(streams.fieldNames(), now.fieldNames());
        for (String name : streams.fieldNames()) {
            List<String> ids = ids(api, name);
            List<?> gaps = now.getJsonObject(name).getJsonArray("gaps").getList();
            gaps.removeIf(gap -> ((JsonObject) gap).getString("to").compareTo(ids.get(ids.size() - 1)) > 0);
        }
        assertHas(streams, now, "");
        assertCursorsWork(streams, api);
        assertEquals(true, Release.produce(api, 0).json().getBoolean("duplicate"));
    }

    static void assertCursorsWork(JsonObject streams, Api api) {
        for (String name : streams.fieldNames()) {
            JsonArray events = streams.getJsonObject(name).getJsonArray("events");
            int last = events.size() - 1;
            while (last > 0 && !events.getJsonObject(last - 1).containsKey("cursor")) {
                last--;
            }
            String after = events.getJsonObject(last - 1).getString("cursor");
            JsonObject next = api.lines(Api.stream(name) + "/events?on_gap=continue&after=" + after).stream()
                    .filter(line -> !line.containsKey("type"))
                    .findFirst()
                    .orElseThrow();
            assertEquals(events.getJsonObject(last).getString("id"), next.getString("id"), name);
        }
    }

    private void assertFollowingGoesOn(ServerProcess server) throws Exception {
        // Unpacking has given the file another inode.
        Path log = work.resolve("app.log");
        Path state = work.resolve("app.log.tidemark");
        Files.writeString(
                state,
                Files.readString(state)
                        .replaceFirst("\"inode\":\\d+", "\"inode\":" + Files.getAttribute(log, "unix:ino")));
        Files.writeString(log, "4\n", StandardOpenOption.APPEND);
        Process follower = new ProcessBuilder(Command.command(
                        List.of("append", "log", "--url", server.url(), "--follow-file", log.toString())))
                .start();
        try {
            Waiting.await()
                    .until(() -> server.api().payloads("/v1/streams/log/events").contains("4"));
            assertEquals(List.of("1", "2", "3", "4"), server.api().payloads("/v1/streams/log/events"));
        } finally {
            follower.destroyForcibly().waitFor();
        }
    }

    /** Objects may have gained fields. All else must be the same. */
    static void assertHas(Object before, Object now, String where) {
        if (before instanceof JsonObject fields && now instanceof JsonObject present) {
            for (String name : fields.fieldNames()) {
                assertTrue(present.containsKey(name), where + "." + name + " is gone");
                assertHas(fields.getValue(name), present.getValue(name), where + "." + name);
            }
        } else if (before instanceof JsonArray list && now instanceof JsonArray present) {
            assertEquals(list.size(), present.size(), () -> where + " was " + list + ", and is " + present);
            for (int i = 0; i < list.size(); i++) {
                assertHas(list.getValue(i), present.getValue(i), where + "[" + i + "]");
            }
        } else {
            assertEquals(before, now, where);
        }
    }
}
