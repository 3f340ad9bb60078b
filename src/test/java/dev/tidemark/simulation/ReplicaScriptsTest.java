package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.View;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The tier bounds the ids of a shard whose replicas lag, and names its run of Redis. */
class ReplicaScriptsTest {
    private static final String ONE_REPLICA = FOLDERS + " redis.replicas=1";

    private static void begin(ShardScene s) throws IOException {
        s.archive("s", "one");
        s.run(10_000);
        s.site.trouble(600_000);
    }

    /** Lets the owner go on with fewer replicas, and keeps its new events out of the tier. */
    private static void leaveReplicas(ShardScene s, int left) throws IOException {
        s.world.redis.replicas = left;
        s.world.refusedWrites = "put s/.*seg";
        s.run(5_000);
    }

    private static void promote(ShardScene s, Runnable replica) {
        replica.run();
        s.world.redisReports.wasReplica = true;
        s.world.refusedWrites = "";
    }

    private static Future<?> append(ShardScene s, Owner at) {
        Future<?> sent = s.site.sendVia(at, "append", s.appending("s", "application/json", "0", ProducerHeaders.NONE));
        at.await("an append", sent);
        return sent;
    }

    private static boolean hasCompleteTail(ShardScene s, Owner at) {
        Future<TailAnswer> tail =
                s.site.sendVia(at, "tail", backend -> backend.reads().tail(new StreamName("s"), 9, View.LIVE, 1 << 16));
        return at.await("a tail", tail) && tail.result().complete();
    }

    private static void assertAnnounced(ShardScene s, List<Position> lost) throws IOException {
        s.append("s", "last");
        ScriptedClient.Read read = s.read("s");
        assertEquals(List.of("one", "last"), read.events());
        lost.forEach(id -> assertTrue(History.liesIn(read.gaps(), id), () -> id + " in " + read));
    }

    private static Set<String> copies(ShardScene s) {
        return Set.copyOf(s.objects("owner/reserved_").keySet());
    }

    // ---- losses

    @ParameterizedTest
    @CsvSource({"1, 1", "1, 2", "0, 1"})
    void aStaleReplicaShowsItsLossAfterAllNodesWereKilled(int wanted, int connected) throws Exception {
        play(CLUSTER, FOLDERS + " redis.replicas=" + wanted, s -> {
            s.world.redis.replicas = connected;
            begin(s);
            s.append("s", "replicated");
            Runnable stale = s.world.saveRedis();
            leaveReplicas(s, connected - 1);
            Position lost = s.append("s", "lost");
            s.kill();
            promote(s, stale);
            s.start();
            ScriptedClient.Read read = s.read("s");
            assertEquals(List.of("one", "replicated"), read.events());
            assertTrue(History.liesIn(read.gaps(), lost), read::toString);
        });
    }

    @ParameterizedTest
    @CsvSource({
        "1, 1, false, false",
        "1, 2, false, false",
        "0, 1, false, false",
        "1, 2, true, false",
        "0, 1, true, false",
        "1, 1, false, true",
        "0, 1, false, true"
    })
    void withTwoPrimariesEachEventIsReadOrLiesInAGap(
            int wanted, int connected, boolean leftBeforeADrain, boolean claimsTwice) throws Exception {
        play(CLUSTER, FOLDERS + " redis.replicas=" + wanted, s -> {
            s.world.redis.replicas = connected;
            begin(s);
            Runnable replica = s.world.saveRedis();
            if (leftBeforeADrain) {
                s.world.redis.replicas--;
                s.site.handOver(() -> {});
                s.run(10_000);
            }
            Owner old = s.site.owner;
            Owner next = s.site.add();
            s.run(1_000);
            FakeLiveLog cutOff = s.world.redis.fork();
            cutOff.replicas = connected - 1;
            old.machine.usePrimary(List.of(cutOff));
            promote(s, leftBeforeADrain ? replica : s.world.saveRedis());
            s.world.refusedWrites = "put s/.*seg";
            s.world.unansweredOnce = claimsTwice ? "put owner/0.*" : "";
            List<Position> onOld = new ArrayList<>();
            for (long endMs = s.world.time.elapsedMs() + 15_000; s.world.time.elapsedMs() < endMs; ) {
                if (append(s, old).succeeded()) {
                    onOld.add(((KeeperStream) old.shards.get(0).streams().find(new StreamName("s"))).newest());
                }
                // The take-over begins only once the old side goes on alone.
                next.machine.cutsFromTable = onOld.isEmpty() ? 1 : 0;
                assertFalse(next.serving(0) != null && hasCompleteTail(s, old));
                s.world.time.run(100);
            }
            assertFalse(onOld.isEmpty());
            assertEquals("", s.world.unansweredOnce);
            assertNull(old.serving(0));
            s.site.via = old;
            JsonObject status = new Operator(s.world, s.site, s.model).status();
            s.site.via = null;
            assertEquals(
                    List.of(false),
                    status.getJsonArray("nodes").stream()
                            .map(JsonObject.class::cast)
                            .filter(node -> node.getString("name").equals(next.toString()))
                            .map(node -> node.getBoolean("may_stop"))
                            .toList(),
                    status::encode);
            s.site.kill(old, false);
            s.world.refusedWrites = "";
            s.run(1_000);
            assertAnnounced(s, onOld);
        });
    }

    /**
     * On a promoted replica, a start gives up after a failed write, and the next start claims anew. A clone has the run id and so a valid voucher, and
     * there the same start retries. An old owner that keeps a replica stores no newer copy, so only the failed start's announcement shows that owner.
     */
    @ParameterizedTest
    @CsvSource({"replica, claim, 0", "replica, copy, 0", "replica, copy, 1", "clone, claim, 0", "clone, copy, 0"})
    void aRepeatedClaimStillWaitsForTheLeaseOfAnOwnerOnAnotherPrimary(
            String primary, String unanswered, int replicasOfOld) throws Exception {
        play(CLUSTER, ONE_REPLICA, s -> {
            s.world.redis.replicas = 1;
            begin(s);
            Owner old = s.site.owner;
            LiveStream stale = s.kept("s");
            Owner next = s.site.add();
            s.run(1_000);
            FakeLiveLog cutOff = s.world.redis.fork();
            cutOff.replicas = replicasOfOld;
            old.machine.usePrimary(List.of(cutOff));
            if (primary.equals("replica")) {
                promote(s, s.world.saveRedis());
            }
            next.machine.cutsFromTable = 1;
            while (!append(s, old).succeeded()) {
                s.world.time.run(100);
            }

            s.world.unansweredOnce = unanswered.equals("claim") ? "put owner/0.*" : "";
            next.machine.cutsFromTable = 0;
            s.world.runUntil("put owner/0", 30_000);
            if (unanswered.equals("copy")) {
                s.world.unansweredOnce = "put owner/reserved_.*";
            }
            // The old owner hears nothing from now on, so only the end of its lease stops it.
            old.machine.pause();
            assertTrue(stale.isOurs());
            s.runUntil("the new owner serves", () -> next.serving(0) != null);

            assertEquals("", s.world.unansweredOnce);
            assertFalse(stale.isOurs());
            s.site.kill(old, false);
        });
    }

    @ParameterizedTest
    @ValueSource(longs = {3_000, 20_000, 3_600_000})
    void aGapCoversTheIdsOfANodeWhoseClockWasAhead(long aheadMs) throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            begin(s);
            s.world.refusedWrites = "put s/.*seg";
            s.world.time.stepClock(aheadMs);
            s.world.redisReports.clockLagMs = aheadMs;
            s.run(70_000);
            Position lost = s.append("s", "lost");
            s.kill();
            s.emptyRedis();
            s.world.time.stepClock(-aheadMs);
            s.world.redisReports.clockLagMs = 0;
            s.world.refusedWrites = "";
            s.start();
            assertAnnounced(s, List.of(lost));
        });
    }

    @ParameterizedTest
    @ValueSource(longs = {300, 2_500, 8_000})
    void aStaleReplicaShowsItsLossIfTheOwnerDiesBeforeItsStreamsHaveReconnected(long livesMs) throws Exception {
        play(CLUSTER, ONE_REPLICA, s -> {
            begin(s);
            Runnable stale = s.world.saveRedis();
            leaveReplicas(s, 0);
            Position lost = s.append("s", "lost");
            s.world.redis.refuse(LiveLogException.Kind.NOT_NOW, FakeLiveLog.Command.CONNECT);
            promote(s, stale);
            s.world.refusedWrites = "put s/.*seg";
            s.world.time.run(livesMs);
            // As an append to a stream that has reconnected does.
            s.figures().ids().raise(s.world.time.wallMs());
            s.world.time.run(200);
            s.kill();
            s.world.redis.accept();
            s.world.refusedWrites = "";
            s.start();
            assertAnnounced(s, List.of(lost));
        });
    }

    @Test
    void aBackupShowsItsLossAfterTheEpochsHaveBegunAnew() throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            begin(s);
            s.killAndStart();
            s.killAndStart();
            Runnable backup = s.world.saveRedis();
            s.loseRedisWithTheOwner();
            s.world.refusedWrites = "put s/.*seg";
            Position lost = s.append("s", "lost");
            s.kill();
            backup.run();
            s.world.refusedWrites = "";
            s.start();
            assertAnnounced(s, List.of(lost));
        });
    }

    @Test
    void aBackupOfAnEarlierRunShowsItsLoss() throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            begin(s);
            Runnable backup = s.world.saveRedis();
            s.world.saveRedis().run();
            s.run(3_000);
            s.world.refusedWrites = "put s/.*seg";
            Position lost = s.append("s", "lost");
            s.kill();
            backup.run();
            s.world.refusedWrites = "";
            s.start();
            assertAnnounced(s, List.of(lost));
        });
    }

    // ---- no false gaps

    @ParameterizedTest
    @ValueSource(strings = {"kill", "restart", "drain", "replica returns"})
    void missingReplicasAloneAddNoGap(String next) throws Exception {
        play(CLUSTER, ONE_REPLICA, s -> {
            begin(s);
            leaveReplicas(s, 0);
            s.append("s", "two");
            s.world.refusedWrites = "";
            switch (next) {
                case "drain" -> s.site.handOver(() -> {});
                case "kill" -> s.killAndStart();
                case "restart" -> {
                    s.kill();
                    s.world.saveRedis().run();
                    s.start();
                }
                default -> {
                    s.world.redis.replicas = 1;
                    s.run(3_000);
                    s.kill();
                    promote(s, s.world.saveRedis());
                    s.start();
                }
            }
            s.append("s", "three");
            s.assertWhole("s", "one", "two", "three");
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5})
    void aKillWithinACopyAddsNoGap(int writes) throws Exception {
        play(CLUSTER, ONE_REPLICA, s -> {
            begin(s);
            Owner old = s.site.owner;
            old.machine.killAfterWrites(writes);
            promote(s, s.world.saveRedis());
            s.world.time.run(3_000);
            s.killAndStart();
            s.append("s", "two");
            s.assertWhole("s", "one", "two");
        });
    }

    // ---- the price

    @Test
    void aShardWithItsReplicasStoresNoFurtherCopyEvenIfItsClockIsALittleAhead() throws Exception {
        play(CLUSTER, ONE_REPLICA, s -> {
            s.world.redisReports.clockLagMs = 4_500;
            begin(s);
            s.append("s", "measured");
            s.run(10_000);
            Set<String> before = copies(s);
            for (int i = 0; i < 40; i++) {
                s.append("s", "more");
                s.run(500);
            }
            assertEquals(1, before.size());
            assertEquals(before, copies(s));
        });
    }

    @Test
    void withoutReplicasAndTheTierAShardWaits() throws Exception {
        play(CLUSTER, ONE_REPLICA, s -> {
            begin(s);
            leaveReplicas(s, 0);
            s.append("s", "two");
            assertEquals(1, copies(s).size());
            s.world.failingRequestsPercent = 100;
            s.world.time.run(10_000);
            Owner owner = s.site.owner;
            String refusal = append(s, owner).cause().getMessage();
            assertTrue(refusal.contains("object storage"), refusal);
            assertFalse(hasCompleteTail(s, owner));
            String health = owner.backend().health().checks().toString();
            assertTrue(health.contains("the shards [0] wait for object storage"), health);

            s.world.redis.replicas = 1;
            s.world.time.run(3_000);
            s.append("s", "three");
            s.assertWhole("s", "one", "two", "three");
            health = owner.backend().health().checks().toString();
            assertFalse(health.contains("wait for object storage"), health);
        });
    }

    @Test
    void aRemovedReplicaIsForgottenAfterAChangeOfTheSetting() throws Exception {
        play(CLUSTER, FOLDERS + " redis.replicas=auto", s -> {
            s.world.redis.replicas = 2;
            begin(s);
            s.world.redis.replicas = 1;
            s.run(610_000);
            String health = s.site.owner.backend().health().checks().toString();
            assertTrue(health.contains("restart the nodes with another value of redis.replicas"), health);
            s.settings.put("redis.replicas", "1");
            s.killAndStart();
            s.run(3_000);
            s.site.trouble(60_000);
            s.world.failingRequestsPercent = 100;
            s.run(10_000);
            s.append("s", "two");
            s.assertWhole("s", "one", "two");
        });
    }

    @Test
    void anUnsafeClusterNeedsNoTier() throws Exception {
        play(CLUSTER, ONE_REPLICA + " cluster.unsafe_takeover=true", s -> {
            begin(s);
            s.world.failingRequestsPercent = 100;
            leaveReplicas(s, 0);
            s.append("s", "two");
            s.assertWhole("s", "one", "two");
            assertEquals(Set.of(), copies(s));
        });
    }

    // ---- runs that were left

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRunThatWasLeftIsRefusedUntilTheOperatorConfirmsItOrTheClusterHasStopped(boolean stopsInOrder)
            throws Exception {
        play(CLUSTER, ONE_REPLICA, s -> {
            begin(s);
            FakeLiveLog left = s.world.redis.fork();
            left.replicas = 1;
            promote(s, s.world.saveRedis());
            s.run(3_000);
            s.append("s", "two");
            if (stopsInOrder) {
                s.stop();
            } else {
                s.kill();
            }
            Owner back = s.site.newProcess();
            back.machine.usePrimary(List.of(left));
            var unused = back.start();
            assertEquals(stopsInOrder, s.world.time.runUntil(() -> back.serving(0) != null, 20_000));
            if (!stopsInOrder) {
                left.restore(left.image());
                left.restore(left.image());
                assertFalse(s.world.time.runUntil(() -> back.serving(0) != null, 60_000));
                left.restore(new FakeLiveLog().image());
                assertFalse(s.world.time.runUntil(() -> back.serving(0) != null, 60_000));
                s.site.kill(back, false);
                s.settings.put("--take-prefix", "true");
                Owner confirmed = s.site.newProcess();
                confirmed.machine.usePrimary(List.of(left));
                unused = confirmed.start();
                s.runUntil("the shard is served", () -> confirmed.serving(0) != null);
            }
            s.world.time.run(1_000);
            s.append("s", "three");
            assertEquals(stopsInOrder, s.read("s").gaps().isEmpty());
        });
    }

    @ParameterizedTest
    @CsvSource({"cluster.unsafe_takeover, true", "redis.url, redis+cluster://127.0.0.1:1"})
    void aRunThatWasLeftIsUsedAgainByAnUnsafeNodeAndInARedisCluster(String setting, String value) throws Exception {
        play(CLUSTER, ONE_REPLICA, s -> {
            begin(s);
            FakeLiveLog left = s.world.redis.fork();
            left.replicas = 1;
            promote(s, s.world.saveRedis());
            s.run(3_000);
            s.kill();
            s.settings.put(setting, value);
            Owner back = s.site.newProcess();
            back.machine.usePrimary(List.of(left));
            var unused = back.start();
            s.world.time.run(20_000);
            s.append("s", "two");
            assertEquals(List.of("one", "two"), s.read("s").events());
        });
    }
}
