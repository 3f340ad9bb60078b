package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ZoneSimulationTest.SENTINELS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.ingest.AppendResult;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.livelog.FakePrefix;
import dev.tidemark.livelog.redis.ReplicaRanks;
import dev.tidemark.livelog.redis.SimulatedReplicas;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.support.Seed;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A cluster with Sentinels and two replicas, of which the second stalls. Appends wait as on a real connection. */
class SlowReplicaScriptsTest {
    private static final String SLOW = "the replica at " + SimulatedReplicas.address(1) + " is slow";

    private static void play(ShardScene.Script script) throws Exception {
        World world = Seeds.newWorld(Seed.value());
        world.redis.replicas = 2;
        world.redisReports.holdsWrites = true;
        ShardScene.play(world, CLUSTER, FOLDERS + " cluster.shards=1 redis.replicas=auto " + SENTINELS, s -> {
            s.site.awaitCopies();
            s.append("s", "one");
            s.run(15_000);
            s.site.trouble(900_000);
            script.run(s);
        });
    }

    private static Future<AppendResult> send(ShardScene s, Owner at) {
        return s.site.sendVia(at, "append", s.appending("s", "application/json", "0", ProducerHeaders.NONE));
    }

    /** Sends an append every 100 ms, without waiting for the responses. */
    private static List<Future<AppendResult>> sendFor(ShardScene s, Owner at, long ms) {
        List<Future<AppendResult>> sent = new ArrayList<>();
        for (long left = ms; left > 0; left -= 100) {
            sent.add(send(s, at));
            s.world.time.run(100);
        }
        return sent;
    }

    private static List<Future<AppendResult>> stall(ShardScene s, long ms, long calmMs) {
        s.world.redis.stalled = 1;
        List<Future<AppendResult>> sent = sendFor(s, s.site.owner, ms);
        s.world.redis.stalled = 0;
        sent.addAll(sendFor(s, s.site.owner, calmMs));
        return sent;
    }

    private static List<String> refusals(List<Future<AppendResult>> sent) {
        return sent.stream()
                .filter(append -> !append.succeeded())
                .map(append -> String.valueOf(append.cause()))
                .distinct()
                .toList();
    }

    /** The time of one append, which must succeed. */
    private static long appendMs(ShardScene s) {
        long startMs = s.world.time.elapsedMs();
        s.append("s", "more");
        return s.world.time.elapsedMs() - startMs;
    }

    private static String health(ShardScene s) {
        return s.site.owner.backend().health().checks().toString();
    }

    private static void restartOn(ShardScene s, Runnable replica) throws IOException {
        s.kill();
        replica.run();
        s.world.redisReports.wasReplica = true;
        s.world.redis.stalled = 0;
        s.world.redis.replicas = 1;
        s.world.refusedWrites = "";
        s.start();
    }

    // ---- stalls

    @ParameterizedTest
    @CsvSource({"800, 0", "800, 300", "2000, 0", "2000, 300", "6000, 100"})
    void stallsCauseNoRefusal(long stallMs, int requestMs) throws Exception {
        play(s -> {
            s.world.requestMs = requestMs;
            List<Future<AppendResult>> sent = new ArrayList<>();
            for (int i = 0; i < 16; i++) {
                sent.addAll(stall(s, stallMs, 1_200 + i * 370 % 1_000));
            }
            s.run(3_000);

            assertEquals(List.of(), refusals(sent));
            assertEquals(List.of(), s.read("s").gaps());
        });
    }

    @Test
    void aFurtherStallIsShortForAppendsAndNeedsNoCopy() throws Exception {
        play(s -> {
            stall(s, 800, 5_000);
            s.world.requestMs = 1_000;
            s.world.redis.stalled = 1;

            assertTrue(appendMs(s) < 300);
        });
    }

    @Test
    void aStallBeginsTheVoteAtOnce() throws Exception {
        play(s -> {
            for (int i = 0; i < 10; i++) {
                sendFor(s, s.site.owner, 15_000 + i * 100);
                s.world.redis.stalled = 1;
                assertTrue(appendMs(s) < 800);
                s.world.redis.stalled = 0;
            }
        });
    }

    @Test
    void healthNamesASlowReplicaForAWhile() throws Exception {
        play(s -> {
            stall(s, 800, 2_000);
            assertTrue(health(s).contains(SLOW), health(s));
            assertFalse(health(s).contains("Sentinel"), health(s));

            s.run(30_000);
            assertFalse(health(s).contains("replica"), health(s));
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 1_500, 7_000})
    void aPartitionSoonAfterAStallAcknowledgesNothing(long afterMs) throws Exception {
        play(s -> {
            Owner inZone = s.site.owner;
            stall(s, 800, afterMs);
            s.world.time.run(100);
            new Partition(s.world, inZone, new Partition.Zone(true, 1, true));

            List<Future<AppendResult>> sent = sendFor(s, inZone, 6_000);

            assertTrue(sent.stream().noneMatch(Future::succeeded));
            assertTrue(refusals(sent).toString().contains("no majority of the Sentinels"));
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1_500, 7_000, 15_000})
    void eventsThatAStalledReplicaLacksLieInAGap(long sinceLastStallMs) throws Exception {
        play(s -> {
            s.archive("s", "two");
            stall(s, 800, sinceLastStallMs);
            Runnable replica = s.world.saveRedis();
            s.world.refusedWrites = "put s/.*seg";
            s.world.redis.stalled = 1;
            Position lost = s.append("s", "lost");

            restartOn(s, replica);

            ScriptedClient.Read read = s.read("s");
            assertFalse(read.events().contains("lost"));
            assertTrue(History.liesIn(read.gaps(), lost), read::toString);
        });
    }

    @Test
    void afterSomeCalmSecondsAFailOverAddsNoGap() throws Exception {
        play(s -> {
            stall(s, 800, 12_000);
            s.append("s", "last");

            restartOn(s, s.world.saveRedis());

            assertEquals(List.of(), s.read("s").gaps());
        });
    }

    // ---- replica-priority 0

    /** @param isNextPromotable true if the next run of Redis is the other replica; false if it is the spare */
    private static void makeSpare(ShardScene s, int replica, boolean isNextPromotable) throws IOException {
        s.world.redisReports.ranks = new ReplicaRanks(
                Set.of(SimulatedReplicas.address(replica)),
                Set.of(isNextPromotable ? FakePrefix.nextRun(s.world.redis) : "b".repeat(40)));
        s.run(2_000);
    }

    @Test
    void nothingWaitsForASpareAndAFailOverAddsNoGap() throws Exception {
        play(s -> {
            makeSpare(s, 1, true);
            s.world.redis.stalled = 1;
            s.world.refusedWrites = "put owner/reserved.*";
            for (int i = 0; i < 20; i++) {
                assertTrue(appendMs(s) < 300);
                s.run(1_000);
            }
            assertFalse(health(s).contains("replica"), health(s));

            restartOn(s, s.world.saveRedis());

            assertEquals(List.of(), s.read("s").gaps());
            assertEquals(21, s.read("s").events().size());
        });
    }

    @Test
    void aSpareConfirmsNothingInPlaceOfAnotherReplica() throws Exception {
        play(s -> {
            makeSpare(s, 0, true);
            Owner inZone = s.site.owner;
            new Partition(s.world, inZone, new Partition.Zone(true, 1, true));

            assertTrue(sendFor(s, inZone, 6_000).stream().noneMatch(Future::succeeded));
        });
    }

    @Test
    void aStreamThatAPromotedSpareLacksStillExists() throws Exception {
        play(s -> {
            makeSpare(s, 1, false);
            Runnable spare = s.world.saveRedis();
            s.world.redis.stalled = 1;
            s.run(20_000);
            Position first = s.append("new", "first");

            restartOn(s, spare);

            assertTrue(s.has("new"));
            ScriptedClient.Read read = s.read("new");
            assertTrue(read.byId().containsKey(first) || History.liesIn(read.gaps(), first), read::toString);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aSpareThatAnOperatorPromotesShowsItsLoss(boolean hasLaggedBefore) throws Exception {
        play(s -> {
            s.archive("s", "two");
            Runnable early = s.world.saveRedis();
            s.world.redis.stalled = hasLaggedBefore ? 1 : 0;
            makeSpare(s, 1, false);
            Runnable spare = hasLaggedBefore ? early : s.world.saveRedis();
            s.world.redis.stalled = 1;
            s.world.refusedWrites = "put s/.*seg";
            s.run(20_000);
            Position lost = s.append("s", "lost");

            restartOn(s, spare);

            ScriptedClient.Read read = s.read("s");
            assertTrue(History.liesIn(read.gaps(), lost), read::toString);
        });
    }
}
