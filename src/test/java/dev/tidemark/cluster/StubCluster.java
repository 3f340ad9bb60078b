package dev.tidemark.cluster;

import dev.tidemark.event.FakeClock;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** Real {@link Node}s whose shards are stubs, for tests of placement and its times. Faults with events belong in the package {@code simulation}. */
final class StubCluster {
    private static final int TICK_MS = 10;
    private static final long CALM_MS_MAX = 200_000;

    final int shards;
    final Random random;
    final FakeClock clock = FakeClock.atStart();
    final StubTable redis = new StubTable(clock);
    final List<StubNode> nodes = new ArrayList<>();

    /** The server with the last claim to each shard. */
    final Map<Integer, StubNode.Server> claims = new HashMap<>();

    /** The setting of the nodes that are added from now on. */
    long deadAfterMs = 2_500;

    boolean tierAway;
    private int made;

    StubCluster(long seed) {
        this(seed, 12);
    }

    StubCluster(long seed, int shards) {
        this.shards = shards;
        random = new Random(seed);
    }

    private long nowMs() {
        return clock.monotonicNs() / 1_000_000;
    }

    void add() {
        nodes.add(new StubNode("n" + ++made, this));
    }

    Future<Boolean> refuses(String url) {
        return Future.succeededFuture(nodes.stream().noneMatch(node -> node.url.equals(url) && !node.dead));
    }

    List<StubNode> living() {
        return nodes.stream().filter(node -> !node.dead && !node.leaving).toList();
    }

    void pass(long ms) {
        for (long passed = 0; passed < ms; passed += TICK_MS) {
            clock.advanceMs(TICK_MS);
            redis.loop.drain();
            List.copyOf(nodes).forEach(StubNode::run);
        }
        for (StubNode node : living()) {
            int shard = random.nextInt(shards);
            String url = node.node.url(shard);
            if (url != null && refuses(url).result()) {
                node.node.refused(url);
            }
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
            List<StubNode> serving = living().stream()
                    .filter(node -> node.node.isHere(wanted) && node.servers.get(wanted).open)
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
