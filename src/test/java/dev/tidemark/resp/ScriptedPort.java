package dev.tidemark.resp;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.access.AccessControl;
import dev.tidemark.edge.ClientLimits;
import dev.tidemark.edge.ConnectionMemory;
import dev.tidemark.edge.Connections;
import dev.tidemark.edge.FilterLimit;
import dev.tidemark.edge.RefusalLog;
import dev.tidemark.event.Limits;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Take;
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
import dev.tidemark.runtime.VertxLoops;
import dev.tidemark.stream.Streams;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.TestJvms;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/**
 * The Redis port over reads, appends and groups whose calls a test answers, one by one. It takes ten connections, all on one event loop, and its clock moves
 * only in {@link #pass}. A test may set the options before {@link #start}.
 */
final class ScriptedPort {
    static final int CONNECTIONS_MAX = 10;
    static final int BODIES_BYTES_MAX = 100_000;
    private static final long CLOSE_MS = 15_000;

    record Call(String method, List<Object> arguments, Promise<Object> result) {
        Take take() {
            return (Take) arguments.get(1);
        }

        ReadyEvents append() {
            return (ReadyEvents) arguments.get(0);
        }

        /** Completes an append. Its events get the ids of a {@link FakeStream}, from this index on. */
        void storeFrom(int index) {
            result.complete(IntStream.range(index, index + append().events().size())
                    .mapToObj(FakeStream::position)
                    .toList());
        }
    }

    private final AtomicLong nowNs = new AtomicLong(1);
    private final Clock clock = new Clock() {
        @Override
        public long wallMs() {
            return nowNs.get() / 1_000_000;
        }

        @Override
        public long monotonicNs() {
            return nowNs.get();
        }
    };

    final Vertx vertx = Vertx.vertx();
    final ClientMemory memory = new ClientMemory(64 << 20, 1 << 10, new VertxLoops(vertx), clock);
    final BodyMemory bodies = new BodyMemory(BODIES_BYTES_MAX, clock);

    long bytesPerSecond = ClientLimits.NONE;
    AccessControl access = new AccessControl(null, null, vertx, clock);

    private final BlockingQueue<Call> calls = new LinkedBlockingQueue<>();
    private final List<RespSocket> clients = new ArrayList<>();
    private int port;
    private String deployment;
    private Future<Void> stopped = Future.succeededFuture();

    private <T> T fake(Class<T> type) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, with) -> {
            Call call = new Call(
                    method.getName(), List.of(with), CallerContext.of(vertx).promise());
            calls.add(call);
            return call.result.future();
        }));
    }

    /** Starts a port, and connects its first client. */
    RespSocket start() throws Exception {
        ConnectionMemory waiting = new ConnectionMemory(64 << 20, () -> Long.MAX_VALUE, memory, clock);
        port = TestJvms.freePort();
        RespEdge edge = new RespEdge(
                RespEdge.Parts.of(
                        vertx,
                        fake(Reads.class),
                        new ServerKeyspace(fake(Streams.class), fake(Reads.class)),
                        new WritePorts(
                                fake(Writes.class), fake(Groups.class), new Limits(256 << 10, 1 << 20, 3, 1 << 20)),
                        bodies,
                        access,
                        new Connections(CONNECTIONS_MAX, waiting, new RefusalLog(clock, (ms, task) -> {})),
                        new ClientLimits(10, bytesPerSecond, new FilterLimit(FilterLimit.DEFAULT), clock),
                        new PortWarnings(clock),
                        clock),
                new RespOptions(
                        "127.0.0.1",
                        port,
                        new CommandOptions(100, CommandOptions.OnGap.ERROR, CommandOptions.OnExpire.REFUSE, false),
                        null,
                        20_000,
                        CLOSE_MS));
        deployment = vertx.deployVerticle(edge)
                .toCompletionStage()
                .toCompletableFuture()
                .get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        return connect();
    }

    /** Connects a client, which {@link #close} closes. */
    RespSocket connect() throws IOException {
        RespSocket client = new RespSocket(port);
        clients.add(client);
        return client;
    }

    /** Waits for the next call, which must be one of that method. */
    Call next(String method) throws InterruptedException {
        Call call = calls.poll(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        assertNotNull(call, "no call of " + method);
        assertEquals(method, call.method);
        return call;
    }

    void assertNoCall() {
        assertNull(calls.poll());
    }

    void pass(long ms) {
        nowNs.addAndGet(ms * 1_000_000);
    }

    /** Begins a shutdown, and returns when the port has closed its idle connections. */
    void beginStop() throws IOException {
        RespSocket idle = connect();
        assertEquals("+PONG\r\n", idle.ask("PING"));
        stopped = vertx.undeploy(deployment);
        assertTrue(idle.isClosedByServer());
    }

    void close() throws IOException {
        for (RespSocket client : clients) {
            client.close();
        }
        awaitWhileTimePasses(stopped);
        awaitWhileTimePasses(vertx.close());
    }

    /** A port that stops waits for its running replies until their time is over. */
    private void awaitWhileTimePasses(Future<Void> end) {
        Waiting.await().pollInterval(Duration.ofMillis(5)).until(() -> {
            pass(CLOSE_MS);
            return end.isComplete();
        });
    }
}
