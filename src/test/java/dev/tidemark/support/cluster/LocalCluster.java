package dev.tidemark.support.cluster;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.backend.ShardMap;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.load.Ledger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The processes of a cluster on this machine: nodes and their Redis. A directory is the tier. Begin with {@link #of} or
 * {@link #withFailover}, and then start all nodes together, or one {@link #node} after the other.
 */
public final class LocalCluster implements AutoCloseable {
    public static final int SHARDS = 6;
    private static final int NODES = 3;

    private final Path dir;
    private final NodeNetwork network;
    private final Path tier;
    private final Path tierAway;
    private final List<NodeProcess> nodes = new CopyOnWriteArrayList<>();
    private final Supplier<Api> anyNode = inTurn(0);
    private final int shards;
    private final Map<String, String> moreSettings = new HashMap<>();
    private ClusterRedis redis;
    private int nodesMade;

    private LocalCluster(Path dir, int shards, NodeNetwork network, ClusterRedis redis) throws IOException {
        this.dir = dir;
        this.shards = shards;
        this.network = network;
        tier = Files.createDirectories(dir.resolve("tier"));
        tierAway = dir.resolve("tier-away");
        this.redis = redis;
    }

    /** A cluster with one Redis and the server's defaults. It has no node yet. */
    public static LocalCluster of(Path dir, int shards) throws IOException {
        return new LocalCluster(dir, shards, NodeNetwork.ofLoopback(), new ClusterRedis.Single(RedisProcess.start()));
    }

    /** A cluster with Sentinel, {@link #SHARDS} shards and short lags. It has no node yet. */
    public static LocalCluster withFailover(Path dir) throws IOException {
        NodeNetwork network = NodeNetwork.ofLoopback();
        return withFailover(dir, network, new ClusterRedis.WithSentinel(network.host()));
    }

    /** The same with another network or Redis. Closes both at its end. */
    public static LocalCluster withFailover(Path dir, NodeNetwork network, ClusterRedis redis) throws IOException {
        return new LocalCluster(dir, SHARDS, network, redis)
                .with(Map.of(
                        "TIDEMARK_REDIS_REPLICAS",
                        "1",
                        "TIDEMARK_TIER_MAX_LAG",
                        "2s",
                        "TIDEMARK_FOLD_MAX_LAG",
                        "1s",
                        "TIDEMARK_INSECURE",
                        "true"));
    }

    /** A cluster with the server's defaults, also for {@code redis.replicas}. It has no node yet. */
    public static LocalCluster inZones(Path dir, int shards, NodeNetwork network, ZonedRedis redis) throws IOException {
        return new LocalCluster(dir, shards, network, redis)
                .with(Map.of("TIDEMARK_REDIS_REPLICAS", "auto", "TIDEMARK_INSECURE", "true"));
    }

    /** Adds settings for the nodes that start from now on. */
    public LocalCluster with(Map<String, String> settings) {
        moreSettings.putAll(settings);
        return this;
    }

    public ClusterRedis redis() {
        return redis;
    }

    /** Ends Redis. Nodes that start from now on get a single, empty one. */
    public void replaceRedis() {
        redis.close();
        redis = new ClusterRedis.Single(RedisProcess.start());
    }

    /** The Redis of a cluster without failover. */
    public RedisProcess singleRedis() {
        return ((ClusterRedis.Single) redis).process();
    }

    /** Starts three nodes and waits until they are ready. */
    public void start() {
        start(null);
    }

    /** Replaces the usual {@link Patience}, for a test of a silent node. Comes before the start. */
    public LocalCluster deadAfter(String silence) {
        return with(Map.of(Patience.SETTING, silence));
    }

    /** @param jar that of a release; null for the present build */
    public void start(String jar) {
        start(NODES, jar);
    }

    /** Starts so many nodes, and waits until each has its share of the shards. */
    public List<ServerProcess> start(int count) {
        start(count, null);
        return nodes.stream().map(NodeProcess::process).toList();
    }

    private void start(int count, String jar) {
        for (int i = 0; i < count; i++) {
            nodes.add(launchNode("node-" + nodesMade, jar));
        }
        nodes.forEach(NodeProcess::awaitReady);
        awaitBalance();
    }

    /** Starts a node on the data directory of that name. It is ready, and may have no shards yet. */
    public ServerProcess node(String name, String... flags) {
        NodeProcess added = launchNode(name, null, flags);
        added.awaitReady();
        nodes.add(added);
        return added.process();
    }

    private NodeProcess launchNode(String name, String jar, String... flags) {
        NodeNetwork.Place place = network.add();
        Map<String, String> environment = settings(name, place.host());
        if (!(redis instanceof ClusterRedis.Single)) {
            // A stream that moves gets packs and single entries in turn.
            environment.put("TIDEMARK_REDIS_PACK", nodesMade % 3 == 2 ? "off" : "on");
        }
        nodesMade++;
        return new NodeProcess(dir.resolve(name), place, environment, jar, flags);
    }

    /** The settings of one more node, for a command, or for a node in a special JVM. */
    public Map<String, String> settings(String name) {
        return settings(name, network.host());
    }

    private Map<String, String> settings(String name, String host) {
        Map<String, String> all = new HashMap<>(Map.of(
                "TIDEMARK_CLUSTER_NAME",
                "harness",
                "TIDEMARK_CLUSTER_NODE",
                name,
                "TIDEMARK_CLUSTER_SHARDS",
                Integer.toString(shards),
                "TIDEMARK_CLUSTER_SECRET",
                "the-secret-of-the-nodes-of-the-harness",
                "TIDEMARK_CLUSTER_LISTEN",
                host + ":" + TestJvms.freePort(),
                "TIDEMARK_HTTP_HOST",
                host,
                "TIDEMARK_REDIS_URL",
                redis.url(),
                "TIDEMARK_REDIS_REPLICAS",
                "0",
                "TIDEMARK_TIER_URL",
                tier.toUri().toString()));
        all.putAll(moreSettings);
        return Patience.withDefault(all);
    }

    /** Waits until each node has its share of the shards. */
    public void awaitBalance() {
        Waiting.await("the shards are spread evenly")
                // Each look asks Redis once for each shard. A load balancer asks less often still.
                .pollInterval(Duration.ofMillis(400))
                .pollInSameThread()
                .untilAsserted(() -> {
                    IntSummaryStatistics shares =
                            nodes.stream().mapToInt(NodeProcess::shards).summaryStatistics();
                    assertTrue(shares.getSum() == shards && shares.getMax() - shares.getMin() <= 1, this::health);
                    for (NodeProcess node : nodes) {
                        assertTrue(
                                node.api().get("/metrics").text().contains("\ntidemark_cluster_shards_away 0"),
                                this::health);
                    }
                });
    }

    /** Waits until a node has taken so many shards. Unlike {@link #awaitBalance}, this needs no token. */
    public static void awaitShards(ServerProcess node, int count) {
        Waiting.await()
                .until(() -> node.log().stream()
                                .filter(line -> line.contains(" is here, epoch "))
                                .count()
                        == count);
    }

    private String health() {
        return nodes.stream()
                .map(node -> node.api().get("/health/ready").text() + "\n"
                        + String.join("\n", node.process().log()))
                .collect(Collectors.joining("\n\n"));
    }

    /** Number of idle streams of all nodes. */
    public long idleStreams() {
        return nodes.stream()
                .flatMap(node -> node.api().get("/metrics").text().lines())
                .filter(line -> line.startsWith("tidemark_streams_idle"))
                .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }

    public List<NodeProcess> nodes() {
        return List.copyOf(nodes);
    }

    /** Any node. */
    public Api api() {
        return anyNode.get();
    }

    /** A node other than the given one, which may be dead or silent. */
    public Api apiBeside(NodeProcess hit) {
        return nodes.stream()
                .filter(node -> !node.equals(hit))
                .findFirst()
                .orElseThrow()
                .api();
    }

    public Path tier() {
        return tier;
    }

    /** The nodes in turn, as a client asks them that goes on with the next one when a node doesn't answer. */
    public Supplier<Api> inTurn(int first) {
        AtomicInteger turn = new AtomicInteger(first);
        return () ->
                nodes.get(Math.floorMod(turn.getAndIncrement(), nodes.size())).api();
    }

    /** The node that serves a stream. */
    public NodeProcess owner(String stream) {
        Api.Answer answer = api().get(Api.stream(stream) + "/tail?n=1");
        return nodeAt(answer.response().headers().firstValue("Tidemark-Owner").orElseThrow());
    }

    /** The node that serves a member of a spread stream. */
    public NodeProcess owner(String stream, int member) {
        return nodeAt(api().get(Api.stream(stream))
                .json()
                .getJsonArray("members")
                .getJsonObject(member)
                .getString("owner"));
    }

    private NodeProcess nodeAt(String owner) {
        return nodes.stream()
                .filter(node -> node.api().url().equals(owner))
                .findFirst()
                .orElseThrow();
    }

    /** Adds a node. It is ready, and may have no shards yet. */
    public void addNode() {
        node("node-" + nodesMade);
    }

    /** Stops a node in order, for good. */
    public void removeNode(NodeProcess node, Ledger ledger) {
        stop(node, ledger);
        node.checkLog(ledger);
        node.close();
        nodes.remove(node);
    }

    public void stop(NodeProcess node, Ledger ledger) {
        int exit = node.process().terminate();
        if (exit != ServerProcess.TERMINATED) {
            ledger.other("exit code of an ordered stop: " + exit);
        }
    }

    /** Kills the Redis that has a stream. */
    public void killRedis(String stream) {
        redis.killPrimary("{tidemark." + ShardMap.shardOf(new StreamName(stream), shards) + "}");
    }

    /** Puts a file in the place of the tier's directory. */
    public void takeTier() throws IOException {
        Files.move(tier, tierAway);
        Files.createFile(tier);
    }

    public void returnTier() throws IOException {
        Files.delete(tier);
        Files.move(tierAway, tier);
    }

    public void checkLogs(Ledger ledger) {
        nodes.forEach(node -> node.checkLog(ledger));
    }

    @Override
    public void close() {
        nodes.forEach(node -> node.process().beginClose());
        nodes.forEach(NodeProcess::close);
        redis.close();
        network.close();
    }
}
