package dev.tidemark.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.tidemark.client.TidemarkException.Stored;
import dev.tidemark.client.wire.Ids;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Smoke;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.http.HttpClient;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Calls that share an append or a request. The test is the server: it takes each request, and chooses when and how to respond. */
@Tag("client")
class SharedCallsIT {
    private static final String GENERATION = "00000000001";

    private final BlockingQueue<Request> requests = new LinkedBlockingQueue<>();
    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    private final TidemarkClient.Builder builder = TidemarkClient.builder(
                    "http://127.0.0.1:" + server.getAddress().getPort())
            .answerWithin(Waiting.DEADLINE)
            .deadline(Waiting.DEADLINE);
    private final TidemarkClient client = builder.build();
    private final Producer producer = client.producer("s");

    private record Request(HttpExchange exchange, String body) {
        /** The sequence number, and the numbers that are its events. */
        String numbers() {
            return exchange.getRequestHeaders().getFirst("Producer-Seq") + ": " + body.replaceAll("\\D", "");
        }

        void respond(int status, JsonObject json) throws IOException {
            exchange.getResponseHeaders().set("Tidemark-Parts", "1");
            exchange.sendResponseHeaders(status, 0);
            try (exchange) {
                exchange.getResponseBody().write(json.toBuffer().getBytes());
            }
        }

        /** Each event gets the id of its number. */
        void store() throws IOException {
            respond(
                    201,
                    acknowledgement(body.lines()
                            .map(line -> Ids.text(new JsonObject(line).getLong("data")))
                            .toList()));
        }

        void refuse(int status, String stored) throws IOException {
            respond(status, problem(status, stored));
        }
    }

    private record Caller<T>(Thread thread, FutureTask<T> result) {
        T get() throws Exception {
            return result.get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        }
    }

    SharedCallsIT() throws IOException {
        server.createContext(
                "/",
                exchange -> requests.add(new Request(
                        exchange, new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8))));
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private static JsonObject acknowledgement(List<String> ids) {
        String last = ids.get(ids.size() - 1);
        return JsonObject.of(
                "count",
                ids.size(),
                "first",
                ids.get(0),
                "last",
                last,
                "ids",
                ids,
                "cursor",
                Ids.cursor(GENERATION, Ids.number(last)));
    }

    private static JsonObject problem(int status, String stored) {
        return JsonObject.of("status", status, "stored", stored, "retryable", status == 503);
    }

    private static NewEvent event(int number) {
        return NewEvent.json("" + number);
    }

    private static Appended appended(int number) {
        return new Appended(1, Ids.text(number), Ids.text(number), Ids.cursor(GENERATION, number), false, 0);
    }

    private Request next() throws InterruptedException {
        return Objects.requireNonNull(requests.poll(Waiting.DEADLINE_S, TimeUnit.SECONDS));
    }

    private Request next(String numbers) throws InterruptedException {
        Request request = next();
        assertEquals(numbers, request.numbers());
        return request;
    }

    /** Begins a call on a thread of its own. */
    private static <T> Caller<T> begun(Callable<T> call) {
        FutureTask<T> result = new FutureTask<>(call);
        Thread thread = new Thread(result);
        thread.start();
        return new Caller<>(thread, result);
    }

    /** The same, and returns when the call waits for another one. A thread that waits on its own socket stays runnable. */
    private static <T> Caller<T> waiting(Callable<T> call) {
        Caller<T> caller = begun(call);
        Waiting.await()
                .until(() ->
                        Set.of(Thread.State.WAITING, Thread.State.TIMED_WAITING).contains(caller.thread.getState()));
        return caller;
    }

    private static TidemarkException failure(CompletableFuture<?> sent) {
        return (TidemarkException)
                assertThrows(CompletionException.class, sent::join).getCause();
    }

    private Appended resentAfterFailure(int number) {
        assertEquals(
                Stored.UNKNOWN,
                assertThrows(TidemarkException.class, () -> producer.append(event(number)))
                        .stored());
        Thread.interrupted();
        assertTrue(producer.inDoubt());
        return producer.resend();
    }

    @Test
    @Smoke
    void callsThatWaitShareANumberAndABadOneFailsAlone() throws Exception {
        List<CompletableFuture<Appended>> sent =
                IntStream.range(0, 5).mapToObj(n -> producer.send(event(n))).toList();
        next("0: 0").store();
        next("1: 1234").refuse(400, "no");
        next("1: 12").store();
        next("2: 34").refuse(400, "no");
        next("2: 3").refuse(400, "no");
        next("2: 4").store();
        assertEquals(400, failure(sent.get(3)).status());
        List.of(0, 1, 2, 4).forEach(n -> assertEquals(appended(n), sent.get(n).join()));
        assertEquals(3, producer.seq());
        client.close();
        assertThrows(IllegalStateException.class, () -> producer.send(event(5)));
    }

    @Test
    void eachCallerOfAnAppendInDoubtMayResend() throws Exception {
        var unused = producer.send(event(0));
        Caller<Appended> one = waiting(() -> resentAfterFailure(1));
        Caller<Appended> two = waiting(() -> resentAfterFailure(2));
        next().store();
        Request both = next("1: 12");
        CompletableFuture<Appended> later = producer.send(event(3));
        both.refuse(500, "unknown");
        next("1: 12").store();
        assertEquals(List.of(appended(1), appended(2)), List.of(one.get(), two.get()));
        assertEquals(
                List.of(TidemarkException.IN_DOUBT, Stored.NO),
                List.of(failure(later).type(), failure(later).stored()));
        assertFalse(producer.inDoubt());
    }

    @Test
    void anInterruptFailsNoOtherCall() throws Exception {
        var unused = producer.send(event(0));
        Caller<Appended> underWay = waiting(() -> resentAfterFailure(1));
        Caller<TidemarkException> queued =
                waiting(() -> assertThrows(TidemarkException.class, () -> producer.append(event(2))));
        Caller<Appended> other = waiting(() -> producer.append(event(3)));
        queued.thread.interrupt();
        assertEquals(Stored.NO, queued.get().stored());
        next().store();
        Request both = next("1: 13");
        underWay.thread.interrupt();
        Waiting.await()
                .until(() -> Arrays.toString(underWay.thread.getStackTrace()).contains("inDoubt"));
        both.store();
        assertEquals(List.of(appended(1), appended(3)), List.of(underWay.get(), other.get()));
    }

    @Test
    void aFlushRaisesOnceWhatNobodyHasSeen() throws Exception {
        var handled = producer.send(event(0)).thenApply(Appended::last).exceptionally(failure -> "seen");
        next().refuse(403, "no");
        client.flush();
        assertEquals("seen", handled.join());
        var unused = producer.send(event(1)).thenApply(Appended::last);
        next().refuse(403, "no");
        client.producer("other").flush();
        assertEquals(
                "403 refused; a send to 's' failed",
                assertThrows(TidemarkException.class, producer::flush).getMessage());
        client.close();
    }

    @Test
    void aFullBufferHoldsCallersButNoCallback() throws Exception {
        Producer small = builder.bufferBytes(1).build().producer("s");
        CompletableFuture<Appended> fromCallback = small.send(event(0)).thenApply(first -> {
            small.flush();
            return small.send(event(1)).join();
        });
        Caller<CompletableFuture<Appended>> held = waiting(() -> small.send(event(2)));
        next("0: 0").store();
        next("1: 1").store();
        next("2: 2").store();
        assertEquals(
                List.of(appended(1), appended(2)),
                List.of(fromCallback.join(), held.get().join()));
    }

    @Test
    void aWarningMayAppendThroughItsOwnProducer() throws Exception {
        producer.expireAfter(Duration.ofDays(1)).onWarning(warning -> producer.append(event(1)));
        Caller<Appended> warned = begun(() -> producer.append(event(0)));
        next().respond(201, acknowledgement(List.of(Ids.text(0))).put("hint", "expire_after"));
        next("1: 1").store();
        assertEquals(appended(0), warned.get());
    }

    @Test
    void aPartInTroubleTakesItsOwnRouteAndARefusedRouteIsLeftAlone() throws Exception {
        var unused = producer.send(event(0));
        next().store();
        client.flush();
        List<Request> others = new ArrayList<>();
        for (int i = 0; i < SharedRequests.OWN_ROUTES_MAX; i++) {
            unused = client.producer("other").send(event(9));
            others.add(next("0: 9"));
        }
        CompletableFuture<Appended> slow = producer.send(event(1));
        next().respond(207, JsonObject.of("streams", List.of(JsonObject.of("problem", problem(503, "unknown")))));
        next("1: 1").refuse(403, "no");
        assertEquals(Stored.UNKNOWN, failure(slow).stored());
        producer.abandon();

        CompletableFuture<Appended> refused = producer.send(event(2));
        Request shared = next();
        assertTrue(shared.body.contains("\"epoch\":1,\"seq\":0"), shared.body);
        shared.respond(403, new JsonObject());
        next("0: 2").store();
        assertEquals(appended(2), refused.join());
        unused = producer.send(event(3));
        next("1: 3").store();
        for (Request other : others) {
            other.store();
        }
        client.close();
    }

    @Test
    void aResponseThatStopsHalfwayIsRetried() {
        Producer hasty = builder.answerWithin(Duration.ofMillis(300)).build().producer("s");
        AtomicBoolean first = new AtomicBoolean(true);
        server.createContext("/v1", exchange -> {
            if (first.getAndSet(false)) {
                exchange.sendResponseHeaders(201, 100);
                exchange.getResponseBody().flush();
            } else {
                new Request(exchange, "{\"data\":0}").store();
            }
        });
        assertEquals(
                appended(0),
                hasty.send(event(0))
                        .orTimeout(Waiting.DEADLINE_S, TimeUnit.SECONDS)
                        .join());
    }

    @Test
    void theFailureOfAProxyNamesIt() throws Exception {
        builder.httpClient(HttpClient.newBuilder()
                .proxy(ProxySelector.of(server.getAddress()))
                .build());
        CompletableFuture<Appended> sent = builder.build().producer("s").send(event(0));
        next().exchange.sendResponseHeaders(403, -1);
        assertTrue(failure(sent).getMessage().contains("(through the proxy "));
    }
}
