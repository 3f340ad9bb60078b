package dev.tidemark.simulation;

import static dev.tidemark.simulation.StreamKind.PLAIN;
import static dev.tidemark.simulation.StreamKind.SPREAD;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.backend.Backend;
import dev.tidemark.cluster.LocalShards;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Start;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.read.View;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.tier.FormatMark;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Nodes pause, die, leave and come back, and the others place the shards. */
class NodeFaultsTest {

    @ParameterizedTest
    @CsvSource({"300, ''", "60000, the table is unreachable"})
    void aStartOutlastsOnlyAShortOutageOfTheTable(long outageMs, String refusal) throws Exception {
        NodeScene.play(scene -> {
            Owner next = scene.site().newProcess();
            next.machine.cutsFromTable++;
            scene.world().time.after(outageMs, () -> next.machine.cutsFromTable--);
            Future<?> start = scene.end(next.start());
            assertEquals(refusal, start.failed() ? start.cause().getMessage() : "");
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"PLAIN", "SPREAD"})
    void aPausedOwnerWakesAfterItsSuccessorHasAcknowledgedEvents(StreamKind kind) throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(kind);
            Owner old = scene.connectTo(kind, 0);
            Follower follower = scene.follower(stream);
            follower.follow(60_000);
            scene.site().run(5_000);
            // The owner has ids for some seconds then, and only Redis can stop it.
            scene.append(stream, 0);
            old.machine.cutsFromTable++;
            scene.site().trouble(0);
            old.machine.pause();
            Future<Position> late = scene.writers().appendTo(stream, 0, 1);
            scene.runUntil("another node has the shard", () -> scene.owner(kind, 0) != old);
            Position newest = scene.append(stream, 0);
            old.machine.wake();
            assertTrue(scene.end(late).failed());
            old.machine.cutsFromTable--;
            scene.runUntil("the old owner's subscriber has the event", () -> follower.got.contains(newest));
            scene.settle();
            scene.appendToEach(stream, 1);
            scene.checkWhole(stream);
        });
    }

    @Test
    void anOustedOwnerRemovesItsFilesInTimeForAnEarlierErasure() throws Exception {
        NodeScene.play("erase_within=2m", scene -> {
            Owner old = scene.owner(PLAIN, 0);
            Path files = Disk.entries(folder(old, scene.site().shardOf(PLAIN.stream, 0)))
                    .get(0);
            scene.site().add();
            old.machine.cutsFromTable++;
            scene.site().trouble(0);
            scene.world().time.run(10_000);
            old.machine.cutsFromTable--;
            scene.world().time.run(5_000);
            assertTrue(Files.exists(files));
            scene.world().time.run(75_000);
            assertFalse(Files.exists(files));
        });
    }

    @Test
    void theFilesOfAHandOverThatIsCalledOffLeaveInTimeForAnErasure() throws Exception {
        ShardScene.play(Plan.Kind.CLUSTER, "erase_within=40s", s -> {
            s.archive("s", "one");
            Path prepared = callOffHandOver(s);
            s.run(9_000);
            assertTrue(Files.exists(prepared));
            s.run(20_000);
            assertFalse(Files.exists(prepared));
        });
    }

    @Test
    void aPreparationThatKeepsFailingKeepsNoOldFiles() throws Exception {
        ShardScene.play(Plan.Kind.CLUSTER, "erase_within=40s " + ShardScene.FOLDERS, s -> {
            s.archive("s", "<<deleted>>");
            Owner owner = s.site.owner;
            callOffHandOver(s);
            // Only the other node loses the tier.
            owner.machine.isJoining = true;
            s.world.failingRequestsPercent = 100;
            assertTrue(new Operator(s.world, s.site, s.model).drain(owner, true));
            s.delete("s");
            s.run(10_000);
            assertTrue(Remains.in(s.world, s.site).containsKey("<<deleted>>"));
            s.run(20_000);
            assertEquals(Map.of(), Remains.in(s.world, s.site));
            s.world.failingRequestsPercent = 0;
            s.runUntil("the shard moves", () -> s.site.owner != owner);
        });
    }

    /** Gives the directory that a new node has prepared in vain. */
    @CanIgnoreReturnValue
    private static Path callOffHandOver(ShardScene s) throws IOException {
        Owner owner = s.site.owner;
        Owner target = s.site.add();
        Path prepared = folder(target, 0).resolve("2");
        s.run(2_000);
        Operator operator = new Operator(s.world, s.site, s.model);
        assertTrue(operator.drain(owner, true));
        s.runUntil("the other node prepares", () -> Files.exists(prepared));
        // The owner mustn't hear of the preparation before the drain has ended.
        target.machine.pause();
        s.site.via = owner;
        assertTrue(operator.drain(owner, false));
        target.machine.wake();
        s.run(1_000);
        assertEquals(owner, s.site.owner);
        return prepared;
    }

    @Test
    void theFilesThatAnOustedInterimOwnerHasFetchedLeaveInTimeForAnErasure() throws Exception {
        ShardScene.play(Plan.Kind.CLUSTER, "erase_within=40s", s -> {
            s.archive("s", "one");
            s.run(10_000);
            s.killAndStartInterim();
            Owner interim = s.site.owner;
            interim.machine.cutsFromTable++;
            s.world.failingRequestsPercent = 0;
            s.world.time.run(5_000);
            s.site.add();
            s.runUntil("the other node has the shard", () -> s.site.owner != interim);
            interim.machine.cutsFromTable--;
            assertEquals(2, Disk.entries(folder(interim, 0)).size());
            s.run(30_000);
            assertEquals(List.of(), Disk.entries(folder(interim, 0)));
        });
    }

    private static Path folder(Owner node, int shard) {
        return node.configuration.get(ConfigurationKey.DATA).resolve(LocalShards.folder(shard));
    }

    @Test
    void aNodeStopsAlthoughItIsOustedWhileItsHandOverWaitsForAnAppend() throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(PLAIN);
            int shard = scene.site().shardOf(PLAIN.stream, 0);
            Owner old = scene.connectTo(PLAIN, 0);
            scene.site().trouble(30_000);
            scene.keys(PLAIN, 0).holdReplies(FakeLiveLog.Command.APPEND, FakeLiveLog.Command.FENCE);
            var unused = scene.writers().appendTo(stream, 0, 1);
            Map<Integer, ?> served = old.backend().spreading().served();
            Future<?> stop = old.stop();
            scene.runUntil("the hand-over begins", () -> !served.containsKey(shard));
            old.machine.cutsFromTable++;
            scene.world().time.run(10_000);
            old.machine.cutsFromTable--;
            scene.keys(PLAIN, 0).deliver();
            assertTrue(scene.world().time.runUntil(stop::isComplete, 60_000));
        });
    }

    @Test
    void anOustedOwnerShowsNoGroup() throws Exception {
        NodeScene.play(scene -> {
            scene.await(scene.writers().create(PLAIN));
            Owner old = scene.owner(PLAIN, 0);
            Groups groups = old.backend()
                    .spreading()
                    .served()
                    .get(scene.site().shardOf(PLAIN.stream, 0))
                    .groups();
            GroupId group = new GroupId(PLAIN.stream, "g");
            scene.await(old.begin(() -> groups.put(group, Start.EARLIEST, Map.of(), Groups.Existing.KEEP)));
            old.machine.cutsFromTable++;
            scene.site().trouble(0);
            scene.runUntil("another node has the shard", () -> scene.owner(PLAIN, 0) != old);
            Future<?> listed = old.begin(() -> groups.pending(group, KeyedWork.ALL));
            assertTrue(scene.end(listed).failed(), listed::toString);
        });
    }

    @Test
    void anOustedOwnerCallsNoStreamAndNoGroupAbsent() throws Exception {
        NodeScene.play(scene -> {
            Owner old = scene.owner(PLAIN, 0);
            Backend shard = old.backend().spreading().served().get(scene.site().shardOf(PLAIN.stream, 0));
            old.machine.cutsFromTable++;
            scene.site().trouble(0);
            scene.runUntil("another node has the shard", () -> scene.owner(PLAIN, 0) != old);
            scene.connectTo(PLAIN, 0);
            scene.await(scene.writers().create(PLAIN));
            for (Future<?> request : List.of(
                    old.begin(() -> shard.reads().tail(PLAIN.stream, 1, View.LIVE, 1 << 20)),
                    old.begin(() -> shard.ingest().describe(PLAIN.stream)),
                    old.begin(() -> shard.groups().show(new GroupId(PLAIN.stream, "new"))))) {
                assertEquals(
                        Problem.Kind.UNAVAILABLE, ((Problem) scene.end(request).cause()).kind(), request::toString);
            }
        });
    }

    @Test
    void aKillAfterTheStopOfANodeWithoutShardsAddsNoGap() throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(PLAIN);
            Owner spare = scene.site().add();
            scene.settle();
            scene.site().stop(spare, false);
            scene.site().run(1_000);
            scene.kill(scene.owner(PLAIN, 0));
            scene.checkWhole(stream);
        });
    }

    @Test
    void theOtherNodesReportThatAnOwnerHasDiedWithAnOlderRedis() throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(PLAIN);
            Runnable failOver = scene.world().saveRedis();
            scene.site().run(1_000);
            scene.append(stream, 0);
            scene.site().kill(scene.owner(PLAIN, 0), false);
            failOver.run();
            scene.shards().model.lose(false);
            scene.site().start();
            scene.checkWhole(stream);
            assertEquals(1, scene.shards().gaps(PLAIN).size());
        });
    }

    @Test
    void aGapCoversTheEventsWhoseReservationRedisHasLostToo() throws Exception {
        NodeScene.play(scene -> {
            scene.world().redisReports.fsync = "everysec";
            History stream = scene.create(PLAIN);
            scene.site().run(20_000);
            Runnable restart = scene.world().saveRedis();
            Position lost = scene.append(stream, 0);
            scene.site().killAll();
            restart.run();
            scene.shards().model.lose(false);
            scene.site().start();
            assertTrue(History.liesIn(scene.shards().gaps(PLAIN), lost));
        });
    }

    @Test
    void aDrainedNodeGivesItsShardAwayAndGetsOneBack() throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(SPREAD);
            Owner.OfNode drained = scene.connectTo(SPREAD, 1);
            assertTrue(scene.operator().drain(drained, true));
            scene.site().run(5_000);
            assertEquals(Map.of(), drained.backend().spreading().served());
            scene.appendToEach(stream, 1);
            scene.checkWhole(stream);
            assertTrue(scene.operator().drain(drained, false));
            scene.site().run(5_000);
            assertEquals(1, drained.backend().spreading().served().size());
        });
    }

    @Test
    void aDrainedNodeFindsOwnersWhoseEpochsHaveBegunAnew() throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(PLAIN);
            Owner drained = scene.connectTo(PLAIN, 0);
            assertTrue(scene.operator().drain(drained, true));
            scene.site().run(5_000);
            drained.machine.pause();
            for (Owner other : List.copyOf(scene.site().processes)) {
                if (other != drained) {
                    scene.site().kill(other, false);
                }
            }
            scene.shards().emptyRedis();
            scene.site().start();
            scene.site().run(3_000);
            List<Gap> first = scene.shards().gaps(PLAIN);
            drained.machine.wake();
            scene.site().run(10_000);
            for (int shard = 0; shard < 3; shard++) {
                assertNotNull(drained.backend().spreading().shards().url(shard));
            }
            assertEquals(first, scene.shards().gaps(PLAIN));
            scene.checkWhole(stream);
        });
    }

    @Test
    void aDrainIsRefusedWhileTheTierIsUnreachable() throws Exception {
        NodeScene.play(scene -> {
            scene.world().failingRequestsPercent = 100;
            assertFalse(scene.operator().drain(scene.site().owner, true));
            assertFalse(scene.operator().status().getJsonArray("problems").isEmpty());
        });
    }

    @Test
    void aNodeWithAFullDiskLeavesItsShardToTheOthers() throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(PLAIN);
            Owner full = scene.owner(PLAIN, 0);
            full.machine.isDiskFull = true;
            scene.runUntil("the shard moves", () -> scene.owner(PLAIN, 0) != full);
            scene.append(stream, 0);
            scene.checkWhole(stream);
        });
    }

    @Test
    void aClusterThatHasStoppedInOrderNeedsItsRedisNoMore() throws Exception {
        NodeScene.play(scene -> {
            List<History> streams = List.of(scene.create(PLAIN), scene.create(SPREAD));
            for (Owner node : List.copyOf(scene.site().processes)) {
                scene.site().stop(node, false);
                scene.world().time.run(2_000);
            }
            scene.world().emptyRedis();
            scene.site().start();
            scene.settle();
            streams.forEach(scene::checkWhole);
        });
    }

    @Test
    void aRestoreIntoMoreShardsHasGapsThatNeverMove() throws Exception {
        NodeScene.play(scene -> {
            List<History> streams = List.of(scene.create(PLAIN), scene.create(SPREAD));
            scene.backups().restoreAfter(() -> streams.forEach(stream -> scene.appendToEach(stream, 1)), 4);
            scene.settle();
            streams.forEach(scene::checkWhole);
            List<Gap> first = scene.shards().gaps(SPREAD);
            assertEquals(List.of(0, 1, 2), first.stream().map(Gap::member).toList());
            scene.site().handOver(() -> {});
            scene.kill(scene.owner(SPREAD, 1));
            assertEquals(first, scene.shards().gaps(SPREAD));
        });
    }

    @Test
    void aNodeWithAnotherSecretIsRefusedAlsoAfterALossOfRedis() throws Exception {
        NodeScene.play(scene -> {
            scene.world().emptyRedis();
            scene.site().run(5_000);
            scene.shards().settings.put("cluster.secret", "x".repeat(32));
            assertTrue(scene.site().tryStart().contains("cluster.secret"));
        });
    }

    @Test
    void theFirstNodeMarksTheTierAndTheFolderOfEachShard() throws Exception {
        NodeScene.play(scene -> {
            scene.world()
                    .folders
                    .forEach((folder, objects) ->
                            assertTrue(objects.keySet().stream().anyMatch(FormatMark::isMark), folder));
        });
    }
}
