package dev.tidemark.http.group;

import static dev.tidemark.support.client.GroupCaller.expect;
import static dev.tidemark.support.client.GroupCaller.ids;
import static dev.tidemark.support.client.GroupCaller.numbers;
import static dev.tidemark.support.client.GroupCaller.objects;
import static dev.tidemark.support.client.GroupCaller.range;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.http.RawClient;
import dev.tidemark.http.RawWebSocket;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.resp.RespSocket;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.ConsumerSocket;
import dev.tidemark.support.client.GroupCaller;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Consumer groups over HTTP and WebSocket, on a single server. */
@Timeout(Waiting.TEST_DEADLINE_S)
@Nightly
class GroupRoutesIT {
    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    private static Api api() {
        return SERVER.sharedApi();
    }

    private static GroupCaller filled(String stream, int events, String settings) {
        return GroupCaller.filled(api(), stream, events, settings);
    }

    private static List<Object> field(List<JsonObject> objects, String name) {
        return objects.stream().map(one -> one.getValue(name)).toList();
    }

    // ---- groups

    @Test
    void aGroupIsCreatedChangedListedAndDeleted() {
        GroupCaller group = new GroupCaller(api(), "life/1", "mail / größe+");
        assertFalse(expect(404, group.put("")).containsKey("group"));
        group.append(0, 3);
        assertEquals(group.name(), expect(404, group.call("GET", "", "")).getString("group"));

        JsonObject created = expect(201, group.put(""));
        assertEquals(
                "{'ack_wait':'30s','max_deliveries':10,'max_pending':1000,'ordered':false,'filter':null,'on_gap':'continue'}",
                created.getJsonObject("settings").encode().replace('"', '\''));
        assertEquals(3, created.getInteger("behind"));
        assertNull(created.getString("position"));

        JsonObject changed = expect(200, group.put("{'after':'latest','ack_wait':'none','max_pending':2}"));
        assertEquals("none", changed.getJsonObject("settings").getString("ack_wait"));
        assertEquals(List.of(0, 1), numbers(group.take("a", 10, "0s")), "after counts only at creation");
        assertEquals(List.of("a"), field(objects(group.show(), "consumers"), "name"));
        assertEquals(
                1_000,
                expect(200, group.put("{'max_pending':null}"))
                        .getJsonObject("settings")
                        .getInteger("max_pending"));

        GroupCaller late = new GroupCaller(api(), "life/1", "late");
        assertEquals(0, expect(201, late.put("{'after':'latest'}")).getInteger("behind"));
        String all = Api.stream("life/1") + "/groups";
        assertEquals(List.of("late", group.name()), field(objects(api().get(all).json(), "groups"), "group"));
        assertEquals(204, group.call("DELETE", "", "").status());
        assertEquals(404, group.call("DELETE", "", "").status());
        assertEquals(List.of("late"), field(objects(api().get(all).json(), "groups"), "group"));
        assertEquals(204, api().send(api().request(all).DELETE()).status());
        assertEquals("{\"groups\":[]}\n", api().get(all).text());
    }

    @Test
    @Smoke
    void eachVerbDoesWhatItSaysAndTheAuditAccountsForAll() {
        GroupCaller group = filled("verbs", 6, "");
        List<JsonObject> held = group.take("a", 5, "0s");
        assertEquals(range(0, 5), numbers(held));
        assertEquals(Collections.nCopies(5, 1), field(held, "deliveries"));

        assertEquals(1, group.settle("ack", "other", held.subList(0, 1), "").getInteger("count"));
        assertEquals(
                ids(held.subList(0, 1)),
                group.settle("ack", "a", held.subList(0, 1), "")
                        .getJsonArray("ignored")
                        .encode());
        for (String verb : List.of("release", "extend", "reject")) {
            assertEquals(0, group.settle(verb, "other", held, "").getInteger("count"), verb);
        }
        assertEquals(4, group.settle("extend", "a", held, "").getInteger("count"));
        assertEquals(
                1,
                group.settle("release", "a", held.subList(1, 2), ",'delay':'0s'")
                        .getInteger("count"));
        assertEquals(
                1,
                group.settle("release", "a", held.subList(2, 3), ",'delay':'1h'")
                        .getInteger("count"));
        assertEquals(
                1,
                group.settle("reject", "a", held.subList(3, 4), ",'reason':'zu groß'")
                        .getInteger("count"));
        assertEquals(List.of("due", "delayed", "held"), field(group.pending(""), "state"));
        assertEquals(List.of("zu groß"), field(group.pending("?dead=true"), "reason"));

        String acking = "{'consumer':'b','max':10,'ack':" + ids(held.subList(4, 5)) + "}";
        List<JsonObject> second = objects(expect(200, group.post("take", acking)), "events");
        assertEquals(List.of(1, 5), numbers(second));
        assertEquals(List.of(2, 1), field(second, "deliveries"));
        assertEquals(Api.ids(second), Api.ids(group.pending("?consumer=b")));

        JsonObject audit = api().get(Api.stream("verbs") + "/audit").json();
        assertEquals(
                "[{'group':'g','passed':6,'acknowledged':2,'pending':3,'dead':1,'filtered':0,'missed':0,'mismatches':0}]",
                audit.getJsonArray("groups").encode().replace('"', '\''));
        assertEquals(0, audit.getInteger("mismatches"));

        assertEquals(1, expect(200, group.post("retry", "")).getInteger("count"));
        List<JsonObject> retried = group.take("a", 10, "0s");
        assertEquals(List.of(3), numbers(retried));
        assertEquals(List.of(1), field(retried, "deliveries"));
    }

    @Test
    void aMoveSetsThePositionAndPendingEventsArePaged() {
        GroupCaller group = filled("moved", 5, "");
        List<JsonObject> held = group.take("a", 3, "0s");
        JsonObject first = expect(200, group.call("GET", "/pending?limit=2", ""));
        JsonObject second = expect(200, group.call("GET", "/pending?limit=2&after=" + first.getString("next"), ""));
        assertEquals(Api.ids(held.subList(0, 2)), Api.ids(objects(first, "events")));
        assertEquals(Api.ids(held.subList(2, 3)), Api.ids(objects(second, "events")));
        assertNull(second.getString("next"));

        assertEquals(3, expect(200, group.post("move", "{'after':'latest'}")).getInteger("pending"));
        assertEquals(List.of(), group.take("a", 3, "0s"));
        assertEquals(3, group.settle("ack", "a", held, "").getInteger("count"));
        for (String form : List.of("cursor", "id")) {
            var unused =
                    expect(200, group.post("move", "{'after':'" + held.get(1).getString(form) + "'}"));
            assertEquals(range(2, 5), numbers(group.drain(3)));
        }
        assertEquals(416, group.post("move", "{'after':'EVTAzL8n0Y58m7'}").status());
    }

    @Test
    void aGroupBeginsAtATimeOrBehindAnIdOfRedis() {
        GroupCaller group = filled("timed", 3, "");
        List<JsonObject> first = group.take("a", 3, "0s");
        assertEquals(3, group.settle("ack", "a", first, "").getInteger("count"));
        long laterMs = first.get(2).getLong("at") + 1;
        Waiting.await().until(() -> System.currentTimeMillis() > laterMs);
        group.append(3, 5);
        String ofRedis =
                EventId.parseOrNull(first.get(0).getString("id")).position().entryId();
        Map<String, List<Integer>> starts = Map.of(
                Instant.ofEpochMilli(laterMs).toString(), range(3, 5), "2001-01-31", range(0, 5), ofRedis, range(1, 5));
        starts.forEach((after, expected) -> {
            var unused = expect(200, group.post("move", "{'after':'" + after + "'}"));
            assertEquals(expected, numbers(group.drain(expected.size())), after);
        });
        var unused = expect(200, group.post("move", "{'after':'2090-01-31T08:00:00Z'}"));
        group.append(5, 6);
        assertEquals(range(5, 6), numbers(group.drain(1)));
    }

    @Test
    void payloadsComeByteForByteAndLast() {
        GroupCaller group = filled("payloads", 0, "");
        String json = "{\"n\":9007199254740993123,\n \"deliveries\":\"x\"}";
        assertEquals(
                201,
                api().append("payloads", "application/json", json.getBytes(StandardCharsets.UTF_8))
                        .status());
        assertEquals(
                201, api().append("payloads", "image/png", new byte[] {0, -1}).status());

        String answer = group.post("take", "{'consumer':'a','max':2}").text();

        assertTrue(answer.contains(",\"data\":" + json + "},{"), answer);
        assertTrue(answer.endsWith(",\"base64\":\"AP8=\"}],\"gaps\":[]}\n"), answer);
    }

    @Test
    @Smoke
    void anEventThatIsNeverAcknowledgedComesAgainAndEndsAsADeadLetter() {
        GroupCaller group = filled("hanging", 1, "{'ack_wait':'50ms','max_deliveries':2}");
        assertEquals(List.of(1), field(group.take("a", 1, "0s"), "deliveries"));
        assertEquals(List.of(2), field(group.take("b", 1, "20s"), "deliveries"));
        group.await("dead", 1);
        assertEquals(List.of("max_deliveries"), field(group.pending("?dead=true"), "reason"));
    }

    @Test
    void aFilterPassesTheOtherEventsAndIsFixed() {
        GroupCaller group = filled("filtered", 100, "{'filter':'@ >= 97 || @ == 3'}");
        assertEquals(List.of(3, 97, 98, 99), numbers(group.drain(4)));
        assertEquals(96, group.show().getInteger("filtered"));
        assertEquals(409, group.put("{'filter':'@ == 1'}").status());
    }

    @Test
    void anOrderedGroupHasOneHolderAndRepeatsAllAfterARelease() {
        GroupCaller group = filled("ordered", 4, "{'ordered':true}");
        List<JsonObject> held = group.take("a", 2, "0s");
        assertEquals(List.of(), group.take("b", 2, "0s"));
        assertEquals(
                1,
                group.settle("release", "a", held.subList(0, 1), ",'delay':'0s'")
                        .getInteger("count"));
        assertEquals(range(0, 4), numbers(group.take("b", 10, "5s")));
    }

    // ---- bad input

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            PUT  |          | {'ack_wait':'soon'}                        | ack_wait   | a whole number with ms
            PUT  |          | {'max_pending':1.5}                        | max_pending | from 1 to 100000
            PUT  |          | {'ordered':[true]}                         | ordered    | false or true
            PUT  |          | {'speed':1}                                | speed      | allowed are after, ack_wait
            PUT  |          | {'after':7}                                | after      | a string
            PUT  |          | {'filter':'@.a =='}                        | filter     | filter
            PUT  | ?after=1 | {}                                         | after      | there is none here
            POST | /take    | {}                                         | consumer   | consumer is missing
            POST | /take    | {'consumer':'a\\u0007'}                    | consumer   | without control characters
            POST | /take    | {'consumer':'a','max':0}                   | max        | from 1 to 10000
            POST | /take    | {'consumer':'a','max':99999999999}         | max        | from 1 to 10000
            POST | /take    | {'consumer':'a','wait':'31s'}              | wait       | 0s to 30s
            POST | /take    | {'consumer':'a','wait':5}                  | wait       | a whole number with ms
            POST | /take    | {'consumer':'a','ack':'EVT00000000001'}    | ack        | a list of event ids
            POST | /take    | {'consumer':'a','count':1}                 | count      | allowed are consumer, max, wait, ack
            POST | /ack     | {}                                         | ids        | ids is missing
            POST | /ack     | {'ids':[17]}                               | ids        | isn't an event id
            POST | /ack     | {'ids':[],'delay':'1s'}                    | delay      | allowed are consumer, ids
            POST | /release | {'ids':[]}                                 | consumer   | consumer is missing
            POST | /release | {'consumer':'a','ids':[],'delay':'8d'}     | delay      | 0s to 7d
            POST | /reject  | {'consumer':'a','ids':[],'reason':'a\\nb'} | reason     | without control characters
            POST | /move    | {}                                         | after      | earliest, latest, a cursor or an id
            POST | /move    | {'after':'yesterday'}                      | after      | yesterday
            GET  | /pending?limit=10001 | ``                             | limit      | from 1 to 10000
            GET  | /pending?after=x     | ``                             | after      | isn't an event id
            """)
    void aWrongFieldIsNamedWithWhatIsAllowed(String method, String below, String body, String name, String words) {
        GroupCaller group = new GroupCaller(api(), "wrong", "g");
        assertTrue(api().put("wrong", "{}").status() < 300 && group.put("").status() < 300);

        JsonObject problem = expect(400, group.call(method, below == null ? "" : below, body));

        assertEquals(name, problem.getString("parameter"), problem::encode);
        assertTrue(problem.getString("detail").contains(words), problem::encode);
    }

    @Test
    void wrongNamesBodiesAndMethodsAreRefused() {
        GroupCaller group = filled("refused", 1, "");
        assertEquals(
                "group",
                expect(400, new GroupCaller(api(), "refused", "x".repeat(201)).put(""))
                        .getString("parameter"));
        for (String body : List.of("[]", "{", "null", "1", "{} {}")) {
            assertEquals(
                    "urn:tidemark:problem:bad_body",
                    expect(400, group.post("take", body)).getString("type"),
                    body);
        }
        String id = "'EVT00000000001',";
        assertEquals(
                10_000,
                expect(200, group.post("ack", "{'ids':[" + id.repeat(9_999) + "'1-1']}"))
                        .getJsonArray("ignored")
                        .size());
        assertEquals(
                400,
                group.post("ack", "{'ids':[" + id.repeat(10_000) + "'1-1']}").status());
        assertEquals(
                413,
                api().send(group.request("POST", group.path() + "/ack", " ".repeat(600_000))
                                .expectContinue(false))
                        .status());
        assertEquals(
                415,
                api().send(group.request("PUT", group.path(), "{}").setHeader("Content-Type", "text/plain"))
                        .status());
        assertEquals(405, group.call("GET", "/take", "").status());
        assertEquals(404, group.post("claim", "{}").status());
        assertEquals(426, group.call("GET", "/subscribe?consumer=a", "").status());
        assertEquals(List.of(0, 0, 0), group.counts());
    }

    // ---- waiting takes

    @Test
    void aWaitingTakeGetsTheNextEventUnlessItsClientHasGone() throws Exception {
        GroupCaller group = filled("waiting", 0, "{'ack_wait':'none'}");
        String body = "{\"consumer\":\"gone\",\"wait\":\"30s\"}";
        try (RawClient gone = new RawClient(URI.create(SERVER.url()).getPort())) {
            var unused = gone.send("POST " + group.path() + "/take HTTP/1.1\r\nHost: localhost\r\nContent-Length: "
                    + body.length() + "\r\n\r\n" + body);
            group.await("consumer_count", 1);
        }
        CompletableFuture<Api.Answer> waiting = group.takeLater("there");
        group.await("consumer_count", 2);

        group.append(0, 1);

        List<JsonObject> events = objects(expect(200, waiting.get()), "events");
        assertEquals(List.of(0), numbers(events));
        assertEquals(List.of(1), field(events, "deliveries"));
    }

    @Test
    void aWaitingTakeEndsWithItsGroup() throws Exception {
        GroupCaller group = filled("deleted", 0, "");
        CompletableFuture<Api.Answer> waiting = group.takeLater("a");
        group.await("consumer_count", 1);
        assertEquals(204, group.call("DELETE", "", "").status());
        assertEquals(404, waiting.get().status());
    }

    // ---- kinds of streams

    @Test
    void stripesComeInTheOrderOfIds() {
        assertEquals(201, api().put("striped", "{\"stripes\":4}").status());
        GroupCaller group = new GroupCaller(api(), "striped", "g");
        for (int n = 0; n < 80; n += 10) {
            group.at(SERVER.api()).append(n, n + 10);
        }
        assertNull(expect(201, group.put("")).getInteger("behind"));
        assertEquals(Api.ids(api().events(Api.stream("striped") + "/events")), Api.ids(group.drain(80)));
    }

    @Test
    void aWindowGivesOnlyFinalEventsInTheOrderOfTheirTimes() {
        assertEquals(201, api().put("window", "{\"acceptance_window\":\"3s\"}").status());
        GroupCaller group = new GroupCaller(api(), "window", "g");
        assertEquals(201, group.put("").status());
        long nowMs = System.currentTimeMillis();
        String lines = "{\"time\":" + nowMs + ",\"data\":1}\n{\"time\":" + (nowMs - 1) + ",\"data\":0}";
        assertEquals(
                201,
                api().append("window", "application/vnd.tidemark.events+ndjson", lines.getBytes(StandardCharsets.UTF_8))
                        .status());

        List<JsonObject> events = group.drain(2);

        assertEquals(List.of(0, 1), numbers(events));
        assertEquals(Collections.nCopies(2, null), field(events, "provisional"));
    }

    @Test
    @Smoke
    void anAdoptedStreamKeepsTheIdsOfRedis(@TempDir Path dir) throws Exception {
        try (RedisProcess redis = RedisProcess.start();
                RespSocket producer = new RespSocket(redis.port());
                ServerProcess server =
                        ServerProcess.start(dir, Map.of(), "--source", "redis://127.0.0.1:" + redis.port())) {
            List<String> ids = List.of("0-1", "7-18446744073709551615", "1764440000000-0");
            for (String id : ids) {
                assertTrue(producer.ask("XADD", "orders", id, "order", "17").contains(id));
            }
            assertEquals(201, server.api().put("orders", "{\"adopt\":{}}").status());
            GroupCaller group = new GroupCaller(server.api(), "orders", "g");
            assertEquals(201, group.put("").status());

            List<JsonObject> events = group.drain(3);

            assertEquals(ids, Api.ids(events));
            assertEquals(Collections.nCopies(3, 1), field(events, "deliveries"));
            assertEquals("17", events.get(0).getJsonObject("data").getString("order"));
            assertEquals(ids.get(2), group.show().getString("position"));
            assertEquals("*0\r\n", producer.ask("XINFO", "GROUPS", "orders"));

            assertEquals(":1\r\n", producer.ask("DEL", "orders"));
            assertTrue(producer.ask("XADD", "orders", "5-0", "order", "18").contains("5-0"));
            List<JsonObject> gaps = new ArrayList<>();
            List<JsonObject> anew = new ArrayList<>();
            Waiting.await().until(() -> {
                Api.Answer answer = group.post("take", "{'consumer':'a','wait':'1s'}");
                if (answer.status() == 200) {
                    gaps.addAll(objects(answer.json(), "gaps"));
                    anew.addAll(objects(answer.json(), "events"));
                }
                return !anew.isEmpty();
            });
            assertEquals(List.of("reset"), field(gaps, "reason"));
            assertEquals(List.of("5-0"), Api.ids(anew));
        }
    }

    // ---- gaps and restarts

    @Test
    void aGapFromRetentionIsToldOnceOrStopsTheGroup() throws Exception {
        assertEquals(201, api().put("pruned", "{\"roll\":\"hourly\"}").status());
        List<String> lines = new ArrayList<>();
        for (int n = 0; n < 3; n++) {
            EventId id = EventId.of(new Position(System.currentTimeMillis() - (9 - n) * 3_600_000L, 0));
            lines.add("{\"id\":\"" + id + "\",\"data\":" + n + "}");
        }
        byte[] old = String.join("\n", lines).getBytes(StandardCharsets.UTF_8);
        assertEquals(
                201,
                api().append("pruned", "application/vnd.tidemark.events+ndjson", old)
                        .status());
        GroupCaller goesOn = new GroupCaller(api(), "pruned", "goes-on");
        GroupCaller bySocket = new GroupCaller(api(), "pruned", "by-socket");
        GroupCaller stops = new GroupCaller(api(), "pruned", "stops");
        goesOn.append(3, 4);
        String start = "{'after':'" + new JsonObject(lines.get(0)).getString("id") + "'";
        assertEquals(201, goesOn.put(start + "}").status());
        assertEquals(201, bySocket.put(start + "}").status());
        assertEquals(201, stops.put(start + ",'on_gap':'stop'}").status());
        assertEquals(200, api().put("pruned", "{\"archive_max_age\":\"2h\"}").status());
        Waiting.await().until(() -> {
            assertEquals(200, api().fold("pruned").status());
            JsonObject seam = api().seam("pruned");
            return seam.getString("tail").equals(seam.getString("earliest"));
        });

        JsonObject taken = expect(200, goesOn.post("take", "{'consumer':'a','max':10,'wait':'5s'}"));
        assertEquals(List.of("expired"), field(objects(taken, "gaps"), "reason"));
        assertEquals(List.of(3), numbers(objects(taken, "events")));
        assertEquals(List.of(), objects(expect(200, goesOn.post("take", "{'consumer':'a'}")), "gaps"));
        assertTrue(goesOn.show().getInteger("missed") > 0);
        try (ConsumerSocket socket = bySocket.socket("consumer=a")) {
            assertEquals("expired", socket.next("gap").getString("reason"));
            assertEquals(List.of(3), numbers(socket.events(1)));
        }

        assertEquals(410, stops.post("take", "{'consumer':'a'}").status());
        try (ConsumerSocket socket = stops.socket("consumer=a")) {
            assertEquals(4510, socket.raw.closeCode());
        }
        assertEquals(200, stops.post("move", "{'after':'earliest'}").status());
        assertEquals(List.of(3), numbers(stops.drain(1)));
    }

    @Test
    void aKillLosesNothingThatWasAnsweredAndAStopEndsAllWaits() throws Exception {
        GroupCaller before = filled("restarted", 4, "{'ack_wait':'1h'}");
        List<JsonObject> held = before.take("a", 3, "0s");
        assertEquals(1, before.settle("ack", "a", held.subList(0, 1), "").getInteger("count"));
        assertEquals(1, before.settle("reject", "a", held.subList(1, 2), "").getInteger("count"));

        SERVER.killAndRestart();

        GroupCaller group = before.at(api());
        assertEquals(List.of(1, 1, 1), group.counts());
        try (ConsumerSocket socket = group.socket("consumer=socket")) {
            assertEquals(List.of(3), numbers(socket.events(1)));
            GroupCaller idle = filled("restarted-idle", 0, "");
            CompletableFuture<Api.Answer> waiting = idle.takeLater("a");
            idle.await("consumer_count", 1);
            CompletableFuture<Void> restart = CompletableFuture.runAsync(SERVER::stopAndRestart);

            assertEquals(4000, socket.raw.closeCode());
            socket.raw.close();
            assertEquals(List.of(), objects(expect(200, waiting.get()), "events"));
            restart.get();
        }
        assertEquals(List.of("held", "due"), field(before.at(api()).pending(""), "state"));
    }

    @Nested
    class Sockets {
        @Test
        void aSocketHoldsAtMostMaxAndClosingReleasesAtOnce() throws Exception {
            GroupCaller group = filled("socket", 5, "{'ack_wait':'1h'}");
            try (ConsumerSocket socket = group.socket("consumer=a&max=2&heartbeat=1")) {
                List<JsonObject> held = socket.events(2);
                assertEquals("heartbeat", socket.next().getString("type"));
                assertEquals(List.of(0, 2, 0), group.counts());
                socket.send("ack", held.subList(0, 1));
                assertEquals(2, socket.settledAndEvent().getInteger("data"));
            }
            List<JsonObject> released = group.drain(4);
            assertEquals(
                    List.of(1, 2, 3, 4), numbers(released).stream().sorted().toList());
            assertEquals(List.of(5, 0, 0), group.counts());
        }

        @Test
        void eachVerbGetsItsAnswerInOrderAndAWrongOneLeavesTheSocketOpen() throws Exception {
            GroupCaller group = filled("answers", 3, "");
            try (ConsumerSocket socket = group.socket("consumer=a&max=3")) {
                List<JsonObject> held = socket.events(3);
                socket.send("ack", held.subList(0, 1));
                socket.send("{'type':'release','ids':['x']}");
                socket.send("extend", held);
                socket.send("{'type':'release','delay':'1h','ids':" + ids(held.subList(1, 2)) + "}");
                socket.send("{'type':'reject','reason':'bad','ids':" + ids(held.subList(2, 3)) + "}");

                assertEquals("ack", socket.next("settled").getString("verb"));
                assertEquals("release", socket.next("error").getString("verb"));
                assertEquals(
                        ids(held.subList(0, 1)),
                        socket.next("settled").getJsonArray("ignored").encode());
                assertEquals("release", socket.next("settled").getString("verb"));
                assertEquals("reject", socket.next("settled").getString("verb"));
                assertEquals(List.of(1, 1, 1), group.counts());

                socket.send("{'type':'pause'}");
                assertTrue(socket.next("error").getString("detail").contains("ack, release"));
                socket.send("{'type':'retry'}");
                assertEquals(2, socket.settledAndEvent().getInteger("data"));
                var unused = socket.raw.frame(true, RawWebSocket.BINARY, new byte[1]);
                assertEquals(1003, socket.raw.closeCode());
            }
        }

        @Test
        void aFullSocketGoesOnWhenItsEventsAreAcknowledgedElsewhere() throws Exception {
            GroupCaller group = filled("elsewhere", 2, "{'ack_wait':'none'}");
            try (ConsumerSocket socket = group.socket("consumer=a")) {
                assertEquals(1, group.settle("ack", "a", socket.events(1), "").getInteger("count"));
                assertEquals(List.of(1), numbers(socket.events(1)));
                assertEquals(204, group.call("DELETE", "", "").status());
                assertEquals(4504, socket.raw.closeCode());
            }
        }

        @Test
        void aNewSocketOfAnOrderedGroupBeginsWithWhatItsConsumerStillHolds() throws Exception {
            GroupCaller group = filled("again", 4, "{'ordered':true,'ack_wait':'none'}");
            assertEquals(range(0, 2), numbers(group.take("a", 2, "0s")));
            try (ConsumerSocket socket = group.socket("consumer=a&max=2")) {
                assertEquals(range(0, 2), numbers(socket.events(2)));
            }
        }

        @Test
        @Smoke
        void manyEventsPassOnceThroughASocket() throws Exception {
            GroupCaller group = filled("many", 3_000, "");
            List<Integer> seen = new ArrayList<>();
            try (ConsumerSocket socket = group.socket("consumer=a&max=500")) {
                for (int settled = 0; settled < 3_000; ) {
                    JsonObject message = socket.next();
                    if (message.containsKey("data")) {
                        seen.add(message.getInteger("data"));
                        socket.send("ack", List.of(message));
                    }
                    settled += message.getInteger("count", 0);
                }
            }
            assertEquals(range(0, 3_000), seen);
            assertEquals(List.of(3_000, 0, 0), group.counts());
        }

        @ParameterizedTest
        @CsvSource({
            "g, max=1, 4500, consumer",
            "g, consumer=a&max=1001, 4500, 1 to 1000",
            "none, consumer=a, 4504, no group"
        })
        void aWrongRequestIsToldOnTheSocket(String name, String query, int code, String words) throws Exception {
            assertTrue(api().put("told", "{}").status() < 300);
            try (ConsumerSocket socket = new ConsumerSocket(new GroupCaller(api(), "told", name), query)) {
                assertTrue(socket.next("error").getString("detail").contains(words));
                assertEquals(code, socket.raw.closeCode());
            }
        }
    }

    @Test
    void consumersNameFailuresAndLeaveWithoutUsingUpDeliveries() throws Exception {
        GroupCaller group = filled("leaving", 4, "{'max_deliveries':1}");
        try (ConsumerSocket socket = group.socket("consumer=a&max=9")) {
            socket.send("{'type':'release','reason':'it broke','ids':"
                    + ids(socket.events(4).subList(0, 1)) + "}");
            assertEquals(1, socket.next("settled").getInteger("dead"));
            socket.send("{'type':'leave','forget':true}");
            assertEquals(3, socket.next("settled").getInteger("count"));
            assertEquals(0, group.show().getInteger("consumer_count"));
            assertEquals(List.of(1, 1, 1), field(group.take("b", 9, "0s"), "deliveries"));
        }
        assertEquals(3, expect(200, group.post("leave", "{'consumer':'b'}")).getInteger("count"));
        assertEquals(1, group.show().getInteger("consumer_count"));
        assertEquals(List.of("it broke"), field(group.pending("?dead=true"), "last_failure"));
        assertEquals(
                "untried",
                expect(400, group.post("release", "{'consumer':'b','ids':[],'untried':1}"))
                        .getString("parameter"));
        Waiting.await()
                .until(() -> api().get("/metrics")
                        .text()
                        .contains("tidemark_group_oldest_pending_seconds{group=\"g\",stream=\"leaving\"}"));
    }
}
