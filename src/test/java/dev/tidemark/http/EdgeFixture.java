package dev.tidemark.http;

import dev.tidemark.access.AccessControl;
import dev.tidemark.backend.Backend;
import dev.tidemark.backend.Health;
import dev.tidemark.edge.ClientLimits;
import dev.tidemark.edge.ConnectionMemory;
import dev.tidemark.edge.Connections;
import dev.tidemark.edge.FilterLimit;
import dev.tidemark.edge.RefusalLog;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.http.forward.NodeTrust;
import dev.tidemark.http.forward.RequestForwarder;
import dev.tidemark.ingest.BodyMemory;
import dev.tidemark.ingest.ManyAppends;
import dev.tidemark.read.ManyStreamPorts;
import dev.tidemark.retention.FoldRequests;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.search.KeyIndexes;
import dev.tidemark.support.Speed;
import dev.tidemark.support.Waiting;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A real server with fakes behind it. {@link #close} checks that no event loop stood still for long. */
final class EdgeFixture implements AutoCloseable {
    static final Limits SMALL = new Limits(64 << 10, 256 << 10, 1_000, 1 << 20);
    /** Deadlines short enough to wait for. */
    static final HttpOptions.Timeouts SHORT =
            new HttpOptions.Timeouts(2_000, 700, 500, 1_000, 400, 400, 1_000, 0, 20_000);

    static final String SECRET = "0123456789abcdef";
    static final long HOLD_MS = 700;
    private static final NodeTrust TRUST = new NodeTrust(null);

    final PausableClock clock = new PausableClock();
    final FakeReads reads = new FakeReads();
    final ScriptedGroups groups = new ScriptedGroups();
    final ClientMemory clientMemory = ClientMemory.unlimited();
    final FakeIngest ingest = new FakeIngest(reads);
    private final List<Long> stallsMs = new CopyOnWriteArrayList<>();
    volatile List<Health.Check> checks = new ArrayList<>();
    final HttpClient client = HttpClient.newHttpClient();
    final Vertx vertx;
    final int port;
    final HttpEdge edge;
    /** The edge that calls the fakes. */
    final HttpEdge owner;

    final SettableShards shards = new SettableShards();
    final SettableShards ownerShards = new SettableShards();
    private final String deployment;
    private final Function<Vertx, AccessControl> access;

    final FoldRequests folds = name -> reads.streams.containsKey(name.value())
            ? Future.succeededFuture(
                    reads.stream(name.value()).count() == 0
                            ? Position.ZERO
                            : reads.stream(name.value()).end().position())
            : Future.failedFuture(Problem.noStream(name));

    EdgeFixture() {
        this(options(SMALL, HttpOptions.Timeouts.DEFAULT));
    }

    EdgeFixture(HttpOptions options) {
        this(options, 64L << 20, 1_000);
    }

    EdgeFixture(HttpOptions options, long bodiesBytesMax, int connectionsMax) {
        this(options, bodiesBytesMax, connectionsMax, false);
    }

    /** @param forwards true if clients reach a node that forwards to a second edge */
    EdgeFixture(HttpOptions options, long bodiesBytesMax, int connectionsMax, boolean forwards) {
        this(
                options,
                bodiesBytesMax,
                connectionsMax,
                forwards,
                own -> new AccessControl(null, null, own, Clock.system()));
    }

    EdgeFixture(
            HttpOptions options,
            long bodiesBytesMax,
            int connectionsMax,
            boolean forwards,
            Function<Vertx, AccessControl> access) {
        this.access = access;
        vertx = Vertx.vertx(new VertxOptions()
                .setEventLoopPoolSize(2)
                .setBlockedThreadCheckInterval(100)
                .setMaxEventLoopExecuteTime(1_500)
                .setMaxEventLoopExecuteTimeUnit(TimeUnit.MILLISECONDS)
                .setWarningExceptionTime(1_500)
                .setWarningExceptionTimeUnit(TimeUnit.MILLISECONDS));
        ((VertxInternal) vertx)
                .blockedThreadChecker()
                .setThreadBlockedHandler(event -> stallsMs.add(event.duration() / 1_000_000));
        RequestForwarder.Options front = forwards
                ? new RequestForwarder.Options(shards, SECRET, TRUST, HOLD_MS, "http://first", false, null, null)
                : null;
        edge = newEdge(front, options, bodiesBytesMax, connectionsMax);
        if (forwards) {
            ownerShards.here = true;
            RequestForwarder.Options forNodes =
                    new RequestForwarder.Options(ownerShards, SECRET, TRUST, HOLD_MS, "http://owner", true, null, null);
            owner = newEdge(forNodes, options.forNodes("127.0.0.1", 0, false), bodiesBytesMax, connectionsMax);
            await(vertx.deployVerticle(owner));
            shards.moveTo(owner.port());
        } else {
            owner = edge;
        }
        deployment = await(vertx.deployVerticle(edge));
        port = edge.port();
        clock.resume();
    }

    /** Pauses the {@link #clock}. A test resumes it to wait for a deadline. */
    EdgeFixture paused() {
        clock.pause();
        return this;
    }

    HttpEdge newEdge(
            RequestForwarder.@Nullable Options front, HttpOptions options, long bodiesBytesMax, int connectionsMax) {
        ManyAppends many = new ManyAppends(
                ingest::storePart, options.limits(), vertx::executeBlocking, CallerContext.of(vertx), Clock.system());
        Backend fakes = new Backend(
                ingest,
                many,
                reads,
                new ManyStreamPorts(
                        (prefixes, after, limit) ->
                                Future.succeededFuture(new ManyStreamPorts.Listed(List.of(), List.of())),
                        60_000,
                        () -> true,
                        parked -> {}),
                folds,
                null,
                groups.port,
                groups.overview,
                () -> checks,
                null);
        return new HttpEdge(
                vertx,
                front != null && front.forNodes() ? OneMember.around(fakes, ownerShards) : fakes,
                front,
                options,
                new BodyMemory(bodiesBytesMax, clock),
                new Connections(connectionsMax, memory(), new RefusalLog(Clock.system(), (ms, task) -> {})),
                access.apply(vertx),
                new ClientLimits(1_000, ClientLimits.NONE, new FilterLimit(FilterLimit.DEFAULT), Clock.system()),
                KeyIndexes.of(vertx, clientMemory, clock),
                clock);
    }

    private ConnectionMemory memory() {
        return new ConnectionMemory(64 << 20, () -> Long.MAX_VALUE, clientMemory, Clock.system());
    }

    static HttpOptions options(Limits limits, HttpOptions.Timeouts timeouts) {
        return options(limits, timeouts, List.of(), List.of(), 1 << 20);
    }

    static HttpOptions options(
            Limits limits,
            HttpOptions.Timeouts timeouts,
            List<String> hosts,
            List<String> origins,
            int subscriberBufferBytes) {
        return new HttpOptions(
                "127.0.0.1",
                0,
                hosts,
                origins,
                limits,
                8192,
                subscriberBufferBytes,
                false,
                null,
                timeouts,
                List.of(),
                List.of());
    }

    static <T> T await(Future<T> future) {
        try {
            return future.toCompletionStage().toCompletableFuture().get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    RawClient raw() throws IOException {
        return new RawClient(port);
    }

    /** Sends one raw request on a connection of its own. */
    RawClient.Answer raw(String request) throws IOException {
        try (RawClient raw = raw()) {
            return raw.send(request).answer(!request.startsWith("HEAD"));
        }
    }

    /** A raw request without body. */
    RawClient.Answer ask(String method, String target, String... headers) throws IOException {
        return raw(head(method + " " + target, headers));
    }

    /** The head of a request without body. */
    static String head(String methodAndTarget, String... headers) {
        StringBuilder request = new StringBuilder(methodAndTarget + " HTTP/1.1\r\nHost: localhost\r\n");
        for (String header : headers) {
            request.append(header).append("\r\n");
        }
        return request.append("\r\n").toString();
    }

    RawClient.Answer get(String target, String... headers) throws IOException {
        return ask("GET", target, headers);
    }

    HttpResponse<String> post(String target, String contentType, String body) throws Exception {
        return client.send(
                HttpRequest.newBuilder(uri(target))
                        .header("Content-Type", contentType)
                        .POST(HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                BodyHandlers.ofString());
    }

    URI uri(String target) {
        return URI.create("http://127.0.0.1:" + port + target);
    }

    static JsonObject json(RawClient.Answer answer) {
        return new JsonObject(answer.text());
    }

    void stop() {
        await(vertx.undeploy(deployment));
    }

    FakeReads.FakeSubscription subscription() throws InterruptedException {
        FakeReads.@Nullable FakeSubscription subscription =
                reads.subscriptions.poll(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        if (subscription == null) {
            throw new AssertionError("nobody subscribed");
        }
        return subscription;
    }

    @Override
    public void close() {
        clock.resume();
        await(vertx.close());
        stallsMs.forEach(ms -> Speed.expect("a task of an event loop", ms, 1_500));
    }
}
