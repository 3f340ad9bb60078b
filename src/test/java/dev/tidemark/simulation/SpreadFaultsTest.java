package dev.tidemark.simulation;

import static dev.tidemark.simulation.StreamKind.SPREAD;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Start;
import dev.tidemark.group.Take;
import dev.tidemark.keeper.MemberProgress;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.View;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A spread stream keeps its order and its members while their nodes fail. */
class SpreadFaultsTest {

    @Test
    void aGroupIsToldTheLossAtTheEndOfEachMember() throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(StreamKind.SPREAD);
            scene.site().killAll();
            scene.shards().emptyRedis();
            scene.site().start();
            scene.site().run(20_000);
            GroupId group = new GroupId(stream.kind.stream, "g");
            scene.shards().call(backend -> backend.groups().put(group, Start.EARLIEST, Map.of(), Groups.Existing.KEEP));
            List<Gap> told = new ArrayList<>();
            for (int ticket = 1; ticket <= 3; ticket++) {
                Take take = new Take("w", 9, 1 << 20, 0, List.of(), Take.Mode.PLAIN, ticket);
                told.addAll(scene.shards()
                        .call(backend -> backend.groups().take(group, take))
                        .gaps());
                scene.appendToEach(stream, 1);
            }
            assertEquals(3, told.size(), told::toString);
            assertEquals(scene.shards().gaps(stream.kind), GapEnds.ranges(told));
        });
    }

    @Test
    void theLossesOfAllMembersAreListedForCounts() throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(SPREAD);
            scene.site().killAll();
            scene.shards().emptyRedis();
            scene.site().start();
            scene.site().run(20_000);
            scene.appendToEach(stream, 1);
            List<Gap> listed =
                    scene.shards().call(backend -> backend.reads().losses(SPREAD.stream, Position.ZERO, Position.MAX));
            assertEquals(3, listed.size(), listed::toString);
            assertEquals(scene.shards().gaps(stream.kind), GapEnds.ranges(listed));
        });
    }

    @Test
    void eventsSortInTheOrderOfTheirAppendsAfterAKill() throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(SPREAD);
            scene.append(stream, 0);
            scene.kill(scene.owner(SPREAD, 0));
            List<Position> ids = new ArrayList<>();
            for (int member : List.of(0, 1, 2, 1, 0, 2, 0)) {
                ids.add(scene.append(stream, member));
                scene.site().run(4 * MemberProgress.SLOWNESS);
            }
            assertEquals(ids.stream().sorted().toList(), ids);
        });
    }

    @Test
    void noReadIsCompleteWithoutAMember() throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(SPREAD);
            scene.connectTo(SPREAD, 0);
            scene.isolate(scene.owner(SPREAD, 2));
            for (View view : View.values()) {
                TailAnswer tail = scene.await(scene.readers().tail(stream, 10, view));
                assertFalse(tail.complete());
                assertEquals(List.of(2), tail.seam().missingMembers());
                assertTrue(scene.end(scene.readers().read(stream, Position.ZERO, false, view, false))
                        .failed());
            }
        });
    }

    @Test
    void aReadThatLosesAMemberOnItsWayIsNotComplete() throws Exception {
        NodeScene.play(scene -> {
            scene.create(SPREAD);
            scene.connectTo(SPREAD, 0);
            List<Reads.Scan> scans = new ArrayList<>();
            for (boolean descending : List.of(false, true)) {
                ReadRequest all = new ReadRequest(null, null, null, null, 100, descending, View.SEALED, false);
                scans.add(scene.await(
                        scene.site().send("a read", backend -> backend.reads().scan(SPREAD.stream, all))));
            }
            scene.isolate(scene.owner(SPREAD, 2));
            for (Reads.Scan scan : scans) {
                scene.site().trouble(60_000);
                Future<ReadPage> next = scene.site().send("a page", backend -> scan.next(100, 1 << 16));
                scene.shards().runUntil("the read gives up", next::isComplete);
                ReadPage page = scene.await(next);
                assertTrue(page.end());
                assertFalse(page.complete());
            }
        });
    }

    @Test
    void aFallingReadKeepsItsLimitWhileAMemberMoves() throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(SPREAD);
            scene.connectTo(SPREAD, 0);
            ReadRequest newest = new ReadRequest(null, null, null, null, 4, true, View.SEALED, false);
            Reads.Scan scan = scene.await(
                    scene.site().send("a read", backend -> backend.reads().scan(SPREAD.stream, newest)));
            List<Position> ids = List.copyOf(stream.events.descendingKeySet());
            for (int given = 0; given < 4; given++) {
                if (given == 1) {
                    scene.kill(scene.owner(SPREAD, 1));
                }
                ReadPage page = scene.await(scene.site().send("a page", backend -> scan.next(1, 1 << 16)));
                assertEquals(ids.get(given), page.events().get(0).first());
                assertEquals(given == 3, page.end());
            }
        });
    }

    @Test
    void aCursorRemembersProvisionalEventsOfEachMember() throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(SPREAD);
            Follower follower = scene.follower(stream);
            follower.follow(scene.owner(SPREAD, 0), 60_000, View.LIVE, SubscribeRequest.Slow.ARCHIVE);
            scene.site().run(3_000);
            scene.isolate(scene.owner(SPREAD, 1));
            Position hidden = scene.append(stream, 1);
            scene.site().run(100);
            Position provisional = scene.append(stream, 2);
            scene.runUntil("the event comes", () -> follower.got.contains(provisional));
            assertFalse(follower.got.contains(hidden));
            scene.world().links.rejoin(scene.owner(SPREAD, 1).machine);
            scene.await(follower.read(View.LIVE, 100));
            scene.await(follower.read(View.LIVE, 100));
            assertEquals(stream.events.keySet(), follower.got);
        });
    }

    @Test
    void eachReadNamesTheLossOfOneMember() throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(SPREAD);
            Position lost = scene.append(stream, 1);
            scene.appendToEach(stream, 3);
            scene.site().kill(scene.owner(SPREAD, 1), false);
            scene.keys(SPREAD, 1).removeByOthers(new StripeId(stream.id, 0), lost);
            stream.mayHaveGap = true;
            stream.events.get(lost).mayBeLost = true;
            scene.site().start();
            scene.settle();
            for (int way = 0; way < 4; way++) {
                assertTrue(scene.await(scene.readers().read(stream, Position.ZERO, way % 2 == 1, View.LIVE, way > 1)));
            }
            assertFalse(scene.await(scene.readers().tail(stream, 12, View.LIVE)).complete());
            assertEquals(
                    List.of(1),
                    scene.shards().gaps(SPREAD).stream().map(Gap::member).toList());
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMemberThatMovesStaysAboveSealedPositionsAlthoughItCanAskNobody(boolean inOrder) throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(SPREAD);
            Owner next = scene.site().add();
            scene.settle();
            scene.owner(SPREAD, 0).machine.skewMs = 4_000;
            Position ahead = scene.append(stream, 0);
            assertTrue(scene.await(scene.readers().tail(stream, 1, View.SEALED)).complete());
            scene.isolate(next);
            if (inOrder) {
                scene.site().stop(scene.owner(SPREAD, 1), false);
            } else {
                scene.site().kill(scene.owner(SPREAD, 1), false);
            }
            scene.site().awaitServed();
            assertTrue(scene.append(stream, 1).isAfter(ahead));
        });
    }

    @Test
    void aChangeIsConfirmedOnlyByAllMembersAndGoesOnAtTheNextOwner() throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(SPREAD);
            Owner silent = scene.owner(SPREAD, 2);
            scene.isolate(silent);
            assertTrue(scene.end(scene.writers().change(stream)).failed());
            scene.kill(scene.owner(SPREAD, 0));
            scene.world().links.rejoin(silent.machine);
            scene.site().run(5_000);
            assertEquals(3, scene.site().find(SPREAD.stream).settings().liveMaxEvents());
            scene.operator().checkStreams(List.of(stream));
        });
    }

    @Test
    void aMemberWhoseFirstCreationFailsKeepsItsEvents() throws Exception {
        NodeScene.play(scene -> {
            scene.keys(SPREAD, 1).executeThenUnknown(FakeLiveLog.Command.CREATE_STREAM);
            History stream = scene.create(SPREAD);
            scene.site().run(11_000);
            scene.kill(scene.owner(SPREAD, 1));
            scene.checkWhole(stream);
        });
    }

    @Test
    void membersHaveAGapIfOnlyTheBeginningOfTheirCreationSurvives() throws Exception {
        NodeScene.play(scene -> {
            Future<?> creation = scene.writers().create(SPREAD);
            scene.runUntil(
                    "a member exists", () -> scene.keys(SPREAD, 1).executed(FakeLiveLog.Command.CREATE_STREAM) > 0);
            scene.world().refusedWrites = ".*";
            scene.await(creation);
            History stream = scene.shards().model.look(SPREAD);
            scene.appendToEach(stream, 2);
            for (Owner node : List.copyOf(scene.site().processes)) {
                scene.site().kill(node, false);
            }
            scene.shards().emptyRedis();
            scene.world().refusedWrites = "";
            scene.site().start();
            scene.settle();
            scene.checkWhole(stream);
        });
    }

    @Test
    void aStreamWhoseDeletionIsLostHalfwayKeepsLaterEvents() throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(SPREAD);
            scene.world().refusedWrites = "put s/spread/.*";
            var unused = scene.writers().delete(stream);
            scene.runUntil(
                    "a member is gone", () -> scene.keys(SPREAD, 1).executed(FakeLiveLog.Command.DELETE_STREAM) > 0);
            scene.site().kill(scene.owner(SPREAD, 0), false);
            scene.world().refusedWrites = "";
            scene.shards().emptyRedis();
            int created = scene.keys(SPREAD, 1).executed(FakeLiveLog.Command.CREATE_STREAM);
            scene.site().start();
            scene.runUntil(
                    "the member is back",
                    () -> scene.keys(SPREAD, 1).executed(FakeLiveLog.Command.CREATE_STREAM) > created);
            scene.world().refusedWrites = "put s/spread/.*";
            scene.site().run(20_000);
            scene.appendToEach(stream, 2);
            scene.site().kill(scene.owner(SPREAD, 1), false);
            scene.world().refusedWrites = "";
            scene.site().start();
            scene.settle();
            scene.checkWhole(stream);
        });
    }

    /** The tier has the members, and nothing of the head but its tombstone, or not even that. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void membersThatComeBackWithoutTheirHeadEndOnlyIfThatWasDeleted(boolean hasTombstone) throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(SPREAD);
            scene.await(scene.writers().fold(stream));
            scene.site().run(5_000);
            Map<String, byte[]> ofHead = scene.world().folders.get(folderOf(scene, 0));
            Map<String, byte[]> ofMember = scene.world().folders.get(folderOf(scene, 1));
            Map<String, byte[]> saved = new TreeMap<>(ofMember);
            saved.keySet().removeIf(name -> !name.startsWith("s/spread/"));
            scene.await(scene.writers().delete(stream));
            scene.site().run(5_000);
            scene.site().killAll();
            ofMember.keySet().removeIf(name -> name.startsWith("deleted/"));
            ofMember.putAll(saved);
            ofHead.keySet().removeIf(name -> !hasTombstone && name.startsWith("deleted/"));
            scene.shards().emptyRedis();
            scene.site().start();
            scene.settle();
            scene.site().run(20_000);
            assertEquals(!hasTombstone, ofMember.keySet().stream().anyMatch(name -> name.startsWith("s/spread/")));
        });
    }

    private static String folderOf(NodeScene scene, int member) {
        return "shard-" + scene.site().shardOf(SPREAD.stream, member) + "/";
    }

    @Test
    void aMemberThatIsLostIsMadeAnewWithAGap() throws Exception {
        NodeScene.play(scene -> {
            int shard = scene.site().shardOf(SPREAD.stream, 2);

            History stream = scene.create(SPREAD);
            scene.site().kill(scene.owner(SPREAD, 2), false);
            scene.world().folders.get("shard-" + shard + "/").keySet().removeIf(name -> name.startsWith("s/spread/"));
            scene.shards().emptyRedis();
            scene.site().start();
            scene.settle();
            scene.checkWhole(stream);
            scene.appendToEach(stream, 1);
            scene.checkWhole(stream);
        });
    }

    @Test
    void theOldestEventsOfAllMembersGoFirst() throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(SPREAD);
            for (int day = 0; day < 3; day++) {
                scene.site().killAll();
                scene.world().time.run(86_400_000);
                scene.site().start();
                scene.settle();
                scene.appendToEach(stream, 300);
                scene.await(scene.writers().fold(stream));
            }
            scene.await(scene.site()
                    .send(
                            SPREAD.stream,
                            "a limit",
                            backend -> backend.ingest().put(SPREAD.stream, Map.of("archive_max_bytes", "1KiB"))));
            scene.site().run(90_000);
            NavigableSet<Position> kept = scene.shards().read("spread").byId().navigableKeySet();
            assertTrue(kept.size() < stream.events.size());
            assertEquals(stream.events.tailMap(kept.first()).keySet(), kept);
            assertEquals(kept.size(), (long) scene.await(
                    scene.site().send("the length", backend -> backend.reads().length(SPREAD.stream))));
        });
    }

    @Test
    void theLengthLeavesOutSeveralPagesBelowWhatAnotherMemberHasPruned() throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(SPREAD);
            // These stay on disk, because they lie in their member's newest file.
            scene.await(scene.writers().appendTo(stream, 1, 9_000));
            scene.site().run(1_000);
            scene.append(stream, 0);
            scene.await(scene.writers().fold(stream));
            scene.site().killAll();
            scene.world().time.run(86_400_000);
            scene.site().start();
            scene.settle();
            scene.append(stream, 0);
            scene.await(scene.writers().fold(stream));
            scene.await(scene.site()
                    .send(
                            SPREAD.stream,
                            "a limit",
                            backend -> backend.ingest().put(SPREAD.stream, Map.of("archive_max_bytes", "1KiB"))));
            scene.site().run(90_000);
            assertEquals(1, scene.shards().read("spread").byId().size());
            assertEquals(1, (long) scene.await(
                    scene.site().send("the length", backend -> backend.reads().length(SPREAD.stream))));
        });
    }
}
