package dev.tidemark.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Drained and arriving nodes among real ones, in simulated time. */
class DrainTest {
    private final StubCluster cluster = new StubCluster(1);

    @BeforeEach
    void startThreeNodes() {
        for (int i = 0; i < 3; i++) {
            cluster.add();
        }
        cluster.settle();
    }

    private List<Integer> loadsAfter(int ms) {
        cluster.pass(ms);
        return cluster.nodes.stream().map(node -> node.servers.size()).toList();
    }

    @Test
    void aDrainMovesOneShardAtATimeAndCanBeUndone() {
        cluster.nodes.get(0).drain(true);
        for (int ms = 0; ms < 5_000; ms += 10) {
            cluster.pass(10);
            assertTrue(cluster.openServers() >= 11);
        }
        assertEquals(List.of(0, 6, 6), loadsAfter(0));
        cluster.nodes.get(0).drain(false);
        assertEquals(List.of(4, 4, 4), loadsAfter(5_000));
    }

    @Test
    void aDrainedNodeTakesTheShardsWhenTheOthersAreGone() {
        cluster.nodes.get(0).drain(true);
        cluster.pass(5_000);
        cluster.nodes.remove(2).kill();
        assertEquals(List.of(0, 12), loadsAfter(5_000));
        cluster.nodes.get(1).diskFull = true;
        assertEquals(List.of(12, 0), loadsAfter(15_000));
        cluster.nodes.remove(1).kill();
        cluster.add();
        assertEquals(List.of(0, 12), loadsAfter(15_000));
    }

    @Test
    void nodesThatAreAllDrainedAtOnceComeToRest() {
        cluster.nodes.forEach(node -> node.drain(true));
        cluster.settle();
        cluster.pass(5_000);
        int starts = cluster.starts();
        assertEquals(List.of(4, 4, 4), loadsAfter(10_000));
        assertEquals(starts, cluster.starts());
    }

    @Test
    void aNewNodeIsAwaitedUntilItHasItsShareAndNeverAgain() {
        cluster.add();
        StubNode added = cluster.nodes.get(3);
        added.prepareMs = 1_000;
        for (int ms = 0; !added.node.joinProgress.awaited().isEmpty(); ms += 10) {
            assertTrue(ms < 20_000, added.node.joinProgress.awaited());
            cluster.pass(10);
        }
        assertEquals(List.of(3, 3, 3, 3), loadsAfter(0));
        added.drain(true);
        assertEquals(List.of(4, 4, 4, 0), loadsAfter(5_000));
        assertEquals("", added.node.joinProgress.awaited());
    }

    @Test
    void aFaultKeepsANewNodeOutOfServiceOnlyWhileASettledOneIsThere() {
        cluster.add();
        StubNode added = cluster.nodes.get(3);
        added.isInterim = true;
        assertEquals(List.of(3, 3, 3, 3), loadsAfter(10_000));
        assertTrue(added.node.joinProgress.awaited().contains("archives"));
        while (cluster.nodes.size() > 1) {
            cluster.nodes.remove(0).kill();
        }
        assertEquals(List.of(12), loadsAfter(10_000));
        assertEquals("", added.node.joinProgress.awaited());
        assertFalse(added.node.joinProgress.isOver());
    }
}
