package dev.tidemark.server;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.tidemark.access.AccessControl;
import dev.tidemark.access.ChangedText;
import dev.tidemark.access.JwtOptions;
import dev.tidemark.edge.Certificates;
import dev.tidemark.edge.ClientLimits;
import dev.tidemark.edge.ConnectionMemory;
import dev.tidemark.edge.Connections;
import dev.tidemark.http.Backend;
import dev.tidemark.http.HttpEdge;
import dev.tidemark.http.HttpOptions;
import dev.tidemark.http.forward.Front;
import dev.tidemark.ingest.BodyMemory;
import dev.tidemark.read.Reads;
import dev.tidemark.resp.RespEdge;
import dev.tidemark.resp.RespOptions;
import dev.tidemark.resp.command.ScanCursors;
import dev.tidemark.runtime.Beats;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.VertxLoops;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.stream.Streams;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP edges of a server, one for each processor, all on one port. The same goes for the edges for Redis clients, if there is a port for these,
 * and for those for other nodes. Edges are deployed last and end first. Any thread.
 */
public final class Edges {
    private static final Logger LOG = LoggerFactory.getLogger(Edges.class);
    /** Divisor of the heap: all request bodies together may take one such part. */
    private static final int BODIES_HEAP_PART = 8;

    /**
     * Divisor of the memory outside the heap, of which the JVM allows as much as heap: bytes that wait at connections may take one such
     * part. The rest is for output under way, and for gaps between buffers.
     */
    private static final int WAITING_PART = 2;

    /** Divisor of the heap: events that answers under way keep may take one such part. */
    private static final int EVENTS_HEAP_PART = 8;

    /** Number of open files that are kept for other things than connections, besides a fifth of the limit. */
    private static final int FILES_KEPT = 512;
    /** Number of connections that are always allowed, however low the limit for open files is. */
    private static final int CONNECTIONS_MIN = 100;

    /** Pause between two calls of {@link #lookAtFiles}. */
    private static final long FILES_LOOK_MS = 1_000;

    private static final String OLD_CERTIFICATE = "the old certificate stays in force";

    private static final String LOOPBACK = "127.0.0.1";
    private static final int FREE_PORT_TRIES = 100;
    /** Time for which a node that stops keeps idle connections, so that their next answers can say that they are the last. */
    private static final long NODE_PART_MS = 1_000;

    /** Divisor of the connections that a node's machine bears: there are those of clients, those from other nodes, and those to them. */
    private static final int NODE_PART = 3;
    /** Divisor of the connections: Redis clients may have one such part, and HTTP clients the rest. So neither can shut the other out. */
    private static final int RESP_PART = 4;

    /** Heap that an idle connection takes, with room for a request's head. */
    private static final int CONNECTION_HEAP_BYTES = 16 << 10;

    private final Vertx vertx;
    private final Configuration configuration;
    private final AccessControl access;
    private final Clock clock;
    private final List<ChangedText> certificates;
    /** The reason why the certificates on disk aren't in force; empty if they are. */
    private volatile String notRenewed = "";

    private final ConnectionMemory waiting;
    private final ConnectionMemory events;
    private final ClientLimits limits;
    private final List<HttpEdge> edges = new CopyOnWriteArrayList<>();
    private final List<RespEdge> respEdges = new CopyOnWriteArrayList<>();

    Edges(Vertx vertx, Configuration configuration, AccessControl access, Clock clock) {
        this.vertx = vertx;
        this.configuration = configuration;
        this.access = access;
        this.clock = clock;

        limits = new ClientLimits(
                configuration.get(ConfigurationKey.LIMITS_SUBSCRIPTIONS),
                configuration.get(ConfigurationKey.LIMITS_BYTES_PER_SECOND),
                clock);
        waiting = connectionMemory(clock);
        events = eventMemory(configuration, clock);
        this.certificates = Stream.of(
                        ConfigurationKey.HTTP_TLS_CERTIFICATE,
                        ConfigurationKey.HTTP_TLS_KEY,
                        ConfigurationKey.HTTP_TLS_CLIENT_CA)
                .map(key -> ChangedText.ofFile(key.name(), configuration.fileOrNull(key), OLD_CERTIFICATE))
                .toList();
    }

    /** Reads tokens and keys, and checks those of TLS. Blocks. */
    static AccessControl access(Vertx vertx, Configuration configuration, Clock clock) {
        checkTls(vertx, configuration);
        URI keys = configuration.jwtKeys();
        int leewaySeconds = (int) (configuration.get(ConfigurationKey.AUTH_JWT_LEEWAY) / 1_000);
        JwtOptions jwt = keys == null
                ? null
                : new JwtOptions(
                        keys,
                        configuration.textOrNull(ConfigurationKey.AUTH_JWT_ISSUER),
                        configuration.textOrNull(ConfigurationKey.AUTH_JWT_AUDIENCE),
                        leewaySeconds,
                        configuration.get(ConfigurationKey.AUTH_JWT_CLAIM),
                        Objects.requireNonNullElse(
                                configuration.textOrNull(ConfigurationKey.AUTH_JWT_SCOPE_PREFIX), ""));
        return new AccessControl(configuration.fileOrNull(ConfigurationKey.AUTH_TOKENS_FILE), jwt, vertx, clock);
    }

    /** See {@link AccessControl#warnings}. */
    List<String> warnings() {
        return access.warnings();
    }

    /** The token with which the server calls itself. */
    String ownToken() {
        return access.ownToken;
    }

    /** The port that the edges listen on; 0 before that. */
    int port() {
        return edges.isEmpty() ? 0 : edges.get(0).port();
    }

    /** The edges so far; more may come. */
    public List<HttpEdge> view() {
        return Collections.unmodifiableList(edges);
    }

    Future<Void> deploy(Backend backend, Streams streams) {
        HttpOptions options;
        RespOptions respOptions;
        try {
            options = httpOptions(configuration);
            respOptions = respOptions(options);
        } catch (IOException e) {
            return Future.failedFuture(e);
        }

        int connectionsMax = connectionsMax(configuration);
        int respMax = respOptions == null ? 0 : Math.max(1, connectionsMax / RESP_PART);

        Connections connections = new Connections(Math.max(1, connectionsMax - respMax), waiting, events);
        List<Future<?>> deployments = new ArrayList<>();
        deployments.add(deployHttp(Runtime.getRuntime().availableProcessors(), backend, null, options, connections));
        if (respOptions != null) {
            Connections respConnections = new Connections(respMax, waiting, events);
            deployments.addAll(deployResp(backend.reads(), streams, respOptions, respConnections));
        }
        return Future.all(deployments).mapEmpty();
    }

    /** Opens a free port on loopback, without TLS. */
    Future<Void> deployOnLoopback(Backend backend) {
        try {
            HttpOptions options = httpOptions(configuration).forNodes(LOOPBACK, freePort(LOOPBACK), false);
            return deployHttp(1, backend, null, options, new Connections(CONNECTIONS_MIN, waiting, events));
        } catch (IOException e) {
            return Future.failedFuture(e);
        }
    }

    /** Opens one of a node's two ports, on each of its event loops. */
    Future<Void> deploy(Backend backend, Front.Options front, HttpOptions options) {
        Connections connections = new Connections(connectionsMax(configuration), waiting, events);
        return deployHttp(configuration.get(ConfigurationKey.KEEPERS), backend, front, options, connections);
    }

    private Future<Void> deployHttp(
            int count, Backend backend, Front.@Nullable Options front, HttpOptions options, Connections connections) {
        // Each port has its own. Two nodes whose memory is full of bodies for the other one would wait for each other.
        BodyMemory bodies = new BodyMemory(bodiesBytesMax(configuration), clock);
        List<Future<String>> deployments = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            HttpEdge edge = new HttpEdge(vertx, backend, front, options, bodies, connections, access, limits, clock);
            edges.add(edge);
            deployments.add(vertx.deployVerticle(edge, new DeploymentOptions()));
        }
        return Future.all(deployments).mapEmpty();
    }

    private List<Future<String>> deployResp(
            Reads reads, Streams streams, RespOptions options, Connections connections) {
        RespEdge.Parts shared = new RespEdge.Parts(
                reads,
                streams,
                access,
                connections,
                limits,
                new ScanCursors(),
                new AtomicInteger(),
                new VertxLoops(vertx),
                clock);
        for (int i = 0; i < Runtime.getRuntime().availableProcessors(); i++) {
            respEdges.add(new RespEdge(shared, options));
        }
        LOG.info("resp: Redis clients can connect to {}:{}", options.host(), options.port());
        return respEdges.stream()
                .map(edge -> vertx.deployVerticle(edge, new DeploymentOptions()))
                .toList();
    }

    /**
     * A free port that all edges can share. For port 0, Vert.x would give each edge a port of its own. The system takes ports for outgoing
     * connections from a higher range, so none of them gets this one before the edges do.
     */
    private static int freePort(String host) throws IOException {
        for (int left = FREE_PORT_TRIES; ; left--) {
            try (ServerSocket socket = new ServerSocket()) {
                socket.bind(
                        new InetSocketAddress(host, ThreadLocalRandom.current().nextInt(10_000, 20_000)));
                return socket.getLocalPort();
            } catch (BindException taken) {
                if (left == 0) {
                    throw taken;
                }
            }
        }
    }

    private static long bodiesBytesMax(Configuration configuration) {
        // One body of the greatest size always has room, packed and unpacked.
        return Math.max(
                Runtime.getRuntime().maxMemory() / BODIES_HEAP_PART / (configuration.isNode() ? 2 : 1),
                2L * configuration.limits().bodyBytesMax());
    }

    private static int connectionsMax(Configuration configuration) {
        int configured = configuration.get(ConfigurationKey.LIMITS_CONNECTIONS);
        return configured == 0 ? connectionsAuto() / (configuration.isNode() ? NODE_PART : 1) : configured;
    }

    private static ConnectionMemory connectionMemory(Clock clock) {
        long bytes = Runtime.getRuntime().maxMemory() / WAITING_PART;
        LongSupplier taken = ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                .filter(pool -> pool.getName().equals("direct"))
                .findFirst()
                .<LongSupplier>map(pool -> pool::getMemoryUsed)
                .orElse(() -> Long.MAX_VALUE);
        return new ConnectionMemory(bytes, taken, clock);
    }

    private static ConnectionMemory eventMemory(Configuration configuration, Clock clock) {
        // One answer of the greatest size always has room.
        long bytes = Math.max(
                Runtime.getRuntime().maxMemory() / EVENTS_HEAP_PART,
                2L * configuration.limits().pageBytesMax());
        return new ConnectionMemory(bytes, () -> Long.MAX_VALUE, clock);
    }

    /**
     * Greatest number of connections for this machine. The limit for open files must leave enough for the archive, Redis and the JVM, and
     * the heap must bear them.
     */
    private static int connectionsAuto() {
        long files = ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                ? unix.getMaxFileDescriptorCount()
                : Long.MAX_VALUE;
        long byFiles = files / 10 * 8 - FILES_KEPT;
        long byHeap = Runtime.getRuntime().maxMemory() / CONNECTION_HEAP_BYTES;
        return (int) Math.max(CONNECTIONS_MIN, Math.min(byFiles, Math.min(byHeap, Integer.MAX_VALUE)));
    }

    /** The settings of HTTP, with a free port if none is named. */
    static HttpOptions httpOptions(Configuration configuration) throws IOException {
        String host = configuration.get(ConfigurationKey.HTTP_HOST);
        int port = configuration.get(ConfigurationKey.HTTP_PORT);
        long pingMs = configuration.get(ConfigurationKey.HTTP_WEBSOCKET_PING);
        HttpOptions.Timeouts timeouts = HttpOptions.Timeouts.DEFAULT;

        return new HttpOptions(
                host,
                port == 0 ? freePort(host) : port,
                configuration.get(ConfigurationKey.HTTP_HOSTS),
                configuration.get(ConfigurationKey.HTTP_ALLOWED_ORIGINS),
                configuration.limits(),
                Math.toIntExact(configuration.get(ConfigurationKey.HTTP_HEADER_BYTES)),
                Math.toIntExact(configuration.get(ConfigurationKey.SUBSCRIBER_BUFFER)),
                configuration.get(ConfigurationKey.HTTP_WEBSOCKET_COMPRESSION),
                tls(configuration),
                new HttpOptions.Timeouts(
                        configuration.get(ConfigurationKey.HTTP_IDLE_TIMEOUT),
                        configuration.get(ConfigurationKey.HTTP_BODY_TIMEOUT),
                        timeouts.lingerMs(),
                        timeouts.heartbeatMs(),
                        pingMs,
                        pingMs,
                        timeouts.closeMs(),
                        configuration.isNode() ? NODE_PART_MS : timeouts.partMs()));
    }

    /** Options of the port for Redis clients; null if there is none. */
    private @Nullable RespOptions respOptions(HttpOptions http) throws IOException {
        OptionalInt port = configuration.get(ConfigurationKey.RESP_PORT);
        return port.isEmpty()
                ? null
                : new RespOptions(
                        http.host(),
                        port.getAsInt() == 0 ? freePort(http.host()) : port.getAsInt(),
                        configuration.get(ConfigurationKey.RESP_ENTRIES_MAX),
                        configuration.get(ConfigurationKey.RESP_ON_GAP).equals("continue"),
                        http.tls(),
                        http.timeouts().pingMs(),
                        http.timeouts().closeMs());
    }

    private static void checkTls(Vertx vertx, Configuration configuration) {
        Certificates tls = tls(configuration);
        if (tls != null) {
            tls.check(vertx);
        }
    }

    private static @Nullable Certificates tls(Configuration configuration) {
        Path certificate = configuration.fileOrNull(ConfigurationKey.HTTP_TLS_CERTIFICATE);
        Path key = configuration.fileOrNull(ConfigurationKey.HTTP_TLS_KEY);
        return certificate == null || key == null
                ? null
                : new Certificates(certificate, key, configuration.fileOrNull(ConfigurationKey.HTTP_TLS_CLIENT_CA));
    }

    /**
     * Looks at the files again and again, on a worker, until the server stops. Its workers end before its timers do.
     *
     * @param alsoLook another look at the disk, in the same beat
     */
    void watchFiles(BooleanSupplier stopping, Runnable alsoLook) {
        Beats.next(vertx.getOrCreateContext(), FILES_LOOK_MS, () -> {
            if (stopping.getAsBoolean()) {
                return;
            }
            Runnable look = () -> {
                alsoLook.run();
                lookAtFiles();
            };
            vertx.executeBlocking(Executors.callable(look), false)
                    .onFailure(
                            failure -> LOG.warn("tokens and certificates can't be read again: {}", failure.toString()))
                    .onComplete(looked -> watchFiles(stopping, alsoLook));
        });
    }

    /**
     * Reads tokens and certificates again if they have changed on disk. While certificate and key don't fit together, the old ones stay in
     * force. Blocks.
     */
    private void lookAtFiles() {
        access.look();
        boolean changed = false;
        for (ChangedText file : certificates) {
            changed |= file.ifChanged(text -> {});
        }
        if (changed) {
            Future.succeededFuture()
                    .compose(begun -> renewCertificates())
                    .onSuccess(renewed -> {
                        notRenewed = "";
                        LOG.info("http.tls: new connections get the certificate that is on disk now");
                    })
                    .onFailure(failure -> {
                        notRenewed = failure.getMessage() + "; " + OLD_CERTIFICATE;
                        LOG.error("{}", notRenewed);
                    });
        }
        access.reportCertificates(Stream.concat(certificates.stream().map(ChangedText::trouble), Stream.of(notRenewed))
                .toList());
    }

    private Future<?> renewCertificates() {
        checkTls(vertx, configuration);
        return Future.all(Stream.concat(
                        edges.stream().map(HttpEdge::renewCertificates),
                        respEdges.stream().map(RespEdge::renewCertificates))
                .toList());
    }

    /** Ends the edges. Completes when each has ended, or failed to end. */
    Future<Void> undeploy() {
        List<Future<Void>> ended = Stream.<VerticleBase>concat(edges.stream(), respEdges.stream())
                .map(VerticleBase::deploymentID)
                .map(id -> id == null ? Future.<Void>succeededFuture() : vertx.undeploy(id))
                .toList();
        return Future.join(ended).mapEmpty();
    }
}
