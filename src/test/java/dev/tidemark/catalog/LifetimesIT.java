package dev.tidemark.catalog;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.Finish;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.InstalledRedis;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.EventStream;
import dev.tidemark.support.client.Follower;
import dev.tidemark.support.client.PlainRedis;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.support.cluster.NodeProcess;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Streams that finish and expire, through the API of a real server. */
class LifetimesIT {

    private static final String ENVELOPES = "application/vnd.tidemark.events+ndjson";

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of(
            "TIDEMARK_STREAMS_RULES",
            "prefix=kept/;expire_after=none,prefix=k;finish_after_idle=1h;expire_after=1d,prefix=kz;expire_after=1s"));

    private static Api api() {
        return SERVER.sharedApi();
    }

    private static Api.Answer post(String stream, String query, String body, String... headers) {
        HttpRequest.Builder request = api().request(
                        Api.stream(stream) + "/events" + (query.isEmpty() ? "" : "?" + query))
                .setHeader("Content-Type", "application/x-ndjson")
                .POST(HttpRequest.BodyPublishers.ofString(body));
        for (int i = 0; i < headers.length; i += 2) {
            request.setHeader(headers[i], headers[i + 1]);
        }
        return api().send(request);
    }

    private static JsonObject get(String stream, String below) {
        return api().get(Api.stream(stream) + below).json();
    }

    private static JsonObject endLine(String stream, String below) {
        List<JsonObject> lines = api().lines(Api.stream(stream) + below);
        return lines.get(lines.size() - 1);
    }

    private static List<String> types(Follower follower) {
        return follower.messages().stream()
                .map(message -> message.getString("type"))
                .toList();
    }

    @Test
    void theStartWarnsOfARuleThatAnEarlierOneHides() {
        List<String> warnings = SERVER.process().log().stream()
                .filter(line -> line.contains("streams.rules"))
                .toList();
        assertEquals(1, warnings.size(), warnings::toString);
        assertTrue(warnings.get(0).matches(".* WARN .*the rule for 'kz' has no effect.*"), warnings::toString);
    }

    @Test
    void aFinishIsTheLastEventAndAnswersSayWhenTheyReachIt() {
        assertEquals(201, post("s", "", "1\n2\n").status());
        assertNull(get("s", "").getValue("finished"));
        Api.Answer done = post("s", "finish=all%20%22done%22", "3\n", "Idempotency-Key", "last");
        assertEquals(
                List.of(201, 2, true),
                List.of(
                        done.status(),
                        done.json().getInteger("count"),
                        done.json().getBoolean("finished")));
        String cursor = done.json().getString("cursor");

        JsonObject last = get("s", "/tail?n=1").getJsonArray("events").getJsonObject(0);
        assertEquals(Finish.TYPE, last.getString("content_type"));
        assertEquals(JsonObject.of("reason", "all \"done\""), last.getValue("data"));
        assertTrue(last.getBoolean("finish"));
        for (String below : List.of(
                "/tail",
                "/tail?n=0",
                "/events",
                "/events?after=" + cursor,
                "/events?order=desc&limit=1",
                "/events?filter=%40.x")) {
            assertEquals(true, get("s", below).getValue("finished"), below);
            assertEquals(true, endLine("s", below).getValue("finished"), below);
        }
        for (String below :
                List.of("/events?limit=3", "/events?before=" + cursor, "/events?order=desc&before=" + cursor)) {
            assertNull(get("s", below).getValue("finished"), below);
            assertNull(endLine("s", below).getValue("finished"), below);
        }
        assertTrue(get("s", "").getBoolean("finished"));

        assertEquals(
                200,
                post("s", "finish=all%20%22done%22", "3\n", "Idempotency-Key", "last")
                        .status());
        assertEquals(cursor, post("s", "finish=again", "").json().getString("cursor"));
        for (String query : List.of("", "finish=again")) {
            JsonObject refused = post("s", query, "4\n").json();
            assertEquals(
                    List.of(409, "urn:tidemark:problem:finished", cursor, "no"),
                    Stream.of("status", "type", "cursor", "stored")
                            .map(refused::getValue)
                            .toList());
        }
        assertEquals(409, api().put("s", "{\"acceptance_window\":\"1s\"}").status());
        assertEquals(4, get("s", "/seam").getInteger("appended"));
    }

    @Test
    void theTypeAloneFinishesNothing() {
        for (String type : List.of(Finish.TYPE, Finish.STORED_TYPE)) {
            assertEquals(
                    201,
                    post("typed", "", "{\"reason\":\"x\"}", "Content-Type", type)
                            .status());
        }
        assertNull(get("typed", "/tail").getValue("finished"));
    }

    @Test
    void anEnvelopeFinishesOnlyAtTheEndOfItsRequest() {
        assertEquals(
                400,
                post("env", "", "{\"finish\":\"a\"}\n{\"data\":1}\n", "Content-Type", ENVELOPES)
                        .status());
        assertEquals(
                400,
                post("env", "", "{\"finish\":\"a\",\"data\":1}\n", "Content-Type", ENVELOPES)
                        .status());
        assertEquals(400, post("env", "finish=" + "x".repeat(201), "").status());
        assertEquals(404, api().get(Api.stream("env")).status());
        String body = "{\"id\":\"EVT00000000011\",\"data\":1}\n{\"id\":\"EVT00000000012\",\"finish\":\"a\"}\n";
        assertEquals(201, post("env", "", body, "Content-Type", ENVELOPES).status());
        assertEquals(
                JsonObject.of("id", "EVT00000000012", "reason", "a"),
                get("env", "/seam").getValue("finish"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"{\"stripes\":2}", "{\"acceptance_window\":\"1s\"}"})
    void aStreamWithoutALastEventCannotFinish(String settings) {
        String name = "k" + settings.length();
        JsonObject made = api().put(name, settings).json().getJsonObject("settings");
        assertEquals(
                List.of("none", "1d"), List.of(made.getString("finish_after_idle"), made.getString("expire_after")));
        assertEquals(400, post(name, "finish=done", "1\n").status());
        assertEquals(400, api().put(name, "{\"finish_after_idle\":\"1h\"}").status());
        assertEquals(0, get(name, "/seam").getInteger("appended"));
    }

    @Test
    @Smoke
    void followersWaitForTheStreamAndEndWithIt() throws IOException {
        try (Follower socket = Follower.of(SERVER.url(), "late", "wait=true");
                Follower filtered = Follower.of(SERVER.url(), "late", "wait=true&filter=%40.x");
                EventStream events = new EventStream(URI.create(SERVER.url()), "late", "wait=true")) {
            socket.await("waiting");
            filtered.await("waiting");
            events.await("waiting");
            post("late", "", "1\n");
            socket.awaitEvents(1);
            String cursor = post("late", "finish=done", "2\n").json().getString("cursor");
            assertEquals(4511, socket.awaitClose());
            assertEquals(3, socket.events().size());
            assertEquals(
                    JsonObject.of("type", "finished", "cursor", cursor, "reason", "done"), socket.await("finished"));
            assertEquals(4511, filtered.awaitClose());
            assertEquals(1, filtered.events().size());
            assertEquals(cursor, events.await("finished").id());
            Waiting.await().until(events::ended);

            HttpRequest.Builder resumed = api().request(Api.stream("late") + "/events")
                    .header("Accept", "text/event-stream")
                    .header("Last-Event-ID", cursor);
            assertEquals(204, api().send(resumed).status());
            try (Follower behind = Follower.of(SERVER.url(), "late", "after=latest")) {
                assertEquals(4511, behind.awaitClose());
                assertEquals(List.of("hello", "finished"), types(behind));
            }
            try (Follower again = Follower.of(SERVER.url(), "late", "after=" + cursor)) {
                assertEquals(4511, again.awaitClose());
                assertEquals(List.of("hello", "finished", "error"), types(again));
                assertEquals(false, again.await("error").getBoolean("retryable"));
            }
            api().delete("late");
            try (Follower gone = Follower.of(SERVER.url(), "late", "wait=true&after=" + cursor)) {
                assertEquals(4504, gone.awaitClose());
            }
        }
    }

    @Test
    void anAppendWhoseLifetimeIsIgnoredGetsAHint() {
        assertEquals(
                List.of("", "", "", "the stream keeps finish_after_idle=none", "the stream keeps expire_after=2h"),
                Stream.of(
                                "expire_after=2h",
                                "expire_after=120m&finish_after_idle=none",
                                "",
                                "expire_after=2h&finish_after_idle=1s",
                                "expire_after=1s&finish=done")
                        .map(query -> post("hinted", query, "1\n").json().getString("hint", ""))
                        .map(hint -> hint.replaceFirst(",.*", ""))
                        .toList());
    }

    @Test
    void lifetimesComeFromTheFirstRuleOrTheCreatingAppend() {
        post("k1", "expire_after=2h", "1\n");
        post("k1", "expire_after=1s", "1\n");
        post("kept/1", "", "1\n");
        post("other", "", "1\n");
        assertEquals(
                List.of("1h 2h", "none none", "none none"),
                Stream.of("k1", "kept/1", "other")
                        .map(name -> get(name, "").getJsonObject("settings"))
                        .map(set -> set.getString("finish_after_idle") + " " + set.getString("expire_after"))
                        .toList());
        assertEquals(
                "expire_after", post("wrong", "expire_after=soon", "1\n").json().getString("parameter"));
        assertEquals(404, api().get(Api.stream("wrong")).status());
    }

    @Test
    @Smoke
    void anIdleStreamIsFinishedAndThenExpires() {
        // A stream that is overdue for both expires without a finish, so the two times lie far apart.
        JsonObject first =
                post("idle", "finish_after_idle=1s&expire_after=7s", "1\n").json();
        try (Follower follower = Follower.of(SERVER.url(), "idle", "after=earliest")) {
            assertEquals("idle", follower.await("finished").getString("reason"));
            long finishedMs = follower.events().get(1).getLong("at");
            assertTrue(finishedMs - follower.events().get(0).getLong("at") >= 1_000);
            Waiting.await().until(() -> api().get(Api.stream("idle")).status() == 404);
            assertTrue(System.currentTimeMillis() - finishedMs >= 7_000);
        }
        String cursor = first.getString("cursor");
        assertEquals(
                412, post("idle", "", "2\n", "If-Match", "\"" + cursor + "\"").status());
        assertEquals(201, post("idle", "", "2\n").status());
        assertEquals(
                410, api().get(Api.stream("idle") + "/events?after=" + cursor).status());
    }

    @Test
    void anAdoptedStreamExpiresOnlyWithoutItsKeyAndCanComeAgain(@TempDir Path dir) throws IOException {
        try (RedisProcess redis = InstalledRedis.start(dir);
                PlainRedis producer = PlainRedis.at(redis.port());
                ServerProcess server = ServerProcess.start(
                        dir,
                        Map.of("TIDEMARK_ADOPT_RULES", "match=run*;expire_after=1s"),
                        "--source",
                        "redis://127.0.0.1:" + redis.port())) {
            Api own = server.api();
            Callable<Integer> status = () -> own.get(Api.stream("run1")).status();
            producer.text("XADD", "run0", "*", "n", "1");
            for (int round = 0; round < 2; round++) {
                producer.text("XADD", "run1", "*", "n", "1");
                Waiting.await().until(status, code -> code == 200);
                producer.call("DEL", "run1");
                Waiting.await().until(status, code -> code == 404);
            }
            assertEquals(1, own.events(Api.stream("run0") + "/events").size());
            assertEquals(400, own.put("run0", "{\"finish_after_idle\":\"1h\"}").status());
        }
    }

    @Test
    @Nightly
    void followersOnAnyNodeEndAndTheNextOwnerKnowsTheFinish(@TempDir Path dir) throws Exception {
        try (LocalCluster cluster = LocalCluster.withFailover(dir)) {
            cluster.start();
            cluster.api().append("run", List.of("1"));
            NodeProcess owner = cluster.owner("run");
            Api other = cluster.apiBeside(owner);
            assertEquals(
                    400,
                    other.put("wide", "{\"spread\":2,\"expire_after\":\"1h\"}").status());
            try (Follower follower = Follower.of(other.url(), "run", "after=earliest");
                    Follower waiting = Follower.of(other.url(), "next", "wait=true")) {
                follower.awaitEvents(1);
                other.send(other.request(Api.stream("run") + "/events?finish=done")
                        .POST(HttpRequest.BodyPublishers.noBody()));
                assertEquals(4511, follower.awaitClose());
                other.put("next", "{\"expire_after\":\"1h\"}");
                waiting.await("hello");
                other.put("next", "{\"expire_after\":\"5s\"}");
                owner.process().kill();
                assertEquals(4504, waiting.awaitClose());
            }
            Waiting.await().until(() -> other.append("run", List.of("2")).status() != 503);
            assertEquals(409, other.append("run", List.of("2")).status());
            try (Follower behind = Follower.of(other.url(), "run", "")) {
                assertEquals("done", behind.await("finished").getString("reason"));
            }
        }
    }
}
