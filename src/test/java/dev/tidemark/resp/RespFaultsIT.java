package dev.tidemark.resp;

import static dev.tidemark.resp.RespSocket.ids;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.access.AccessControl;
import dev.tidemark.edge.ClientLimits;
import dev.tidemark.edge.ConnectionMemory;
import dev.tidemark.edge.Connections;
import dev.tidemark.edge.FilterLimit;
import dev.tidemark.edge.RefusalLog;
import dev.tidemark.event.Limits;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.group.Claimed;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Take;
import dev.tidemark.group.Taken;
import dev.tidemark.http.FakeStream;
import dev.tidemark.ingest.BodyMemory;
import dev.tidemark.ingest.ReadyEvents;
import dev.tidemark.ingest.Writes;
import dev.tidemark.read.Reads;
import dev.tidemark.resp.command.CommandOptions;
import dev.tidemark.resp.command.PortWarnings;
import dev.tidemark.resp.command.WritePorts;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.Streams;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.TestJvms;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The port over appends and groups whose calls the test answers. */
@Timeout(Waiting.TEST_DEADLINE_S)
class RespFaultsIT {
    private final Problem away = Problem.unavailable(Problem.Stored.UNKNOWN, "Redis is away");
    private final Vertx vertx = Vertx.vertx();
    private final FakeStream events = new FakeStream("orders", 1).withNumbers(3, 3);
    private final BlockingQueue<Call> calls = new LinkedBlockingQueue<>();
    private RespSocket client;
    private int port;

    private record Call(String method, List<Object> arguments, Promise<Object> result) {
        Take take() {
            return (Take) arguments.get(1);
        }
    }

    private <T> T fake(Class<T> type) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, with) -> {
            Call call = new Call(
                    method.getName(), List.of(with), CallerContext.of(vertx).promise());
            calls.add(call);
            return call.result.future();
        }));
    }

    @BeforeEach
    void connect() throws Exception {
        connect(ClientLimits.NONE);
    }

    private void connect(long bytesPerSecond) throws Exception {
        Clock clock = Clock.system();
        ConnectionMemory memory = new ConnectionMemory(64 << 20, () -> Long.MAX_VALUE, ClientMemory.unlimited(), clock);
        port = TestJvms.freePort();
        RespEdge edge = new RespEdge(
                RespEdge.Parts.of(
                        vertx,
                        fake(Reads.class),
                        new ServerKeyspace(fake(Streams.class), fake(Reads.class)),
                        new WritePorts(fake(Writes.class), fake(Groups.class), new Limits(1_000, 1 << 20, 3, 1 << 20)),
                        new BodyMemory(0, clock),
                        new AccessControl(null, null, vertx, clock),
                        new Connections(10, memory, new RefusalLog(Clock.system(), (ms, task) -> {})),
                        new ClientLimits(10, bytesPerSecond, new FilterLimit(FilterLimit.DEFAULT), clock),
                        new PortWarnings(clock),
                        clock),
                new RespOptions(
                        "127.0.0.1",
                        port,
                        new CommandOptions(
                                100, CommandOptions.OnGap.ERROR, CommandOptions.OnExpire.REFUSE, false, false),
                        null,
                        20_000,
                        15_000));
        vertx.deployVerticle(edge).toCompletionStage().toCompletableFuture().get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        client = new RespSocket(port);
    }

    @AfterEach
    void close() throws Exception {
        client.close();
        vertx.close().toCompletionStage().toCompletableFuture().get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
    }

    private Call next(String method) throws InterruptedException {
        Call call = calls.take();
        assertEquals(method, call.method);
        return call;
    }

    private Taken taken(int count) {
        return new Taken(
                events.id.generation(),
                count == 0 ? List.of() : events.last(count),
                List.of(),
                List.of(),
                false,
                false);
    }

    private static String id(int index) {
        return FakeStream.position(index).entryId();
    }

    // ---- XADD

    @Test
    void adjacentXaddsToOneKeyAreOneAppendUpToTheLimitOfBatches() throws Exception {
        client.sendLines(Stream.of("a", "a", "a", "a", "b", "b")
                .map(key -> "XADD " + key + " * n 1")
                .toArray(String[]::new));
        for (int size : List.of(3, 1, 2)) {
            Call store = next("store");
            assertEquals(size, ((ReadyEvents) store.arguments.get(0)).events().size());
            store.result.complete(
                    IntStream.range(0, size).mapToObj(FakeStream::position).toList());
            for (int i = 0; i < size; i++) {
                assertEquals(List.of(id(i)), ids(client.reply()));
            }
        }
    }

    @Test
    void aFailedAppendSaysWhetherItMayHaveBeenStoredAndIsNotRepeated() throws Exception {
        Map<Problem, String> errors = Map.of(
                Problem.unavailable(Problem.Stored.NO, "why"),
                "-TRYAGAIN why",
                Problem.overloaded("why"),
                "-TRYAGAIN why",
                Problem.unavailable(Problem.Stored.UNKNOWN, "why"),
                "-ERR the entry may have been stored: why",
                new Problem(Problem.Kind.INTERNAL, "why"),
                "-ERR the entry may have been stored: why",
                Problem.notFound("auto_create is off"),
                "-ERR auto_create is off",
                new Problem(Problem.Kind.CONFLICT, "adopted").with("stored", "no"),
                "-READONLY adopted");
        for (Map.Entry<Problem, String> error : errors.entrySet()) {
            client.sendLines("XADD a * n 1", "XADD a * n 2");
            next("store").result.fail(error.getKey());
            assertEquals((error.getValue() + "\r\n").repeat(2), client.reply() + client.reply());
            assertNull(calls.poll());
        }
    }

    @Test
    void aTransactionWhoseAppendFailsAcknowledgesNothing() throws Exception {
        client.sendLines("MULTI", "XACK a g 1-1", "XADD b * n 1", "PING", "XADD b * n 2", "EXEC");
        Call store = next("store");
        assertEquals(2, ((ReadyEvents) store.arguments.get(0)).events().size());
        store.result.fail(Problem.overloaded("why"));
        for (int i = 0; i < 5; i++) {
            client.reply();
        }
        assertEquals(
                "*4|-ERR nothing was acknowledged, because an XADD of this transaction has failed|-TRYAGAIN why|+PONG|-TRYAGAIN why|",
                client.reply().replace("\r\n", "|"));
        assertNull(calls.poll());
    }

    @Test
    void aLimitOfBytesNeverHidesAnEntryThatATransactionHasStored() throws Exception {
        client.close();
        connect(20_000);
        client.sendLines("MULTI", "XADD a * n 1", "XREADGROUP GROUP g c STREAMS a >", "PING", "XADD a * n 2", "EXEC");
        next("store").result.complete(List.of(FakeStream.position(0), FakeStream.position(1)));
        next("take").result.fail(Problem.badRequest("x".repeat(1_000_000)));
        for (int i = 0; i < 5; i++) {
            client.reply();
        }
        String reply = client.reply();
        assertTrue(reply.contains("(limits.bytes_per_second)"));
        assertEquals(List.of(id(0), id(1)), ids(reply));
    }

    @Test
    void aPortThatStopsTellsNewClientsToComeAgain() throws Exception {
        client.sendLines("XADD a * n 1");
        Call store = next("store");
        try (RespSocket idle = new RespSocket(port)) {
            assertEquals("+PONG\r\n", idle.ask("PING"));
            var unused = vertx.undeploy(vertx.deploymentIDs().iterator().next());
            assertTrue(idle.isClosedByServer());
        }
        try (RespSocket late = new RespSocket(port)) {
            assertEquals("-TRYAGAIN the server is stopping; connect again\r\n", late.reply());
        }
        store.result.complete(List.of(FakeStream.position(0)));
        assertEquals(List.of(id(0)), ids(client.reply()));
    }

    // ---- XREADGROUP

    @Test
    void aPassingFaultIsAnErrorOnlyWithoutBlockAndTheNextTakeWithdrawsTheLostOne() throws Exception {
        client.sendLines("XREADGROUP GROUP g c STREAMS a >");
        next("take").result.fail(away);
        assertEquals("-TRYAGAIN Redis is away\r\n", client.reply());
        next("withdraw");

        client.sendLines("XREADGROUP GROUP g c BLOCK 0 STREAMS a >");
        Call lost = next("take");
        lost.result.fail(away);
        next("take").result.complete(taken(0));
        Call again = next("take");
        assertEquals(lost.take().ticket(), again.take().ticket());
        again.result.complete(taken(1));
        assertEquals(List.of(id(2)), ids(client.reply()));
        assertEquals("+PONG\r\n", client.ask("PING"));
        assertNull(calls.poll());
    }

    @Test
    void aReadEndsAtItsTimeThoughItsCallDoesNotAndLateEntriesAreWithdrawn() throws Exception {
        client.sendLines("XREADGROUP GROUP g c BLOCK 1 STREAMS a >");
        Call take = next("take");
        assertEquals("*-1\r\n", client.reply());
        next("withdraw");
        take.result.complete(taken(1));
        assertEquals(take.take().ticket(), next("withdraw").arguments.get(2));
    }

    @Test
    void aReadWithoutBlockGoesOnWhileAFilterSearches() throws Exception {
        client.sendLines("XREADGROUP GROUP g c STREAMS a >");
        next("take").result.complete(new Taken(events.id.generation(), List.of(), List.of(), List.of(), true, false));
        next("take").result.complete(taken(2));
        assertEquals(List.of(id(1), id(2)), ids(client.reply()));
    }

    @Test
    void aGroupThatStopsAtAGapSaysSo() throws Exception {
        client.sendLines("XREADGROUP GROUP g c BLOCK 0 STREAMS a >");
        next("take").result.fail(new Problem(Problem.Kind.EXPIRED, "move the group"));
        assertEquals("-GAP move the group\r\n", client.reply());
    }

    @Test
    void aPendingEntryThatIsGoneHasItsPlaceAndNoFields() throws Exception {
        client.sendLines("XREADGROUP GROUP g c STREAMS a 0");
        List<Slice> middle = Slice.through(events.last(2), FakeStream.position(1));
        next("claim")
                .result
                .complete(new Claimed(middle, List.of(FakeStream.position(0), FakeStream.position(2)), Position.ZERO));
        String reply = client.reply();
        assertEquals(List.of(id(0), id(1), id(2)), ids(reply));
        assertTrue(reply.contains(id(0) + "\r\n*-1\r\n") && reply.endsWith(id(2) + "\r\n*-1\r\n"), reply);
    }
}
