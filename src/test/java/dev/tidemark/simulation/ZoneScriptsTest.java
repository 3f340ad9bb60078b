package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ZoneSimulationTest.SENTINELS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.AppendResult;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.shard.Shard;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.support.Seed;
import dev.tidemark.support.build.Slow;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A cluster with two replicas, with a partition by zone, and with a bucket that is far away. */
class ZoneScriptsTest {
    private static final String AUTO = "redis.replicas=auto ";
    private static final Partition.Zone WITH_PRIMARY = new Partition.Zone(true, 1, false);

    private static void play(int shards, int replicas, String settings, ShardScene.Script script) throws Exception {
        World world = Seeds.newWorld(Seed.value());
        world.addShards(shards);
        world.prefixes.forEach(keys -> keys.replicas = replicas);
        ShardScene.play(world, CLUSTER, "cluster.shards=" + shards + " " + settings, s -> {
            s.site.awaitCopies();
            s.run(15_000);
            s.site.trouble(900_000);
            script.run(s);
        });
    }

    /** The id of the event; null if the append has failed. */
    private static Position tryAppend(ShardScene s, Owner at, String stream) {
        Future<AppendResult> sent =
                s.site.sendVia(at, "append", s.appending(stream, "application/json", "0", ProducerHeaders.NONE));
        return at.await("an append", sent) ? sent.result().ids().get(0).position() : null;
    }

    /** Appends for some time, and returns the acknowledged events. */
    private static List<Position> keepAppending(ShardScene s, Owner at, long ms) {
        List<Position> acknowledged = new ArrayList<>();
        for (long endMs = s.world.time.elapsedMs() + ms; s.world.time.elapsedMs() < endMs; s.world.time.run(100)) {
            Optional.ofNullable(tryAppend(s, at, "s")).ifPresent(acknowledged::add);
        }
        return acknowledged;
    }

    private static void heal(ShardScene s, Partition partition) throws IOException {
        partition.mend();
        partition.reunite();
        s.run(20_000);
    }

    // ---- partitions

    @ParameterizedTest
    @CsvSource({"auto, true, false", "auto, true, true", "auto, false, false", "2, true, false"})
    void aZoneThatIsCutOffAcknowledgesNothing(String wanted, boolean hasSentinels, boolean reachesTier)
            throws Exception {
        play(1, 2, FOLDERS + " redis.replicas=" + wanted + " " + (hasSentinels ? SENTINELS : ""), s -> {
            Owner inZone = s.site.owner;
            s.site.add();
            s.append("s", "one");
            Partition partition = new Partition(s.world, inZone, new Partition.Zone(true, 1, reachesTier));

            assertEquals(List.of(), keepAppending(s, inZone, 5_000));
            partition.failOver();
            assertEquals(List.of(), keepAppending(s, inZone, 10_000));

            heal(s, partition);
            assertEquals(List.of("one"), s.read("s").events());
        });
    }

    @ParameterizedTest
    @CsvSource({"1, false", "0, false", "auto, true"})
    void eventsThatOnlyTheZoneHasLieInAGap(String wanted, boolean reachesTier) throws Exception {
        play(1, 2, FOLDERS + " redis.replicas=" + wanted, s -> {
            Owner inZone = s.site.owner;
            s.site.add();
            s.append("s", "one");
            s.world.refusedWrites = "put s/.*seg";
            Partition partition = new Partition(s.world, inZone, new Partition.Zone(true, 1, reachesTier));

            List<Position> lost = keepAppending(s, inZone, 5_000);
            partition.failOver();
            lost.addAll(keepAppending(s, inZone, 10_000));
            s.world.refusedWrites = "";
            heal(s, partition);

            assertFalse(lost.isEmpty());
            lost.forEach(event -> s.assertLacks("s", event, "one"));
        });
    }

    /** A replica that has disconnected is forgotten after ten minutes, but not by an owner that may be replaced. */
    @Test
    void aZoneStaysSilentAfterItsPrimaryHasDroppedTheOtherReplica() throws Exception {
        play(1, 2, FOLDERS + " " + AUTO, s -> {
            Owner inZone = s.site.owner;
            s.site.add();
            s.append("s", "one");
            s.world.redis.stalled = 1;
            s.run(5_000);
            Partition partition = new Partition(s.world, inZone, WITH_PRIMARY);
            s.world.redis.stalled = 0;
            partition.failOver();
            partition.dropStalledReplicas();

            s.world.time.run(620_000);

            assertEquals(List.of(), keepAppending(s, inZone, 10_000));
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void healthyNodesKeepTheirShards(boolean reachesTier) throws Exception {
        play(3, 2, AUTO + SENTINELS, s -> {
            Owner inZone = s.site.ownerOf(0);
            List<Shard> healthy = List.of(s.site.shard(1), s.site.shard(2));
            Partition partition = new Partition(s.world, inZone, new Partition.Zone(true, 1, reachesTier));
            s.world.time.run(5_000);
            partition.failOver();
            s.world.time.run(20_000);
            assertNotSame(inZone, s.site.ownerOf(0));

            partition.mend();
            s.world.time.run(3_000);

            assertEquals(healthy, List.of(s.site.shard(1), s.site.shard(2)));
            assertTrue(s.site.isServed());
        });
    }

    // ---- a replica is lost

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void appendsGoOnWithOneOfTwoReplicas(boolean isConnected) throws Exception {
        play(1, 2, FOLDERS + " redis.replicas_missing=refuse " + AUTO + SENTINELS, s -> {
            s.append("s", "one");
            s.world.redis.stalled = isConnected ? 1 : 0;
            s.world.redis.replicas = isConnected ? 2 : 1;
            s.run(2_500);

            for (int i = 0; i < 20; i++) {
                s.append("s", "more");
                s.run(1_000);
            }
            s.killAndStart();

            assertEquals(List.of(), s.read("s").gaps());
            assertEquals(21, s.read("s").events().size());
        });
    }

    @Test
    void aFailOverWithTheLossOfTheOwnerAddsNoGap() throws Exception {
        play(1, 2, FOLDERS + " " + AUTO + SENTINELS, s -> {
            s.append("s", "one");
            s.kill();
            s.world.saveRedis().run();
            s.world.redisReports.wasReplica = true;
            s.world.redis.replicas = 1;
            s.start();

            s.assertWhole("s", "one");
        });
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            auto | 2 | ''
            2    | 2 | ''
            0    | 0 | ''
            1    | 2 | Redis has 2 replicas, but appends wait for only 1 (redis.replicas)
            0    | 1 | Redis has 1 replicas, but appends wait for only 0 (redis.replicas)
            auto | 0 | paid requests to object storage
            """)
    void healthNamesARisk(String wanted, int replicas, String warning) throws Exception {
        play(1, replicas, FOLDERS + " redis.replicas=" + wanted, s -> {
            s.run(2_000);

            String health = s.site.owner.backend().health().checks().toString();

            assertTrue(warning.isEmpty() ? !health.contains("replica") : health.contains(warning), health);
        });
    }

    // ---- new streams

    @ParameterizedTest
    @CsvSource({"1, " + FOLDERS, "1, " + YOUNG, "2, " + FOLDERS, "2, " + YOUNG})
    void aNewStreamOutlivesAFailOver(int replicas, String storage) throws Exception {
        play(1, replicas, AUTO + storage, s -> {
            Owner inZone = s.site.owner;
            s.site.add();
            NewStreams fresh = new NewStreams(s.site, s);
            Partition partition = new Partition(s.world, inZone, new Partition.Zone(true, replicas - 1, true));
            for (int i = 0; i < 150; i++) {
                if (i == 50) {
                    partition.failOver();
                }
                fresh.add(inZone);
                s.world.time.run(100);
            }
            heal(s, partition);

            assertTrue(fresh.check() > 0, "no event of a new stream was lost");
        });
    }

    @Test
    void aNewStreamNeedsNoBucketWhileAllReplicasHaveIt() throws Exception {
        play(1, 2, AUTO + YOUNG, s -> {
            s.world.failingRequestsPercent = 100;
            s.append("s", "one");
            s.assertWhole("s", "one");
        });
    }

    // ---- a slow bucket

    @Test
    void withASlowBucketAndAReplicaAppendsResume() throws Exception {
        withASlowBucketAppendsResumeAfterARestartOfRedis(1);
    }

    @Slow
    @ParameterizedTest
    @ValueSource(ints = {1, 0})
    void withASlowBucketAppendsResumeAfterARestartOfRedis(int replicas) throws Exception {
        play(12, 1, AUTO + FOLDERS, s -> {
            Map<Integer, String> streams = new TreeMap<>();
            for (int i = 0; streams.size() < 12; i++) {
                streams.putIfAbsent(s.site.shardOf(new StreamName("s" + i), 0), "s" + i);
            }
            streams.forEach((shard, name) -> {
                s.site.aimAt(shard);
                s.append(name, "one");
            });
            s.world.requestMs = 600;
            s.world.saveRedis().run();
            s.world.prefixes.forEach(keys -> keys.replicas = replicas);
            s.run(10_000);

            // The pauses let each reservation run out.
            for (int pauseMs : List.of(100, 1_000, 3_000, 8_000, 500, 20_000)) {
                streams.forEach((shard, name) -> assertNotNull(tryAppend(s, s.site.ownerOf(shard), name), name));
                s.run(pauseMs);
            }
        });
    }

    @Test
    void aQuietShardStopsWaitingOnceTheBucketIsBack() throws Exception {
        play(1, 0, AUTO + FOLDERS, s -> {
            s.append("s", "one");
            s.run(10_000);
            s.world.refusedWrites = "put owner/reserved.*";
            assertNull(tryAppend(s, s.site.owner, "s"));
            s.run(1_000);
            assertTrue(s.site.owner.backend().health().checks().toString().contains("wait for object storage"));

            s.world.refusedWrites = "";
            s.run(5_000);

            assertFalse(s.site.owner.backend().health().checks().toString().contains("wait for object storage"));
        });
    }

    @Test
    void aLateCopyCounts() throws Exception {
        play(1, 0, AUTO + FOLDERS, s -> {
            s.append("s", "one");
            s.world.requestMs = 1_000;
            s.run(10_000);

            assertNotNull(tryAppend(s, s.site.owner, "s"));
        });
    }

    @Test
    void aCopyThatHangsHoldsUpNoAppendOnceTheReplicaIsBack() throws Exception {
        play(1, 1, AUTO + FOLDERS, s -> {
            s.append("s", "one");
            s.world.requestMs = 60_000;
            s.world.redis.stalled = 1;
            s.world.time.run(10_000);
            assertNull(tryAppend(s, s.site.owner, "s"));

            s.world.redis.stalled = 0;
            s.world.time.run(4_000);

            assertNotNull(tryAppend(s, s.site.owner, "s"));
        });
    }

    @Test
    void copiesThatCanNotBeDeletedHoldUpNoAppend() throws Exception {
        play(1, 0, AUTO + FOLDERS, s -> {
            s.append("s", "one");
            s.world.refusedWrites = "delete .*";
            keepAppending(s, s.site.owner, 100_000);
            assertTrue(s.objects("owner/reserved_").size() > 20);
            s.world.requestMs = 300;

            for (int i = 0; i < 20; i++) {
                s.append("s", "more");
                s.run(1_000);
            }

            s.world.refusedWrites = "";
            keepAppending(s, s.site.owner, 30_000);
            s.run(5_000);
            assertEquals(1, s.objects("owner/reserved_").size());
        });
    }

    // ---- an emptied Redis

    @ParameterizedTest
    @CsvSource({
        "CLUSTER, drain, 120000", "CLUSTER, drain, 1500", "CLUSTER, kill, 120000", "CLUSTER, interim, 120000",
        "CLUSTER, restart, 120000", "SERVER, kill, 120000", "SERVER, stop, 120000", "SERVER, stop, 1500"
    })
    void aStreamThatOutlivedAnEmptiedRedisGetsNoGapLater(Plan.Kind kind, String next, long afterMs) throws Exception {
        ShardScene.play(kind, FOLDERS, s -> {
            s.archive("archived", "one");
            s.append("live", "one");
            s.site.trouble(600_000);
            s.emptyRedis();
            s.run(afterMs);

            switch (next) {
                case "drain" -> s.site.handOver(() -> {});
                case "stop" -> s.stopAndStart();
                case "kill" -> s.killAndStart();
                case "interim" -> {
                    s.killAndStartInterim();
                    s.world.failingRequestsPercent = 0;
                    s.runUntil("the archives are back", () -> !s.site.isInterim());
                }
                default -> {
                    s.world.saveRedis().run();
                    s.run(5_000);
                    s.site.handOver(() -> {});
                }
            }

            s.assertWhole("archived", "one");
            s.assertWhole("live", "one");
        });
    }

    @Test
    void theLossStaysMarkedWhileTheTierLacksTheEvents() throws Exception {
        ShardScene.play(CLUSTER, FOLDERS, s -> {
            s.archive("s", "one");
            Position lost = s.append("s", "two");
            s.world.refusedWrites = "put s/.*seg";
            s.site.trouble(600_000);
            s.emptyRedis();
            s.run(120_000);

            s.kill();
            s.world.refusedWrites = "";
            s.start();

            s.assertLacks("s", lost, "one");
        });
    }
}
