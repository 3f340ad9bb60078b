package dev.tidemark.simulation;

import static dev.tidemark.simulation.LossSteps.AUTO;
import static dev.tidemark.simulation.LossSteps.begin;
import static dev.tidemark.simulation.LossSteps.isSilent;
import static dev.tidemark.simulation.LossSteps.recover;
import static dev.tidemark.simulation.LossSteps.tryAppend;
import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.support.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Several faults meet, and would hide a loss. Each acknowledged event is read all the same, or lies in a gap. */
class NoticedLossesTest {
    static World withReplicas(int replicas) {
        World world = Seeds.newWorld(Seed.value());
        world.redis.replicas = replicas;
        world.redisReports.holdsWrites = true;
        return world;
    }

    static void promote(ShardScene s, Runnable replica) {
        replica.run();
        s.world.redisReports.wasReplica = true;
        s.world.redis.replicas = 1;
        s.world.redis.stalled = 0;
        s.world.redis.syncing = 0;
    }

    static void stayWith(Owner node, FakeLiveLog primary, int replicas) {
        primary.replicas = replicas;
        node.machine.usePrimary(List.of(primary));
    }

    /** Repeats an append for some time; null if none is acknowledged. */
    private static Position insist(ShardScene s, Owner at, String stream, long ms) {
        long endMs = s.world.time.elapsedMs() + ms;
        Position event = tryAppend(s, at, stream);
        while (event == null && s.world.time.elapsedMs() < endMs) {
            s.world.time.run(200);
            event = tryAppend(s, at, stream);
        }
        return event;
    }

    /** Ends just after a heartbeat, with ids reserved. So only an append counts the replicas in the next second. */
    private static void beginBetweenCounts(ShardScene s) throws IOException {
        begin(s);
        s.append("s", "reserves ids");
        s.world.runUntil("beat", 2_000);
        s.world.time.run(50);
    }

    /** Appends, loses the owner, and promotes a replica that has stopped before the append. */
    private static void assertNoticedOnAStaleReplica(ShardScene s, String stream) throws IOException {
        Runnable stale = s.world.saveRedis();
        s.world.refusedWrites = "put s/s/.*seg";
        if (!s.has(stream)) {
            s.create(stream, Map.of());
        }
        Position event = insist(s, s.site.owner, stream, 10_000);
        assertNotNull(event);
        s.kill();
        promote(s, stale);
        s.world.refusedWrites = "";
        recover(s, true);
        assertFalse(isSilent(s, stream, event));
    }

    // ---- replicas

    @ParameterizedTest
    @ValueSource(strings = {"s", "new"})
    void aReplicaThatCanNotBeCountedIsPromoted(String stream) throws Exception {
        World world = withReplicas(2);
        world.redis.stalled = 1;
        world.redisReports.hidesReplicas = true;
        ShardScene.play(world, CLUSTER, FOLDERS + " redis.replicas=1", s -> {
            beginBetweenCounts(s);
            assertNoticedOnAStaleReplica(s, stream);
        });
    }

    @ParameterizedTest
    @CsvSource({"auto, false, s", "auto, true, s", "auto, false, new", "1, false, s", "1, true, s", "1, true, new"})
    void aReplicaThatHasJustJoinedIsPromoted(String setting, boolean isSyncing, String stream) throws Exception {
        ShardScene.play(withReplicas(1), CLUSTER, FOLDERS + " redis.replicas=" + setting, s -> {
            beginBetweenCounts(s);
            if (isSyncing) {
                s.world.redis.syncing = 1;
            } else {
                s.world.redis.replicas = 2;
                s.world.redis.stalled = 1;
            }
            assertNoticedOnAStaleReplica(s, stream);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aNewStreamIsLostWithAReplicaThatWritesDoNotWaitFor(int setting) throws Exception {
        ShardScene.play(withReplicas(2), CLUSTER, FOLDERS + " redis.replicas=" + setting, s -> {
            beginBetweenCounts(s);
            Runnable lagging = s.world.saveRedis();
            s.world.redis.stalled = 1;
            s.world.refusedWrites = "put s/new/.*";
            s.create("new", Map.of());
            Position event = tryAppend(s, s.site.owner, "new");
            s.kill();
            s.world.refusedWrites = "";
            promote(s, lagging);
            recover(s, true);
            assertFalse(isSilent(s, "new", event));
        });
    }

    @ParameterizedTest
    @CsvSource({"auto, false", "auto, true", "1, false"})
    void aReplicaThatHasLongBeenMissingIsPromotedWhileANodeStays(String setting, boolean movesFirst) throws Exception {
        ShardScene.play(withReplicas(2), CLUSTER, FOLDERS + " redis.replicas=" + setting, s -> {
            begin(s);
            Runnable gone = s.world.saveRedis();
            s.world.redis.replicas = 1;
            s.run(620_000);
            if (movesFirst) {
                s.killAndStart();
            }
            Owner old = s.site.owner;
            stayWith(old, s.world.redis.fork(), 1);
            promote(s, gone);
            s.site.add();
            s.world.time.run(30_000);
            Position event = tryAppend(s, old, "s");
            s.site.kill(old, false);
            recover(s, true);
            assertFalse(isSilent(s, "s", event));
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"archive.young_bytes=none", "archive.young_bytes=2KiB"})
    void aSingleServerLosesItsDiskAndANewStreamThatItsReplicaLacks(String young) throws Exception {
        ShardScene.play(withReplicas(0), SERVER_WITH_TIER, young + " redis.replicas=1", s -> {
            begin(s);
            s.world.refusedWrites = "put s/.*";
            s.create("new", Map.of());
            assertNull(tryAppend(s, s.site.owner, "new"));
            s.world.refusedWrites = "";
            Position event = insist(s, s.site.owner, "new", 10_000);
            assertNotNull(event);
            s.kill();
            s.startFromTier();
            assertFalse(isSilent(s, "new", event));
        });
    }

    // ---- two owners

    @Test
    void aReplacedPrimaryRestartsAsAPrimary() throws Exception {
        ShardScene.play(CLUSTER, AUTO, s -> {
            Owner old = s.site.owner;
            s.site.add();
            begin(s);
            FakeLiveLog replaced = s.world.redis.fork();
            stayWith(old, replaced, 0);
            promote(s, s.world.saveRedis());
            s.world.time.run(20_000);
            // A fake's run is the number of its restarts, and the first is that of the promoted replica.
            replaced.restore(replaced.image());
            replaced.restore(replaced.image());

            assertNull(insist(s, old, "s", 30_000));
            s.site.kill(old, false);
            s.append("s", "two");
            assertEquals(List.of("one", "two"), s.read("s").events());
        });
    }

    /** An owner that has all its replicas doesn't check the tier, and would serve beside an owner on the empty Redis. */
    @ParameterizedTest
    @CsvSource({"1, false", "2, false", "2, true"})
    void aReplacedPrimaryRestartsEmpty(int replicas, boolean hadFlag) throws Exception {
        ShardScene.play(withReplicas(2), CLUSTER, AUTO + " --take-prefix=" + hadFlag, s -> {
            Owner misled = s.site.owner;
            Owner rightful = s.site.add();
            begin(s);
            FakeLiveLog replaced = s.world.redis.fork();
            replaced.away();
            stayWith(misled, replaced, 0);
            promote(s, s.world.saveRedis());
            s.world.redis.replicas = replicas;
            s.world.time.run(20_000);
            replaced.restore(new FakeLiveLog().image());
            replaced.restore(replaced.image());
            replaced.back();

            assertNull(insist(s, misled, "s", 40_000));
            Position event = insist(s, rightful, "s", 10_000);
            assertNotNull(event);
            s.site.killAll();
            recover(s, true);
            assertTrue(s.read("s").byId().containsKey(event));
        });
    }

    @Test
    void afterAFailoverOnlyTheOperatorKnowsThatAnEmptyRedisIsTheOnlyOne() throws Exception {
        ShardScene.play(withReplicas(1), CLUSTER, AUTO, s -> {
            begin(s);
            promote(s, s.world.saveRedis());
            s.run(20_000);
            Position event = s.append("s", "two");
            s.kill();
            s.emptyRedis();
            s.world.redisReports.wasReplica = false;
            s.site.add();
            assertFalse(s.world.time.runUntil(s.site::isServed, 30_000));

            s.settings.put("--take-prefix", "true");
            s.site.add();
            s.run(15_000);
            assertFalse(isSilent(s, "s", event));
        });
    }

    @Test
    void redisForgetsATakeOverFromANodeBehindAFirewall() throws Exception {
        ShardScene.play(
                CLUSTER,
                FOLDERS,
                s -> assertFalse(isSilent(s, "s", LossSteps.sleepThroughATakeOver(s, true, false, true))));
    }

    // ---- other programs

    @ParameterizedTest
    @CsvSource({
        "CLUSTER, reconnect, archive.young_bytes=none",
        "CLUSTER, start, archive.young_bytes=none",
        "CLUSTER, reconnect, archive.young_bytes=64KiB",
        "SERVER, reconnect, archive.young_bytes=none",
        "SERVER, start, archive.young_bytes=64KiB"
    })
    void somebodyDeletesTheNewestEntryAfterAFence(Plan.Kind kind, String fence, String young) throws Exception {
        ShardScene.play(kind, young + " fold_max_lag=1h", s -> {
            begin(s);
            byte[] forced = kind == CLUSTER ? null : Files.readAllBytes(s.site.data.resolve("acknowledged"));
            Position event = s.append("s", "two");
            StripeId key = s.kept("s").stripe(0);
            if (fence.equals("start")) {
                s.killAndStart();
                s.read("s");
            } else {
                s.world.redis.dropConnections();
            }
            s.runUntil("the stream is fenced", () -> s.world.redis.isFenced(key));
            s.world.redis.removeByOthers(key, event);
            s.site.kill(kind != CLUSTER);
            if (kind != CLUSTER) {
                Files.write(s.directory().resolve("acknowledged"), forced);
            }
            recover(s, true);
            assertFalse(isSilent(s, "s", event));

            List<Gap> gaps = s.read("s").gaps();
            s.killAndStart();
            assertEquals(gaps, s.read("s").gaps());
        });
    }

    // ---- the mark of a clean stop

    @ParameterizedTest
    @CsvSource({
        "none, archive.young_bytes=none",
        "kill, archive.young_bytes=none",
        "stop, archive.young_bytes=none",
        "none, archive.young_bytes=2KiB",
        "kill, archive.young_bytes=2KiB"
    })
    void nothingIsAcknowledgedWhileTheMarkOfACleanStopMayStand(String restart, String young) throws Exception {
        ShardScene.play(SERVER_WITH_TIER, young, s -> {
            s.create("striped", Map.of("stripes", 2));
            s.append("striped", "one");
            begin(s);
            s.stop();
            s.world.failingRequestsPercent = 100;
            s.start();
            switch (restart) {
                case "kill" -> s.killAndStart();
                case "stop" -> s.stopAndStart();
                default -> {}
            }

            for (String stream : List.of("s", "striped", "new")) {
                Problem refusal = assertThrows(Problem.class, () -> s.append(stream, "two"));
                assertTrue(refusal.getMessage().contains("object storage"), refusal::getMessage);
            }
            s.assertWhole("s", "one");
            s.assertWhole("striped", "one");
            assertTrue(
                    s.figures().tier().warning().contains("appends get 503"),
                    s.figures().tier()::warning);

            s.world.failingRequestsPercent = 0;
            Position event = insist(s, s.site.owner, "s", 10_000);
            assertNotNull(event);
            s.kill();
            s.startFromTier();
            assertFalse(isSilent(s, "s", event));
        });
    }

    /** A server that could leave no mark restarts during the same outage. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void withoutAMarkAppendsNeedNoTier(boolean isKilled) throws Exception {
        ShardScene.play(SERVER_WITH_TIER, FOLDERS, s -> {
            begin(s);
            s.stopAndStart();
            s.run(3_000);
            s.world.failingRequestsPercent = 100;
            if (isKilled) {
                s.kill();
            } else {
                s.stop();
            }
            s.start();
            s.stopAndStart();

            Position event = s.append("s", "two");

            s.kill();
            s.world.failingRequestsPercent = 0;
            s.startFromTier();
            assertFalse(isSilent(s, "s", event));
        });
    }
}
