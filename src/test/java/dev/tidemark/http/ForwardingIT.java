package dev.tidemark.http;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.edge.Certificates;
import dev.tidemark.event.id.Problem;
import dev.tidemark.runtime.MemoryUse;
import dev.tidemark.support.Seed;
import dev.tidemark.support.SelfSigned;
import dev.tidemark.support.Waiting;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.NetSocket;
import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An edge that forwards to a second edge, or to a node that the test plays. */
class ForwardingIT {
    private static final String EVENTS = "/v1/streams/s/events";
    /** Only a subscription to one member is forwarded. Relays serve the others. */
    private static final String MEMBER = "?member=1";

    private static final String SUBSCRIBE = "/v1/streams/s/subscribe" + MEMBER;
    private static final String APPEND = EdgeFixture.head("POST " + EVENTS, "Content-Length: 1") + "1";
    private static final String READ = EdgeFixture.head("GET " + EVENTS, "Accept: application/x-ndjson");
    private static final String FOLLOW = EdgeFixture.head("GET " + EVENTS + MEMBER, "Accept: text/event-stream");
    private static final String MISDIRECTED = "HTTP/1.1 421 Misdirected\r\nContent-Length: 0\r\n\r\n";
    private static final String PAGE = "http://page.example";

    private final EdgeFixture edge = new EdgeFixture(
                    new HttpOptions(
                            "127.0.0.1",
                            0,
                            List.of(),
                            List.of(PAGE),
                            EdgeFixture.SMALL,
                            8192,
                            1 << 20,
                            true,
                            null,
                            HttpOptions.Timeouts.DEFAULT,
                            List.of(),
                            List.of()),
                    64L << 20,
                    1_000,
                    true)
            .paused();
    private final BlockingQueue<NetSocket> asked = new LinkedBlockingQueue<>();
    private final Semaphore closed = new Semaphore(0);

    @BeforeEach
    void createStream() {
        edge.reads.stream("s").with("0");
    }

    @AfterEach
    void noBodyIsLeft() {
        long held = edge.edge.bodies().held() + edge.owner.bodies().held();
        edge.close();
        assertEquals(0, held);
    }

    /** Sends a request to the played node. Later requests go to the real owner. */
    private NetSocket playOwner(RawClient client, String request) throws Exception {
        var node = edge.vertx
                .createNetServer()
                .connectHandler(socket -> socket.closeHandler(v -> closed.release())
                        .handler(first -> asked.add(socket.handler(more -> {}))));
        edge.shards.moveTo(EdgeFixture.await(node.listen(0, "127.0.0.1")).actualPort());
        client.send(request);
        NetSocket socket = asked.poll(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        assertNotNull(socket);
        edge.shards.moveTo(edge.owner.port());
        return socket;
    }

    private RawClient heldAppend() throws Exception {
        edge.shards.moveTo(1);
        RawClient client = edge.raw().send(APPEND);
        assertTrue(edge.shards.refusals.tryAcquire(Waiting.DEADLINE_S, TimeUnit.SECONDS));
        return client;
    }

    private static void assertUnavailable(String stored, RawClient.Answer answer) {
        assertEquals(503, answer.status());
        assertEquals(stored, EdgeFixture.json(answer).getString("stored"));
        assertEquals("1", answer.header("Retry-After"));
    }

    // ---- as a single server

    @Test
    void answersEqualThoseOfTheOwner() throws IOException {
        edge.reads.stream("s").withNumbers(1_000, 100);
        edge.reads.stream("ä").with("1");
        for (String request : List.of(
                READ,
                READ.replace("GET", "HEAD"),
                READ.replace("HTTP/1.1", "HTTP/1.0"),
                EdgeFixture.head("GET /v1/streams/s/tail?n=1000", "Origin: " + PAGE),
                EdgeFixture.head("HEAD /v1/streams/s/tail"),
                EdgeFixture.head("GET /v1/streams/%c3%a4/tail"),
                EdgeFixture.head("GET /v1/streams/"
                        + new String("ä".getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1) + "/tail"),
                EdgeFixture.head("GET /v1/streams/%00/tail"),
                EdgeFixture.head("GET " + SUBSCRIBE),
                EdgeFixture.head("PATCH /v1/streams/s"),
                EdgeFixture.head("DELETE /v1/streams/gone"),
                EdgeFixture.head("POST " + EVENTS, "Content-Length: 9999999", "Expect: 100-continue"),
                RawWebSocket.handshake(edge.port, SUBSCRIBE).replace("Version: 13", "Version: 8"),
                RawWebSocket.handshake(edge.port, SUBSCRIBE, "Origin: http://elsewhere.example"))) {
            assertEquals(answer(request, true), answer(request, false), request);
        }
    }

    private RawClient.Answer answer(String request, boolean here) throws IOException {
        edge.reads.stream("gone");
        edge.shards.here = here;
        RawClient.Answer answer = edge.raw(request);
        answer.headers().remove("tidemark-owner");
        return answer;
    }

    @Test
    void aHalfClosedClientGetsAllAnswersAndCatchesUp() throws Exception {
        String chunked = EdgeFixture.head("POST " + EVENTS, "Transfer-Encoding: chunked") + "1\r\n1\r\n0\r\n\r\n";
        try (RawClient client = edge.raw().send(APPEND + chunked + READ + FOLLOW)) {
            client.socket.shutdownOutput();
            for (int status : new int[] {201, 201, 200}) {
                assertEquals(status, client.answer().status());
            }
            var subscription = edge.subscription();
            subscription.hello();
            subscription.play(s -> s.caughtUp(subscription.of().end()));
            edge.clock.resume();
            assertTrue(client.answer().text().contains("event: caught_up"));
            assertTrue(client.isClosedByServer());
        }
    }

    @Test
    void aWebSocketKeepsEarlyFramesCompressionAndCloseCodes() throws Exception {
        try (RawWebSocket socket = new RawWebSocket(
                edge.port, SUBSCRIBE, "Origin: " + PAGE, "Sec-WebSocket-Extensions: permessage-deflate")) {
            socket.send("{\"type\":\"pause\"}").open().inflates();
            var subscription = edge.subscription();
            assertEquals("pause", subscription.calls.poll(Waiting.DEADLINE_S, TimeUnit.SECONDS));
            subscription.hello();
            assertEquals("hello", socket.message().getString("type"));
            subscription.play(
                    s -> s.events(subscription.of().with("1".repeat(2_000)).last(1)));
            assertTrue(socket.next().compressed());
            subscription.play(s -> s.closed(Problem.notFound("deleted"), subscription.cursor()));
            assertEquals(4504, socket.closeCode());
        }
    }

    @Test
    void aSubscriptionToAWholeStreamStaysOnItsNode() throws Exception {
        edge.shards.url = null;
        for (String request : List.of(FOLLOW, RawWebSocket.handshake(edge.port, SUBSCRIBE))) {
            try (RawClient client = edge.raw().send(request.replace(MEMBER, ""))) {
                edge.subscription().hello();
                assertEquals(
                        request.equals(FOLLOW) ? 200 : 101, client.answer(false).status());
            }
        }
    }

    @Test
    void aFollowerThatVanishesEndsItsSubscription() throws Exception {
        for (String request : List.of(FOLLOW, RawWebSocket.handshake(edge.port, SUBSCRIBE))) {
            edge.clock.pause();
            FakeReads.FakeSubscription subscription;
            try (RawClient client = edge.raw().send(request)) {
                subscription = edge.subscription();
                subscription.hello();
                client.answer(false);
            }
            edge.clock.resume();
            assertEquals("close", subscription.calls.poll(Waiting.DEADLINE_S, TimeUnit.SECONDS));
        }
    }

    @Test
    void aSlowReaderHoldsTheOwnerBack() throws Exception {
        edge.reads.stream("s")
                .with(Collections.nCopies(3_000, "1".repeat(20_000)).toArray(String[]::new));
        try (RawClient client = edge.raw().send(READ)) {
            Waiting.untilStill("the owner", edge.reads.pages);
            assertTrue(edge.reads.pages.get() < 150, edge.reads.pages + " pages");
            assertTrue(client.answer().body().length() > 60_000_000);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aFollowerThatWasSlowGetsEverythingAndThenEachLaterEvent(boolean isWebSocket) throws Exception {
        byte[] backlog = new byte[16 << 20];
        new Random(Seed.value()).nextBytes(backlog);
        try (RawClient client = edge.raw()) {
            NetSocket owner = playOwner(client, isWebSocket ? RawWebSocket.handshake(edge.port, SUBSCRIBE) : FOLLOW);
            var unused = owner.write(
                    isWebSocket
                            ? "HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n"
                            : "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\n:\r\n");
            assertEquals(isWebSocket ? 101 : 200, client.answer(false).status());
            if (!isWebSocket) {
                assertArrayEquals(new byte[] {':'}, readChunks(client, 1));
            }

            for (byte[] bytes : List.of(backlog, new byte[] {1}, new byte[] {2}, new byte[] {3})) {
                unused = owner.write(isWebSocket ? Buffer.buffer(bytes) : chunk(bytes));
                if (bytes.length == backlog.length) {
                    Waiting.await("the node holds bytes back")
                            .until(() -> edge.clientMemory.bytes(MemoryUse.RESPONSES) > 0);
                }
                assertArrayEquals(
                        bytes, isWebSocket ? client.in.readNBytes(bytes.length) : readChunks(client, bytes.length));
            }
            Waiting.await().until(() -> edge.clientMemory.bytes(MemoryUse.RESPONSES) == 0);
        }
    }

    private static Buffer chunk(byte[] bytes) {
        return Buffer.buffer(Integer.toHexString(bytes.length) + "\r\n")
                .appendBytes(bytes)
                .appendString("\r\n");
    }

    private static byte[] readChunks(RawClient client, int bytes) throws IOException {
        Buffer all = Buffer.buffer(bytes);
        while (all.length() < bytes) {
            all.appendBytes(client.in.readNBytes(Integer.parseInt(client.line(), 16)));
            assertEquals("", client.line());
        }
        return all.getBytes();
    }

    @Test
    void onlyNodesSpeakForClients() throws IOException {
        String forged = EdgeFixture.head(
                        "POST " + EVENTS, "Content-Length: 1", "Tidemark-Secret: guess", "Tidemark-Connection: other#1")
                + "1";
        try (RawClient stranger = new RawClient(edge.owner.port())) {
            assertEquals(403, stranger.send(forged).answer().status());
            assertEquals(403, stranger.send(APPEND).answer().status());
        }
        assertEquals("http://owner", edge.raw(forged).header("Tidemark-Owner"));
        assertFalse(edge.ingest.requests.get(0).toString().contains("other#1"));
    }

    @Test
    void aNodeWithAnUnknownCertificateGetsNothingAndDoesNotCountAsDead(@TempDir Path dir) throws Exception {
        SelfSigned.certificate(dir, "stranger");
        NetServerOptions options = new NetServerOptions();
        new Certificates(dir.resolve("cert.pem"), dir.resolve("key.pem"), null).apply(options);
        var node = edge.vertx
                .createNetServer(options)
                .exceptionHandler(rejected -> {})
                .connectHandler(asked::add);
        edge.shards.url = "https://127.0.0.1:"
                + EdgeFixture.await(node.listen(0, "127.0.0.1")).actualPort();
        // The first handshake of a JVM may take longer than a node waits.
        Waiting.await().until(() -> edge.raw(APPEND).text().contains("isn't accepted"));
        assertUnavailable("no", edge.raw(APPEND));
        assertTrue(asked.isEmpty());
        assertEquals(0, edge.shards.refusals.availablePermits());
    }

    // ---- shards that move

    @Test
    void aRequestWaitsForAnOwnerUntilItsTimeIsUp() throws Exception {
        try (RawClient client = heldAppend()) {
            edge.shards.moveTo(edge.owner.port());
            assertEquals(201, client.answer().status());
            edge.clock.resume();
            edge.shards.url = null;
            assertUnavailable("no", client.send(APPEND).answer());
        }
    }

    @Test
    void anAppendWhoseClientHasGoneWaitsNoLonger() throws Exception {
        try (RawClient client = heldAppend()) {
            client.socket.shutdownOutput();
            assertUnavailable("no", client.answer());
        }
    }

    @Test
    void aSlowStreamTakesNoShardOutOfTheList() throws IOException {
        edge.reads.stream("quick");
        edge.reads.stream("slow");
        edge.reads.stuck = "slow";
        edge.clock.resume();
        JsonObject page =
                EdgeFixture.json(Waiting.await().until(() -> edge.get("/v1/streams"), list -> list.status() == 200));
        assertFalse(page.containsKey("missing_shards"));
        assertEquals(
                List.of("slow"),
                page.getJsonArray("streams").stream()
                        .map(JsonObject.class::cast)
                        .filter(one -> one.containsKey("unavailable"))
                        .map(one -> one.getString("stream"))
                        .toList());
    }

    @Test
    void theListNamesMissingShards() throws IOException {
        edge.ownerShards.here = false;
        edge.clock.resume();
        JsonObject list = EdgeFixture.json(edge.get("/v1/streams"));
        assertFalse(list.getBoolean("complete"));
        assertEquals("[0]", list.getJsonArray("missing_shards").encode());
    }

    @Test
    void anAppendIsSentAgainOnlyIfItWasNotStored() throws Exception {
        try (RawClient client = edge.raw()) {
            playOwner(client, APPEND).close();
            assertUnavailable("unknown", client.answer());
            playOwner(client, APPEND).write("HTTP/1.1 201 Created\r\nContent-Length: 9\r\n\r\n{");
            edge.shards.dead = true;
            assertUnavailable("unknown", client.answer());
            edge.shards.dead = false;
            playOwner(client, APPEND).write(MISDIRECTED);
            assertEquals(201, client.answer().status());
            assertEquals(1, edge.ingest.requests.size());
        }
    }

    @Test
    void aReadIsSentAgainUnlessItsAnswerHasBegun() throws Exception {
        try (RawClient client = edge.raw()) {
            playOwner(client, READ).close();
            assertEquals(200, client.answer().status());
            NetSocket owner = playOwner(client, READ);
            owner.write("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\n1\r\n");
            owner.close();
            assertThrows(EOFException.class, client::answer);
        }
    }

    @Test
    void aMisdirectedUpgradeLeavesNoConnection() throws Exception {
        try (RawClient client = edge.raw()) {
            playOwner(client, RawWebSocket.handshake(edge.port, SUBSCRIBE)).write(MISDIRECTED);
            assertEquals(101, client.answer().status());
            assertTrue(closed.tryAcquire(Waiting.DEADLINE_S, TimeUnit.SECONDS));
        }
    }

    @Test
    void aSlowBodyFollowsItsShard() throws Exception {
        edge.shards.here = true;
        edge.ingest.answer = request -> {
            edge.ingest.answer = null;
            return Future.failedFuture(Problem.unavailable(Problem.Stored.NO, "the shard has left"));
        };
        try (RawClient client =
                edge.raw().send(EdgeFixture.head("POST " + EVENTS, "Content-Length: 1", "Expect: 100-continue"))) {
            assertEquals(100, client.answer().status());
            edge.shards.here = false;
            edge.clock.pass(1_400);
            assertEquals(201, client.send("1").answer().status());
        }
    }

    @Test
    void anAppendThatItsShardLeftBehindIsAnswered() throws IOException {
        edge.shards.here = true;
        edge.ingest.answer = request -> {
            edge.shards.here = false;
            return Future.future(never -> {});
        };
        edge.clock.resume();
        assertUnavailable("unknown", edge.raw(APPEND));
        assertEquals(1, edge.ingest.requests.size());
    }

    @Test
    void aForwardedFollowerWithoutAPlaceIsAskedToRetryAndTheLiveOneStays() throws Exception {
        try (EdgeFixture full = new EdgeFixture(
                EdgeFixture.options(EdgeFixture.SMALL, HttpOptions.Timeouts.DEFAULT), 64L << 20, 2, true)) {
            full.reads.stream("s").with("0");
            try (RawWebSocket live = new RawWebSocket(full.port, SUBSCRIBE).open();
                    RawClient refused = full.raw().send(FOLLOW)) {
                RawClient.Answer refusal = refused.answer();
                assertEquals(200, refusal.status());
                assertTrue(refusal.text().matches("(?s).*limits.connections.*\nretry: \\d+\n\n"), refusal.text());
                assertTrue(refused.isClosedByServer());
                full.subscription().hello();
                assertEquals("hello", live.message().getString("type"));
            }
        }
    }

    @Test
    void aNodeThatStopsAnswersWhatItHasBegunAndLeavesSubscribers() throws Exception {
        CompletableFuture<Void> stopped;
        try (RawWebSocket socket = new RawWebSocket(edge.port, SUBSCRIBE).open();
                RawClient client = heldAppend()) {
            stopped = CompletableFuture.runAsync(edge::stop);
            assertEquals(4000, socket.closeCode());
            assertTrue(socket.raw.isClosedByServer());
            assertFalse(stopped.isDone());
            edge.shards.moveTo(edge.owner.port());
            assertEquals(201, client.answer().status());
        }
        stopped.get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
    }

    @Test
    void aDurableEventStreamEndsInOrderWhenItsOwnerBreaksOff() throws Exception {
        String whole = "event: data\ndata:1\n\nevent: control\ndata:{}\n\n";
        String sent = whole + "event: data\ndata:2\n\nevent: con";
        try (RawClient client = edge.raw()) {
            playOwner(client, EdgeFixture.head("GET /v1/stream/s?offset=-1&live=sse"))
                    .end(Buffer.buffer("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
                            + Integer.toHexString(sent.length()) + "\r\n" + sent + "\r\n"));
            assertEquals(whole, client.answer().text());
        }
    }
}
