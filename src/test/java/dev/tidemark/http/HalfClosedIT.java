package dev.tidemark.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Waiting;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A client may close its sending side behind its last request, as {@code nc -N} does, and still gets every answer. */
class HalfClosedIT {
    private static final String NDJSON = "Accept: application/x-ndjson";

    private final EdgeFixture edge =
            new EdgeFixture(EdgeFixture.options(EdgeFixture.SMALL, EdgeFixture.SHORT)).paused();

    @AfterEach
    void close() {
        edge.close();
    }

    private static String append(String event) {
        return EdgeFixture.head("POST /v1/streams/s/events", "Content-Length: " + event.length()) + event;
    }

    private RawClient sends(String requests) throws IOException {
        RawClient client = edge.raw().send(requests);
        client.socket.shutdownOutput();
        return client;
    }

    @Test
    void everyRequestThatCameWholeIsAnsweredThenTheConnectionIsClosed() throws IOException {
        String all = append("1")
                + append("2")
                + EdgeFixture.head("GET /v1/streams/s/tail")
                + EdgeFixture.head("GET /v1/streams/s/events")
                + EdgeFixture.head("GET /v1/streams/s/events", NDJSON);
        try (RawClient client = sends(all)) {
            for (int status : new int[] {201, 201, 200, 200}) {
                assertEquals(status, client.answer().status());
            }
            assertTrue(client.answer().text().contains("\"type\":\"end\""));
            assertEquals(-1, client.in.read());
        }
        assertEquals(2, edge.reads.stream("s").count());
    }

    @Test
    void aLargeAnswerArrivesWholeHoweverSlowlyItIsTaken() throws Exception {
        String[] payloads = new String[300];
        Arrays.fill(payloads, "\"" + "y".repeat(60_000) + "\"");
        edge.reads.stream("s").with(payloads);
        try (RawClient client = sends(EdgeFixture.head("GET /v1/streams/s/events", NDJSON))) {
            assertEquals(100_000, client.in.readNBytes(100_000).length);
            edge.clock.pass(EdgeFixture.SHORT.lingerMs() + EdgeFixture.SHORT.closeMs());
            byte[] rest = client.in.readAllBytes();
            assertTrue(rest.length > 17_900_000, "got " + rest.length);
            String end = new String(rest, rest.length - 100, 100, StandardCharsets.US_ASCII);
            assertTrue(end.contains("\"complete\":true"), end);
        }
    }

    @Test
    void aRequestThatIsNotWholeIsRefusedAndNothingOfItIsStored() throws IOException {
        String chunked = EdgeFixture.head("POST /v1/streams/s/events", "Transfer-Encoding: chunked") + "1\r\n1\r\n";
        String asking = EdgeFixture.head("POST /v1/streams/s/events", "Content-Length: 1", "Expect: 100-continue");
        for (String cut : List.of(append("123").substring(0, append("123").length() - 1), chunked, asking)) {
            try (RawClient client = sends(append("0") + cut)) {
                assertEquals(201, client.answer().status());
                RawClient.Answer answer = client.answer();
                JsonObject problem = EdgeFixture.json(answer.status() == 100 ? client.answer() : answer);
                assertEquals(400, problem.getInteger("status"));
                assertTrue(problem.getString("detail").contains("before the whole body had come"), problem.encode());
                assertEquals(-1, client.in.read());
            }
        }
        assertEquals(3, edge.reads.stream("s").count());
    }

    @Test
    void aFollowerGetsWhatThereIsAndThenGivesItsPlaceBack() throws Exception {
        edge.reads.stream("s").with("1");
        String follow = EdgeFixture.head("GET /v1/streams/s/events", "Accept: text/event-stream");
        try (RawClient client = sends(follow)) {
            FakeReads.FakeSubscription subscription = edge.subscription();
            subscription.hello();
            subscription.play(s -> s.caughtUp(subscription.of().end()));
            edge.clock.resume();
            assertTrue(client.answer().text().contains("event: caught_up"));
            assertEquals(-1, client.in.read());
            assertEquals("close", subscription.calls.poll(Waiting.DEADLINE_S, TimeUnit.SECONDS));
        }
        try (RawClient client = sends(RawWebSocket.handshake(edge.port, "/v1/streams/s/subscribe"))) {
            assertEquals("close", edge.subscription().calls.poll(Waiting.DEADLINE_S, TimeUnit.SECONDS));
            assertTrue(client.isClosedByServer() || client.in.readAllBytes().length > 0);
        }
    }
}
