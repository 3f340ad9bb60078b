package dev.tidemark.server;

import dev.tidemark.access.AccessControl;
import dev.tidemark.access.ChangedText;
import dev.tidemark.backend.Backend;
import dev.tidemark.backend.Health;
import dev.tidemark.edge.Certificates;
import dev.tidemark.edge.ClientLimits;
import dev.tidemark.edge.ConnectionMemory;
import dev.tidemark.edge.Connections;
import dev.tidemark.edge.FilterLimit;
import dev.tidemark.edge.RefusalLog;
import dev.tidemark.http.HttpEdge;
import dev.tidemark.http.HttpOptions;
import dev.tidemark.http.forward.RequestForwarder;
import dev.tidemark.ingest.BodyMemory;
import dev.tidemark.ingest.Writes;
import dev.tidemark.resp.RespEdge;
import dev.tidemark.resp.RespOptions;
import dev.tidemark.resp.ServerKeyspace;
import dev.tidemark.resp.command.Keyspace;
import dev.tidemark.resp.command.PortWarnings;
import dev.tidemark.resp.command.WritePorts;
import dev.tidemark.runtime.AlignedTimers;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.search.KeyIndexes;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.server.config.EdgeSettings;
import dev.tidemark.server.health.RespHealth;
import dev.tidemark.stream.Streams;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP edges of a server, one for each processor, all on one port. The same goes for the edges for Redis clients, if there is a port for these,
 * and for those for other nodes. Edges are deployed last and end first. Any thread.
 */
final class Edges {
    private static final Logger LOG = LoggerFactory.getLogger(Edges.class);

    /** Pause between two calls of {@link #reloadFiles}. */
    private static final long FILES_CHECK_MS = 1_000;

    private static final String OLD_CERTIFICATE = "the old certificate stays in force";

    private static final String LOOPBACK = "127.0.0.1";

    private final Vertx vertx;
    private final Configuration configuration;
    private final EdgeSettings settings;
    private final AccessControl access;
    private final Clock clock;
    private final List<ChangedText> certificates;
    /** The reason why the certificates on disk aren't in force; empty if they are. */
    private volatile String notRenewed = "";

    private final ConnectionMemory waiting;

    private final ClientLimits limits;
    private final KeyIndexes keyIndexes;
    private final RefusalLog refusals;
    private final PortWarnings respWarnings;
    private final List<HttpEdge> edges = new CopyOnWriteArrayList<>();
    private final List<RespEdge> respEdges = new CopyOnWriteArrayList<>();

    /** Checks the keys of TLS, and reads tokens and keys. Blocking I/O. */
    Edges(Vertx vertx, Configuration configuration, ClientMemory clients, Clock clock) {
        this(vertx, configuration, access(vertx, configuration, clock), clients, clock);
    }

    Edges(Vertx vertx, Configuration configuration, AccessControl access, ClientMemory clients, Clock clock) {
        this.vertx = vertx;
        this.configuration = configuration;
        this.access = access;
        this.clock = clock;

        settings = new EdgeSettings(configuration);
        limits = new ClientLimits(
                configuration.get(ConfigurationKey.LIMITS_SUBSCRIPTIONS),
                configuration.get(ConfigurationKey.LIMITS_BYTES_PER_SECOND),
                new FilterLimit(configuration.get(ConfigurationKey.LIMITS_FILTERS)),
                clock);
        keyIndexes = KeyIndexes.of(vertx, clients, clock);
        refusals = new RefusalLog(clock, (ms, task) -> vertx.setTimer(ms, id -> task.run()));
        respWarnings = new PortWarnings(clock);

        waiting = settings.connectionMemory(clients, clock);
        this.certificates = Stream.of(
                        ConfigurationKey.HTTP_TLS_CERTIFICATE,
                        ConfigurationKey.HTTP_TLS_KEY,
                        ConfigurationKey.HTTP_TLS_CLIENT_CA)
                .map(key -> ChangedText.ofFile(key.name(), configuration.fileOrNull(key), OLD_CERTIFICATE))
                .toList();
    }

    private static AccessControl access(Vertx vertx, Configuration configuration, Clock clock) {
        EdgeSettings settings = new EdgeSettings(configuration);
        checkTls(vertx, settings);
        return new AccessControl(
                configuration.fileOrNull(ConfigurationKey.AUTH_TOKENS_FILE), settings.jwt(), vertx, clock);
    }

    /** See {@link AccessControl#warnings}. */
    List<String> warnings() {
        return Stream.concat(
                        Stream.of(access.warnings(), limits.warnings()),
                        edges.stream().map(edge -> edge.connections.places.warnings()))
                .flatMap(List::stream)
                .distinct()
                .toList();
    }

    /** Adds the check and the metric of the port for Redis clients. */
    Health withResp(Health others) {
        return new RespHealth(others, respWarnings, clock);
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
    List<HttpEdge> view() {
        return Collections.unmodifiableList(edges);
    }

    Future<Void> deploy(Backend backend, Streams streams) {
        HttpOptions options;
        RespOptions respOptions;
        try {
            options = settings.http();
            respOptions = settings.resp(options);
        } catch (IOException e) {
            return Future.failedFuture(e);
        }

        int count = Runtime.getRuntime().availableProcessors();
        Connections connections = new Connections(settings.httpConnectionsMax(), waiting, refusals);
        Future<Void> http = deployHttp(count, backend, null, options, connections);
        return respOptions == null
                ? http
                : Future.all(
                                http,
                                deployResp(
                                        count,
                                        backend,
                                        backend.ingest(),
                                        new ServerKeyspace(streams, backend.reads()),
                                        respOptions))
                        .mapEmpty();
    }

    /** Opens a port on loopback, without TLS. The system chooses it, because another process may take one that was found free. */
    Future<Void> deployOnLoopback(Backend backend) {
        try {
            HttpOptions options = settings.http().forNodes(LOOPBACK, 0, false);
            return deployHttp(
                    1, backend, null, options, new Connections(EdgeSettings.CONNECTIONS_MIN, waiting, refusals));
        } catch (IOException e) {
            return Future.failedFuture(e);
        }
    }

    /** Opens one of a node's two ports, on each of its event loops. */
    Future<Void> deploy(Backend backend, RequestForwarder.Options forwarder, HttpOptions options) {
        int connectionsMax = forwarder.forNodes() ? settings.connectionsMax() : settings.httpConnectionsMax();
        Connections connections = new Connections(connectionsMax, waiting, refusals);
        return deployHttp(configuration.get(ConfigurationKey.KEEPERS), backend, forwarder, options, connections);
    }

    private Future<Void> deployHttp(
            int count,
            Backend backend,
            RequestForwarder.@Nullable Options forwarder,
            HttpOptions options,
            Connections connections) {
        // Each port has its own memory for bodies. Otherwise two nodes whose memory is full of bodies for each other
        // would deadlock.
        BodyMemory bodies = new BodyMemory(settings.bodiesBytesMax(), clock);
        List<Future<String>> deployments = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            HttpEdge edge = new HttpEdge(
                    vertx, backend, forwarder, options, bodies, connections, access, limits, keyIndexes, clock);
            edges.add(edge);
            deployments.add(vertx.deployVerticle(edge, new DeploymentOptions()));
        }
        return Future.all(deployments).mapEmpty();
    }

    /** Opens the port for Redis clients, on so many event loops. */
    Future<Void> deployResp(int count, Backend backend, Writes writes, Keyspace keyspace, RespOptions options) {
        Connections connections = new Connections(settings.respConnectionsMax(), waiting, refusals);
        WritePorts writing = configuration.get(ConfigurationKey.RESP_WRITE)
                ? new WritePorts(writes, backend.groups(), configuration.limits())
                : null;
        BodyMemory bodies = new BodyMemory(settings.respBodiesBytesMax(), clock);
        RespEdge.Parts parts = RespEdge.Parts.of(
                vertx, backend.reads(), keyspace, writing, bodies, access, connections, limits, respWarnings, clock);
        for (int i = 0; i < count; i++) {
            respEdges.add(new RespEdge(parts, options));
        }
        LOG.info("resp: Redis clients can connect to {}:{}", options.host(), options.port());
        return Future.all(respEdges.stream()
                        .map(edge -> vertx.deployVerticle(edge, new DeploymentOptions()))
                        .toList())
                .mapEmpty();
    }

    private static void checkTls(Vertx vertx, EdgeSettings settings) {
        Certificates tls = settings.tls();
        if (tls != null) {
            tls.check(vertx);
        }
    }

    /**
     * Periodically reloads tokens and certificates on a worker, until the server stops. Vert.x ends its workers before
     * its timers.
     */
    void watchFiles(BooleanSupplier stopping) {
        AlignedTimers.next(vertx.getOrCreateContext(), FILES_CHECK_MS, () -> {
            if (stopping.getAsBoolean()) {
                return;
            }

            vertx.executeBlocking(Executors.callable(this::reloadFiles), false)
                    .onFailure(
                            failure -> LOG.warn("tokens and certificates can't be read again: {}", failure.toString()))
                    .onComplete(checked -> watchFiles(stopping));
        });
    }

    /**
     * Reads tokens and certificates again if they have changed on disk. While certificate and key don't fit together, the old ones stay in
     * force. Blocking I/O.
     */
    private void reloadFiles() {
        access.reload();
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
        checkTls(vertx, settings);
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
