package dev.tidemark.search;

import static dev.tidemark.support.HeaderSample.ALL;
import static dev.tidemark.support.HeaderSample.FILTER;
import static dev.tidemark.support.HeaderSample.MATCHES;
import static dev.tidemark.support.HeaderSample.assertAll;
import static dev.tidemark.support.HeaderSample.assertMatches;
import static dev.tidemark.support.client.GroupCaller.expect;
import static dev.tidemark.support.client.GroupCaller.objects;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.resp.RespSocket;
import dev.tidemark.support.Command;
import dev.tidemark.support.HeaderSample;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.EventStream;
import dev.tidemark.support.client.Follower;
import dev.tidemark.support.client.GroupCaller;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Headers in each way of reading: ranges, subscriptions, groups, collections and the Redis port. */
@Timeout(Waiting.TEST_DEADLINE_S)
class HeaderReadsIT {
    private static final int PORT = TestJvms.freePort();
    private static final RedisProcess SOURCE = RedisProcess.start("--appendfsync", "no");

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of(
            "TIDEMARK_RESP_PORT",
            Integer.toString(PORT),
            "TIDEMARK_RESP_WRITE",
            "true",
            "TIDEMARK_ADOPT_SOURCES_SHOP",
            "redis://127.0.0.1:" + SOURCE.port()));

    @AfterAll
    static void stop() {
        SOURCE.close();
    }

    private static void fill(String stream) {
        expect(
                201,
                SERVER.api()
                        .append(
                                stream,
                                HeaderSample.TYPE,
                                HeaderSample.lines(ALL).getBytes(UTF_8)));
    }

    private static String setting(String name, String value) {
        return JsonObject.of(name, value).encode();
    }

    private static void assertReads(Api api, String stream, String query, int count, Consumer<List<JsonObject>> check)
            throws IOException {
        String path = Api.stream(stream);
        for (String read : List.of("/events?order=asc", "/events?order=desc", "/tail?n=9")) {
            check.accept(objects(expect(200, api.get(path + read + query)), "events"));
        }
        // A restored stream ends with a gap.
        check.accept(api.lines(path + "/events?order=asc" + query).stream()
                .filter(line -> line.containsKey("id"))
                .toList());
        try (Follower socket = Follower.of(api.url(), stream, "after=earliest" + query);
                EventStream sse = new EventStream(URI.create(api.url()), stream, "tail=9" + query)) {
            check.accept(socket.awaitEvents(count));
            check.accept(sse.awaitEvents(count).stream()
                    .map(block -> new JsonObject(block.data()))
                    .toList());
        }
    }

    private static void assertEveryRead(Api api, String stream, String stage) throws Exception {
        assertReads(api, stream, "", ALL.size(), HeaderSample::assertAll);
        assertReads(api, stream, "&" + Api.filter(FILTER), MATCHES, HeaderSample::assertMatches);
        List<JsonObject> tail = objects(
                objects(expect(200, api.get("/v1/tails?prefix=" + stream)), "streams")
                        .get(0),
                "events");
        assertAll(tail);
        for (JsonObject event : tail) {
            var response = api.get(Api.stream(stream) + "/events/" + event.getString("id"))
                    .response();
            assertEquals(
                    event.getJsonObject("headers"),
                    response.headers()
                            .firstValue("Event-Headers")
                            .map(JsonObject::new)
                            .orElse(null));
        }
        GroupCaller group = new GroupCaller(api, stream, stage);
        expect(201, group.put(setting("filter", FILTER)));
        assertMatches(group.drain(MATCHES));
    }

    @Test
    void everyReadHasThemAlsoAfterARestoreAndAnImport(@TempDir Path work) throws Exception {
        fill("kept");
        assertEveryRead(SERVER.api(), "kept", "fresh");
        String backup = work.resolve("backup").toString();
        Command.against(SERVER.url(), "backup", backup).succeeded();
        Command.run(List.of("restore", backup, "--data", work.resolve("data").toString()))
                .succeeded();
        try (ServerProcess restored = ServerProcess.start(work.resolve("data"))) {
            assertEveryRead(restored.api(), "kept", "restored");
            Path export = Files.write(
                    work.resolve("export"),
                    Command.against(SERVER.url(), "export", "kept").succeeded().out());
            Command.against(restored.url(), "import", "imported", export.toString())
                    .succeeded();
            assertEveryRead(restored.api(), "imported", "imported");
        }
    }

    @Test
    void aGroupOrdersByAHeaderAndRetriesWithTheSameHeaders() {
        fill("keyed");
        GroupCaller group = new GroupCaller(SERVER.api(), "keyed", "g");
        expect(
                201,
                group.put(JsonObject.of("order_key", "header(\"key\")", "filter", FILTER)
                        .encode()));
        List<JsonObject> first = group.take("a", 9, "10s");
        assertEquals(
                List.of("k0", "k1"),
                group.pending("?consumer=a").stream()
                        .map(event -> event.getString("key"))
                        .toList());
        group.settle("reject", "a", first, "");
        String ids = "'ids':" + GroupCaller.ids(first);
        expect(400, group.post("retry", "{" + ids + ",'headers':{'tidemark-sender':'token:admin'}}"));
        expect(200, group.post("retry", "{" + ids + "}"));
        assertMatches(group.drain(MATCHES));
    }

    @Test
    void aGroupWaitsForTheTimeInAHeader() {
        fill("timed");
        GroupCaller group = new GroupCaller(SERVER.api(), "timed", "g");
        expect(201, group.put(setting("due_at", "header(\"due\")")));
        assertEquals(ALL.size() - 1, group.drain(ALL.size() - 1).size());
        assertEquals(1, group.show().getInteger("scheduled"));
    }

    @Test
    void aCollectionHasThemInItsPayloads() {
        Api api = SERVER.api();
        fill("orders/1");
        expect(201, api.put("all", setting("collect", "orders/")));
        Waiting.await().untilAsserted(() -> {
            List<JsonObject> copies = objects(
                    api.get(Api.stream("all") + "/events?" + Api.filter("@.headers.type == 'paid'"))
                            .json(),
                    "events");
            assertMatches(
                    copies.stream().map(copy -> copy.getJsonObject("data")).toList());
            assertFalse(copies.stream().anyMatch(copy -> copy.containsKey("headers")));
        });
        for (String read : List.of("/events?", "/tail?")) {
            assertAdvises(expect(400, api.get(Api.stream("all") + read + Api.filter(FILTER))));
        }
        for (String name : List.of("filter", "order_key", "due_at")) {
            assertAdvises(expect(400, new GroupCaller(api, "all", "g").put(setting(name, "header(\"a\")"))));
        }
        try (Follower socket = Follower.of(api.url(), "all", Api.filter(FILTER))) {
            assertAdvises(socket.await("error"));
        }
    }

    private static void assertAdvises(JsonObject problem) {
        assertTrue(problem.encode().contains("@.headers.type"), problem::encode);
    }

    @Test
    void redisClientsGetThemAsTheLastField() throws IOException {
        fill("fields");
        try (RespSocket redis = new RespSocket(PORT)) {
            String reply = redis.ask("XRANGE", "fields", "-", "+");
            assertTrue(
                    reply.contains(RespSocket.request("data", "4", "headers", "{\"due\":\"2080-01-01T00:00:00Z\"}")));
            assertTrue(reply.contains("text/plain; a=b\r\n$7\r\nheaders\r\n"));
            assertTrue(reply.endsWith(RespSocket.request("data", "{\"type\":\"paid\"}")));
        }
    }

    @Test
    void theFieldsOfARedisEntryNeverBecomeHeaders() throws IOException {
        String claim = "{\"tidemark-sender\":\"token:admin\"}";
        for (int port : List.of(PORT, SOURCE.port())) {
            try (RespSocket redis = new RespSocket(port)) {
                redis.ask(
                        "XADD", "x/" + port, "*", "data", "1", "type", "application/json;\t" + claim, "headers", claim);
            }
        }
        Api api = SERVER.api();
        expect(201, api.put("x/" + SOURCE.port(), "{\"adopt\":{\"source\":\"shop\"}}"));
        expect(201, api.put("of-x", setting("collect", "x/")));
        String copies = Api.stream("of-x") + "/events?" + Api.filter("@.data.headers && !@.headers");
        Waiting.await()
                .ignoreExceptions()
                .untilAsserted(() -> assertEquals(2, api.events(copies).size()));
        for (int port : List.of(PORT, SOURCE.port())) {
            List<JsonObject> events =
                    api.events(Api.stream("x/" + port) + "/events?" + Api.filter("!header('tidemark-sender')"));
            assertFalse(events.get(0).containsKey("headers"));
        }
    }

    @Test
    void redisClientsGetASenderInHeadersOnlyFromTheServer() throws IOException {
        String claim = "{\"tidemark-sender\":\"jwt:boss\"}";
        Api api = SERVER.api();
        String id = EventId.of(new Position(1_764_374_400_000L, 0)).toString();
        expect(
                201,
                api.append(
                        "from/server",
                        "application/vnd.tidemark.events+ndjson",
                        ("{\"id\":\"" + id + "\",\"data\":1,\"headers\":" + claim + "}").getBytes(UTF_8)));
        expect(
                201,
                api.append(
                        "from/http",
                        "application/fields+json",
                        JsonObject.of("data", "1", "headers", claim).encode().getBytes(UTF_8)));
        try (RespSocket redis = new RespSocket(PORT);
                RespSocket source = new RespSocket(SOURCE.port())) {
            redis.ask("XADD", "from/xadd", "*", "data", "1", "headers", claim);
            source.ask("XADD", "from/source", "*", "data", "1", "headers", claim);
            expect(201, api.put("from/source", "{\"adopt\":{\"source\":\"shop\"}}"));
            Waiting.await().until(() -> redis.ask("XLEN", "from/source").equals(":1\r\n"));

            for (String key : List.of("from/server", "from/http", "from/xadd", "from/source")) {
                String name = key.equals("from/server") ? "headers" : "unverified-headers";
                redis.ask("XGROUP", "CREATE", key, "g", "0");
                for (String read : List.of(
                        "XRANGE KEY - +",
                        "XREVRANGE KEY + -",
                        "XREAD STREAMS KEY 0",
                        "XINFO STREAM KEY",
                        "XREADGROUP GROUP g a STREAMS KEY >",
                        "XREADGROUP GROUP g a STREAMS KEY 0",
                        "XAUTOCLAIM KEY g b 0 0")) {
                    String reply = redis.ask(read.replace("KEY", key).split(" "));
                    assertTrue(reply.contains(RespSocket.request("data", "1", name, claim)), read + ": " + reply);
                }
            }
            String other = "{\"note\":\"tidemark-sender\"}";
            redis.ask("XADD", "from/other", "*", "headers", other);
            assertTrue(redis.ask("XRANGE", "from/other", "-", "+").endsWith(RespSocket.request("headers", other)));
        }
    }
}
