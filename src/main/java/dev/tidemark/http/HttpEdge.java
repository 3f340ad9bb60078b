package dev.tidemark.http;

import dev.tidemark.access.AccessControl;
import dev.tidemark.backend.Backend;
import dev.tidemark.edge.ClientLimits;
import dev.tidemark.edge.Connections;
import dev.tidemark.event.id.Problem;
import dev.tidemark.http.durable.DurableRoutes;
import dev.tidemark.http.durable.LiveReads;
import dev.tidemark.http.exchange.ClientConnection;
import dev.tidemark.http.exchange.Compressor;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.HttpMetrics;
import dev.tidemark.http.exchange.ProblemJson;
import dev.tidemark.http.exchange.RequestDecoder;
import dev.tidemark.http.exchange.RequestTarget;
import dev.tidemark.http.exchange.ResponseBuffer;
import dev.tidemark.http.follow.ConsumerRoutes;
import dev.tidemark.http.follow.FollowMetrics;
import dev.tidemark.http.follow.FollowRoutes;
import dev.tidemark.http.forward.RequestForwarder;
import dev.tidemark.ingest.BodyMemory;
import dev.tidemark.runtime.AlignedTimers;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.TimingWheel;
import dev.tidemark.search.KeyIndexes;
import dev.tidemark.search.SearchMetrics;
import dev.tidemark.spread.SpreadMap;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.websocketx.extensions.WebSocketServerExtensionHandler;
import io.netty.handler.codec.http.websocketx.extensions.compression.PerMessageDeflateServerExtensionHandshaker;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.zip.Deflater;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The HTTP edge: one verticle for each event loop, all on the same port. Checks a request's origin and host, enforces deadlines, and passes requests to {@link
 * Routes}. All state of an edge belongs to its event loop.
 */
public final class HttpEdge extends VerticleBase {
    private static final Logger LOG = LoggerFactory.getLogger(HttpEdge.class);
    private static final long TICK_MS = TimingWheel.TICK_MS;
    /** Smallest step of the wall clock after which all tokens are checked for their expiry. */
    private static final long CLOCK_STEP_MS = 200;
    /** Interval of ticks while there are no requests, so that a server without load is seldom woken. */
    private static final long TICK_MS_QUIET = 1_000;
    /** Number of ticks that keep the usual interval after the last request. In that time the metrics of open connections fall to zero. */
    private static final int QUIET_TICKS_MAX = 20;

    public final HttpOptions options;
    public final Clock clock;
    public final Connections connections;
    public final AccessControl access;
    public final ClientLimits limits;
    public final HttpMetrics metrics = new HttpMetrics();
    public final SearchMetrics searchMetrics = new SearchMetrics();
    public final KeyIndexes keyIndexes;
    public final Compressor compressor = new Compressor();
    public final ResponseBuffer responseBuffer = new ResponseBuffer();

    private final BodyMemory bodies;
    private final TimingWheel wheel;
    private final Admission admission;
    private final FollowRoutes follow;
    private final ConsumerRoutes consumers;
    private final LiveReads liveReads;
    private final Routes routes;
    private final @Nullable SpreadMap spreads;
    private final RequestForwarder.@Nullable Options cluster;
    private final IdentityHashMap<HttpConnection, ClientConnection> peers = new IdentityHashMap<>();

    private volatile @Nullable HttpServer server;
    private @Nullable RequestForwarder forwarder;
    private boolean stopping;
    private Object accessVersion;
    private long clockOffsetMs;
    private Runnable cancelTick = () -> {};
    /** Number of ticks since the last request. */
    private int quietTicks = QUIET_TICKS_MAX;

    /**
     * Creates an edge for one event loop. Several edges may share a port.
     *
     * @param cluster null for a single server
     * @throws IllegalArgumentException naming an option that is wrong
     */
    public HttpEdge(
            Vertx vertx,
            Backend backend,
            RequestForwarder.@Nullable Options cluster,
            HttpOptions options,
            BodyMemory bodies,
            Connections connections,
            AccessControl access,
            ClientLimits limits,
            KeyIndexes keyIndexes,
            Clock clock) {
        this.keyIndexes = keyIndexes;
        this.options = options;
        this.cluster = cluster;
        this.clock = clock;
        this.bodies = bodies;
        this.connections = connections;
        this.access = access;
        this.limits = limits;
        spreads = backend.spreading() == null ? null : backend.spreading().map();
        wheel = new TimingWheel(clock.monotonicNs());
        accessVersion = access.version();
        admission = new Admission(options);
        follow = new FollowRoutes(backend, limits, connections.places, options, wheel, clock);
        consumers = new ConsumerRoutes(backend, follow, limits, options, clock);
        liveReads = new LiveReads(limits, follow.metrics, options.timeouts(), wheel, clock);
        DurableRoutes durable = new DurableRoutes(backend, liveReads, options, metrics);
        routes = new Routes(vertx, backend, follow, consumers, durable, options, metrics, clock);
    }

    public BodyMemory bodies() {
        return bodies;
    }

    /** The metrics of this edge's followers. Any thread. */
    public FollowMetrics followMetrics() {
        return follow.metrics;
    }

    /** The port that this edge listens on, once started. */
    public int port() {
        return server == null ? 0 : server.actualPort();
    }

    @Override
    public Future<?> start() {
        forwarder =
                cluster == null ? null : new RequestForwarder(vertx, cluster, options, spreads, routes::handle, clock);
        HttpServer starting = vertx.createHttpServer(serverOptions());
        server = starting;
        starting.connectionHandler(this::connected);
        starting.requestHandler(this::handle);
        starting.invalidRequestHandler(this::handleInvalid);
        starting.exceptionHandler(e -> LOG.debug("a connection failed before its first request", e));
        return starting.listen();
    }

    private HttpServerOptions serverOptions() {
        HttpServerOptions server = new HttpServerOptions();
        if (options.tls() != null) {
            options.tls().apply(server);
        }
        return server.setHost(options.host())
                .setPort(options.port())
                .setTcpKeepAlive(true)
                .setStrictThreadMode(true)
                .setHttp2ClearTextEnabled(false)
                .setWebSocketSubProtocols(List.of("tidemark.v1"))
                .setPerMessageWebSocketCompressionSupported(options.webSocketCompression())
                .setPerFrameWebSocketCompressionSupported(false)
                .setMaxWebSocketFrameSize(HttpOptions.CLIENT_MESSAGE_BYTES_MAX)
                .setMaxWebSocketMessageSize(HttpOptions.CLIENT_MESSAGE_BYTES_MAX)
                // A slow client must read everything that waits before it sees the close frame.
                .setWebSocketClosingTimeout((int) (1 + 12 * options.timeouts().closeMs() / 1_000));
    }

    /** Reads the certificates again, for new connections. Any thread. */
    public Future<?> renewCertificates() {
        HttpServer running = server;
        return running == null || options.tls() == null
                ? Future.succeededFuture()
                : running.updateSSLOptions(options.tls().options(), true);
    }

    // ---- connections

    private void connected(HttpConnection connection) {
        ClientConnection peer = new ClientConnection(connection, connections, options.timeouts(), wheel, clock);
        if (!connections.admits(peer.channel, peers.values(), clock.monotonicNs())
                && !follow.cutsClosingSocket()
                && !connections.places.endsWaiter()) {
            connections.refusals.connectionRefused();
            peer.leaveHttp();
            var unused = peer.channel.close();
            return;
        }
        peer.backPressure.install();
        ChannelPipeline pipeline = peer.channel.pipeline();
        pipeline.replace(HttpRequestDecoder.class, "httpDecoder", new RequestDecoder(options.headerBytesMax(), peer));
        if (options.webSocketCompression()) {
            pipeline.replace(WebSocketServerExtensionHandler.class, "webSocketExtensionHandler", compression());
        }
        peers.put(connection, peer);
        tickSoon();
        connection.closeHandler(v -> forget(peer));
        // A client that disconnects is normal, but a lack of memory for a client is an error.
        connection.exceptionHandler(e -> LOG.atLevel(e instanceof Error ? Level.ERROR : Level.DEBUG)
                .setCause(e)
                .log("a connection failed"));
    }

    /** True while a request or a subscription is under way. */
    private boolean isBusy() {
        return follow.isBusy()
                || consumers.isBusy()
                || (forwarder != null && forwarder.isBusy())
                || peers.values().stream().anyMatch(ClientConnection::busy);
    }

    /** Offers compression as Vert.x would have done, but limits the size that a client's message may expand to. */
    private static WebSocketServerExtensionHandler compression() {
        return new WebSocketServerExtensionHandler(new PerMessageDeflateServerExtensionHandshaker(
                Deflater.BEST_SPEED,
                false,
                PerMessageDeflateServerExtensionHandshaker.MAX_WINDOW_SIZE,
                true,
                true,
                HttpOptions.CLIENT_MESSAGE_BYTES_MAX));
    }

    private void tick() {
        long nowNs = clock.monotonicNs();
        wakeIfRightsChanged(nowNs);
        wheel.advance(nowNs);
        follow.tick();
        consumers.tick(nowNs);
        if (forwarder != null) {
            forwarder.tick();
        }
        quietTicks = isBusy() ? 0 : quietTicks + 1;
        if (quietTicks < QUIET_TICKS_MAX) {
            tickIn(TICK_MS);
        } else if (!peers.isEmpty()) {
            tickIn(TICK_MS_QUIET);
        }
    }

    private void wakeIfRightsChanged(long nowNs) {
        Object version = access.version();
        long offsetMs = clock.wallMs() - nowNs / 1_000_000;
        if (version != accessVersion || Math.abs(offsetMs - clockOffsetMs) >= CLOCK_STEP_MS) {
            accessVersion = version;
            clockOffsetMs = offsetMs;
            wheel.wakeAll();
        }
    }

    private void tickIn(long ms) {
        cancelTick = AlignedTimers.next(context, ms, this::tick);
    }

    /** Returns to the usual interval of ticks after a quiet time. */
    private void tickSoon() {
        if (quietTicks >= QUIET_TICKS_MAX) {
            cancelTick.run();
            tickIn(TICK_MS);
        }
        quietTicks = 0;
    }

    // ---- requests

    private void handle(HttpServerRequest request) {
        Exchange exchange = begin(request);
        if (exchange == null) {
            return;
        }
        exchange.guard(() -> {
            exchange.target = RequestTarget.parse(request.uri());
            // The admission comes first, because it adds the headers without which a page can't read a refusal.
            if (!admission.admits(exchange)) {
                return;
            }
            if (stopping && forwarder == null && !Routes.isServedWhileStopping(exchange)) {
                exchange.refuseAndClose(ProblemJson.of(
                        Problem.unavailable(Problem.Stored.NO, "the server is stopping; nothing was stored")));
            } else if (!isForwarded(exchange)) {
                routes.handle(exchange);
            }
        });
    }

    /**
     * Offers a request to the cluster's {@link RequestForwarder}, and returns true if that handles it. A stopping node still forwards, but closes each connection after
     * its response. So clients move to another node without an error.
     */
    private boolean isForwarded(Exchange exchange) {
        if (forwarder == null) {
            return false;
        }
        if (stopping) {
            exchange.peer.closeSoon();
        }
        return forwarder.takes(exchange);
    }

    /** Begins an exchange; null if its connection accepts no further request. */
    private @Nullable Exchange begin(HttpServerRequest request) {
        ClientConnection peer = peers.get(request.connection());
        if (peer == null || peer.ending()) {
            return null;
        }
        tickSoon();
        Exchange exchange = new Exchange(this, peer, request);
        peer.begin(exchange);
        return exchange;
    }

    /** Responds to input that the decoder couldn't turn into a request. Vert.x closes the connection after the response. */
    private void handleInvalid(HttpServerRequest request) {
        Exchange exchange = begin(request);
        if (exchange != null) {
            exchange.response.putHeader(HttpHeaders.CONNECTION, HttpHeaders.CLOSE);
            if (request.decoderResult().cause() instanceof TooLongHttpHeaderException
                    && !options.allowedOrigins().isEmpty()) {
                // The header Origin may lie in the part that wasn't read. This response reveals nothing but the limit.
                exchange.response.putHeader(HttpHeaders.ACCESS_CONTROL_ALLOW_ORIGIN, "*");
            }
            exchange.refuse(ProblemJson.ofInvalid(request.decoderResult().cause(), options.headerBytesMax()));
        }
    }

    /** Forgets a connection that isn't an HTTP connection any more. */
    public void forget(ClientConnection peer) {
        peers.remove(peer.connection);
        peer.leaveHttp();
    }

    // ---- shutdown

    /** Shuts down within the close timeout. Refuses new requests, sends followers their cursors, waits for running responses, and closes. */
    @Override
    public Future<?> stop() {
        stopping = true;
        follow.stop();
        consumers.stop();
        liveReads.stop();
        Promise<Void> quiet = Promise.promise();
        awaitQuiet(quiet, clock.monotonicNs());
        return quiet.future().eventually(() -> {
            follow.kill();
            if (forwarder != null) {
                forwarder.kill();
            }
            return server == null ? Future.succeededFuture() : server.close();
        });
    }

    private void awaitQuiet(Promise<Void> quiet, long sinceNs) {
        long passedMs = (clock.monotonicNs() - sinceNs) / 1_000_000;
        if (forwarder != null) {
            forwarder.stop();
        }
        boolean busy =
                isBusy() || (!peers.isEmpty() && passedMs < options.timeouts().partMs());
        if (!busy || passedMs >= options.timeouts().closeMs()) {
            quiet.complete();
        } else {
            vertx.setTimer(10, id -> awaitQuiet(quiet, sinceNs));
        }
    }
}
