package dev.tidemark.server;

import dev.tidemark.backend.Health;
import dev.tidemark.backend.Scrape;
import dev.tidemark.cluster.Node;
import dev.tidemark.http.HttpOptions;
import dev.tidemark.http.forward.LinkDialer;
import dev.tidemark.http.forward.NodeTrust;
import dev.tidemark.http.forward.RequestForwarder;
import dev.tidemark.remote.Dialer;
import dev.tidemark.remote.Peers;
import dev.tidemark.resp.ClusterKeyspace;
import dev.tidemark.resp.RespOptions;
import dev.tidemark.resp.command.Keyspace;
import dev.tidemark.runtime.StartSteps;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.server.config.EdgeSettings;
import dev.tidemark.server.health.ProcessMetrics;
import dev.tidemark.shard.Machine;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.HostAndPort;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A node's ports: one for clients, one for other nodes, and perhaps one for Redis clients. */
final class NodeListeners implements ClusterNode.Listeners {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterNode.class);
    private static final long TRUST_CHECK_MS = 10_000;

    private final Vertx vertx;
    private final Configuration configuration;
    private final StartSteps steps;
    private final Edges edges;
    private final NodeTrust trust;
    private final ProcessMetrics metrics;
    private final HttpOptions http;
    private final @Nullable RespOptions resp;
    private volatile String untrusted = "";

    /** Reads tokens and certificates. Blocking I/O. */
    NodeListeners(Machine machine, Configuration configuration, StartSteps steps) throws IOException {
        vertx = machine.vertx();
        this.configuration = configuration;
        this.steps = steps;
        edges = new Edges(vertx, configuration, machine.memory().clients, machine.clock());
        trust = NodeTrust.read(vertx, configuration.fileOrNull(ConfigurationKey.CLUSTER_CA));
        metrics = new ProcessMetrics(edges.view(), machine.memory().clients);
        EdgeSettings settings = new EdgeSettings(configuration);
        http = settings.http();
        resp = settings.resp(http);
    }

    int port() {
        return http.port();
    }

    @Override
    public Dialer dialer(Peers peers) {
        return new LinkDialer(vertx, peers, configuration.get(ConfigurationKey.CLUSTER_SECRET), trust);
    }

    @Override
    public void measure(Scrape out) {
        metrics.measure(out);
    }

    @Override
    public String untrusted() {
        return untrusted;
    }

    @Override
    public List<String> warnings() {
        return edges.warnings();
    }

    @Override
    public Health around(Health ofNode) {
        return edges.withResp(ofNode);
    }

    @Override
    public Future<Void> close() {
        return edges.undeploy();
    }

    @Override
    public Future<Void> open(ClusterNode.Parts parts) {
        HostAndPort listen = HostAndPort.parseAuthority(configuration.get(ConfigurationKey.CLUSTER_LISTEN), -1);
        boolean encrypted = configuration.nodeUrl().getScheme().equals("https");
        return open(parts, http.forNodes(listen.host(), listen.port(), encrypted), true)
                .compose(open -> encrypted ? watchTrust() : Future.succeededFuture())
                .compose(open -> open(parts, http, false))
                .compose(open -> resp == null ? Future.succeededFuture() : openResp(parts, resp))
                .onSuccess(open -> edges.watchFiles(steps::areStopping));
    }

    private Future<Void> open(ClusterNode.Parts parts, HttpOptions options, boolean forNodes) {
        Node node = parts.node();
        String host = http.host();
        String own = configuration.url(
                host.equals("0.0.0.0") || host.contains(":")
                        ? configuration.nodeUrl().getHost()
                        : host,
                port());
        node.takesClientsAt(own);
        RequestForwarder.Options forwarder = new RequestForwarder.Options(
                node,
                configuration.get(ConfigurationKey.CLUSTER_SECRET),
                trust,
                configuration.get(ConfigurationKey.CLUSTER_HOLD),
                own,
                forNodes,
                parts.calls(),
                parts.admin());
        return edges.deploy(parts.backend(), forwarder, options)
                .recover(failure ->
                        portTaken(options.host(), options.port(), forNodes ? "cluster.listen" : "--port", failure));
    }

    private Future<Void> openResp(ClusterNode.Parts parts, RespOptions options) {
        Keyspace keyspace = new ClusterKeyspace(
                parts.backend().reads().asStored(),
                parts.names(),
                Objects.requireNonNull(parts.backend().spreading()).map()::blanks,
                Objects.requireNonNull(parts.backend().spreading()).map()::replacedThrough);
        return edges.deployResp(
                        configuration.get(ConfigurationKey.KEEPERS), parts.backend(), parts.writes(), keyspace, options)
                .recover(failure -> portTaken(options.host(), options.port(), "--resp-port", failure));
    }

    private static Future<Void> portTaken(String host, int port, String setting, Throwable failure) {
        return Future.failedFuture(new IllegalStateException(
                host + ":" + port + " can't be listened on (" + failure.getMessage() + "); choose another port with "
                        + setting,
                failure));
    }

    /**
     * Checks this node's certificate periodically, because it may expire or be replaced. Returns the result of the
     * first check.
     */
    private Future<Void> watchTrust() {
        return trust.check(vertx, configuration.nodeUrl()).onComplete(checked -> {
            untrusted =
                    checked.succeeded() ? "" : String.valueOf(checked.cause().getMessage());
            steps.later(TRUST_CHECK_MS, () -> watchTrust().onFailure(failure -> LOG.error("{}", failure.getMessage())));
        });
    }
}
