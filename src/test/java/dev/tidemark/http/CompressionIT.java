package dev.tidemark.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Problem;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Compressed answers of reads, from the server itself and through a node that forwards. */
@ParameterizedClass
@ValueSource(booleans = {false, true})
@Nightly
class CompressionIT {
    private static final String GZIP = "Accept-Encoding: gzip, deflate, br";
    private static final String NDJSON = "Accept: application/x-ndjson";
    private static final String EVENTS = "/v1/streams/s/events";

    private final EdgeFixture edge;

    CompressionIT(boolean forwards) {
        edge = new EdgeFixture(
                        EdgeFixture.options(EdgeFixture.SMALL, HttpOptions.Timeouts.DEFAULT),
                        64L << 20,
                        1_000,
                        forwards)
                .paused();
    }

    @AfterEach
    void close() {
        edge.close();
    }

    private static byte[] noise(Random random, int bytes) {
        byte[] noise = new byte[bytes];
        random.nextBytes(noise);
        return Base64.getEncoder().encode(noise);
    }

    private static String inflated(RawClient.Answer answer) throws IOException {
        assertEquals("gzip", answer.header("content-encoding"));
        return new String(
                new GZIPInputStream(new ByteArrayInputStream(answer.body().getBytes())).readAllBytes(), UTF_8);
    }

    @Test
    void everyReadIsTheSameAfterInflating() throws Exception {
        Random random = new Random(1);
        FakeStream stream = edge.reads.stream("s").add("text/plain", noise(random, 200_000));
        for (int i = 0; i < 40; i++) {
            stream.add("text/plain", noise(random, random.nextInt(20_000)));
        }
        stream.withNumbers(500, 50);
        String tail = "/v1/streams/s/tail?n=";
        for (String path : List.of(
                EVENTS + "?limit=1000",
                EVENTS + "?limit=1",
                tail + 500,
                tail + 510,
                tail + 541,
                EVENTS + "/" + FakeStream.eventId(0))) {
            for (String accept : List.of(NDJSON, "Accept: application/json")) {
                RawClient.Answer plain = edge.get(path, accept);
                RawClient.Answer packed = edge.get(path, accept, GZIP);
                assertEquals(plain.text(), inflated(packed), path);
                assertTrue(packed.body().length() < 0.8 * plain.body().length(), path);
                assertEquals("Accept-Encoding", plain.header("vary"));
                assertEquals("Accept-Encoding", packed.header("vary"));
            }
        }
    }

    @Test
    void onlyThoseWhoAskGetIt() throws Exception {
        edge.reads.stream("s").withNumbers(500, 50);
        Map<String, String> codings = Map.of(
                "GZIP", "gzip",
                "*", "gzip",
                "br, gzip;q=0.5", "gzip",
                "gzip;q=0, *", "",
                "gzip;q=0.5, identity", "",
                "br", "",
                ";,", "");
        for (var coding : codings.entrySet()) {
            var answer = edge.get("/v1/streams/s/tail?n=500", "Accept-Encoding: " + coding.getKey());
            assertEquals(coding.getValue(), answer.header("content-encoding"), coding.getKey());
        }
    }

    @Test
    void smallAnswersImagesOldClientsAndSubscriptionsStayAsTheyAre() throws Exception {
        edge.reads.stream("s").add("image/png", new byte[50_000]).withNumbers(500, 50);
        for (RawClient.Answer answer : List.of(
                edge.get("/v1/streams/s/tail", GZIP),
                edge.get("/v1/streams/s/tail", GZIP, NDJSON),
                edge.get(EVENTS + "/" + FakeStream.eventId(0), GZIP),
                edge.raw("GET /v1/streams/s/tail?n=500 HTTP/1.0\r\n" + GZIP + "\r\n\r\n"))) {
            assertEquals(200, answer.status());
            assertEquals("", answer.header("content-encoding"));
            assertEquals(answer.body().length(), Integer.parseInt(answer.header("content-length")));
        }
        try (RawClient raw = edge.raw()) {
            raw.send(EdgeFixture.head("GET " + EVENTS, GZIP, "Accept: text/event-stream"));
            edge.subscription().hello();
            RawClient.Answer head = raw.answer(false);
            assertEquals(List.of(200, ""), List.of(head.status(), head.header("content-encoding")));
        }
    }

    @Test
    void anAnswerThatBreaksOffHasItsErrorAndNeitherLastChunkNorTrailer() throws Exception {
        edge.reads.stream("s").withNumbers(100, 10);
        edge.reads.failure = new Problem(Problem.Kind.UNAVAILABLE, "away");
        edge.reads.failAfterPages = 3;
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (RawClient raw = edge.raw()) {
            assertEquals(
                    200,
                    raw.send(EdgeFixture.head("GET " + EVENTS, NDJSON, GZIP))
                            .answer(false)
                            .status());
            assertThrows(EOFException.class, () -> {
                for (int size; (size = Integer.parseInt(raw.line(), 16)) > 0; raw.line()) {
                    packed.write(raw.in.readNBytes(size));
                }
            });
        }
        ByteArrayOutputStream lines = new ByteArrayOutputStream();
        GZIPInputStream in = new GZIPInputStream(new ByteArrayInputStream(packed.toByteArray()));
        assertThrows(EOFException.class, () -> in.transferTo(lines));
        assertTrue(lines.toString(UTF_8).contains("\"type\":\"error\""), lines.toString(UTF_8));
        assertFalse(lines.toString(UTF_8).contains("\"type\":\"end\""));
    }

    @Test
    void readingPausesWhileTheClientTakesNothing() throws Exception {
        int events = 600;
        byte[] payload = noise(new Random(2), 100_000);
        for (int i = 0; i < events; i++) {
            edge.reads.stream("s").add("text/plain", payload);
        }
        try (RawClient raw = edge.raw()) {
            raw.send(EdgeFixture.head("GET " + EVENTS, NDJSON, GZIP));
            AtomicInteger before = new AtomicInteger(-1);
            Waiting.await()
                    .pollInterval(Duration.ofMillis(300))
                    .until(() -> before.getAndSet(edge.reads.pages.get()) == before.get() && before.get() > 0);
            assertEquals(events + 1, inflated(raw.answer()).lines().count());
            assertTrue(before.get() < edge.reads.pages.get() / 2, before + " of " + edge.reads.pages + " pages");
        }
    }
}
