package dev.tidemark.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.edge.OutputWatch;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.Problem.Kind;
import dev.tidemark.ingest.AppendResult;
import dev.tidemark.support.Seed;
import dev.tidemark.support.Speed;
import dev.tidemark.support.Waiting;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.SocketException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** One client can't hurt another: bounds that hold whatever clients do. */
class HardeningIT {
    private static final int BODIES_MAX = 300 << 10;
    private static final int CONNECTIONS_MAX = 20;

    private final EdgeFixture edge = fixture(EdgeFixture.SHORT).paused();

    private static EdgeFixture fixture(HttpOptions.Timeouts timeouts) {
        HttpOptions options = EdgeFixture.options(EdgeFixture.SMALL, timeouts, List.of(), List.of(), 64 << 10);
        return new EdgeFixture(options, BODIES_MAX, CONNECTIONS_MAX);
    }

    @AfterEach
    void close() {
        edge.close();
    }

    private static String post(int length) {
        return EdgeFixture.head("POST /v1/streams/s/events", "Content-Length: " + length);
    }

    private void awaitNothingHeld() {
        Waiting.await().until(() -> edge.edge.bodies().held() == 0);
    }

    @Test
    void bodiesOfAllClientsTogetherAreBoundedAndTheUnfinishedMakeRoom() throws Exception {
        List<RawClient> clients = new ArrayList<>();
        try (EdgeFixture patient = fixture(HttpOptions.Timeouts.DEFAULT)) {
            for (int i = 0; i < 6; i++) {
                RawClient client = patient.raw();
                clients.add(client);
                client.send(EdgeFixture.head("POST /v1/streams/s/events", "Transfer-Encoding: chunked"));
                client.send(Integer.toHexString(60_000) + "\r\n").send(new byte[60_000]);
                assertEquals(
                        201,
                        patient.raw(post(50_000) + " ".repeat(49_999) + "1").status());
                assertTrue(patient.edge.bodies().held() <= BODIES_MAX + BODIES_MAX / 8);
            }
            assertEquals(503, clients.get(0).answer().status());
            for (RawClient client : clients) {
                client.close();
            }
            Waiting.await().until(() -> patient.edge.bodies().held() == 0);
        }
    }

    @Test
    void bodiesThatAreOnlyAnnouncedKeepNoOthersWaiting() throws Exception {
        List<RawClient> clients = new ArrayList<>();
        try (EdgeFixture patient = fixture(HttpOptions.Timeouts.DEFAULT)) {
            for (int i = 0; i < CONNECTIONS_MAX - 1; i++) {
                clients.add(patient.raw().send(post(250_000)).send(new byte[i]));
            }
            // If each of them had its turn, this client would give up before.
            assertEquals(
                    201, patient.raw(post(250_000) + " ".repeat(249_999) + "1").status());
            for (RawClient client : clients) {
                client.close();
            }
        }
    }

    @Test
    void largeAnswersBeginAfterTheRequestsThatCameMeanwhile() throws Exception {
        String[] payloads = new String[100];
        Arrays.fill(payloads, "\"" + "y".repeat(60_000) + "\"");
        edge.reads.stream("s").with(payloads);
        List<RawClient> greedy = new ArrayList<>();
        for (int i = 0; i < 9; i++) {
            greedy.add(edge.raw().send(EdgeFixture.head("GET /health/live")));
            assertEquals(200, greedy.get(i).answer().status());
        }
        CountDownLatch allSent = new CountDownLatch(1);
        AtomicInteger begun = new AtomicInteger();
        AppendResult stored = FakeIngest.stored(edge.reads.stream("s"), 1, false, "live", true);
        edge.ingest.answer = request -> {
            if (edge.ingest.requests.size() == 1) {
                // The event loop finds all other requests at once.
                await(allSent);
            } else {
                greedy.forEach(client -> begun.addAndGet(available(client)));
            }
            return Future.succeededFuture(stored);
        };
        try (RawClient first = edge.raw();
                RawClient innocent = edge.raw()) {
            innocent.send(EdgeFixture.head("GET /health/live")).answer();
            first.send(post(1) + "1");
            Waiting.await().until(() -> edge.ingest.requests.size() == 1);
            List<String> targets = List.of("tail?n=3", "tail?n=100", "events");
            for (int i = 0; i < greedy.size(); i++) {
                greedy.get(i).send(EdgeFixture.head("GET /v1/streams/s/" + targets.get(i % targets.size())));
            }
            innocent.send(post(1) + "1");
            allSent.countDown();
            assertEquals(201, innocent.answer().status());
            assertEquals(0, begun.get());
            for (RawClient client : greedy) {
                assertEquals(200, client.answer().status());
                client.close();
            }
        }
    }

    private static void await(CountDownLatch latch) {
        try {
            assertTrue(latch.await(Waiting.DEADLINE_S, TimeUnit.SECONDS));
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private static int available(RawClient client) {
        try {
            return client.in.available();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void largeBodiesWaitForTheirTurnAndAllAreTaken() throws Exception {
        try (EdgeFixture patient = fixture(HttpOptions.Timeouts.DEFAULT)) {
            BlockingQueue<Promise<AppendResult>> underWay = new LinkedBlockingQueue<>();
            patient.ingest.answer = request -> {
                Promise<AppendResult> promise = Promise.promise();
                underWay.add(promise);
                return promise.future();
            };
            String body = " ".repeat(199_999) + "1";
            List<CompletableFuture<HttpResponse<String>>> answers = new ArrayList<>();
            for (int i = 0; i < 4; i++) {
                answers.add(patient.client.sendAsync(
                        HttpRequest.newBuilder(patient.uri("/v1/streams/s/events"))
                                .POST(HttpRequest.BodyPublishers.ofString(body))
                                .build(),
                        HttpResponse.BodyHandlers.ofString()));
            }
            for (int i = 1; i <= 4; i++) {
                Promise<AppendResult> next = underWay.poll(Waiting.DEADLINE_S, TimeUnit.SECONDS);
                assertNotNull(next, "number " + i);
                assertEquals(i, patient.ingest.requests.size());
                next.complete(FakeIngest.stored(patient.reads.stream("s").with("1"), 1, false, "live", true));
            }
            for (CompletableFuture<HttpResponse<String>> answer : answers) {
                assertEquals(
                        201, answer.get(Waiting.DEADLINE_S, TimeUnit.SECONDS).statusCode());
            }
        }
    }

    @Test
    void aBodyThatStandsStillEndsSoonHoweverMuchCame() throws Exception {
        try (RawClient client = edge.raw()) {
            client.send(post(250_000)).send(new byte[249_999]);
            edge.clock.resume();
            long sentNs = System.nanoTime();
            assertEquals(408, client.answer().status());
            Speed.expectSince("the refusal", sentNs, 3_000);
        }
        awaitNothingHeld();
    }

    @Test
    void aBodyInManySmallPiecesIsPutTogether() throws Exception {
        StringBuilder chunks = new StringBuilder();
        StringBuilder whole = new StringBuilder();
        for (int i = 0; i < 3_000; i++) {
            String piece = Integer.toString(i);
            chunks.append(piece.length()).append("\r\n").append(piece).append("\r\n");
            whole.append(piece);
        }
        String head = EdgeFixture.head("POST /v1/streams/s/events", "Transfer-Encoding: chunked");
        assertEquals(201, edge.raw(head + chunks + "0\r\n\r\n").status());
        assertEquals(whole.toString(), edge.ingest.requests.get(0).body().toString());
    }

    @Test
    void whatClientsLeaveBehindIsGivenBack() throws Exception {
        try (RawClient client = edge.raw()) {
            client.send(post(200_000)).send(new byte[100_000]);
            Waiting.await().until(() -> edge.edge.bodies().held() == 100_000);
        }
        awaitNothingHeld();
        Promise<AppendResult> pending = Promise.promise();
        edge.ingest.answer = r -> pending.future();
        try (RawClient client = edge.raw()) {
            client.send(post(1_000)).send(new byte[1_000]);
            Waiting.await().until(() -> edge.ingest.requests.size() == 1);
            assertEquals(1_000, edge.edge.bodies().held());
        }
        pending.complete(FakeIngest.stored(edge.reads.stream("s").with("1"), 1, false, "live", true));
        awaitNothingHeld();
    }

    @Test
    void answersMayComeFromAnyThread() throws Exception {
        BlockingQueue<Thread> others = new LinkedBlockingQueue<>();
        edge.ingest.answer = r -> {
            Promise<AppendResult> promise = Promise.promise();
            var result = FakeIngest.stored(edge.reads.stream("s").with("1"), 1, false, "live", true);
            Thread thread = new Thread(() -> promise.complete(result));
            others.add(thread);
            thread.start();
            return promise.future();
        };
        assertEquals(201, edge.raw(post(1) + "1").status());
        others.take().join();
        awaitNothingHeld();
    }

    @Test
    void aNewConnectionTakesThePlaceOfTheOneThatWasIdleForLongest() throws Exception {
        String tail = EdgeFixture.head("GET /v1/streams/s/tail");
        List<RawClient> clients = new ArrayList<>();
        try (EdgeFixture patient = fixture(HttpOptions.Timeouts.DEFAULT)) {
            patient.reads.stream("s").with("1");
            for (int i = 0; i < CONNECTIONS_MAX; i++) {
                RawClient client = patient.raw();
                clients.add(client);
                // After the first answer the edge has heard the first five, and then it hears this one once more.
                for (int j = 0; i >= 5 && j < 2; j++) {
                    assertEquals(200, client.send(tail).answer().status());
                }
                // Unfinished requests count as idle, too.
                client.send(i % 2 == 0 ? post(10) + "1" : "GET /v1/str");
            }
            for (int i = 0; i < 5; i++) {
                RawClient late = patient.raw();
                clients.add(late);
                late.send(tail);
                assertEquals(200, late.answer().status());
            }
            for (int i = 0; i < 5; i++) {
                assertTrue(clients.get(i).isClosedByServer());
            }
            for (RawClient client : clients) {
                client.close();
            }
        }
    }

    @Test
    void whenAllConnectionsAreBusyANewOneIsClosedAndTheOthersLive() throws Exception {
        List<Promise<AppendResult>> pending = new CopyOnWriteArrayList<>();
        edge.ingest.answer = r -> {
            Promise<AppendResult> promise = Promise.promise();
            pending.add(promise);
            return promise.future();
        };
        List<RawClient> clients = new ArrayList<>();
        try {
            for (int i = 0; i < CONNECTIONS_MAX; i++) {
                clients.add(edge.raw().send(post(1) + "1"));
            }
            Waiting.await().until(() -> pending.size() == CONNECTIONS_MAX);
            // An unused connection would have to make room after any time.
            edge.clock.pass(100);
            try (RawClient tooMany = edge.raw()) {
                tooMany.send(EdgeFixture.head("GET /health/live"));
                assertTrue(tooMany.isClosedByServer());
            } catch (SocketException e) {
                assertFalse(e.toString().isEmpty());
            }
            AppendResult stored = FakeIngest.stored(edge.reads.stream("s").with("1"), 1, false, "live", true);
            pending.forEach(promise -> promise.complete(stored));
            for (RawClient client : clients) {
                assertEquals(201, client.answer().status());
            }
        } finally {
            for (RawClient client : clients) {
                client.close();
            }
        }
        Waiting.await().until(() -> {
            try {
                return edge.get("/health/live").status() == 200;
            } catch (IOException e) {
                return false;
            }
        });
    }

    @Test
    void aPageThatFailsInTheMiddleEndsEarlyAndSaysSo() throws Exception {
        String[] payloads = new String[100];
        Arrays.fill(payloads, "\"" + "y".repeat(60_000) + "\"");
        edge.reads.stream("s").with(payloads);
        edge.reads.failure = new Problem(Kind.UNAVAILABLE, "away");
        edge.reads.failAfterPages = 1;
        JsonObject page = EdgeFixture.json(edge.get("/v1/streams/s/events"));
        assertEquals(10, page.getJsonArray("events").size());
        assertFalse(page.getBoolean("complete"));
        assertEquals(edge.reads.stream("s").cursor(9).toString(), page.getString("next"));
    }

    @Test
    void aClientThatTakesNothingOfItsAnswerIsCutOff() throws Exception {
        String[] payloads = new String[2_000];
        Arrays.fill(payloads, "\"" + "y".repeat(60_000) + "\"");
        edge.reads.stream("s").with(payloads);
        List<RawClient> clients = new ArrayList<>();
        for (String target : List.of("/v1/streams/s/events", "/v1/streams/s/tail?n=2000")) {
            clients.add(edge.raw().send(EdgeFixture.head("GET " + target, "Accept: application/x-ndjson")));
        }
        Waiting.await().until(() -> clients.stream().allMatch(client -> available(client) > 0));
        edge.clock.resume();
        long begunNs = System.nanoTime();
        for (RawClient client : clients) {
            // A write shows the cut without taking any of the answer.
            Waiting.await().untilAsserted(() -> assertThrows(SocketException.class, () -> client.send("\r\n")));
        }
        Speed.expectSince("the cut", begunNs, OutputWatch.stallMs(EdgeFixture.SHORT.pongMs()) + 1_000.0);
        for (RawClient client : clients) {
            try (client) {
                int got = client.in.readAllBytes().length;
                assertTrue(got < 2_000 * 60_000, "got " + got);
            } catch (SocketException e) {
                assertTrue(e.toString().contains("reset"), e.toString());
            }
        }
    }

    @Test
    void noRequestIsBegunWhileEarlierAnswersWaitForTheClient() throws Exception {
        int requests = 300;
        int operatingSystemBytesMax = 12 << 20;
        edge.reads.stream("s").with("\"" + "y".repeat(200_000) + "\"");
        try (RawClient client = edge.raw()) {
            // Linux grows the receive buffer of a fast reader to as much as 32 MB, unless its size is set.
            client.socket.setReceiveBufferSize(256 << 10);
            client.send(EdgeFixture.head("GET /v1/streams/s/tail").repeat(requests));
            // A client that reads at once can keep up, so that no response ever waits.
            Waiting.untilStill("the server", edge.reads.tails);
            for (int read = 0; read < requests; read++) {
                assertEquals(200, client.answer().status());
                int waiting = edge.reads.tails.get() - read;
                assertTrue(waiting <= 5 + operatingSystemBytesMax / 200_000, waiting + " answers wait");
            }
            assertEquals(requests, edge.reads.tails.get());
        }
    }

    @Test
    void pipelinedRequestsAreAnsweredInTheirOrder() throws Exception {
        int requests = 3_000;
        edge.ingest.answer = r -> {
            Promise<AppendResult> later = Promise.promise();
            var result = FakeIngest.stored(edge.reads.stream("s").with("1"), 1, false, "live", true);
            if (edge.reads.stream("s").count() % 2 == 0) {
                edge.vertx.runOnContext(v -> later.complete(result));
            } else {
                later.complete(result);
            }
            return later.future();
        };
        try (RawClient client = edge.raw()) {
            String all = (post(1) + "1" + EdgeFixture.head("OPTIONS /nowhere")).repeat(requests);
            // A client that has sent much must read, or neither side goes on.
            var sending = CompletableFuture.runAsync(() -> {
                try {
                    client.send(all);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
            String last = "";
            for (int i = 0; i < requests; i++) {
                String id = EdgeFixture.json(client.answer()).getString("first");
                assertTrue(id.compareTo(last) > 0, id + " after " + last);
                last = id;
                assertEquals(404, client.answer().status());
            }
            sending.join();
        }
    }

    @Test
    void anotherHttpVersionIsRefusedWithAProblem() throws Exception {
        RawClient.Answer answer = edge.raw("GET /health/live HTTP/3.7\r\nHost: localhost\r\n\r\n");
        assertEquals(501, answer.status());
        assertEquals(
                "HTTP/3.7 isn't spoken here; allowed are HTTP/1.1 and HTTP/1.0",
                EdgeFixture.json(answer).getString("detail"));
    }

    @Test
    void rubbishOnTheWireHurtsNobody() throws Exception {
        edge.reads.stream("s").with("1");
        edge.clock.resume();
        long seed = Seed.value();
        Random random = new Random(seed);
        String good =
                EdgeFixture.head("POST /v1/streams/s/events?ack=live", "Content-Length: 7", "Expect: 100-continue")
                        + "{\"a\":1}"
                        + EdgeFixture.head("GET /v1/streams/s/events?limit=1", "Accept: application/x-ndjson");
        for (int round = 0; round < Integer.getInteger("tidemark.rounds", 400); round++) {
            byte[] bytes = good.getBytes(java.nio.charset.StandardCharsets.ISO_8859_1);
            for (int k = random.nextInt(6); k >= 0; k--) {
                bytes[random.nextInt(bytes.length)] =
                        (byte) (random.nextBoolean() ? random.nextInt(256) : "\r\n :%/".charAt(random.nextInt(6)));
            }
            try (RawClient client = edge.raw()) {
                client.send(bytes);
                client.socket.shutdownOutput();
                String all = new String(client.in.readAllBytes(), java.nio.charset.StandardCharsets.ISO_8859_1);
                assertFalse(all.contains("HTTP/1.1 500") || all.contains("Exception"), "seed " + seed + "\n" + all);
            } catch (SocketException e) {
                assertFalse(e.toString().contains("refused"), "seed " + seed);
            }
        }
        assertEquals(200, edge.get("/v1/streams/s/tail").status());
        awaitNothingHeld();
    }

    @Test
    void answersThatEndTheirConnectionArriveWholeHoweverLongTheyTake() throws Exception {
        String[] payloads = new String[1_000];
        Arrays.fill(payloads, "\"" + "y".repeat(60_000) + "\"");
        edge.reads.stream("s").with(payloads);
        String old = "GET /v1/streams/s/events HTTP/1.0\r\nAccept: application/x-ndjson\r\n\r\n";
        String withBody =
                EdgeFixture.head("GET /v1/streams/s/events", "Accept: application/x-ndjson", "Content-Length: 300000");
        for (String request : List.of(old, withBody)) {
            edge.clock.pause();
            try (RawClient client = edge.raw()) {
                client.send(request).send(new byte[request.equals(old) ? 0 : 300_000]);
                assertTrue(client.in.readNBytes(100_000).length == 100_000);
                edge.clock.pass(EdgeFixture.SHORT.lingerMs() + EdgeFixture.SHORT.closeMs() + 500);
                client.in.skipNBytes(59_900_000);
                edge.clock.resume();
                int got = 60_000_000 + client.in.readAllBytes().length;
                assertTrue(got > 60_000_000, "got " + got);
            }
        }
    }
}
