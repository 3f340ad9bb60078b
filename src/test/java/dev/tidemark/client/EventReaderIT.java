package dev.tidemark.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.cli.FakeServer;
import dev.tidemark.cli.FakeServer.Answer;
import dev.tidemark.support.Waiting;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Ranges that end well, are cut, have gaps, or aren't there. */
@Tag("client")
class EventReaderIT {
    private static final String END = "{\"type\":\"end\",\"cursor\":\"last\",\"complete\":true}";
    private static final String GAP =
            "{\"type\":\"gap\",\"from\":\"EVTa\",\"to\":\"EVTb\",\"reason\":\"lost\",\"events\":7}";

    private final FakeServer server = new FakeServer();
    private final TidemarkClient client =
            TidemarkClient.builder(server.url()).deadline(Waiting.DEADLINE).build();

    @AfterEach
    void stop() {
        server.close();
    }

    /** A client whose clock jumps by {@code pause} before each retry. */
    private TidemarkClient pausing(Duration pause) {
        return TidemarkClient.builder(server.url()).deadline(Waiting.DEADLINE).build(new Time() {
            private long skippedNs;

            @Override
            public long nowNs() {
                return System.nanoTime() + skippedNs;
            }

            @Override
            public void sleepMs(long ms) {
                skippedNs += pause.toNanos();
            }
        });
    }

    private static String event(int i) {
        return "{\"id\":\"EVT" + i + "\",\"cursor\":\"c" + i + "\",\"at\":1,\"data\":{\"n\":" + i + "}}";
    }

    private EventReader read(Answer answer) {
        server.answer(request -> answer);
        return client.read("s", ReadRange.all());
    }

    @Test
    void aWholeRangeEndsAndTellsItsCursor() {
        EventReader reader = read(Answer.lines(event(1), event(2), END));
        assertNull(reader.cursor());
        assertEquals("EVT1", reader.next().id());
        assertEquals("c1", reader.cursor());
        assertTrue(reader.hasNext());
        assertEquals("c1", reader.cursor(), "looking ahead doesn't move it");
        assertEquals("{\"n\":2}", reader.next().text());
        assertFalse(reader.hasNext());
        assertEquals("last", reader.cursor());
        assertThrows(NoSuchElementException.class, reader::next);
    }

    @Test
    void aHeartbeatMovesTheCursorButNotPastAnEventThatIsStillToBeTaken() {
        String heartbeat = "{\"type\":\"heartbeat\",\"cursor\":\"far\",\"searched\":{\"events\":9}}";
        EventReader reader = read(Answer.lines(event(1), heartbeat));
        assertTrue(reader.hasNext());
        assertNull(reader.cursor());
        assertEquals("EVT1", reader.next().id());
        assertEquals(
                TidemarkException.CUT,
                assertThrows(TidemarkException.class, reader::hasNext).type());
        assertEquals("far", reader.cursor());
    }

    @Test
    void theGapsOfAFilteredTailAreTold() {
        server.answer(request -> Answer.lines(
                event(1),
                "{\"type\":\"end\",\"cursor\":\"last\",\"complete\":false,\"next\":null,\"gaps\":[" + GAP + "]}"));
        List<Gap> gaps = new ArrayList<>();
        EventReader reader =
                client.read("s", ReadRange.all().newest(5).filter("@.n").notingGaps(gaps::add));
        assertEquals("EVT1", reader.next().id());
        assertEquals(
                TidemarkException.INCOMPLETE,
                assertThrows(TidemarkException.class, reader::hasNext).type());
        assertEquals(List.of(new Gap("EVTa", "EVTb", "lost", null, 7, Gap.NO_MEMBER)), gaps);
    }

    @Test
    void aSearchMayBeSilentUntilItsFirstHeartbeat() {
        Duration second = Duration.ofSeconds(1);
        assertEquals(second, ReadRange.all().headWithin(second));
        assertEquals(Duration.ofSeconds(6), ReadRange.all().filter("@.n").headWithin(second));
    }

    @Test
    void asAStreamItIsTheSame() {
        try (EventReader reader = read(Answer.lines(event(1), event(2), END))) {
            assertEquals(List.of("EVT1", "EVT2"), reader.stream().map(Event::id).toList());
        }
    }

    @Test
    void anAnswerWithoutEndWasCut() {
        EventReader reader = read(Answer.lines(event(1)));
        assertEquals("EVT1", reader.next().id());
        TidemarkException cut = assertThrows(TidemarkException.class, reader::hasNext);
        assertEquals(TidemarkException.CUT, cut.type());
        assertTrue(cut.retryable());
        assertEquals("c1", reader.cursor());
        assertThrows(TidemarkException.class, reader::next, "a failure stays one");
    }

    @Test
    void aBrokenConnectionIsNoEnd() {
        EventReader reader = read(Answer.lines(event(1), event(2)).cutOff());
        assertEquals(2, List.of(reader.next(), reader.next()).size());
        TidemarkException lost = assertThrows(TidemarkException.class, reader::next);
        assertEquals(TidemarkException.CONNECTION_LOST, lost.type());
    }

    @Test
    void anErrorInTheMiddleIsThrownAsTheServerPutIt() {
        String error = "{\"type\":\"error\",\"problem\":\"urn:tidemark:problem:unavailable\",\"status\":503,"
                + "\"title\":\"Unavailable\",\"detail\":\"Redis is away\",\"retryable\":true}";
        EventReader reader = read(Answer.lines(event(1), error).cutOff());
        reader.next();
        TidemarkException failed = assertThrows(TidemarkException.class, reader::next);
        assertEquals("urn:tidemark:problem:unavailable", failed.type());
        assertEquals(503, failed.status());
        assertTrue(failed.retryable());
    }

    @Test
    void anAnswerThatSaysThatItIsNotWholeIsNoEnd() {
        EventReader reader = read(Answer.lines(event(1), "{\"type\":\"end\",\"cursor\":\"c1\",\"complete\":false}"));
        reader.next();
        assertEquals(
                TidemarkException.INCOMPLETE,
                assertThrows(TidemarkException.class, reader::next).type());
    }

    @Test
    void aGapIsAFailureUnlessItIsTaken() {
        EventReader reader = read(Answer.lines(event(1), GAP, event(2), END));
        reader.next();
        assertEquals(
                TidemarkException.GAP,
                assertThrows(TidemarkException.class, reader::next).type());
        List<Gap> gaps = new ArrayList<>();
        List<String> ids = client.read("s", ReadRange.all().takingGaps(gaps::add)).stream()
                .map(Event::id)
                .toList();
        assertEquals(List.of("EVT1", "EVT2"), ids);
        assertEquals(List.of(new Gap("EVTa", "EVTb", "lost", null, 7, Gap.NO_MEMBER)), gaps);
    }

    @Test
    void theRangeIsAsked() {
        ReadRange range = ReadRange.all()
                .after("c/1")
                .before("EVT9")
                .from(Instant.EPOCH)
                .to(Instant.ofEpochMilli(1_500))
                .limit(5)
                .newestFirst()
                .view(View.SEALED)
                .takingGaps(gap -> {});
        server.answer(request -> Answer.lines(END));
        client.read("ä", range).close();
        assertEquals(
                "/v1/streams/%C3%A4/events?after=c%2F1&before=EVT9&from=1970-01-01T00%3A00%3A00Z"
                        + "&to=1970-01-01T00%3A00%3A01.500Z&limit=5&order=desc&view=sealed&on_gap=continue",
                server.requests().get(0).uri());
    }

    @Test
    void theNewestAreARangeToo() {
        server.answer(request -> Answer.lines(GAP, event(1), END));
        List<Gap> gaps = new ArrayList<>();
        ReadRange newest = ReadRange.all().newest(3).notingGaps(gaps::add);
        assertEquals("EVT1", client.read("s", newest).next().id());
        assertEquals(1, gaps.size());
        assertEquals("/v1/streams/s/tail?n=3", server.requests().get(0).uri());
    }

    @Test
    void whatHasNoMethodIsCalledByItsPath() throws IOException {
        server.answer(request -> Answer.json(202, "{}"));
        try (InputStream answer = client.call("POST", Map.of("wait", "a b"), "streams", "a/b", "fold")) {
            assertEquals("{}", new String(answer.readAllBytes(), StandardCharsets.UTF_8));
        }
        assertEquals(
                "POST /v1/streams/a%2Fb/fold?wait=a%20b",
                server.requests().get(0).method() + " "
                        + server.requests().get(0).uri());
    }

    @Test
    void anExpiredPositionSaysWhatIsThere() {
        Answer expired = Answer.problem(
                410,
                "\"type\":\"urn:tidemark:problem:expired\",\"detail\":\"gone\",\"retryable\":false,\"earliest\":\"EVT5\"");
        server.answer(request -> expired);
        TidemarkException gone = assertThrows(
                TidemarkException.class, () -> client.read("s", ReadRange.all().after("EVT1")));
        assertEquals(410, gone.status());
        assertEquals("EVT5", gone.field("earliest"));
        assertNull(gone.stored(), "a read stores nothing");
    }

    @Test
    void aProxysAnswerIsNoProblemOfOurs() {
        TidemarkClient hasty = pausing(Waiting.DEADLINE.dividedBy(2).plusSeconds(1));
        server.answer(request -> new Answer(502, "text/html", "<h1>Bad gateway</h1>", java.util.Map.of(), false));
        TidemarkException bad = assertThrows(TidemarkException.class, () -> hasty.tail("s", 1));
        assertEquals(502, bad.status());
        assertEquals("about:blank", bad.type());
        assertTrue(bad.retryable());
        assertTrue(server.requests().size() > 1, "it was tried again");
    }

    @Test
    void aServerThatFallsSilentDoesNotHideWhatItSaidBefore() {
        TidemarkClient hasty = pausing(Waiting.DEADLINE.minusSeconds(1));
        CountDownLatch over = new CountDownLatch(1);
        server.answer(request -> {
            if (server.requests().size() > 1) {
                awaitUninterruptibly(over);
            }
            return new Answer(502, "text/html", "<h1>Bad gateway</h1>", java.util.Map.of(), false);
        });
        TidemarkException bad = assertThrows(TidemarkException.class, () -> hasty.tail("s", 1));
        over.countDown();
        assertEquals(502, bad.status());
    }

    private static void awaitUninterruptibly(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Test
    void aStalledRangeEndsAtItsLimitAndFreesItsConnection() throws Exception {
        try (ServerSocket port = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            FutureTask<byte[]> stalling = new FutureTask<>(() -> {
                try (Socket socket = port.accept()) {
                    assertEquals('G', socket.getInputStream().read());
                    socket.getOutputStream()
                            .write("HTTP/1.1 200 OK\r\nContent-Length: 99\r\n\r\n{"
                                    .getBytes(StandardCharsets.US_ASCII));
                    return socket.getInputStream().readAllBytes();
                } catch (SocketException reset) {
                    return new byte[0];
                }
            });
            new Thread(stalling).start();
            EventReader reader = TidemarkClient.builder("http://127.0.0.1:" + port.getLocalPort())
                    .build()
                    .read("s", ReadRange.all().silenceMax(Duration.ofMillis(50)).limit(9));
            TidemarkException stalled = assertThrows(TidemarkException.class, reader::hasNext);
            assertEquals(TidemarkException.CONNECTION_LOST, stalled.type());
            assertTrue(stalled.toString().contains("no answer in time"), stalled::toString);
            stalling.get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        }
        server.answer(request -> Answer.lines(event(1), END));
        assertEquals(
                1,
                client.read("s", ReadRange.all().silenceMax(Duration.ofDays(1))).stream()
                        .count());
    }
}
