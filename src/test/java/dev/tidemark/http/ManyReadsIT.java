package dev.tidemark.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.access.Rights;
import dev.tidemark.access.TokensFile;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code /v1/tails} and {@code /v1/subscribe} at a real server with tokens. */
class ManyReadsIT {
    private static ServerProcess server;
    private static Api api;
    private static TokensFile tokens;
    private static String admin;
    private static String ofA;
    private static String ofB;
    private static String revoked;

    @BeforeAll
    static void start(@TempDir Path dir) {
        tokens = new TokensFile(dir.resolve("tokens.yaml"));
        admin = tokens.create("admin", new Rights(List.of(), List.of(), true, true), Long.MAX_VALUE);
        ofA = reader("a", "room/a*");
        ofB = reader("b", "room/b*");
        revoked = reader("revoked", "room/");
        server = ServerProcess.start(
                dir.resolve("data"),
                Map.of("TIDEMARK_AUTH_TOKENS_FILE", dir.resolve("tokens.yaml").toString()));
        api = server.api();
        List.of("room/a1", "room/a2", "room/b1").forEach(room -> append(room, "1"));
    }

    @AfterAll
    static void stop() {
        try (ServerProcess last = server) {
            last.assertCleanLog();
        }
    }

    private static String reader(String name, String prefix) {
        return tokens.create(name, new Rights(List.of(prefix), List.of(), false, false), Long.MAX_VALUE);
    }

    private static String json(String text) {
        return text.replace('\'', '"');
    }

    private static Api.Answer ask(String token, String path, String body) {
        HttpRequest.Builder request = api.request(path).header("Authorization", "Bearer " + token);
        return api.send(
                body == null
                        ? request
                        : request.header("Content-Type", "application/json").POST(BodyPublishers.ofString(json(body))));
    }

    private static void append(String stream, String event) {
        assertEquals(201, ask(admin, Api.stream(stream) + "/events", event).status());
    }

    private static List<JsonObject> entries(JsonObject page) {
        return page.getJsonArray("streams").stream().map(JsonObject.class::cast).toList();
    }

    private static RawWebSocket socket(String token, String query) throws IOException {
        return new RawWebSocket(
                        URI.create(server.url()).getPort(), "/v1/subscribe" + query, "Authorization: Bearer " + token)
                .open();
    }

    private static RawWebSocket socket(String token) throws IOException {
        return socket(token, "");
    }

    private static void subscribe(RawWebSocket socket, String stream, String more) throws IOException {
        socket.send(json("{'type':'subscribe','stream':'" + stream + "'" + more + "}"));
    }

    private static String brief(JsonObject message) {
        return Stream.of("type", "stream", "status")
                .map(message::getValue)
                .filter(Objects::nonNull)
                .map(String::valueOf)
                .collect(Collectors.joining(" "));
    }

    private static void expect(RawWebSocket socket, String... messages) throws IOException {
        for (String expected : messages) {
            JsonObject next = socket.message();
            while (brief(next).equals("heartbeat")) {
                next = socket.message();
            }
            assertEquals(expected, brief(next), next::encode);
        }
    }

    // ---- tails

    @ParameterizedTest
    @CsvSource({"small,10,2,4", "large,900000,1000,2"})
    void thePagesHaveEachStreamOnceAndWhole(String prefix, int bytes, int limit, int pages) {
        List<String> names = IntStream.range(0, 7).mapToObj(i -> prefix + i).toList();
        names.forEach(name -> append(name, "'" + "x".repeat(bytes) + "'"));
        List<JsonObject> all = new ArrayList<>();
        String after = "";
        for (int left = pages; left > 0; left--) {
            JsonObject page = ask(admin, "/v1/tails?prefix=" + prefix + "&limit=" + limit + after, null)
                    .json();
            all.addAll(entries(page));
            assertEquals(left == 1, page.getBoolean("complete"));
            after = "&after=" + page.getString("next");
        }
        assertEquals(names, all.stream().map(entry -> entry.getString("stream")).toList());
        for (JsonObject entry : all) {
            JsonObject alone = ask(admin, Api.stream(entry.getString("stream")) + "/tail", null)
                    .json();
            alone.remove("seam");
            assertEquals(alone, entry);
        }
    }

    @Test
    void aTokenLearnsNothingOfOtherStreams() throws IOException {
        assertEquals(2, ask(ofA, "/v1/tails?limit=1&count=true", null).json().getInteger("count"));
        JsonObject page = ask(ofA, "/v1/tails?limit=2", null).json();
        assertEquals(2, entries(page).size());
        assertNull(page.getValue("next"));
        String body = "{'streams':['room/a1','room/a1'],'cursors':{'room/a1':'earliest','room/b1':'wrong'}}";
        Api.Answer there = ask(ofA, "/v1/tails", body);
        assertEquals(
                there.text().replace("room/b1", "room/b9"),
                ask(ofA, "/v1/tails", body.replace("b1", "b9")).text());
        assertEquals(1, entries(there.json()).get(0).getInteger("unread"));
        assertEquals(404, entries(there.json()).get(1).getJsonObject("problem").getInteger("status"));
        assertFalse(there.json().getBoolean("complete"));
        try (RawWebSocket socket = socket(ofA)) {
            subscribe(socket, "room/b1", "");
            subscribe(socket, "room/a9", "");
            assertEquals(
                    socket.message().encode().replace("b1", "a9"),
                    socket.message().encode());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"/v1/tails", "/v1/subscribe"})
    void wrongBodiesAreRefused(String path) {
        for (String body : List.of(
                "",
                "null",
                "[]",
                "{}",
                "{'streams':7}",
                "{'streams':[null]}",
                "{'streams':['']}",
                "{'stream':[]}",
                "{'cursors':{'a':1}}")) {
            assertEquals(400, ask(admin, path, body).status(), body);
        }
        String one = path.equals("/v1/tails") ? "'a long enough name'" : "{'stream':'s'}";
        assertEquals(
                413,
                ask(admin, path, "{'streams':" + Collections.nCopies(1_001, one) + "}")
                        .status());
        assertEquals(401, ask("unknown", path, "{}").status());
    }

    // ---- subscriptions

    @Test
    void noWrongMessageEndsAnotherSubscription() throws IOException {
        append("steady", "1");
        try (RawWebSocket socket = socket(admin)) {
            subscribe(socket, "steady", ",'tail':1");
            expect(socket, "hello steady", "events steady", "caught_up steady");
            subscribe(socket, "steady", ",'tail':-1");
            expect(socket, "error 409");
            for (String field :
                    List.of("'tail':-1", "'tail':[]", "'filter':'@@'", "'batch':true", "'after':'x'", "'wait':1")) {
                subscribe(socket, "room/a1", "," + field);
                expect(socket, "error room/a1 400");
            }
            for (int round = 0; round < 30; round++) {
                for (String text : List.of(
                        "{",
                        "[]",
                        "null",
                        "{'type':'x'}",
                        "{'type':'pause'}",
                        "{'type':'token','token':1}",
                        "x".repeat(70_000))) {
                    expect(socket.send(json(text)), "error 400");
                }
            }
            expect(socket.frame(true, RawWebSocket.BINARY, new byte[3]), "error 400");
            socket.frame(false, RawWebSocket.TEXT, new byte[40_000])
                    .frame(true, RawWebSocket.CONTINUATION, new byte[40_000]);
            expect(socket, "error 400");
            append("steady", "2");
            expect(socket, "events steady");
        }
    }

    @Test
    void aConnectionWaitsForAThousandStreamsAndNoMore() throws IOException {
        try (RawWebSocket socket = socket(admin)) {
            for (int i = 0; i < 1_000; i++) {
                subscribe(socket, "later" + i, ",'wait':true");
                expect(socket, "waiting later" + i);
            }
            subscribe(socket, "room/a1", "");
            expect(socket, "error room/a1 429");
            for (int i = 1; i < 1_000; i++) {
                expect(socket.send(json("{'type':'unsubscribe','stream':'later" + i + "'}")), "unsubscribed later" + i);
            }
            append("later1", "1");
            append("later0", "1");
            expect(socket, "hello later0");
            // The subscription may begin between the stream's creation and its first event.
            assertEquals(
                    List.of("caught_up later0", "events later0"),
                    Stream.of(brief(socket.message()), brief(socket.message()))
                            .sorted()
                            .toList());
        }
    }

    @Test
    void unsubscribeStopsAHistoryWhileTheBufferIsFull() throws IOException {
        for (int i = 0; i < 24; i++) {
            append("long", "'" + "x".repeat(900_000) + "'");
        }
        try (RawWebSocket socket = socket(admin)) {
            subscribe(socket, "long", ",'after':'earliest'");
            Waiting.await("a full buffer").until(() -> figure("tidemark_subscribers_waiting_bytes") > 1 << 20);
            socket.send(json("{'type':'unsubscribe','stream':'long'}"));
            Waiting.await("the end of the subscription").until(() -> figure("tidemark_subscribers") == 0);
            int messages = 0;
            while (!brief(socket.message()).equals("unsubscribed long")) {
                messages++;
            }
            assertTrue(messages < 16, messages + " messages");
        }
    }

    @Test
    void noEventFollowsUnsubscribedAndAPauseLosesNone() throws IOException {
        try (RawWebSocket socket = socket(admin)) {
            for (String stream : List.of("left", "paused", "kept")) {
                append(stream, "1");
                subscribe(socket, stream, "");
                expect(socket, "hello " + stream, "caught_up " + stream);
            }
            socket.send(json("{'type':'pause','stream':'paused'}"));
            expect(socket.send(json("{'type':'unsubscribe','stream':'left'}")), "unsubscribed left");
            List.of("left", "paused", "kept").forEach(stream -> append(stream, "2"));
            expect(socket, "events kept");
            expect(socket.send(json("{'type':'resume','stream':'paused'}")), "events paused");
        }
    }

    private static double figure(String name) {
        return Api.figure(ask(admin, "/metrics", null).text(), name);
    }

    @Test
    void aNewTokenTakesThePlaceOfTheOldOne() throws IOException {
        try (RawWebSocket socket = socket(ofA)) {
            subscribe(socket, "room/a1", "");
            expect(socket, "hello room/a1", "caught_up room/a1");
            expect(socket.send(json("{'type':'token','token':'" + ofB + "'}")), "error room/a1 404", "token_accepted");
            subscribe(socket, "room/b1", "");
            expect(socket, "hello room/b1", "caught_up room/b1");
            expect(socket.send(json("{'type':'token','token':'" + revoked + "'}")), "token_accepted");
            assertTrue(tokens.revoke("revoked"));
            assertEquals(4501, socket.closeCode());
        }
        try (RawWebSocket socket = socket("unknown")) {
            assertEquals(4501, socket.closeCode());
        }
    }

    @Test
    void onlyAStreamWhoseFilterHasMovedItsCursorGetsAHeartbeat() throws IOException {
        append("filtered", "{'n':1}");
        try (RawWebSocket socket = socket(admin, "?heartbeat=1")) {
            subscribe(socket, "room/a1", "");
            expect(socket, "hello room/a1", "caught_up room/a1");
            subscribe(socket, "filtered", ",'filter':'@.n == 1','tail':1");
            expect(socket, "hello filtered", "events filtered", "caught_up filtered");
            append("filtered", "{'n':2}");
            expect(socket, "heartbeat filtered");
            assertEquals("heartbeat", brief(socket.message()));
        }
    }

    @Test
    void anEventStreamEndsWithItsLastSubscription() {
        append("ended", "{'n':\n1}");
        assertEquals(
                201, ask(admin, "/v1/streams/ended/events?finish=done", "2").status());
        String text = ask(
                        admin,
                        "/v1/subscribe",
                        "{'streams':[{'stream':'ended','after':'earliest'},{'stream':'absent'}]}")
                .text();
        assertEquals(
                Set.of("hello ended", "events ended", "finished ended", "error absent 404"),
                text.lines()
                        .filter(line -> line.startsWith("data: "))
                        .map(line -> brief(new JsonObject(line.substring(6))))
                        .collect(Collectors.toSet()));
        assertFalse(text.contains("\nid: "));
    }

    @Test
    void aPauseEndsWithItsSubscription() throws IOException {
        append("paused", "1");
        try (RawWebSocket socket = socket(admin)) {
            subscribe(socket, "paused", "");
            expect(socket, "hello paused", "caught_up paused");
            socket.send(json("{'type':'pause','stream':'paused'}"));
            socket.send(json("{'type':'unsubscribe','stream':'paused'}"));
            subscribe(socket, "paused", ",'tail':1");
            expect(socket, "unsubscribed paused", "hello paused", "events paused", "caught_up paused");
        }
    }
}
