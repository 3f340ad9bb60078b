package dev.tidemark.http.durable;

import static dev.tidemark.support.client.DurableAt.JSON;
import static dev.tidemark.support.client.DurableAt.TEXT;
import static dev.tidemark.support.client.DurableAt.producer;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.DurableAt;
import dev.tidemark.support.client.DurableAt.Reply;
import dev.tidemark.support.client.GroupAt;
import dev.tidemark.support.client.PlainRedis;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The protocol beside the server's other features. {@code .ci/durable-streams} runs the protocol's own tests. */
class DurableStreamsIT {
    private static final int RESP_PORT = TestJvms.freePort();

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of(
            "TIDEMARK_RESP_PORT", "" + RESP_PORT,
            "TIDEMARK_RESP_WRITE", "true",
            "TIDEMARK_RESP_EXPIRE", "apply",
            "TIDEMARK_LIMITS_EVENT_BYTES", "1KiB",
            "TIDEMARK_LIMITS_SUBSCRIPTIONS", "3",
            "TIDEMARK_HTTP_ALLOWED_ORIGINS", "https://app.example.org"));

    private final Api api = SERVER.api();

    private static DurableAt at(String name) {
        return new DurableAt(SERVER.url(), name);
    }

    @Smoke
    @Test
    void eventsWrittenHereReachAGroupARedisClientAndTheOtherRoutes() {
        DurableAt stream = at("orders/eu");
        assertEquals(stream.url(), stream.put(JSON, "[1,2]").expect(201).header("Location"));
        Reply third = stream.post(JSON, "3").expect(204);

        GroupAt group = new GroupAt(api, "orders/eu", "billing");
        assertEquals(201, group.put("{}").status());
        assertEquals(List.of(1, 2, 3), group.rest());
        assertEquals(List.of("1", "2", "3"), api.payloads(Api.stream("orders/eu") + "/events"));
        try (PlainRedis redis = PlainRedis.at(RESP_PORT)) {
            assertEquals("3", redis.call("XLEN", "orders/eu"));
        }

        var waiting = stream.later("GET", "live=long-poll&offset=" + third.offset(), new byte[0]);
        assertEquals(201, api.append("orders/eu", List.of("4", "5")).status());
        assertEquals("[4,5]", waiting.join().expect(200).text());
        Reply closed = stream.post(JSON, "", "Stream-Closed", "true").expect(204);
        assertEquals(waiting.join().offset(), closed.offset(), "the finish isn't data");
        assertEquals(409, api.append("orders/eu", List.of("6")).status());
        assertEquals("[1,2,3,4,5]", stream.get("").text());
    }

    @Test
    void aStreamOfJsonRefusesOtherEventsOnEveryFace() {
        at("typed").put(JSON, "").expect(201);

        assertEquals(415, api.append("typed", TEXT, new byte[] {'a'}).status());
        assertEquals(409, api.put("typed", "{\"content_type\":\"text/plain\"}").status());
        assertEquals(400, api.put("typed", "{\"acceptance_window\":\"1s\"}").status());
        assertEquals(
                JSON,
                api.get(Api.stream("typed")).json().getJsonObject("settings").getString("content_type"));
    }

    @Test
    void aStreamWithoutATypeIsReadAsJsonUpToAnEventThatIsNone() {
        api.append("mixed", List.of("1"));
        api.append("mixed", TEXT, new byte[] {'a'});
        api.append("mixed", List.of("2"));

        Reply first = at("mixed").get("").expect(200);
        assertEquals("[1]", first.text());
        assertFalse(first.isUpToDate());
        Reply refused = at("mixed").get("offset=" + first.offset()).expect(409);
        assertEquals(
                "[2]",
                at("mixed")
                        .get("offset=" + refused.header("Tidemark-Resume-Offset"))
                        .text());
        assertEquals(409, at("mixed").events(first.offset()).statusCode());
    }

    @Test
    void aBodyAboveAnEventIsCutBetweenCharactersAndComesBackWhole() {
        String text = "a" + "😀".repeat(700);
        at("long").put(TEXT, text).expect(201);
        byte[] bytes = new byte[3_000];
        new Random(1).nextBytes(bytes);
        at("bytes").later("PUT", "", bytes).join().expect(201);

        assertEquals(text, at("long").get("").text());
        List<JsonObject> events = api.events(Api.stream("long") + "/events");
        assertEquals(3, events.size());
        assertEquals(text, events.stream().map(event -> event.getString("text")).collect(Collectors.joining()));
        assertArrayEquals(bytes, at("bytes").get("").response().body());
        at("one-value").put(JSON, "\"" + text + "\"").expect(413);
        at("one-value").head().expect(404);
    }

    @Test
    void aNewProducersRequestsMayOvertakeEachOther() {
        DurableAt stream = at("race");
        stream.put(JSON, "").expect(201);
        var second = stream.later("POST", "", new byte[] {'1'}, DurableAt.withType(JSON, producer("p", 0, 1)));
        Waiting.ms(300);
        assertFalse(second.isDone());

        stream.post(JSON, "0", producer("p", 0, 0)).expect(200);
        second.join().expect(200);
        for (int seq = 2; seq < 9; seq++) {
            stream.post(JSON, "" + seq, producer("p", 0, seq)).expect(200);
        }
        assertEquals(
                "8",
                stream.post(JSON, "\"other\"", producer("p", 0, 0)).expect(204).header("Producer-Seq"));
        assertEquals("[0,1,2,3,4,5,6,7,8]", stream.get("").text());
    }

    @Test
    void ourOwnRouteNamesTheFirstNumberOfANewProducer() {
        Function<Integer, Api.Answer> send = seq -> api.send(api.request(Api.stream("own-race") + "/events")
                .headers(DurableAt.withType(JSON, producer("p", 0, seq)))
                .POST(java.net.http.HttpRequest.BodyPublishers.ofString("" + seq)));
        assertEquals(201, send.apply(1).status());

        Api.Answer late = send.apply(0);
        assertEquals(409, late.status());
        assertTrue(late.text().contains("is below 1, the first one that was seen"), late::text);
    }

    @Test
    void aRepeatedPutCompletesAnEmptyStreamAndRepeatsNothing() {
        DurableAt stream = at("twice");
        stream.put(TEXT, "").expect(201);

        assertTrue(stream.put(TEXT, "all", "Stream-Closed", "true").expect(200).isClosed());
        stream.put(TEXT, "all", "Stream-Closed", "true").expect(200);
        stream.put(TEXT, "all").expect(409);
        assertEquals("all", stream.get("").text());
    }

    @Test
    void anOffsetOfAnotherStreamOrAfterTheEndIsRefused() {
        DurableAt stream = at("again");
        String old = stream.put(TEXT, "old").offset();
        stream.send("DELETE", "", "").expect(204);
        String empty = stream.put(TEXT, "").expect(201).offset();

        stream.get("offset=" + old).expect(410);
        String ahead = empty.substring(0, 12) + "9zzzzzzzzzz";
        stream.get("offset=" + ahead).expect(400);
        assertEquals(400, stream.events(ahead).statusCode());
    }

    @Test
    void whatTheProtocolHasAndTheServerLacksIsRefusedClearly() {
        api.put("striped", "{\"stripes\":2}");

        assertTrue(at("fork")
                .put(TEXT, "", "Stream-Forked-From", "/v1/stream/a")
                .expect(400)
                .text()
                .contains("forks"));
        assertTrue(at("__ds/subscriptions/a").put(JSON, "{}").expect(400).text().contains("subscriptions"));
        assertTrue(at("striped").get("").expect(409).text().contains("stripes"));
        at("striped").post(JSON, "1").expect(409);
        at("fork").head().expect(404);
    }

    @Test
    void aPageInAStreamRunsNoScriptAndAllowedOriginsSeeTheHeaders() {
        DurableAt stream = at("page");
        stream.put("text/html", "<script>alert(1)</script>").expect(201);

        Reply page = stream.get("", "Origin", "https://app.example.org");
        assertEquals("default-src 'none'; sandbox", page.header("Content-Security-Policy"));
        assertEquals("nosniff", page.header("X-Content-Type-Options"));
        assertTrue(page.header("Access-Control-Expose-Headers").contains("Stream-Next-Offset"));
        stream.get("", "Sec-Fetch-Dest", "script").expect(403);
        stream.get("", "Origin", "https://other.example.org").expect(403);
    }

    @Test
    void liveReadsCountAsSubscriptionsAndInTheMetrics() {
        DurableAt stream = at("followed");
        stream.put(TEXT, "").expect(201);
        List<HttpResponse<Stream<String>>> open =
                Stream.generate(() -> stream.events("now")).limit(3).toList();

        stream.get("live=long-poll&offset=now").expect(429);
        assertEquals(429, stream.events("now").statusCode());
        stream.post(TEXT, " a\r\nb", "Stream-Closed", "true").expect(204);
        for (HttpResponse<Stream<String>> reader : open) {
            List<String> lines = reader.body().toList();
            assertTrue(
                    Collections.indexOfSubList(
                                    lines,
                                    List.of(
                                            "event: data",
                                            "data:  a",
                                            "data:b",
                                            "id:" + stream.head().offset(),
                                            ""))
                            > 0,
                    lines::toString);
        }
        assertEquals(200, stream.events("now").statusCode());
        assertTrue(api.get("/metrics").text().contains("route=\"durable_read\""));
    }

    @Test
    void expireReplacesAFixedTime() {
        at("fixed")
                .put(TEXT, "a", "Stream-Expires-At", "2999-01-01T01:00:00+01:00")
                .expect(201);
        assertEquals("2999-01-01T00:00:00Z", at("fixed").head().header("Stream-Expires-At"));

        try (PlainRedis redis = PlainRedis.at(RESP_PORT)) {
            assertEquals("1", redis.call("PERSIST", "fixed"));
            assertEquals("-1", redis.call("TTL", "fixed"));
        }
        assertEquals("", at("fixed").head().header("Stream-Expires-At"));
    }
}
