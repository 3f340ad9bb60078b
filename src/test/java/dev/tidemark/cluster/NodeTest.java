package dev.tidemark.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.vertx.core.Future;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How soon shards are served, and when they stay where they are. */
class NodeTest {
    private static final int LEASE_MS = 2_000;

    private final StubCluster cluster = new StubCluster(1);

    private void start(int nodes) {
        for (int i = 0; i < nodes; i++) {
            cluster.add();
        }
        cluster.settle();
    }

    private static void assertWithin(long ms, long tookMs) {
        System.out.println("served after " + tookMs + " ms");
        assertTrue(tookMs <= ms, tookMs + " ms");
    }

    private void assertServedSoonAfterTheLeases() {
        int starts = cluster.starts();
        cluster.pass(LEASE_MS);
        assertEquals(starts, cluster.starts());
        assertWithin(1_300, cluster.servedAfterMs());
    }

    @Test
    void aSingleNodeTakesEverythingAtOnce() {
        cluster.add();
        assertWithin(300, cluster.servedAfterMs());
    }

    @Test
    void theShardsOfAKilledNodeAreServedSoonAfterItsLeasesHaveEnded() {
        start(3);
        cluster.nodes.remove(1).kill();
        assertServedSoonAfterTheLeases();
    }

    @Test
    void aNodeThatRestartsAfterAKillWaitsOnlyForItsPredecessorsLeases() {
        start(1);
        cluster.nodes.remove(0).kill();
        cluster.add();
        assertServedSoonAfterTheLeases();
    }

    @Test
    void theShardsOfAPausedNodeAreTakenAfterDeadAfter() {
        start(3);
        StubNode paused = cluster.nodes.get(0);
        paused.paused = true;
        cluster.pass(2_000);
        assertEquals(
                4,
                paused.servers.values().stream().filter(server -> server.open).count());
        cluster.pass(1_500);
        assertEquals(
                0,
                paused.servers.values().stream().filter(server -> server.open).count());
    }

    @ParameterizedTest
    @CsvSource({"500,500,1500", "500,1000,2000", "1000,500,2000", "2500,500,3500", "60000,500,3500"})
    void aPausedNodeKeepsItsShardsUntilTheirLeasesHaveEnded(long ownMs, long othersMs, long takenMs) {
        cluster.deadAfterMs = ownMs;
        cluster.add();
        cluster.settle();
        cluster.deadAfterMs = othersMs;
        cluster.add();
        cluster.pass(20_000);
        StubNode paused = cluster.nodes.get(0);
        List<StubNode.Server> servers = List.copyOf(paused.servers.values());
        assertFalse(servers.isEmpty());
        paused.paused = true;
        cluster.pass(Node.leaseMs(ownMs));
        assertTrue(servers.stream().allMatch(server -> server.open));
        cluster.pass(takenMs - Node.leaseMs(ownMs));
        assertTrue(servers.stream().anyMatch(server -> !server.open));
    }

    @Test
    void aNodeThatLeavesGivesItsShardsAwayOneByOneAndWithoutDelay() {
        start(3);
        cluster.nodes.get(0).leave();
        long tookMs = 0;
        while (!cluster.nodes.get(0).dead) {
            cluster.pass(10);
            tookMs += 10;
            long served = cluster.openServers();
            assertTrue(served >= 11, served + " of 12 shards are served");
        }
        assertWithin(2_500, tookMs);
        assertWithin(200, cluster.servedAfterMs());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 300, 400, 500, 1_000})
    void aPreparedNodeHearsAtOnceThatItHasTheShard(int prepareMs) {
        start(2);
        StubNode leaving = cluster.nodes.get(0);
        StubNode next = cluster.nodes.get(1);
        next.prepareMs = prepareMs;
        int all = next.starts + leaving.servers.size();
        leaving.leave();
        long unstartedMs = 0;
        for (int ms = 0; ms < 12_000; ms += 10) {
            cluster.pass(10);
            unstartedMs = next.starts + leaving.servers.size() < all ? unstartedMs + 10 : 0;
            assertTrue(unstartedMs <= 80, "nobody starts the shard");
        }
        assertEquals(12, next.servers.size());
    }

    @Test
    void aShardThatIsGivenToALeavingNodeIsPassedOnAtOnce() {
        start(3);
        StubNode giver = cluster.nodes.get(0);
        StubNode taker = cluster.nodes.get(1);
        giver.stops = 0;
        cluster.nodes.get(2).prepareMs = 2_000;
        giver.leave();
        for (int ms = 0; giver.stops == 0; ms += 10) {
            assertTrue(ms < 10_000, "no hand-over begins");
            cluster.pass(10);
        }
        taker.leave();
        long awayMs = 0;
        for (int ms = 0; ms < 25_000; ms += 10) {
            cluster.pass(10);
            awayMs = cluster.openServers() < 12 ? awayMs + 10 : 0;
            assertTrue(awayMs < 1_000, "a shard is away for too long");
        }
        assertEquals(12, cluster.openServers());
    }

    @Test
    void aNodeThatWakesUpGetsNoShardWhileItsOldServersStillStop() {
        start(2);
        StubNode paused = cluster.nodes.get(0);
        paused.paused = true;
        cluster.pass(6_000);
        paused.paused = false;
        paused.stopMs = 5_000;
        long awayMs = 0;
        for (int ms = 0; ms < 20_000; ms += 10) {
            cluster.pass(10);
            awayMs = cluster.openServers() < 12 ? awayMs + 10 : 0;
            assertTrue(awayMs < 500, "a shard is away for too long");
        }
        assertEquals(6, paused.servers.size());
    }

    @Test
    void aNodeThatHasLeftStillHearsWhereTheShardsAre() {
        start(2);
        Node leaving = cluster.nodes.get(0).node;
        Future<Void> left = leaving.leave();
        cluster.pass(4_000);
        assertTrue(left.succeeded());
        for (int shard = 0; shard < leaving.shards(); shard++) {
            assertNotNull(leaving.url(shard));
            assertEquals(cluster.nodes.get(1).node.url(shard), leaving.url(shard));
        }
    }

    @Test
    void aNodeLeavesEvenWithoutRedis() {
        start(2);
        cluster.redis.away = true;
        Future<Void> left = cluster.nodes.get(0).node.leave();
        cluster.pass(20_000);
        assertTrue(left.succeeded());
    }

    @Test
    void nothingMovesWhenRedisLosesTheTableOrIsAway() {
        start(3);
        int starts = cluster.starts();
        cluster.redis.forget();
        cluster.pass(5_000);
        cluster.redis.away = true;
        cluster.pass(20_000);
        cluster.redis.away = false;
        cluster.pass(5_000);
        assertEquals(starts, cluster.starts());
        cluster.add();
        cluster.settle();
        assertTrue(cluster.starts() - starts <= 3, cluster.starts() - starts + " moves for the fourth node");
    }

    @Test
    void noShardMovesForBalanceWhileTheTierIsAway() {
        start(2);
        int starts = cluster.starts();
        cluster.tierAway = true;
        cluster.add();
        cluster.pass(30_000);
        assertEquals(starts, cluster.starts());
        assertEquals(12, cluster.openServers());
        cluster.tierAway = false;
        cluster.pass(5_000);
        assertEquals(4, cluster.nodes.get(2).servers.size());
    }

    @Test
    void aLeavingNodeEndsEvenIfNobodyCanPrepare() {
        start(3);
        cluster.tierAway = true;
        StubNode leaving = cluster.nodes.get(0);
        leaving.leave();
        cluster.pass(14_000);
        assertEquals(4, leaving.servers.size());
        cluster.pass(2_000);
        assertTrue(leaving.dead);
        cluster.tierAway = false;
        assertWithin(1_000, cluster.servedAfterMs());
    }

    @ParameterizedTest
    @ValueSource(ints = {1_200, 2_000, 3_300, 20_000})
    void shardsAreServedAndSpreadSoonAfterTheTierIsBack(int awayMs) {
        start(3);
        cluster.tierAway = true;
        cluster.nodes.remove(0).kill();
        cluster.pass(LEASE_MS + awayMs);
        cluster.tierAway = false;
        assertWithin(1_000, cluster.servedAfterMs());
        cluster.pass(4_000);
        assertEquals(6, cluster.nodes.get(0).servers.size());
    }

    @Test
    void startsThatMissedRedisAreRepeatedSoonAfterItIsBack() {
        cluster.add();
        while (cluster.starts() == 0) {
            cluster.pass(10);
        }
        cluster.redis.away = true;
        cluster.pass(1_500);
        cluster.redis.away = false;
        assertWithin(1_300, cluster.servedAfterMs());
    }

    @Test
    void aNodeThatCannotStartShardsPassesThemOnAndGetsFewerAndFewer() {
        start(2);
        cluster.add();
        StubNode broken = cluster.nodes.get(2);
        broken.failing = 100;
        cluster.pass(100_000);
        assertTrue(broken.starts <= 5, broken.starts + " starts");
        assertWithin(0, cluster.servedAfterMs());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void nodesOnAnOldPrimaryBackOffAndSayWhy(int nodes) {
        for (int i = 0; i < nodes; i++) {
            cluster.add();
            cluster.nodes.get(i).isOnOldPrimary = true;
        }
        cluster.pass(30_000);
        int before = cluster.starts();
        for (int second = 0; second < 80; second++) {
            cluster.pass(1_000);
            assertTrue(cluster.nodes.stream()
                    .anyMatch(one -> one.node.failedStart().endsWith("didn't start: another primary")));
        }
        assertTrue(cluster.starts() - before <= 10 * nodes * cluster.shards, cluster.starts() - before + " starts");

        cluster.nodes.forEach(one -> one.isOnOldPrimary = false);
        assertWithin(10_000, cluster.servedAfterMs());
        cluster.settle();
        cluster.pass(10_000);
        cluster.nodes.forEach(one -> assertEquals("", one.node.failedStart()));
    }

    @Test
    void aNodeWithAFullDiskGivesItsShardsAwayUntilItHasRoom() {
        start(3);
        StubNode full = cluster.nodes.get(0);
        full.diskFull = true;
        cluster.pass(5_000);
        assertEquals(0, full.servers.size());
        assertWithin(0, cluster.servedAfterMs());
        full.diskFull = false;
        cluster.pass(20_000);
        assertEquals(0, full.servers.size());
        cluster.pass(15_000);
        assertEquals(4, full.servers.size());
    }

    @ParameterizedTest
    @ValueSource(ints = {-3_600_000, 6_000})
    void aNodeWithAWrongClockGetsShardsOnlyIfNoOtherIsLeft(int skewMs) {
        start(2);
        cluster.add();
        StubNode wrong = cluster.nodes.get(2);
        wrong.skewMs = skewMs;
        cluster.nodes.remove(0).kill();
        cluster.pass(10_000);
        assertEquals(0, wrong.starts);
        cluster.nodes.remove(0).kill();
        assertWithin(LEASE_MS + 3_000, cluster.servedAfterMs());
    }

    @Test
    void shardsLeaveBeforeAJumpOfTheClockIsBelieved() {
        start(2);
        cluster.nodes.get(0).jumpMs = 3_600_000;
        cluster.pass(6_000);
        assertEquals(12, cluster.nodes.get(1).servers.size());
    }

    @Test
    void aWrongClockOfRedisChangesNothing() {
        for (int i = 0; i < 3; i++) {
            cluster.add();
            cluster.nodes.get(i).skewMs = 60_000;
            cluster.pass(6_000);
        }
        cluster.nodes.forEach(node -> assertEquals(4, node.servers.size()));
    }

    @Test
    void aSmallSkewIsAWarningAndAPauseIsNoSkew() {
        start(2);
        StubNode node = cluster.nodes.get(0);
        node.node.outdated();
        node.run();
        node.paused = true;
        cluster.pass(10_000);
        node.paused = false;
        cluster.pass(10_000);
        assertEquals("", node.node.fitness.warning());
        node.skewMs = 2_000;
        cluster.pass(5_000);
        assertTrue(node.node.fitness.warning().contains("clock"));
        assertEquals(6, node.servers.size());
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void aSlowClusterSettlesAfterAKill(long seed) {
        StubCluster slow = new StubCluster(seed);
        for (int i = 0; i < 3; i++) {
            slow.add();
        }
        slow.settle();
        slow.nodes.get(0).ticksPerTurn = 20;
        slow.nodes.get(1).ticksPerTurn = 70;
        slow.pass(60_000);
        slow.nodes.remove(2).kill();
        int before = slow.starts();
        slow.pass(240_000);
        assertTrue(slow.starts() - before <= 16, slow.starts() - before + " starts");
        assertEquals(12, slow.openServers());
    }

    @Test
    void aNodeTakesOnlyAFewShardsAtATime() {
        start(1);
        cluster.nodes.remove(0).kill();
        cluster.add();
        cluster.nodes.get(0).startMs = 3_000;
        cluster.pass(LEASE_MS + 2_500);
        assertEquals(4, cluster.starts());
        cluster.settle();
        assertEquals(12, cluster.starts());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLongStartKeepsItsShardOnlyWhileItMakesProgress(boolean progresses) {
        cluster.add();
        StubNode slow = cluster.nodes.get(0);
        slow.startMs = 1_000_000;
        cluster.pass(1_000);
        cluster.add();
        for (int minute = 0; minute < 6; minute++) {
            slow.progress += progresses ? 1 : 0;
            cluster.pass(60_000);
        }
        assertEquals(progresses ? 0 : 12, cluster.nodes.get(1).servers.size());
    }

    @Test
    void aFencedServerIsReplacedAtOnce() {
        start(1);
        cluster.nodes.get(0).servers.get(0).open = false;
        assertWithin(600, cluster.servedAfterMs());
        assertEquals(13, cluster.starts());
    }
}
