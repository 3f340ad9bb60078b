package dev.tidemark.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.cli.FakeServer;
import dev.tidemark.cli.FakeServer.Answer;
import dev.tidemark.client.TidemarkException.Stored;
import dev.tidemark.client.wire.Ids;
import java.net.http.HttpClient;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a producer makes of a server that refuses, is silent, or loses answers. The clock is the test's: nothing waits but connections. */
@Tag("client")
class ProducerIT {
    private static final String ACK =
            "{\"stream\":\"s\",\"count\":1,\"first\":\"EVT1\",\"last\":\"EVT2\",\"cursor\":\"c\",\"duplicate\":false}";
    private static final Answer STORED = Answer.json(201, ACK);
    private static final Answer BUSY = problem(503, "\"retryable\":true,\"stored\":\"no\"");
    private static final Answer MAYBE = problem(503, "\"retryable\":true,\"stored\":\"unknown\"");

    private final FakeServer server = new FakeServer();
    private final FakeTime time = new FakeTime();
    private final Producer producer =
            TidemarkClient.builder(server.url()).build(time).producer("a/b", "writer", 3);

    private static final class FakeTime implements Time {
        private final List<Long> sleptMs = new ArrayList<>();
        private long nowNs;

        @Override
        public long nowNs() {
            return nowNs;
        }

        @Override
        public void sleepMs(long ms) throws InterruptedException {
            if (Thread.interrupted()) {
                throw new InterruptedException("asleep");
            }
            sleptMs.add(ms);
            nowNs += ms * 1_000_000;
        }
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private static Answer problem(int status, String members) {
        return Answer.problem(
                status, "\"type\":\"urn:tidemark:problem:x\",\"title\":\"Refused\",\"detail\":\"because\"," + members);
    }

    private void answers(Answer... answers) {
        Iterator<Answer> all = List.of(answers).iterator();
        server.answer(request -> all.next());
    }

    private List<String> numbers() {
        return server.requests().stream().map(FakeServer.Request::producer).toList();
    }

    private List<String> bodies() {
        return server.requests().stream().map(FakeServer.Request::body).toList();
    }

    @Test
    void eachAppendHasTheNextNumber() {
        answers(STORED, STORED);
        Appended appended = producer.append(NewEvent.json("1"));
        producer.append(NewEvent.json("2"));
        assertEquals(new Appended(1, "EVT1", "EVT2", "c", false, 0), appended);
        assertEquals(List.of("writer 3 0", "writer 3 1"), numbers());
        assertEquals("/v1/streams/a%2Fb/events", server.requests().get(0).uri());
    }

    @Test
    void whatGotNoAnswerIsSentAgainUnderItsNumber() {
        answers(Answer.none(), MAYBE, BUSY, STORED, STORED);
        producer.append(NewEvent.json("1"));
        producer.append(NewEvent.json("2"));
        assertEquals(List.of("writer 3 0", "writer 3 0", "writer 3 0", "writer 3 0", "writer 3 1"), numbers());
        assertEquals(1, bodies().subList(0, 4).stream().distinct().count(), "the very same bytes");
    }

    @Test
    void pausesGrowWithJitterAndDoAsTheServerAsks() {
        Answer inTwoSeconds = new Answer(503, BUSY.contentType(), BUSY.body(), Map.of("Retry-After", "2"), false);
        answers(BUSY, BUSY, BUSY, BUSY, inTwoSeconds, STORED);
        producer.append(NewEvent.json("1"));
        assertEquals(5, time.sleptMs.size());
        long most = 50;
        for (long slept : time.sleptMs.subList(0, 4)) {
            assertTrue(slept >= most / 2 && slept <= most, time.sleptMs.toString());
            most *= 2;
        }
        assertTrue(time.sleptMs.get(4) >= 2_000 && time.sleptMs.get(4) <= 2_000 + most, time.sleptMs.toString());
    }

    @Test
    void aServerThatWantsMoreTimeThanThereIsIsAskedOnceMoreAllTheSame() {
        answers(new Answer(429, BUSY.contentType(), BUSY.body(), Map.of("Retry-After", "60"), false), STORED);
        producer.append(NewEvent.json("1"));
        assertTrue(time.sleptMs.get(0) >= 15_000 && time.sleptMs.get(0) <= 15_050, time.sleptMs.toString());
    }

    @Test
    void theCallerCanEndTheTriesAndKnowsWhatTheyMayHaveStored() {
        answers(BUSY, MAYBE);
        List<Stored> known = new ArrayList<>();
        Producer impatient = TidemarkClient.builder(server.url())
                .retryIf(failed -> known.add(failed.stored()) && known.size() < 2)
                .build(time)
                .producer("s");
        TidemarkException end =
                assertThrows(TidemarkException.class, () -> impatient.append("text/plain", new byte[] {'a', '\n'}));
        assertEquals(List.of(Stored.NO, Stored.UNKNOWN), known);
        assertEquals(Stored.UNKNOWN, end.stored());
        assertEquals(List.of("a\n", "a\n"), bodies());
        assertEquals("text/plain", server.requests().get(0).contentType());
    }

    @Test
    void aRefusalIsNotRepeatedAndItsNumberIsUsedAgain() {
        answers(problem(413, "\"retryable\":false,\"limit\":\"limits.event_bytes\",\"max\":9"), STORED);
        TidemarkException refused = assertThrows(TidemarkException.class, () -> producer.append(NewEvent.json("1")));
        assertEquals(413, refused.status());
        assertEquals("urn:tidemark:problem:x", refused.type());
        assertEquals("because", refused.detail());
        assertFalse(refused.retryable());
        assertEquals(Stored.NO, refused.stored());
        assertEquals("limits.event_bytes", refused.field("limit"));
        assertEquals("9", refused.field("max"));
        assertNull(refused.field("line"));
        producer.append(NewEvent.json("2"));
        assertEquals(List.of("writer 3 0", "writer 3 0"), numbers());
    }

    @Test
    void triesEndAtTheDeadlineAndNothingWasStoredIfEveryAnswerSaidSo() {
        server.answer(request -> BUSY);
        TidemarkException end = assertThrows(TidemarkException.class, () -> producer.append(NewEvent.json("1")));
        assertEquals(Stored.NO, end.stored());
        assertTrue(end.retryable());
        assertFalse(producer.inDoubt());
        assertTrue(time.nowNs <= Duration.ofSeconds(30).toNanos()
                && time.nowNs > Duration.ofSeconds(25).toNanos());
    }

    @Test
    void oneTryWithoutAnswerIsEnoughForDoubt() {
        answers(Answer.none(), problem(404, "\"retryable\":false"), STORED, STORED);
        TidemarkException end = assertThrows(TidemarkException.class, () -> producer.append(NewEvent.json("1")));
        assertEquals(404, end.status());
        assertEquals(Stored.UNKNOWN, end.stored());
        assertTrue(producer.inDoubt());
        assertThrows(IllegalStateException.class, () -> producer.append(NewEvent.json("2")));
        assertEquals(2, numbers().size(), "nothing was sent while in doubt");
        producer.resend();
        assertEquals(bodies().get(0), bodies().get(2));
        producer.append(NewEvent.json("2"));
        assertEquals(List.of("writer 3 0", "writer 3 0", "writer 3 0", "writer 3 1"), numbers());
    }

    @Test
    void doubtStaysWhileResendingIsRefused() {
        answers(Answer.none(), problem(404, "\"retryable\":false"), problem(409, "\"retryable\":false"));
        assertThrows(TidemarkException.class, () -> producer.append(NewEvent.json("1")));
        TidemarkException end = assertThrows(TidemarkException.class, producer::resend);
        assertEquals(Stored.UNKNOWN, end.stored());
        assertTrue(producer.inDoubt());
    }

    @Test
    void whoAbandonsGoesOnUnderAHigherEpoch() {
        answers(Answer.none(), problem(404, "\"retryable\":false"), STORED);
        assertThrows(TidemarkException.class, () -> producer.append(NewEvent.json("1")));
        producer.abandon();
        assertFalse(producer.inDoubt());
        producer.append(NewEvent.json("2"));
        assertEquals("writer 4 0", numbers().get(2));
        assertThrows(IllegalStateException.class, producer::abandon);
        assertThrows(IllegalStateException.class, producer::resend);
    }

    @Test
    void withoutAServerNothingWasStored() {
        server.stop();
        TidemarkException end = assertThrows(TidemarkException.class, () -> producer.append(NewEvent.json("1")));
        assertEquals(TidemarkException.NOT_CONNECTED, end.type());
        assertEquals(0, end.status());
        assertEquals(Stored.NO, end.stored());
        assertTrue(time.sleptMs.size() > 5, "it was tried again: " + time.sleptMs);
    }

    @Test
    void whoIsInterruptedBetweenTriesKnowsWhatIsKnown() {
        server.answer(request -> {
            return MAYBE;
        });
        Thread.currentThread().interrupt();
        TidemarkException end = assertThrows(TidemarkException.class, () -> producer.append(NewEvent.json("1")));
        assertTrue(Thread.interrupted(), "the thread is still marked");
        assertEquals(TidemarkException.INTERRUPTED, end.type());
        assertEquals(Stored.UNKNOWN, end.stored());
    }

    @Test
    void anEventIsAnEnvelopeAndItsBytesStayTheirOwn() {
        answers(STORED);
        producer.append(List.of(
                NewEvent.json("{\"a\": [1.50, \"\\u00e4\"]}"),
                NewEvent.json("{\n}"),
                NewEvent.json("1,\"time\":5"),
                NewEvent.text("a\nb").happenedAt(Instant.ofEpochMilli(7)),
                NewEvent.bytes("image/png", new byte[] {1, 2})));
        assertEquals(
                List.of(
                        "{\"data\":{\"a\": [1.50, \"\\u00e4\"]}}",
                        "{\"base64\":\"ewp9\",\"content_type\":\"application/json\"}",
                        "{\"base64\":\"MSwidGltZSI6NQ==\",\"content_type\":\"application/json\"}",
                        "{\"base64\":\"YQpi\",\"content_type\":\"text/plain\",\"time\":\"1970-01-01T00:00:00.007Z\"}",
                        "{\"base64\":\"AQI=\",\"content_type\":\"image/png\"}"),
                server.requests().get(0).lines());
        assertEquals(
                "application/vnd.tidemark.events+ndjson",
                server.requests().get(0).contentType());
    }

    @Test
    void aProxysRefusalLeavesADoubtThatHoldsUpNoAppend() {
        Answer forbidden = new Answer(403, "text/html", "", Map.of(), false);
        answers(forbidden, STORED, forbidden, STORED);
        TidemarkException end = assertThrows(TidemarkException.class, () -> producer.append(NewEvent.json("1")));
        assertEquals(List.of(403, Stored.UNKNOWN, true), List.of(end.status(), end.stored(), producer.inDoubt()));
        producer.append(NewEvent.json("2"));
        assertThrows(TidemarkException.class, () -> producer.append(NewEvent.json("3")));
        producer.resend();
        assertEquals(List.of("writer 3 0", "writer 3 0", "writer 3 1", "writer 3 1"), numbers());
    }

    @Test
    void theServersRefusalOfTheContentEndsThatDoubt() {
        answers(new Answer(403, "text/html", "", Map.of(), false), problem(413, "\"retryable\":false"));
        assertThrows(TidemarkException.class, () -> producer.append(NewEvent.json("1")));
        assertEquals(
                Stored.NO,
                assertThrows(TidemarkException.class, producer::resend).stored());
        assertFalse(producer.inDoubt());
    }

    @Test
    void aProxysStatusLeavesManyStreamsInDoubt() {
        TidemarkClient client = TidemarkClient.builder(server.url()).build(time);
        for (int status : List.of(302, 403, 404, 408)) {
            server.answer(request -> new Answer(status, "text/html", "", Map.of(), false));
            TidemarkException end = assertThrows(TidemarkException.class, () -> client.appendMany(oneEventFor("a")));
            assertEquals(Map.of("a", Stored.UNKNOWN), stored(end));
        }
    }

    @Test
    void aRedirectIsNoSuccessEvenIfItIsFollowed() {
        Answer moved = new Answer(301, "text/html", "", Map.of("Location", server.url() + "/moved"), false);
        answers(moved, moved, Answer.json(200, "{\"events\":[],\"next\":null,\"complete\":true}"));
        TidemarkException end = assertThrows(TidemarkException.class, () -> producer.append(NewEvent.json("1")));
        assertEquals(List.of(301, Stored.NO), List.of(end.status(), end.stored()));
        assertTrue(end.getMessage().endsWith("301, a redirect to " + server.url() + "/moved"), end::getMessage);

        HttpClient follows = HttpClient.newBuilder()
                .followRedirects(HttpClient.Redirect.ALWAYS)
                .build();
        Producer led = TidemarkClient.builder(server.url())
                .httpClient(follows)
                .build(time)
                .producer("s");
        assertEquals(
                TidemarkException.NOT_UNDERSTOOD,
                assertThrows(TidemarkException.class, () -> led.append(NewEvent.json("1")))
                        .type());
    }

    @Test
    void thePasswordOfAUrlIsTheTokenAndIsNeverShown() {
        answers(STORED, STORED);
        String url = server.url().replace("//", "//any:se%2Fc+ret@");
        TidemarkClient client = TidemarkClient.builder(url).build(time);
        client.producer("s").append(NewEvent.json("1"));
        TidemarkClient.builder(url).token("given").build(time).producer("s").append(NewEvent.json("1"));
        assertEquals(
                List.of("Bearer se/c+ret", "Bearer given"),
                server.requests().stream().map(FakeServer.Request::token).toList());
        assertEquals(server.url(), client.toString());
    }

    @Test
    void anAnswerThatIsNoAcknowledgementLeavesDoubt() {
        answers(Answer.json(200, "<html>hello</html>"));
        TidemarkException end = assertThrows(TidemarkException.class, () -> producer.append(NewEvent.json("1")));
        assertEquals(TidemarkException.NOT_UNDERSTOOD, end.type());
        assertEquals(Stored.UNKNOWN, end.stored());
        assertTrue(producer.inDoubt());
    }

    // ---- many streams

    private static Map<String, List<NewEvent>> oneEventFor(String... streams) {
        Map<String, List<NewEvent>> events = new LinkedHashMap<>();
        List.of(streams).forEach(stream -> events.put(stream, List.of(NewEvent.json("1"))));
        return events;
    }

    private static Answer parts(int status, String... outcomes) {
        return problem(
                status, "\"retryable\":" + (status == 503) + ",\"streams\":[" + String.join(",", outcomes) + "]");
    }

    private static String failed(int status, String stored) {
        return "{\"problem\":"
                + problem(status, "\"retryable\":" + (status == 503) + ",\"stored\":\"" + stored + "\"")
                        .body() + "}";
    }

    private static Map<String, TidemarkException.Stored> stored(TidemarkException e) {
        return e.failedStreams().entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey, part -> part.getValue().stored()));
    }

    @Test
    void onlyTheRetryablePartsOfARequestAreSentAgainAndDoubtStays() {
        TidemarkClient client = TidemarkClient.builder(server.url()).build(time);
        answers(
                BUSY,
                parts(503, ACK, failed(409, "no"), failed(503, "unknown"), failed(503, "no")),
                parts(503, failed(409, "no"), failed(503, "no")),
                Answer.json(201, "{\"streams\":[" + ACK + "]}"),
                Answer.json(201, "{\"streams\":[" + ACK + "]}"));
        TidemarkException e =
                assertThrows(TidemarkException.class, () -> client.appendMany(oneEventFor("a", "b", "c", "d")));
        assertEquals(Map.of("b", TidemarkException.Stored.NO, "c", TidemarkException.Stored.UNKNOWN), stored(e));
        assertEquals(List.of("a", "d"), List.copyOf(e.appendedStreams().keySet()));
        assertEquals(
                "409 because; 2 of 4 streams failed: 'b' (stored: no), 'c' (stored: unknown); the others have their events",
                e.getMessage());

        assertEquals("EVT2", client.appendMany(oneEventFor("e")).get("e").last());
        assertEquals(
                List.of("0 0 abcd", "0 0 abcd", "0 0 cd", "0 0 d", "1 0 e"),
                server.requests().stream()
                        .map(request -> request.producer().split(" ", 2)[1] + " "
                                + request.body().replaceAll("\\{\"stream\":\"(.)\",\"data\":1}\n", "$1"))
                        .toList());
    }

    @Test
    void aRefusedLineOfARequestForManyStreamsIsNamedAsAnEvent() {
        TidemarkClient client = TidemarkClient.builder(server.url()).build(time);
        answers(problem(400, "\"retryable\":false,\"line\":2"));
        TidemarkException e =
                assertThrows(TidemarkException.class, () -> client.appendMany(oneEventFor("a", "b", "c")));
        assertTrue(e.getMessage().contains("the event at index 0 for 'b'"), e::getMessage);
    }

    @Test
    void aRequestForManyStreamsThatFailsAsAWholeNamesThemAll() {
        TidemarkClient client = TidemarkClient.builder(server.url()).build(time);
        answers(problem(404, "\"retryable\":false"), STORED);
        TidemarkException absent =
                assertThrows(TidemarkException.class, () -> client.appendMany(oneEventFor("a", "b")));
        assertEquals(404, absent.status());
        assertEquals(TidemarkException.Stored.NO, absent.stored());
        TidemarkException other = assertThrows(TidemarkException.class, () -> client.appendMany(oneEventFor("a")));
        assertEquals(TidemarkException.NOT_UNDERSTOOD, other.type());

        server.answer(request -> MAYBE);
        TidemarkException late = assertThrows(TidemarkException.class, () -> client.appendMany(oneEventFor("a", "b")));
        assertEquals(
                Map.of("a", TidemarkException.Stored.UNKNOWN, "b", TidemarkException.Stored.UNKNOWN), stored(late));
    }

    @Test
    void anAppendWithAKeyUsesNoNumberAndLeavesNoDoubt() {
        server.answer(request -> request.body().contains("1")
                ? Answer.problem(500, "\"stored\":\"unknown\"")
                : Answer.json(201, "{\"count\":1,\"first\":\"EVT1\",\"last\":\"EVT1\",\"cursor\":\"c\"}"));
        Producer keyed = TidemarkClient.at(server.url()).producer("s");

        assertEquals(
                Stored.UNKNOWN,
                assertThrows(TidemarkException.class, () -> keyed.appendWithKey("a", NewEvent.json("1")))
                        .stored());
        assertEquals("EVT1", keyed.appendWithKey("b", NewEvent.json("2")).last());

        assertEquals(
                List.of("", ""),
                server.requests().stream().map(FakeServer.Request::producer).toList());
        assertEquals(0, keyed.seq());
    }

    /** The server doesn't count a finish that an earlier request has made. */
    @ParameterizedTest
    @CsvSource({"true, true, 0", "true, false, 1", "false, true, 1"})
    void onlyADuplicateFinishBeginsANewEpoch(boolean finishes, boolean isDuplicate, long nextSeq) {
        server.answer(request -> Answer.json(
                200,
                "{\"count\":1,\"first\":\"EVT1\",\"last\":\"EVT1\",\"cursor\":\"c\",\"duplicate\":" + isDuplicate
                        + "}"));
        Producer named = TidemarkClient.at(server.url()).producer("s", "writer", 0);

        var unused = finishes ? named.finish("done") : named.append(NewEvent.json("1"));
        unused = named.append(NewEvent.json("2"));

        assertEquals(
                "writer " + (1 - nextSeq) + " " + nextSeq,
                server.requests().get(1).producer());
    }

    @Test
    void aStreamThatWasCreatedAgainIsReported() {
        server.answer(request -> Answer.json(
                201,
                "{\"count\":1,\"first\":\"EVT1\",\"last\":\"EVT1\",\"cursor\":\""
                        + Ids.cursor("0000000000" + server.requests().size(), 1) + "\"}"));
        List<String> warnings = new ArrayList<>();
        Producer watched = TidemarkClient.at(server.url()).producer("s").onWarning(warnings::add);

        watched.append(NewEvent.json("1"));
        assertEquals(List.of(), warnings);
        watched.append(NewEvent.json("2"));

        assertTrue(warnings.get(0).endsWith("lacks the earlier events"), warnings::toString);
    }
}
