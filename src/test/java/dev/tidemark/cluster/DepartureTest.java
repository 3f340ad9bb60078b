package dev.tidemark.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node that stops in order removes its line. Others must not take that for a Redis that has lost data. */
class DepartureTest {
    private final StubCluster cluster = new StubCluster(1, 2);

    private void start(int nodes) {
        for (int i = 0; i < nodes; i++) {
            cluster.add();
            cluster.settle();
        }
        cluster.pass(2_000);
        cluster.nodes.forEach(node -> node.served.clear());
    }

    private List<Boolean> doubtsOfStarts(StubNode node) {
        cluster.settle();
        return node.served.stream().map(StubNode.Served::doubted).distinct().toList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aKillAfterTheStopOfANodeWithoutShardsIsDoubtedOnlyIfRedisGoesBack(boolean goesBack) {
        start(3);
        assertTrue(cluster.nodes.get(2).servers.isEmpty());
        cluster.nodes.get(2).leave();
        cluster.pass(1_000);
        cluster.nodes.get(1).kill();
        if (goesBack) {
            cluster.redis.forget();
        }
        assertEquals(List.of(goesBack), doubtsOfStarts(cluster.nodes.get(0)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNewNodeLearnsTheDoubtsOfTheOthers(boolean goesBack) {
        start(2);
        Map<String, String> backup = cluster.redis.lines();
        cluster.pass(2_000);
        cluster.nodes.remove(1).kill();
        cluster.nodes.get(0).failing = 100;
        // Its last heartbeat may still be under way.
        cluster.pass(50);
        if (goesBack) {
            cluster.redis.restore(backup);
        }
        cluster.pass(1_000);
        cluster.add();
        assertEquals(List.of(goesBack), doubtsOfStarts(cluster.nodes.get(1)));
    }

    @Test
    void theDoubtOfADeadNodeEndsOnceTheShardIsServed() {
        start(2);
        Map<String, String> backup = cluster.redis.lines();
        cluster.pass(2_000);
        cluster.nodes.remove(1).kill();
        cluster.nodes.get(0).failing = 100;
        cluster.pass(50);
        cluster.redis.restore(backup);
        cluster.pass(1_000);
        cluster.nodes.remove(0).kill();
        cluster.add();
        cluster.settle();

        cluster.add();
        cluster.nodes.get(0).drain(true);
        assertEquals(List.of(false), doubtsOfStarts(cluster.nodes.get(1)));
    }

    @Test
    void aNodeThatWasPausedDuringTheStopOfAnotherDoubtsNothing() {
        start(2);
        cluster.nodes.get(0).paused = true;
        cluster.nodes.get(1).leave();
        cluster.pass(20_000);
        assertTrue(cluster.nodes.get(1).dead);
        cluster.nodes.get(0).paused = false;
        assertEquals(List.of(false), doubtsOfStarts(cluster.nodes.get(0)));
    }
}
