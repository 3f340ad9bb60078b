package dev.tidemark.support.cluster;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.backend.ShardMap;
import dev.tidemark.event.id.StreamName;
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

/** The processes of a cluster on this machine: nodes and their Redis. A directory is the tier. */
public final class LocalCluster implements AutoCloseable {
    public static final int SHARDS = 6;
    private static final int NODES = 3;

    private final Path dir;
    private final NodeNetwork network;
    private final Path tier;
    private final Path tierAway;
    private final List<NodeProcess> nodes = new CopyOnWriteArrayList<>();
    private final Supplier<Api> anyNode = inTurn(0);
    public final ClusterRedis redis;
    private int nodesMade;
    private Map<String, String> moreSettings = Map.of();

    /** Starts nothing yet. Closes the network and Redis at its end. */
    public LocalCluster(Path dir, NodeNetwork network, ClusterRedis redis) throws IOException {
        this.dir = dir;
        this.network = network;
        tier = Files.createDirectories(dir.resolve("tier"));
        tierAway = dir.resolve("tier-away");
        this.redis = redis;
    }

    /** Starts three nodes and waits until they are ready. */
    public void start() {
        start(null);
    }

    /** Replaces the usual {@link Patience}, for a test of a silent node. Comes before the start. */
    public LocalCluster deadAfter(String silence) {
        moreSettings = Map.of(Patience.SETTING, silence);
        return this;
    }

    /** @param jar that of a release; null for the present build */
    public void start(String jar) {
        for (int i = 0; i < NODES; i++) {
            nodes.add(launchNode(jar));
        }
        nodes.forEach(NodeProcess::awaitReady);
        awaitBalance();
    }

    private NodeProcess launchNode(String jar) {
        Map<String, String> environment = new HashMap<>(Map.of(
                "TIDEMARK_CLUSTER_NAME",
                "harness",
                "TIDEMARK_CLUSTER_SHARDS",
                Integer.toString(SHARDS),
                "TIDEMARK_REDIS_URL",
                redis.url(),
                "TIDEMARK_CLUSTER_SECRET",
                "the-secret-of-the-nodes-of-the-harness",
                "TIDEMARK_REDIS_REPLICAS",
                "1",
                // A stream that moves gets packs and single entries in turn.
                "TIDEMARK_REDIS_PACK",
                nodesMade % 3 == 2 ? "off" : "on",
                "TIDEMARK_TIER_URL",
                tier.toUri().toString(),
                "TIDEMARK_TIER_MAX_LAG",
                "2s",
                "TIDEMARK_FOLD_MAX_LAG",
                "1s"));
        environment.putAll(moreSettings);
        return new NodeProcess(
                dir.resolve("node-" + nodesMade++), network.add(), TestJvms.freePort(), environment, jar);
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
                    assertTrue(shares.getSum() == SHARDS && shares.getMax() - shares.getMin() <= 1, this::health);
                });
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
        NodeProcess added = launchNode(null);
        added.awaitReady();
        nodes.add(added);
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
        redis.killPrimary("{tidemark." + ShardMap.shardOf(new StreamName(stream), SHARDS) + "}");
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
        nodes.forEach(NodeProcess::close);
        redis.close();
        network.close();
    }
}
