package dev.tidemark.server;

import com.google.errorprone.annotations.Keep;
import dev.tidemark.backend.Backend;
import dev.tidemark.backend.ClusterAdmin;
import dev.tidemark.backend.Health;
import dev.tidemark.backend.Scrape;
import dev.tidemark.cluster.HeartbeatThread;
import dev.tidemark.cluster.LocalShards;
import dev.tidemark.cluster.Node;
import dev.tidemark.cluster.NodeAdmin;
import dev.tidemark.cluster.NodeHealth;
import dev.tidemark.cluster.NodeStreams;
import dev.tidemark.cluster.OlderNodes;
import dev.tidemark.collect.CollectedReads;
import dev.tidemark.erase.EraseCalls;
import dev.tidemark.erase.Erasures;
import dev.tidemark.group.Groups;
import dev.tidemark.group.RoutedGroups;
import dev.tidemark.ingest.ManyAppends;
import dev.tidemark.ingest.Writes;
import dev.tidemark.livelog.ClusterTable;
import dev.tidemark.livelog.redis.RedisAddress;
import dev.tidemark.livelog.redis.RedisSettings;
import dev.tidemark.read.ManyStreamPorts;
import dev.tidemark.read.StreamNames;
import dev.tidemark.relay.Relays;
import dev.tidemark.relay.ShardUpstream;
import dev.tidemark.relay.Upstream;
import dev.tidemark.remote.Dialer;
import dev.tidemark.remote.LinkedShards;
import dev.tidemark.remote.Peers;
import dev.tidemark.remote.RemoteNames;
import dev.tidemark.remote.Shards;
import dev.tidemark.runtime.AlignedTimers;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.StartSteps;
import dev.tidemark.runtime.VertxLoops;
import dev.tidemark.runtime.Workers;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.server.config.ShardSettings;
import dev.tidemark.server.health.ProcessMetrics;
import dev.tidemark.shard.Machine;
import dev.tidemark.shard.ReadPools;
import dev.tidemark.shard.Shard;
import dev.tidemark.shard.ShardOptions;
import dev.tidemark.shard.state.ConfirmedRedis;
import dev.tidemark.spread.ClusterWrites;
import dev.tidemark.spread.Spread;
import dev.tidemark.spread.SpreadMap;
import dev.tidemark.spread.SpreadPorts;
import dev.tidemark.spread.SpreadReads;
import dev.tidemark.spread.SpreadUpstream;
import dev.tidemark.tier.StoreUrl;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node of a cluster without its listeners: the heartbeat, the shards that it owns, links, relays and spread streams.
 * Production and the simulation both start this class. Each step registers in {@link StartSteps} how it is undone; the
 * node stops by undoing the steps.
 */
public final class ClusterNode {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterNode.class);
    private static final long POLL_MS = 20;
    private static final long DISK_CHECK_MS = 1_000;

    /** Longest wait of a start for the shards. Requests for those that still have no server wait by themselves. */
    private static final long SHARDS_NS = 10_000_000_000L;

    /** The ports on which clients and other nodes reach this one, and the things that belong to those. */
    public interface Listeners {
        /** Opens links to the listeners of other nodes. Blocking I/O. */
        Dialer dialer(Peers peers);

        /** Adds the metrics of the process. Blocking I/O. */
        void measure(Scrape out);

        /** The reason why other nodes can't trust this one; empty if they can. */
        String untrusted();

        /** Warnings about tokens, keys and certificates. */
        List<String> warnings();

        /** Adds checks and metrics of the listeners to those of the node. */
        Health around(Health ofNode);

        Future<Void> open(Parts parts);

        Future<Void> close();
    }

    /**
     * The parts to which the listeners pass requests.
     *
     * @param writes reach the shard of a stream on any node
     */
    public record Parts(
            Node node, Backend backend, Writes writes, StreamNames names, LinkedShards calls, ClusterAdmin admin) {}

    private final Machine machine;
    private final Network network;
    private final Vertx vertx;
    private final Clock clock;
    private final Configuration configuration;
    private final StartSteps steps;
    private final NodeAdmission admission;
    private final LocalShards shards;

    @Keep // Vert.x closes a pool that nobody refers to
    private final List<Workers> readPools;

    /** Brings the steps of a stop back from the heartbeat's thread. */
    private final CallerContext callers;

    private final String name;

    /** @param scale lets the simulation lower inner limits of the shards, so that small runs cross them */
    public ClusterNode(
            Machine machine,
            Network network,
            Configuration configuration,
            StartSteps steps,
            UnaryOperator<ShardOptions> scale) {
        this.machine = machine;
        this.network = network;
        this.configuration = configuration;
        this.steps = steps;
        vertx = machine.vertx();
        clock = machine.clock();
        Path data = configuration.get(ConfigurationKey.DATA);
        admission = new NodeAdmission(machine, configuration, steps);
        shards = new LocalShards(
                machine,
                data,
                configuration.get(ConfigurationKey.CLUSTER_SHARDS),
                new NodeShards(
                        vertx,
                        configuration,
                        clock,
                        new ConfirmedRedis(configuration.start().takePrefix()),
                        scale));
        callers = CallerContext.of(vertx);
        readPools = ReadPools.open(machine);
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

    public LocalShards shards() {
        return shards;
    }

    /**
     * Joins the cluster. The caller has locked the data directory.
     *
     * @param outside called on a worker
     */
    public Future<Void> start(Callable<Listeners> outside) {
        if (configuration.get(ConfigurationKey.CLUSTER_UNSAFE_TAKEOVER)) {
            LOG.warn(
                    "cluster.unsafe_takeover is true: if Redis forgets a take-over while object storage is unreachable,"
                            + " events can be lost without a gap");
        }
        return HeartbeatThread.start(network.forHeartbeats(), vertx, network::probe)
                .map(steps.next("joining the cluster in Redis and in the tier"))
                .compose(heartbeat -> vertx.executeBlocking(outside)
                        .compose(listeners -> newNode(heartbeat, listeners)
                                .compose(node -> vertx.executeBlocking(() -> newParts(node, listeners)))
                                .compose(parts -> join(parts, listeners))));
    }

    private Future<Node> newNode(HeartbeatThread heartbeat, Listeners listeners) {
        RedisAddress address = RedisAddress.parse(configuration.get(ConfigurationKey.REDIS_URL));
        RedisSettings settings =
                new ShardSettings(configuration).redis(address, configuration.get(ConfigurationKey.REDIS_PREFIX));
        RedisSettings redis = settings.withKeys(settings.keys().inOneSlot());
        ClusterTable table = network.table(vertx, redis);
        steps.undoBy(table::close);
        ClusterTable beats = network.table(heartbeat.vertx(), redis);
        steps.undoBy(() -> callers.here(beats.close()));

        Node.Options options = new Node.Options(
                Node.newId(name, machine.random()),
                configuration.nodeUrl().toString(),
                configuration.get(ConfigurationKey.CLUSTER_SHARDS),
                configuration.get(ConfigurationKey.CLUSTER_DEAD_AFTER));
        Node node = new Node(options, beats, heartbeat.calling(shards), heartbeat.probe(), heartbeat.loop(), clock);
        return admission
                .admit(table, redis, new OlderNodes(vertx, table, options, listeners::dialer, clock))
                .map(node);
    }

    /** Builds the parts that the listeners use. Blocking I/O. */
    private Parts newParts(Node node, Listeners listeners) {
        ClientMemory clients = machine.memory().clients;
        shards.checkDisk();
        long holdMs = configuration.get(ConfigurationKey.CLUSTER_HOLD);
        LinkedShards calls = new LinkedShards(
                vertx,
                Shard.CALLS,
                new LinkedShards.Ports(node, shards.called(), listeners.dialer(node), holdMs, clients, clock));
        long tailMs = configuration.get(ConfigurationKey.TAIL_TIMEOUT);
        VertxLoops loops = new VertxLoops(vertx);
        SpreadPorts cluster = new SpreadPorts(calls, loops, callers, clock, holdMs, tailMs, clients);
        SpreadMap spreads = new SpreadMap(cluster, shards::members);
        Upstream upstream = new SpreadUpstream(spreads, new ShardUpstream(calls, loops));
        Relays relays = NodeRelays.of(upstream, node, machine, configuration.get(ConfigurationKey.MEMORY_MAX), loops);
        NodeStreams streams = new NodeStreams(shards.served(), calls, relays);
        SpreadReads reads = new SpreadReads(spreads, streams, streams);
        shards.join(cluster, reads);
        Writes writes = new ClusterWrites(calls, spreads);
        ManyAppends many = new ManyAppends(
                writes::storePart, configuration.limits(), Shard.parsers(vertx, machine.cores()), callers, clock);
        Groups groups = RoutedGroups.of(name -> calls.at(Shards.home(name, calls.count()), Groups.class));
        Consumer<Scrape> process = listeners::measure;
        Health health = new NodeHealth(
                shards.served(),
                node,
                calls.metrics,
                process.andThen(out -> ProcessMetrics.relays(relays, out)),
                listeners::untrusted,
                listeners::warnings,
                clock);

        RemoteNames names = new RemoteNames(calls);
        return new Parts(
                node,
                new Backend(
                        streams,
                        many,
                        new CollectedReads(reads, loops),
                        new ManyStreamPorts(
                                names.forManyReads(loops),
                                configuration.get(ConfigurationKey.MEMORY_IDLE_AFTER),
                                streams::hasRoomToFollow,
                                relays::countParked),
                        reads,
                        new Erasures(
                                IntStream.range(0, calls.count())
                                        .mapToObj(shard -> calls.at(shard, EraseCalls.class))
                                        .toList(),
                                (name, member) -> Spread.shardOf(name, member, calls.count()),
                                reads,
                                reads),
                        groups,
                        streams.groupOverview(),
                        listeners.around(health),
                        new Backend.Spreading(spreads, node, shards.served())),
                writes,
                names,
                calls,
                new NodeAdmin(
                        vertx,
                        new NodeAdmin.Names(configuration.get(ConfigurationKey.CLUSTER_NAME), ProcessMetrics.version()),
                        node,
                        shards.served(),
                        health,
                        () -> machine.store(StoreUrl.parse(configuration.get(ConfigurationKey.TIER_URL)))));
    }

    /**
     * Joins the cluster. Opens the ports first, so that a node whose port is taken disturbs no shard. A stop closes the
     * ports when all shards have left.
     */
    private Future<Void> join(Parts parts, Listeners listeners) {
        Node node = parts.node;
        steps.undoBy(() -> callers.here(node.end()));
        steps.undoBy(parts.calls::close);
        steps.undoBy(listeners::close);
        return listeners.open(parts).compose(open -> {
            steps.undoBy(() -> callers.here(node.leave()));
            node.start();
            watchDisk();
            return shardsAreServed(node, clock.monotonicNs() + SHARDS_NS);
        });
    }

    private void watchDisk() {
        AlignedTimers.next(vertx.getOrCreateContext(), DISK_CHECK_MS, () -> {
            if (!steps.areStopping()) {
                vertx.executeBlocking(Executors.callable(shards::checkDisk), false)
                        .onFailure(failure -> LOG.warn("the disk can't be looked at: {}", failure.toString()))
                        .onComplete(checked -> watchDisk());
            }
        });
    }

    private Future<Void> shardsAreServed(Node node, long untilNs) {
        return node.areServed() || clock.monotonicNs() >= untilNs
                ? Future.succeededFuture()
                : vertx.timer(POLL_MS).compose(later -> shardsAreServed(node, untilNs));
    }
}
