package dev.tidemark.cluster.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.client.NewEvent;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.LocalCluster;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A real server becomes a real cluster, whose first node hands over streams that nobody has asked for. */
@Nightly
class ClusterInitIT {
    private static final List<String> STREAMS = List.of("plain", "striped", "window", "imported", "a/b", "empty");

    @TempDir
    Path dir;

    private final Map<String, List<JsonObject>> events = new HashMap<>();
    private final Map<String, JsonObject> shown = new HashMap<>();

    @Test
    void idsCursorsSettingsAndProducersGoOnWithoutAGap() throws Exception {
        String from = dir.resolve("single").toUri().toString();
        try (LocalCluster cluster = LocalCluster.of(dir, 2)) {
            String url = cluster.redis().url();
            try (ServerProcess server =
                    ServerProcess.start(dir.resolve("data"), Map.of("TIDEMARK_TIER_URL", from), "--redis", url)) {
                fill(server.api());
                assertInitSays(cluster.settings("init"), from, "Not finished");
                assertEquals(201, produce(server.api(), "plain", 1).status());
                for (String stream : STREAMS) {
                    events.put(stream, server.api().events(Api.stream(stream) + "/events"));
                    shown.put(stream, server.api().get(Api.stream(stream)).json());
                }
                assertEquals(ServerProcess.TERMINATED, server.terminate());
            }
            assertInitSays(cluster.settings("init"), from, "Finished: the copy has every event");

            // The server's Redis, prefix and data directory are used again.
            try (ServerProcess node = cluster.node("data")) {
                assertSame(node.api(), "a/b");
                assertEquals(ServerProcess.TERMINATED, node.terminate());
                node.assertCleanLog();
            }
            try (ServerProcess node = cluster.node("node")) {
                STREAMS.forEach(stream -> assertSame(node.api(), stream));
                assertEnds(node.api());
                STREAMS.forEach(stream -> assertGoesOn(node.api(), stream));
                node.assertCleanLog();
            }
        }
    }

    private static void assertEnds(Api api) {
        assertEquals(2, api.events(Api.stream("done") + "/events").size());
        assertEquals("all", api.seam("done").getJsonObject("finish").getString("reason"));
        assertEquals(409, api.append("done", List.of("2")).status());
    }

    private static void fill(Api api) {
        assertEquals(
                201,
                api.put("plain", "{\"finish_after_idle\":\"1h\",\"expire_after\":\"1d\"}")
                        .status());
        TidemarkClient.at(api.url()).producer("done").finish(List.of(NewEvent.json("1")), "all");
        assertEquals(201, api.put("striped", "{\"stripes\":4}").status());
        assertEquals(201, api.put("window", "{\"acceptance_window\":\"500ms\"}").status());
        assertEquals(201, api.put("empty", "{\"archive_max_age\":\"30d\"}").status());
        for (String stream : List.of("plain", "striped", "window", "a/b")) {
            assertEquals(201, produce(api, stream, 0).status());
        }
        String old =
                "{\"id\":\"" + EventId.of(new Position(System.currentTimeMillis() - 50_000, 0)) + "\",\"data\":1}\n";
        Api.Answer imported =
                api.append("imported", "application/vnd.tidemark.events+ndjson", old.getBytes(StandardCharsets.UTF_8));
        assertEquals(201, imported.status(), imported::text);
        Waiting.await()
                .until(() ->
                        api.events(Api.stream("window") + "/events?view=sealed").size() == 1);
    }

    private static Api.Answer produce(Api api, String stream, int seq) {
        return api.send(api.request(Api.stream(stream) + "/events")
                .header("Content-Type", "application/json")
                .header("Producer-Id", "writer")
                .header("Producer-Epoch", "1")
                .header("Producer-Seq", Integer.toString(seq))
                .POST(HttpRequest.BodyPublishers.ofString("{\"seq\":" + seq + "}")));
    }

    static void assertInitSays(Map<String, String> cluster, String from, String expected)
            throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(
                ServerProcess.java(),
                TestJvms.FIRST_COMPILER,
                "-jar",
                ServerProcess.jar(),
                "cluster",
                "init",
                "--from",
                from);
        builder.environment().putAll(cluster);
        Process init = builder.redirectErrorStream(true).start();
        String said = new String(init.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, init.waitFor(), said);
        assertTrue(said.contains(expected), said);
    }

    /** {@link Api#events} fails at a gap. */
    private void assertSame(Api api, String stream) {
        assertEquals(events.get(stream), api.events(Api.stream(stream) + "/events"), stream);
        JsonObject now = api.get(Api.stream(stream)).json();
        assertEquals(shown.get(stream).getString("generation"), now.getString("generation"), stream);
        assertEquals(shown.get(stream).getJsonObject("settings"), now.getJsonObject("settings"), stream);
    }

    private void assertGoesOn(Api api, String stream) {
        List<JsonObject> old = events.get(stream);
        if (!old.isEmpty() && !stream.equals("imported")) {
            JsonObject repeated = produce(api, stream, old.size() - 1).json();
            assertEquals(true, repeated.getBoolean("duplicate"), repeated::encode);
        }
        Instant past =
                old.isEmpty() ? Instant.now() : Instant.ofEpochMilli(old.get(0).getLong("at") - 1);
        Api.Answer added = api.send(api.request(Api.stream(stream) + "/events")
                .header("Content-Type", "application/json")
                .header("Event-Time", past.toString())
                .POST(HttpRequest.BodyPublishers.ofString("\"new\"")));
        assertEquals(201, added.status(), added::text);
        String after = old.isEmpty() ? "" : "?after=" + old.get(old.size() - 1).getString("cursor");
        assertEquals(
                List.of("new"),
                api.events(Api.stream(stream) + "/events" + after).stream()
                        .map(event -> event.getValue("data"))
                        .toList(),
                stream);
        assertEquals(200, api.fold(stream).status());
        List<JsonObject> all = api.events(Api.stream(stream) + "/events");
        assertEquals(old, all.subList(0, all.size() - 1), stream);
        Api.assertRising(Api.ids(all));
        JsonObject audit = api.get(Api.stream(stream) + "/audit").json();
        assertEquals(0, audit.getInteger("mismatches"), audit::encode);
        audit.getJsonArray("stripes")
                .forEach(stripe -> assertEquals(0, ((JsonObject) stripe).getInteger("lost"), audit::encode));
    }
}
