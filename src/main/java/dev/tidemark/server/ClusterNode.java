package dev.tidemark.server;

import com.google.errorprone.annotations.Keep;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.backend.Backend;
import dev.tidemark.backend.ClusterAdmin;
import dev.tidemark.backend.Health;
import dev.tidemark.backend.Scrape;
import dev.tidemark.cluster.ClusterFormat;
import dev.tidemark.cluster.ClusterIdentity;
import dev.tidemark.cluster.HeartbeatThread;
import dev.tidemark.cluster.LocalShards;
import dev.tidemark.cluster.Node;
import dev.tidemark.cluster.NodeAdmin;
import dev.tidemark.cluster.NodeHealth;
import dev.tidemark.cluster.NodeStreams;
import dev.tidemark.group.Groups;
import dev.tidemark.group.RoutedGroups;
import dev.tidemark.http.HttpOptions;
import dev.tidemark.http.forward.Front;
import dev.tidemark.http.forward.LinkDialer;
import dev.tidemark.http.forward.NodeTrust;
import dev.tidemark.ingest.ManyAppends;
import dev.tidemark.ingest.Writes;
import dev.tidemark.livelog.redis.RedisAddress;
import dev.tidemark.livelog.redis.RedisClusterTable;
import dev.tidemark.livelog.redis.RedisSettings;
import dev.tidemark.relay.Relays;
import dev.tidemark.relay.ShardUpstream;
import dev.tidemark.relay.Upstream;
import dev.tidemark.remote.LinkedShards;
import dev.tidemark.remote.RemoteNames;
import dev.tidemark.remote.Shards;
import dev.tidemark.resp.ClusterKeyspace;
import dev.tidemark.resp.RespOptions;
import dev.tidemark.resp.command.Keyspace;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.VertxLoops;
import dev.tidemark.runtime.Workers;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.server.config.EdgeSettings;
import dev.tidemark.server.config.ShardSettings;
import dev.tidemark.server.health.HeapReturn;
import dev.tidemark.server.health.ProcessMetrics;
import dev.tidemark.shard.FormatMarks;
import dev.tidemark.shard.ReadPools;
import dev.tidemark.shard.Shard;
import dev.tidemark.spread.ClusterWrites;
import dev.tidemark.spread.SpreadMap;
import dev.tidemark.spread.SpreadPorts;
import dev.tidemark.spread.SpreadReads;
import dev.tidemark.spread.SpreadUpstream;
import dev.tidemark.tier.StoreUrl;
import dev.tidemark.tier.sync.TierStart;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.HostAndPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A node of a cluster: the shards that it owns, a port for clients, and one for other nodes. */
final class ClusterNode extends Service {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterNode.class);
    private static final long LOOK_MS = 20;
    private static final long IDENTITY_LOOK_MS = 3_000;
    private static final long TRUST_LOOK_MS = 10_000;
    /** Longest wait of a start for the shards. Requests for those that still have no server wait by themselves. */
    private static final long SHARDS_NS = 10_000_000_000L;

    private final Vertx forHeartbeats;

    private final ClusterFormat format;
    private final LocalShards shards;

    @Keep // Vert.x closes a pool that nobody refers to
    private final List<Workers> readPools;

    /** Brings the steps of a stop back from the heartbeat's thread. */
    private final CallerContext callers;

    private final String name;

    /** The reason why other nodes can't trust this one; empty if they can. */
    private volatile String untrusted = "";
    /** See {@link ClusterIdentity#isNew}; known before the node joins. */
    private volatile boolean isNewCluster;

    /** @param forHeartbeats an instance with one event loop; closed with the node */
    ClusterNode(Vertx vertx, Vertx forHeartbeats, Configuration configuration, Clock clock) {
        super(vertx, configuration, clock);
        this.forHeartbeats = forHeartbeats;
        format = new ClusterFormat(
                configuration.get(ConfigurationKey.TIER_URL), configuration.get(ConfigurationKey.DATA));
        shards =
                new NodeShards(vertx, configuration, clock, () -> isNewCluster).newHost(new FormatMarks(vertx, format));
        callers = CallerContext.of(vertx);
        readPools = ReadPools.open(shards.machine());
        steps.undoBy(() -> callers.here(forHeartbeats.close()));
        steps.undoBy(shards::close);

        name = name(configuration.get(ConfigurationKey.CLUSTER_NODE));
    }

    private static String name(String configured) {
        try {
            return configured.equals("auto") ? InetAddress.getLocalHost().getHostName() : configured;
        } catch (UnknownHostException e) {
            return "node";
        }
    }

    @Override
    Future<Void> startIn(DataDirectory data) {
        return Future.succeededFuture(data.id())
                .map(steps.next("warming up"))
                .compose(this::warmUp)
                .compose(steps::unlessStopping)
                .compose(warm -> HeartbeatThread.start(forHeartbeats, vertx))
                .map(steps.next("joining the cluster in Redis and in the tier"))
                .compose(this::newNode)
                .compose(node -> vertx.executeBlocking(() -> newPorts(node)).compose(ports -> join(node, ports)));
    }

    private Future<Void> warmUp(String name) {
        return vertx.executeBlocking(Executors.callable(shards::lookAtDisk))
                .compose(looked -> ShardWarmUp.run(vertx, configuration, name, clock));
    }

    private Future<Node> newNode(HeartbeatThread heartbeat) {
        RedisAddress address = RedisAddress.parse(configuration.get(ConfigurationKey.REDIS_URL));
        RedisSettings settings =
                new ShardSettings(configuration).redis(address, configuration.get(ConfigurationKey.REDIS_PREFIX));
        RedisSettings redis = settings.withKeys(settings.keys().inOneSlot());
        RedisClusterTable table = new RedisClusterTable(vertx, redis, clock);
        steps.undoBy(table::close);
        RedisClusterTable beats = new RedisClusterTable(heartbeat.vertx(), redis, clock);
        steps.undoBy(() -> callers.here(beats.close()));

        Node node = new Node(
                new Node.Options(
                        Node.newId(name),
                        configuration.nodeUrl().toString(),
                        configuration.get(ConfigurationKey.CLUSTER_SHARDS),
                        configuration.get(ConfigurationKey.CLUSTER_DEAD_AFTER)),
                beats,
                heartbeat.calling(shards),
                heartbeat.probe(),
                heartbeat.loop(),
                clock);
        format.seenBy(node);
        String terms = "cluster " + configuration.get(ConfigurationKey.CLUSTER_NAME) + " with " + node.shards()
                + " shards, checksum of the secret "
                + (configuration.get(ConfigurationKey.CLUSTER_SECRET).hashCode() & 0xffff);
        return identify(table, address, () -> agree(table, terms, redis.keys().owner()))
                .onSuccess(id -> keepIdentity(table, id, terms))
                .map(node);
    }

    /** Writes id and terms again if Redis has lost them. Otherwise the next node to start would set them, whatever its settings are. */
    private void keepIdentity(RedisClusterTable table, String id, String terms) {
        later(
                IDENTITY_LOOK_MS,
                () -> Future.join(table.identify(id), table.agree(terms))
                        .onComplete(tried -> keepIdentity(table, id, terms)));
    }

    private static Future<?> agree(RedisClusterTable table, String terms, String key) {
        return table.agree(terms).map(agreed -> {
            if (!agreed.equals(terms)) {
                throw new IllegalStateException("cluster.name, cluster.shards and cluster.secret: this node is set to '"
                        + terms + "', but the Redis prefix belongs to '" + agreed
                        + "'; use the settings of the other nodes, or another redis.prefix and tier.url."
                        + " To change the secret, stop all nodes and delete the key " + key);
            }
            return agreed;
        });
    }

    /** Checks this node against the tier, and then against Redis ({@code agreed}). A node that is refused binds neither of them. */
    private Future<String> identify(RedisClusterTable table, RedisAddress address, Supplier<Future<?>> agreed) {
        StoreUrl tier = StoreUrl.parse(configuration.get(ConfigurationKey.TIER_URL));
        return table.id()
                .map(known -> new ClusterIdentity.Claim(
                        known,
                        configuration.get(ConfigurationKey.CLUSTER_NAME),
                        configuration.get(ConfigurationKey.CLUSTER_SHARDS),
                        address + " (prefix " + configuration.get(ConfigurationKey.REDIS_PREFIX) + ")"))
                .compose(ours -> inTier(() -> new ClusterIdentity(
                        TierStart.tryStore(
                                        tier,
                                        tier.open(),
                                        UUID.randomUUID().toString(),
                                        configuration.get(ConfigurationKey.DATA))
                                .open(),
                        ours,
                        configuration.start().takePrefix())))
                .onSuccess(admitted -> isNewCluster = admitted.isNew())
                .compose(admitted -> agreed.get().map(admitted))
                .compose(admitted -> inTier(() -> admitted.store(configuration.get(ConfigurationKey.DATA))))
                .compose(table::identify);
    }

    private <T> Future<T> inTier(Callable<T> step) {
        return TierStart.onWorker(vertx, step)
                .recover(failure ->
                        Future.failedFuture(new StartException("tier.url: " + failure.getMessage(), failure)));
    }

    /** Everything behind the node's two ports. */
    private record Ports(
            Edges edges,
            Backend backend,
            HttpOptions options,
            @Nullable RespOptions resp,
            NodeTrust trust,
            LinkedShards calls,
            ClusterAdmin admin) {}

    /** Blocks. */
    private Ports newPorts(Node node) throws IOException {
        ClientMemory clients = shards.memory().clients;
        Edges edges = new Edges(vertx, configuration, clients, clock);
        shards.lookAtDisk();
        NodeTrust trust = NodeTrust.read(vertx, configuration.fileOrNull(ConfigurationKey.CLUSTER_CA));
        LinkDialer dialer = new LinkDialer(vertx, node, configuration.get(ConfigurationKey.CLUSTER_SECRET), trust);
        long holdMs = configuration.get(ConfigurationKey.CLUSTER_HOLD);
        LinkedShards calls = new LinkedShards(
                vertx, Shard.CALLS, new LinkedShards.Ports(node, shards.called(), dialer, holdMs, clients, clock));
        long tailMs = configuration.get(ConfigurationKey.TAIL_TIMEOUT);
        VertxLoops loops = new VertxLoops(vertx);
        SpreadPorts cluster = new SpreadPorts(calls, loops, callers, clock, holdMs, tailMs, clients);
        SpreadMap spreads = new SpreadMap(cluster, shards::members);
        Upstream upstream = new SpreadUpstream(spreads, new ShardUpstream(calls, loops));
        Relays relays = NodeRelays.of(
                upstream, node, shards.memory(), configuration.get(ConfigurationKey.MEMORY_MAX), loops, clock);
        NodeStreams streams = new NodeStreams(shards.served(), calls, relays);
        SpreadReads reads = new SpreadReads(spreads, streams, streams);
        shards.join(cluster, reads);
        ManyAppends many = new ManyAppends(
                new ClusterWrites(calls, spreads)::storePart,
                configuration.limits(),
                Shard.parsers(vertx, Runtime.getRuntime().availableProcessors()),
                callers,
                clock);
        Groups groups = new RoutedGroups(name -> calls.at(Shards.home(name, calls.count()), Groups.class));
        Consumer<Scrape> process = new ProcessMetrics(edges.view(), clients)::measure;
        Health health = new NodeHealth(
                shards.served(),
                node,
                calls.figures,
                process.andThen(out -> ProcessMetrics.relays(relays, out)),
                () -> untrusted,
                edges::warnings,
                clock);

        EdgeSettings settings = new EdgeSettings(configuration);
        HttpOptions http = settings.http();
        return new Ports(
                edges,
                new Backend(
                        streams,
                        many,
                        reads,
                        reads,
                        groups,
                        streams.groupOverview(),
                        edges.withResp(health),
                        new Backend.Spreading(spreads, node, shards.served())),
                http,
                settings.resp(http),
                trust,
                calls,
                new NodeAdmin(
                        vertx,
                        new NodeAdmin.Names(configuration.get(ConfigurationKey.CLUSTER_NAME), ProcessMetrics.version()),
                        node,
                        shards.served(),
                        health,
                        format));
    }

    /** Opens the ports first, so that a node whose port is taken disturbs no shard. A stop closes them when all shards have left. */
    private Future<Void> join(Node node, Ports ports) {
        HostAndPort listen = HostAndPort.parseAuthority(configuration.get(ConfigurationKey.CLUSTER_LISTEN), -1);
        port = ports.options.port();
        steps.undoBy(() -> callers.here(node.end()));
        steps.undoBy(ports.calls::close);
        steps.undoBy(ports.edges::undeploy);
        boolean encrypted = configuration.nodeUrl().getScheme().equals("https");
        return open(node, ports, ports.options.forNodes(listen.host(), listen.port(), encrypted), true)
                .compose(open -> encrypted ? watchTrust(ports.trust) : Future.succeededFuture())
                .compose(open -> open(node, ports, ports.options, false))
                .compose(open -> openResp(ports))
                .compose(open -> {
                    steps.undoBy(() -> callers.here(node.leave()));
                    node.start();
                    ports.edges.watchFiles(steps::areStopping, shards::lookAtDisk);
                    HeapReturn.every(configuration.get(ConfigurationKey.MEMORY_IDLE_AFTER));
                    return shardsAreServed(node, clock.monotonicNs() + SHARDS_NS);
                });
    }

    private Future<Void> shardsAreServed(Node node, long untilNs) {
        for (int shard = 0; shard < node.shards(); shard++) {
            if (node.url(shard) == null && clock.monotonicNs() < untilNs) {
                return vertx.timer(LOOK_MS).compose(later -> shardsAreServed(node, untilNs));
            }
        }
        return Future.succeededFuture();
    }

    private Future<Void> open(Node node, Ports ports, HttpOptions options, boolean forNodes) {
        String host = ports.options.host();
        String own = configuration.url(
                host.equals("0.0.0.0") || host.contains(":")
                        ? configuration.nodeUrl().getHost()
                        : host,
                port);
        node.takesClientsAt(own);
        Front.Options front = new Front.Options(
                node,
                configuration.get(ConfigurationKey.CLUSTER_SECRET),
                ports.trust,
                configuration.get(ConfigurationKey.CLUSTER_HOLD),
                own,
                forNodes,
                ports.calls,
                ports.admin);
        return ports.edges
                .deploy(ports.backend, front, options)
                .recover(failure ->
                        taken(options.host(), options.port(), forNodes ? "cluster.listen" : "--port", failure));
    }

    private Future<Void> openResp(Ports ports) {
        Keyspace keyspace = new ClusterKeyspace(ports.backend.reads(), new RemoteNames(ports.calls));
        Writes writes = new ClusterWrites(
                ports.calls, Objects.requireNonNull(ports.backend.spreading()).map());
        RespOptions resp = ports.resp;
        return resp == null
                ? Future.succeededFuture()
                : ports.edges
                        .deployResp(configuration.get(ConfigurationKey.KEEPERS), ports.backend, writes, keyspace, resp)
                        .recover(failure -> taken(resp.host(), resp.port(), "--resp-port", failure));
    }

    private static Future<Void> taken(String host, int port, String setting, Throwable failure) {
        return Future.failedFuture(new IllegalStateException(
                host + ":" + port + " can't be listened on (" + failure.getMessage() + "); choose another port with "
                        + setting,
                failure));
    }

    /** Checks this node's certificate again and again, because it may expire or be replaced. Gives the result of the first check. */
    private Future<Void> watchTrust(NodeTrust trust) {
        return trust.check(vertx, configuration.nodeUrl()).onComplete(checked -> {
            untrusted =
                    checked.succeeded() ? "" : String.valueOf(checked.cause().getMessage());
            later(TRUST_LOOK_MS, () -> watchTrust(trust).onFailure(failure -> LOG.error("{}", failure.getMessage())));
        });
    }

    /** Runs a task after a pause, unless the node is stopping by then. Its workers end before its timers do. */
    private void later(long pauseMs, Runnable task) {
        vertx.setTimer(pauseMs, timer -> {
            if (!steps.areStopping()) {
                task.run();
            }
        });
    }
}
