package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.stream.Losses;
import dev.tidemark.support.build.Slow;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A gap keeps both ends, whatever owners follow. */
class StoredLossTest {

    @Test
    void anInterimOwnerThatLeavesBeforeItsFencesHidesNoLoss() throws Exception {
        ShardScene.play(Plan.Kind.CLUSTER, ShardScene.FOLDERS, s -> {
            s.create("s", Map.of());
            s.run(6_000);
            s.killAndStartInterim();
            Position lost = s.append("s", "lost");
            s.run(10_000);
            s.emptyRedis();
            s.world.redis.refuse(LiveLogException.Kind.NOT_NOW, FakeLiveLog.Command.FENCE);
            s.world.failingRequestsPercent = 0;
            s.runUntil("the next owner serves", () -> s.site.isServed() && !s.site.isInterim());
            s.world.redis.accept();
            s.run(2_000);
            s.assertLacks("s", lost);
        });
    }

    @Test
    void aStreamThatWasEmptyWhenRedisWasLostHasNoGapAtTheFirstCursor() throws Exception {
        ShardScene.play(Plan.Kind.CLUSTER, ShardScene.FOLDERS, s -> {
            s.create("s", Map.of());
            s.read("s");
            s.run(6_000);
            s.emptyRedis();
            s.run(90_000);
            s.stopAndStart();
            s.assertWhole("s");
            assertEquals(Losses.NONE, s.kept("s").snapshot().losses());
        });
    }

    @Test
    void eventsThatAreFoldedAgainStayOutsideTheGap() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, "archive.young_bytes=2KiB", s -> {
            s.create("s", Map.of("live_max_events", 1));
            s.archive("s", "first");
            s.append("s", "the-damaged");
            s.archive("s", "last");
            s.run(20_000);
            s.kill();
            assertTrue(s.site.owner.machine.damageQueue("the-damaged", 0));
            s.start();
            ScriptedClient.Read before = s.read("s");
            assertEquals(List.of("first", "last"), before.events());
            s.run(60_000);
            assertEquals(
                    GapEnds.ranges(before.gaps()), GapEnds.ranges(s.read("s").gaps()));
        });
    }

    @Test
    void aLossThatMemoryCannotReplaceKeepsItsEndAfterTheNextEvent() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, "memory.max=1MiB " + ShardScene.FOLDERS, s -> {
            s.archive("s", "first");
            s.archive("other", "first");
            s.world.freeBytes = 40 << 20;
            s.run(5_000);
            Position lost = s.append("s", "lost");
            s.run(2_000);
            var unused = s.flood("other", 30_000);
            s.runUntil(
                    "the event has left memory",
                    () -> !s.kept("s").snapshot().floor().isBefore(lost));
            s.emptyRedis();
            s.run(2_000);
            s.world.freeBytes = World.ROOMY_BYTES;
            s.run(20_000);
            s.assertLacks("s", lost, "first");
            List<Gap> told = GapEnds.ranges(s.read("s").gaps());
            s.archive("s", "next");
            assertEquals(told, GapEnds.ranges(s.read("s").gaps()));
        });
    }

    private static Map<StreamKind, List<Gap>> gaps(ShardScene scene) {
        Map<StreamKind, List<Gap>> gaps = new TreeMap<>();
        scene.model.all().forEach(stream -> gaps.put(stream.kind, scene.gaps(stream.kind)));
        return gaps;
    }

    private static void assertUnmoved(Map<StreamKind, List<Gap>> first, ShardScene scene, String when) {
        first.forEach((kind, gaps) -> assertEquals(gaps, scene.gaps(kind), kind + " " + when));
    }

    @Test
    void aClustersLossStaysTheSameOverDrainsAndKills() throws Exception {
        tenDrainsAndKillsMoveNoEndAndAddNoGap(Plan.Kind.CLUSTER, "1KiB", true);
    }

    @Test
    void aServersLossStaysTheSameOverKills() throws Exception {
        tenDrainsAndKillsMoveNoEndAndAddNoGap(Plan.Kind.SERVER, "1KiB", false);
    }

    @Slow
    @ParameterizedTest
    @CsvSource({
        "CLUSTER,none,true",
        "CLUSTER,1KiB,true",
        "CLUSTER,auto,false",
        "SERVER,none,true",
        "SERVER,1KiB,false",
        "SERVER_WITH_TIER,auto,true"
    })
    void tenDrainsAndKillsMoveNoEndAndAddNoGap(Plan.Kind kind, String youngBytes, boolean losesAll) throws Exception {
        play(kind, "archive.young_bytes=" + youngBytes, scene -> {
            History quiet = scene.create(StreamKind.QUIET);
            History busy = scene.create(StreamKind.PLAIN);
            History flooded = scene.create(StreamKind.AGING);
            List<History> merged = List.of(scene.create(StreamKind.STRIPED), scene.create(StreamKind.WINDOWED));
            scene.model.all().forEach(scene::append);
            if (losesAll) {
                scene.loseRedisWithTheOwner();
            } else {
                scene.site.kill(false);
                scene.model.lose(false);
                List<StripeId> keys =
                        List.copyOf(scene.world.redis.image().keys().keySet());
                keys.forEach(scene.world.redis::deleteByOthers);
                scene.site.start();
            }
            Map<StreamKind, List<Gap>> first = gaps(scene);
            first.forEach((stream, gaps) -> assertEquals(1, gaps.size(), stream + " has " + gaps));

            for (int round = 0; round < 10; round++) {
                // Young streams become idle in the long pause.
                scene.site.run(round == 6 && youngBytes.equals("1KiB") ? 800_000 : 6_000);
                if (round == 6 && youngBytes.equals("1KiB")) {
                    assertTrue(scene.kept(quiet).isIdle());
                    assertFalse(scene.kept(quiet).isIdleAndWhole());
                }
                scene.append(busy);
                if (round == 1) {
                    scene.site.trouble(0);
                    scene.world.redis.dropConnections();
                    scene.site.run(1_000);
                } else if (round == 3) {
                    scene.await(scene.writers.flood(flooded));
                    merged.forEach(scene::append);
                } else if (round == 9) {
                    scene.append(quiet);
                }
                assertUnmoved(first, scene, "before change " + round);
                if (round % 2 == 1) {
                    scene.killAndStart();
                } else if (kind == Plan.Kind.CLUSTER) {
                    scene.site.handOver(() -> {});
                } else {
                    scene.site.stop(false);
                    scene.site.start();
                }
                assertUnmoved(first, scene, "after change " + round);
            }
            scene.model.all().forEach(stream -> scene.await(scene.writers.fold(stream)));
            scene.killAndStart();
            assertUnmoved(first, scene, "in the archives");
            scene.model.all().forEach(scene::checkWhole);
        });
    }

    @Test
    void theNextOwnerKnowsThatNoEventHadTheOrdinalOfAGap() throws Exception {
        play(CLUSTER, "", scene -> {
            History stream = scene.create(StreamKind.QUIET);
            scene.loseRedisWithTheOwner();
            scene.site.run(10_000);
            scene.append(stream);
            List<Gap> first = scene.gaps(stream.kind);
            scene.killAndStart();
            assertEquals(first, scene.gaps(stream.kind));
            assertEquals(3, scene.kept(stream).snapshot(0).losses().freeOrdinal());
            scene.checkWhole(stream);
        });
    }

    @Test
    void aFoldThatOpensAStreamLetsItStoreItsLoss() throws Exception {
        ShardScene.play(Plan.Kind.CLUSTER, ShardScene.FOLDERS, scene -> {
            History stream = scene.create(StreamKind.QUIET);
            scene.loseRedisWithTheOwner();
            Future<?> folded =
                    scene.site.owner.begin(() -> scene.figures().fold().fold(scene.kept(stream)));
            scene.runUntil(
                    "the stream opens", () -> scene.kept(stream).snapshot().isOpen());
            assertFalse(scene.kept(stream).hasUnstoredLoss());
            scene.await(folded);
        });
    }

    @Test
    void aSecondLossWidensTheGap() throws Exception {
        play(CLUSTER, "", scene -> {
            History stream = scene.create(StreamKind.QUIET);
            scene.loseRedisWithTheOwner();
            scene.site.run(10_000);
            scene.append(stream);
            scene.site.kill(false);
            scene.model.lose(false);
            scene.world.redis.removeByOthers(new StripeId(stream.id, 0), stream.events.lastKey());
            scene.site.start();
            scene.append(stream);
            scene.killAndStart();
            scene.checkWhole(stream);
        });
    }

    @Test
    void aGapInOneStreamLetsNoHandOverCloseTheWindowOfAnother() throws Exception {
        play(CLUSTER, "", scene -> {
            History quiet = scene.create(StreamKind.QUIET);
            scene.loseRedisWithTheOwner();
            assertEquals(1, scene.gaps(quiet.kind).size());
            scene.site.run(10_000);
            History windowed = scene.create(StreamKind.WINDOWED);
            scene.await(scene.site.send(
                    "a longer window",
                    backend -> backend.ingest().put(windowed.kind.stream, Map.of("acceptance_window", "10m"))));
            scene.append(windowed);
            scene.site.handOver(() -> {});
            assertEquals(List.of(), scene.gaps(windowed.kind));
            assertFalse(scene.kept(windowed).snapshot().provisional().isEmpty());
        });
    }

    @Test
    void aShardWithAQuietGapStopsCleanAndNeedsItsRedisNoMore() throws Exception {
        play(CLUSTER, "", scene -> {
            scene.create(StreamKind.QUIET);
            scene.loseRedisWithTheOwner();
            scene.site.run(10_000);
            scene.create(StreamKind.PLAIN);
            Map<StreamKind, List<Gap>> first = gaps(scene);
            var last = scene.site.owner.shard().departure();
            scene.site.stop(false);
            assertTrue(last.hasLeftMark());
            scene.emptyRedis();
            scene.site.start();
            assertEquals(first, gaps(scene));
        });
    }

    @Test
    void aGapIsReadWhileItCantBeStoredAndIsStoredLater() throws Exception {
        play(SERVER, "archive.young_bytes=1KiB", scene -> {
            scene.site.run(1_000);
            History stream = scene.create(StreamKind.QUIET);
            scene.append(stream);
            scene.loseRedisWithTheOwner();
            scene.world.failingForcesPercent = 100;
            List<Gap> first = scene.gaps(stream.kind);
            assertTrue(scene.kept(stream).hasUnstoredLoss());
            scene.world.failingForcesPercent = 0;
            scene.site.run(5_000);
            scene.killAndStart();
            assertEquals(first, scene.gaps(stream.kind));
        });
    }
}
