package dev.tidemark.cluster;

import dev.tidemark.cluster.SimulatedNode.Served;
import dev.tidemark.cluster.SimulatedRedis.Mutant;
import dev.tidemark.fold.Simulation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Redis goes away, and comes back as it was, or from a backup of some seconds before. Some nodes die or pause with it, and at least one lives.
 * New nodes join, and starts fail. After a backup, the first successor of each silent owner must doubt its shard. No other start may.
 */
final class OlderTableSimulation implements Simulation {
    private final Random random;
    private final ClusterSimulation cluster;

    OlderTableSimulation(long seed, UnaryOperator<String> lines) {
        random = new Random(~seed);
        cluster = new ClusterSimulation(seed, Mutant.NONE);
        cluster.redis.written = lines;
    }

    @Override
    public List<String> trace() {
        return cluster.trace();
    }

    @Override
    public void run(int steps) {
        for (int nodes = 2 + random.nextInt(3); nodes > 0; nodes--) {
            cluster.add();
        }
        cluster.settle();
        Map<String, String> backup = cluster.redis.lines();
        cluster.pass(1_000 + random.nextInt(3_000));

        cluster.redis.away = true;
        cluster.nodes.forEach(node -> node.served.clear());
        Set<Integer> silent = silence(cluster.nodes.subList(1, 1 + random.nextInt(cluster.nodes.size())));
        cluster.pass(1_500 + random.nextInt(2_000));
        boolean older = random.nextInt(4) > 0;
        if (older) {
            cluster.redis.restore(backup);
        }
        cluster.redis.away = false;
        cluster.pass(random.nextInt(1_500));
        for (int nodes = random.nextInt(3); nodes > 0; nodes--) {
            cluster.add();
        }
        cluster.nodes.forEach(node -> node.failing = random.nextInt(2) * 30);
        cluster.pass(6_000);
        cluster.nodes.forEach(node -> node.failing = 0);
        cluster.nodes.removeIf(node -> node.dead || node.paused);
        cluster.settle();
        check(older ? silent : Set.of());
    }

    /** Kills or pauses nodes, and returns their shards. */
    private Set<Integer> silence(List<SimulatedNode> nodes) {
        Set<Integer> shards = new HashSet<>();
        for (SimulatedNode node : nodes) {
            shards.addAll(node.servers.keySet());
            if (random.nextBoolean()) {
                node.kill();
            } else {
                node.paused = true;
            }
        }
        return shards;
    }

    private void check(Set<Integer> mayLack) {
        List<Served> starts = new ArrayList<>();
        cluster.nodes.forEach(node -> starts.addAll(node.served));
        starts.sort(Comparator.comparing(Served::epoch));
        Set<Integer> untold = new HashSet<>(mayLack);
        for (Served start : starts) {
            if (untold.remove(start.shard()) != start.doubted()) {
                throw new AssertionError((start.doubted() ? "a false gap: " : "a loss without a gap: ") + start);
            }
        }
        if (!untold.isEmpty()) {
            throw new AssertionError("nobody has taken " + untold);
        }
    }
}
