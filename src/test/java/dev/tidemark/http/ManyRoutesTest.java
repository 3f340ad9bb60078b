package dev.tidemark.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.access.AccessControl;
import dev.tidemark.access.Rights;
import dev.tidemark.access.TokensFile;
import dev.tidemark.read.ManyStreamPorts;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.VertxLoops;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code /v1/tails} and {@code /v1/subscribe} over reads that the test plays. */
class ManyRoutesTest {
    private static String message(String type, String field, String value) {
        return JsonObject.of("type", type, field, value).encode();
    }

    private static FakeReads.FakeSubscription subscribe(EdgeFixture edge, RawWebSocket socket, String stream)
            throws Exception {
        var unused = edge.reads.stream(stream);
        socket.send(JsonObject.of("type", "subscribe", "stream", stream, "after", "earliest")
                .encode());
        FakeReads.FakeSubscription subscription = edge.subscription();
        subscription.hello();
        assertEquals("hello", socket.message().getString("type"));
        return subscription;
    }

    @Test
    void nothingOfAStreamFollowsUnsubscribed() throws Exception {
        try (EdgeFixture edge = new EdgeFixture();
                RawWebSocket socket = new RawWebSocket(edge.port, "/v1/subscribe?heartbeat=60").open()) {
            var both = List.of(subscribe(edge, socket, "left"), subscribe(edge, socket, "kept"));
            assertEquals(
                    "unsubscribed",
                    socket.send(message("unsubscribe", "stream", "left"))
                            .message()
                            .getString("type"));
            both.forEach(one -> one.play(subscriber -> subscriber.caughtUp(one.cursor())));
            assertEquals("kept", socket.message().getString("stream"));
        }
    }

    @Test
    void aPauseEndsWithItsSubscription() throws Exception {
        try (EdgeFixture edge = new EdgeFixture();
                RawWebSocket socket = new RawWebSocket(edge.port, "/v1/subscribe?heartbeat=60").open()) {
            subscribe(edge, socket, "s");
            socket.send(message("pause", "stream", "s")).send(message("unsubscribe", "stream", "s"));
            assertEquals("unsubscribed", socket.message().getString("type"));

            assertFalse(subscribe(edge, socket, "s").calls.contains("pause"));
        }
    }

    @Test
    void aPauseHoldsForAStreamThatIsCreatedLater() throws Exception {
        try (EdgeFixture edge = new EdgeFixture();
                RawWebSocket socket = new RawWebSocket(edge.port, "/v1/subscribe?heartbeat=60").open()) {
            socket.send(JsonObject.of("type", "subscribe", "stream", "late", "after", "earliest", "wait", true)
                    .encode());
            assertEquals("waiting", socket.message().getString("type"));
            socket.send(message("pause", "stream", "late")).send(message("unsubscribe", "stream", "other"));
            // This response shows that the edge has the pause.
            assertEquals("unsubscribed", socket.message().getString("type"));

            var unused = edge.reads.stream("late");
            FakeReads.FakeSubscription found = edge.subscription();
            while (found.stream == null) {
                found = edge.subscription();
            }
            found.hello();

            assertEquals("hello", socket.message().getString("type"));
            assertTrue(found.calls.contains("pause"));
        }
    }

    @Test
    void aNewTokenEndsWhatItDoesNotCover(@TempDir Path dir) throws Exception {
        Path file = dir.resolve("tokens.yaml");
        List<String> tokens = List.of("a", "b").stream()
                .map(room -> new TokensFile(file)
                        .create(room, new Rights(List.of(room), List.of(), false, false), Long.MAX_VALUE))
                .toList();
        HttpOptions options = EdgeFixture.options(EdgeFixture.SMALL, HttpOptions.Timeouts.DEFAULT);
        try (EdgeFixture edge = new EdgeFixture(
                        options, 64 << 20, 10, false, vertx -> new AccessControl(file, null, vertx, Clock.system()));
                RawWebSocket socket = new RawWebSocket(
                                edge.port, "/v1/subscribe?heartbeat=60", "Authorization: Bearer " + tokens.get(0))
                        .open()) {
            subscribe(edge, socket, "a");
            assertEquals(
                    404,
                    socket.send(message("token", "token", tokens.get(1)))
                            .message()
                            .getInteger("status"));
        }
    }

    @Test
    void theNextPageBeginsWithTheNextStream() throws Exception {
        try (EdgeFixture edge = new EdgeFixture()) {
            String after = "";
            for (String expected : List.of("a", "b", "c")) {
                JsonObject page = new JsonObject(
                        edge.post("/v1/tails?limit=1" + after, "application/json", "{\"streams\":[\"c\",\"b\",\"a\"]}")
                                .body());
                assertEquals(
                        expected, page.getJsonArray("streams").getJsonObject(0).getString("stream"));
                after = "&after=" + page.getString("next");
            }
        }
    }

    @Test
    void aCountGoesThroughAllPages() {
        ManyStreamPorts.Names names = (prefixes, after, limit) -> Future.succeededFuture(new ManyStreamPorts.Listed(
                IntStream.range(10_000, 14_001)
                        .mapToObj(Integer::toString)
                        .filter(name -> name.compareTo(after) > 0)
                        .limit(limit)
                        .toList(),
                List.of()));
        try (EdgeFixture edge = new EdgeFixture()) {
            assertEquals(
                    4_001, EdgeFixture.await(names.count(List.of(""), VertxLoops.of(edge.vertx.getOrCreateContext()))));
        }
    }
}
