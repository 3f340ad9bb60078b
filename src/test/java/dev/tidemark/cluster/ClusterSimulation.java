package dev.tidemark.cluster;

import dev.tidemark.cluster.SimulatedRedis.Mutant;
import dev.tidemark.event.FakeClock;
import dev.tidemark.fold.SimulatedLoop;
import dev.tidemark.fold.Simulation;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * A cluster whose nodes are killed, paused, cut off from Redis, added and sent away, while calls are lost, and starts fail or take long. Redis
 * fails over to a replica that lags, and the tier goes away. Events flow meanwhile, and {@link SimulatedShard} checks the invariants. When all
 * that has ended, each shard is served, the spread is even, and all events reach the tier.
 *
 * <p>The nodes are real, and so are the claims, recovery and hand-over of each {@link SimulatedServer}.
 * {@link TakeOverOrdersTest} spells out some rare orders of their steps. These runs are many times faster than those of whole nodes.
 */
final class ClusterSimulation implements Simulation {
    private static final int TICK_MS = 10;
    /** Longer ticks make Redis answer later. That saves heartbeats, which take most of a run's time. */
    private static final int TICK_MS_SLOW = 50;

    private static final int TICK_MS_CALM = 200;
    private static final int STEP_MS = 250;
    private static final int NODES_MAX = 5;
    private static final long CALM_MS_MAX = 200_000;

    private final int shards;
    final Random random;
    final FakeClock clock = FakeClock.atStart();
    private final long startNs = clock.monotonicNs();
    final SimulatedRedis redis;
    final SimulatedTraffic traffic;
    final List<SimulatedNode> nodes = new ArrayList<>();
    private final Map<String, String> starters = new HashMap<>();
    private final List<String> trace = new ArrayList<>();
    private int made;
    int tickMs = TICK_MS;

    ClusterSimulation(long seed, Mutant mutant) {
        this(seed, mutant, 12);
    }

    ClusterSimulation(long seed, Mutant mutant, int shards) {
        this.shards = shards;
        random = new Random(seed);
        redis = new SimulatedRedis(random, clock, mutant);
        traffic = new SimulatedTraffic(random, clock, redis);
    }

    @Override
    public List<String> trace() {
        return trace;
    }

    void trace(String what) {
        trace.add(nowMs() + " " + what);
    }

    long nowMs() {
        return (clock.monotonicNs() - startNs) / 1_000_000;
    }

    void add() {
        made++;
        String id = "n" + made;
        trace("new node " + id);
        nodes.add(new SimulatedNode(id, redis, random, clock, this::refuses, shards, this::trace, this::started));
    }

    private Future<Boolean> refuses(String url) {
        return Future.succeededFuture(nodes.stream().noneMatch(node -> node.url.equals(url) && !node.dead));
    }

    // ---- faults

    @Override
    public void run(int steps) {
        traffic.flows = true;
        tickMs = random.nextInt(5) == 0 ? TICK_MS : TICK_MS_SLOW;
        int first = 1 + random.nextInt(4);
        for (int i = 0; i < first; i++) {
            add();
        }
        for (int i = 0; i < steps; i++) {
            if (random.nextInt(4) == 0) {
                fault();
            }
            if (random.nextInt(8) == 0) {
                storageFault();
            }
            pass(STEP_MS);
        }
        calm();
    }

    void fault() {
        SimulatedNode node = nodes.get(random.nextInt(nodes.size()));
        redis.lossy = random.nextInt(3) == 0 ? 5 : 0;
        switch (random.nextInt(10)) {
            case 0 -> {
                trace("kill " + node.id);
                node.kill();
            }
            case 1, 2 -> {
                node.paused = !node.paused;
                trace((node.paused ? "pause " : "wake ") + node.id);
            }
            case 3 -> {
                node.cut = !node.cut;
                trace((node.cut ? "cut " : "connect ") + node.id);
            }
            case 4 -> {
                redis.away = !redis.away;
                trace("Redis is " + (redis.away ? "away" : "back"));
            }
            case 5 -> {
                trace(node.id + " leaves");
                node.leave();
            }
            case 6 -> {
                node.failing = random.nextInt(2) * 50;
                node.slow = random.nextInt(2) * 30;
                node.diskFull = random.nextInt(3) == 0;
                node.pausesInAStart = random.nextBoolean();
                node.drain(node.failing == 0 && node.slow > 0);
            }
            default -> {
                if (living().size() < NODES_MAX) {
                    add();
                }
            }
        }
        nodes.removeIf(gone -> gone.dead);
        if (living().isEmpty()) {
            add();
        }
    }

    private void storageFault() {
        if (random.nextInt(3) == 0) {
            startUnheard(random.nextInt(shards));
            trace("Redis fails over");
            redis.failOver();
        }
        redis.replicaLags = random.nextInt(3) == 0;
        traffic.tierAway = random.nextInt(6) == 0;
        trace("the replica " + (redis.replicaLags ? "lags" : "follows") + ", the tier is "
                + (traffic.tierAway ? "away" : "there"));
    }

    /** A node claims a shard and its tier just before a failover, and dies before any other node has heard of that. */
    private void startUnheard(int shard) {
        if (redis.away) {
            return;
        }
        SimulatedLoop loop = new SimulatedLoop(clock);
        SimulatedServer server =
                redis.newServer(shard, "unheard", redis.epoch(shard) + 1, SimulatedMachine.stepwise(clock, loop));
        SimulatedTakeOver takeOver = new SimulatedTakeOver(server);
        Future<Void> started = takeOver.start(false);
        while (!started.isComplete() && !takeOver.hasClaimedTier) {
            loop.run(1);
        }
        if (takeOver.hasClaimedTier) {
            trace("the tier is claimed by " + server);
        }
    }

    List<SimulatedNode> living() {
        return nodes.stream().filter(node -> !node.dead && !node.leaving).toList();
    }

    void pass(long ms) {
        for (long passed = 0; passed < ms; passed += tickMs) {
            clock.advanceMs(tickMs);
            redis.drain();
            List.copyOf(nodes).forEach(SimulatedNode::run);
            traffic.tick(nodes);
            redis.checkConnections();
        }
        for (SimulatedNode node : living()) {
            int shard = random.nextInt(shards);
            String url = node.node.url(shard);
            if (url != null && refuses(url).result()) {
                node.node.refused(url);
            }
        }
    }

    // ---- checks

    private void started(String node, int shard, long epoch) {
        String other = starters.putIfAbsent(shard + ":" + epoch, node);
        if (other != null && !redis.mayRepeat(shard, epoch)) {
            throw new AssertionError(
                    other + " and " + node + " start shard " + shard + " under the same epoch " + epoch);
        }
    }

    void endFaults() {
        trace("calm");
        redis.away = false;
        redis.lossy = 0;
        redis.replicaLags = false;
        traffic.tierAway = false;
        traffic.flows = false;
        for (SimulatedNode node : nodes) {
            node.paused = false;
            node.pausesInAStart = false;
            node.cut = false;
            node.failing = 0;
            node.slow = 0;
            node.diskFull = false;
            node.drain(false);
        }
    }

    private void calm() {
        endFaults();
        int before = starts();
        // A node that was silent until now may still be taken for dead, although all looks well.
        pass(3_000);
        tickMs = TICK_MS_CALM;
        settle();
        int settled = starts();
        if (settled - before > 3 * shards) {
            throw new AssertionError(settled - before + " starts until each shard had its place");
        }
        pass(5_000);
        if (starts() != settled || !trouble().isEmpty()) {
            throw new AssertionError("a settled cluster moves shards; " + trouble());
        }
        living().forEach(traffic::drain);
        // No fault of a run takes a line out of the table.
        if (nodes.stream().flatMap(node -> node.served.stream()).anyMatch(SimulatedNode.Served::doubted)) {
            throw new AssertionError("a shard is doubted, but the table has never gone back");
        }
    }

    /** Waits until all is as it should be. */
    void settle() {
        long startMs = nowMs();
        String trouble = trouble();
        while (!trouble.isEmpty()) {
            if (nowMs() - startMs >= CALM_MS_MAX) {
                throw new AssertionError("still after " + CALM_MS_MAX + " ms: " + trouble);
            }
            pass(1_000);
            trouble = trouble();
        }
    }

    /** Waits until each shard is served, and all nodes know by whom. Gives the time that this took. */
    long servedAfterMs() {
        long startMs = nowMs();
        while (!unserved().isEmpty() && nowMs() - startMs < CALM_MS_MAX) {
            pass(TICK_MS);
        }
        return nowMs() - startMs;
    }

    long openServers() {
        return nodes.stream()
                .flatMap(node -> node.servers.values().stream())
                .filter(server -> server.open)
                .count();
    }

    int starts() {
        return nodes.stream().mapToInt(node -> node.starts).sum();
    }

    /** Reasons why the cluster isn't as it should be; empty if it is. */
    private String trouble() {
        if (nodes.stream().anyMatch(node -> node.leaving && !node.dead)) {
            return "a node hasn't left";
        }
        if (!living().stream().allMatch(node -> node.node.fitness.isFit())) {
            return "a node is unfit";
        }
        IntSummaryStatistics loads =
                living().stream().mapToInt(node -> node.servers.size()).summaryStatistics();
        return loads.getMax() - loads.getMin() > 1 ? "uneven: " + loads : unserved();
    }

    /** A shard that hasn't exactly one server, or one that some node doesn't know; empty if there is none. */
    private String unserved() {
        for (int shard = 0; shard < shards; shard++) {
            int wanted = shard;
            List<SimulatedNode> serving = living().stream()
                    .filter(node ->
                            node.node.isHere(wanted) && node.servers.get(wanted).works())
                    .toList();
            if (serving.size() != 1) {
                return serving.size() + " servers of shard " + shard;
            }
            String url = serving.get(0).url;
            if (!living().stream().allMatch(node -> url.equals(node.node.url(wanted)))) {
                return "some don't know " + url;
            }
        }
        return "";
    }
}
