package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Start;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.View;
import dev.tidemark.resp.ServerKeyspace;
import dev.tidemark.simulation.ManyFollowsTest.Client;
import dev.tidemark.simulation.ManyFollowsTest.Messages;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A follower with its own connection parks, and doesn't notice. */
class ParkedPagesTest {
    @ParameterizedTest
    @EnumSource(Plan.Kind.class)
    void aRoomWithAPageBecomesIdleAndItsNextEventsArriveOnce(Plan.Kind kind) throws Exception {
        play(kind, YOUNG, s -> {
            s.append("s", "a");
            Messages got = new Client(s).page("s", "earliest");
            s.awaitIdle("s");
            s.append("s", "b");
            s.append("s", "c");
            got.are("hello a caught_up b c");
            s.awaitIdle("s");
            s.delete("s");
            got.are("hello a caught_up b c NOT_FOUND");
        });
    }

    @Test
    void aPageThatResumesAfterAStartOpensNothingAndCountsAsASubscriber() throws Exception {
        play(SERVER, YOUNG, s -> {
            Position last = s.append("s", "a");
            s.awaitIdle("s");
            s.run(1_000);
            s.stopAndStart();
            Messages got = new Client(s).page("s", new Cursor(s.kept("s").id().generation(), last).toString());
            assertFalse(s.world.time.runUntil(() -> !s.kept("s").isIdle(), 45_000));
            assertEquals(1, s.figures().reads().subscriptions());
            s.append("s", "b");
            got.are("hello caught_up b");
            assertEquals(1, s.figures().reads().subscriptions());
            s.awaitIdle("s");
            got.client.connection.loop.post(got.subscription::close);
            s.run(10);
            assertEquals(0, s.figures().reads().subscriptions());
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"SKIP", "CLOSE"})
    void aPageWithARuleForBeingSlowKeepsItsRoomAwake(SubscribeRequest.Slow slow) throws Exception {
        play(SERVER, YOUNG, s -> {
            s.append("s", "a");
            new Client(s).page("s", "latest", false, slow).are("hello caught_up");
            assertFalse(s.world.time.runUntil(() -> s.kept("s").isIdle(), 20_000));
        });
    }

    @Test
    void aParkedPageOutlivesAnOutageOfRedis() throws Exception {
        play(SERVER, YOUNG, s -> {
            s.append("s", "a");
            Messages got = new Client(s).page("s", "latest");
            s.awaitIdle("s");
            s.world.redis.away();
            assertTrue(s.world.time.runUntil(() -> !got.subscription.liveLogReachable(), 40_000));
            s.world.time.run(60_000);
            s.world.redis.back();
            s.run(5_000);
            s.append("s", "b");
            got.are("hello caught_up b");
        });
    }

    @ParameterizedTest
    @EnumSource(Plan.Kind.class)
    void aParkedPageNoticesAnOutageOfRedisAndItsEndAtOnce(Plan.Kind kind) throws Exception {
        play(kind, YOUNG, s -> {
            s.append("s", "a");
            Messages got = new Client(s).page("s", "latest");
            s.awaitIdle("s");
            s.world.redis.away();
            assertTrue(s.world.time.runUntil(() -> !got.subscription.liveLogReachable(), 500));
            s.world.time.run(1_000);
            assertFalse(got.subscription.liveLogReachable());
            s.world.redis.back();
            assertTrue(s.world.time.runUntil(() -> got.subscription.liveLogReachable(), 5_000));
            got.are("hello caught_up");
        });
    }

    @ParameterizedTest
    @CsvSource({"SERVER,false", "SERVER,true", "SERVER_WITH_TIER,false", "CLUSTER,false", "CLUSTER,true"})
    void aQuietRoomTakesNewcomersWhileRedisIsUnreachable(Plan.Kind kind, boolean triesToAppend) throws Exception {
        play(kind, YOUNG, s -> {
            Position first = s.append("s", "a");
            s.append("s", "b");
            Client client = new Client(s);
            Messages parked = client.page("s", "latest");
            s.awaitIdle("s");
            s.world.redis.away();
            s.site.trouble(60_000);
            if (triesToAppend) {
                assertThrows(Problem.class, () -> s.append("s", "refused"));
            }
            s.world.time.run(5_000);
            Messages latest = client.page("s", "latest");
            Messages shared = client.follow("s", "latest");
            Messages closing = client.page("s", "latest", false, SubscribeRequest.Slow.CLOSE);
            Messages tail =
                    client.page("s", new SubscribeRequest(null, 5, View.LIVE, false, SubscribeRequest.Slow.ARCHIVE));
            Messages resumed = client.page("s", new Cursor(s.kept("s").id().generation(), first).toString());
            List.of(latest, shared, closing).forEach(got -> got.are("hello caught_up"));
            s.world.redis.back();
            s.run(5_000);
            s.append("s", "c");
            List.of(parked, latest, shared, closing).forEach(got -> got.are("hello caught_up c"));
            s.run(1_000);
            assertEquals(List.of("a", "b", "c"), eventsOf(tail));
            assertEquals(List.of("b", "c"), eventsOf(resumed));
            assertTrue(Stream.of(parked, latest, shared, closing, tail, resumed).allMatch(got -> got.isLive));
            s.assertWhole("s", "a", "b", "c");
        });
    }

    @ParameterizedTest
    @EnumSource(Plan.Kind.class)
    void theHeartbeatsOfAParkedPageShowAnErasureAtOnce(Plan.Kind kind) throws Exception {
        play(kind, YOUNG, s -> {
            String id = EventId.of(s.append("s", "a")).toString();
            Messages got = new Client(s).page("s", "latest");
            s.awaitIdle("s");
            s.call(backend -> backend.erasures().event(new StreamName("s"), id));
            assertTrue(s.world.time.runUntil(() -> got.subscription.seam().erased() != null, 200));
            got.are("hello caught_up");
        });
    }

    private static List<String> eventsOf(Messages got) {
        return got.all.stream().filter(text -> text.length() == 1).toList();
    }

    @ParameterizedTest
    @CsvSource({"false", "true"})
    void readsOfAQuietRoomAreCompleteWhileRedisIsUnreachable(boolean afterAStart) throws Exception {
        play(SERVER, YOUNG, s -> {
            StreamName name = new StreamName("s");
            Position last =
                    s.appendAll("s", List.of("a", "b"), ProducerHeaders.NONE).get(1);
            s.awaitIdle("s");
            if (afterAStart) {
                s.run(1_000);
                s.stopAndStart();
            }
            new Client(s).page("s", "latest").are("hello caught_up");
            s.world.redis.away();
            s.world.time.run(1_000);
            TailAnswer tail = s.call(backend -> backend.reads().tail(name, 5, View.LIVE, 1 << 20));
            assertTrue(tail.complete());
            assertEquals(List.of("a", "b"), ScriptedClient.texts(tail.events()));
            assertEquals(List.of("a", "b"), s.read("s").events());
            assertEquals(List.of("a", "b"), s.read("s", true).events());
            assertEquals(2, (long) s.call(backend -> backend.reads().length(name)));
            assertEquals(2, s.call(backend -> backend.reads().seam(name)).appended());
            ServerKeyspace keys = new ServerKeyspace(
                    s.site.owner.shard().streams(), s.site.owner.backend().reads());
            assertEquals(last, s.call(backend -> keys.end(name)));
            assertEquals(2, (long) s.call(backend -> keys.added(name)));
            Problem refused = assertThrows(
                    Problem.class, () -> s.call(backend -> backend.reads().audit(name)));
            assertEquals(Problem.Kind.UNAVAILABLE, refused.kind());
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"SERVER", "SERVER_WITH_TIER"})
    void aQuietRoomFoldsErasesAndShowsItsGroupsWhileRedisIsUnreachable(Plan.Kind kind) throws Exception {
        play(kind, YOUNG + " erase_within=1m", s -> {
            StreamName name = new StreamName("s");
            List<Position> ids = s.appendAll("s", List.of("a", "b", "c"), ProducerHeaders.NONE);
            s.call(backend ->
                    backend.groups().put(new GroupId(name, "g"), Start.EARLIEST, Map.of(), Groups.Existing.KEEP));
            Messages got = new Client(s).page("s", "latest");
            s.awaitIdle("s");
            s.run(120_000);
            s.world.redis.away();
            s.world.time.run(1_000);
            assertEquals(1, s.call(backend -> backend.groups().list(name)).size());
            assertEquals(ids.get(2), s.call(backend -> backend.folds().foldNow(name)));
            s.call(backend ->
                    backend.erasures().before(name, EventId.of(ids.get(1)).toString()));
            s.call(backend ->
                    backend.erasures().event(name, EventId.of(ids.get(1)).toString()));
            assertEquals(List.of("{erased:true}", "c"), s.read("s").events());
            s.kill();
            s.world.redis.back();
            s.start();
            assertEquals(List.of("{erased:true}", "c"), s.read("s").events());
            s.runUntil("the payloads are swept", () -> s.kept("s").erasure().isSwept());
            got.are("hello caught_up");
        });
    }

    @Test
    void theEventsOfAQuietRoomAgeWhileRedisIsUnreachable() throws Exception {
        play(SERVER, YOUNG, s -> {
            s.create("s", Map.of("event_max_age", "60s", "live_max_age", "1s"));
            s.append("s", "a");
            new Client(s).page("s", "latest");
            s.awaitIdle("s");
            s.world.redis.away();
            s.world.time.run(1_000);
            assertEquals(List.of("a"), s.read("s").events());
            s.world.time.run(90_000);
            assertEquals(List.of(), s.read("s").events());
        });
    }

    @Test
    void aRoomThatMayHaveLostEventsStaysOpenForItsPage() throws Exception {
        play(SERVER, YOUNG, s -> {
            s.append("s", "a");
            s.awaitIdle("s");
            s.append("s", "b");
            s.loseRedisWithTheOwner();
            Client client = new Client(s);
            client.page("s", "latest").are("hello caught_up");
            for (int second = 0; second < 30; second++) {
                s.run(1_000);
                KeeperStream room = s.kept("s");
                assertTrue(room.snapshot().isOpen() || room.isIdleAndWhole());
            }
        });
    }

    @Test
    void aRoomWithUnarchivedEventsIsNotServedFromItsArchiveAlone() throws Exception {
        play(SERVER, YOUNG, s -> {
            s.append("s", "a");
            s.awaitIdle("s");
            s.append("s", "b");
            s.killAndStart();
            s.world.redis.away();
            new Client(s).page("s", "earliest");
            s.world.time.run(1_000);
            TailAnswer tail = s.call(backend -> backend.reads().tail(new StreamName("s"), 5, View.LIVE, 1 << 20));
            assertEquals(tail.complete(), ScriptedClient.texts(tail.events()).equals(List.of("a", "b")));
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3, 10, 30, 100, 300})
    void pagesThatResumeDuringAnOutageEndCaughtUp(int appendAfterMs) throws Exception {
        NodeScene.play(YOUNG, scene -> {
            ShardScene s = scene.shards();
            History stream = scene.create(StreamKind.QUIET);
            String cursor = new Cursor(stream.id.generation(), stream.events.lastKey()).toString();
            Client client = new Client(s, scene.owner(stream.kind, 1));
            List<Messages> pages = new ArrayList<>(List.of(client.page("quiet", cursor)));
            scene.site().run(6_000);
            scene.site().trouble(60_000);
            scene.world().prefixes.forEach(FakeLiveLog::away);
            for (int i = 0; i < 4; i++) {
                pages.add(client.page("quiet", cursor));
                scene.world().time.run(300);
            }
            scene.world().prefixes.forEach(FakeLiveLog::back);
            scene.world().time.run(appendAfterMs);
            scene.runUntil(
                    "an append is stored",
                    () -> scene.end(scene.writers().appendTo(stream, 0, 1)).succeeded());
            scene.site().run(5_000);
            pages.forEach(page -> assertTrue(page.isLive && page.all.size() == 3, page.all::toString));
        });
    }

    @Test
    void aParkedPageOutwaitsAnOwnerThatIsUnreachableForMinutes() throws Exception {
        NodeScene.play(YOUNG + " cluster.hold=0s", scene -> {
            ShardScene s = scene.shards();
            History stream = scene.create(StreamKind.QUIET);
            Owner via = scene.owner(stream.kind, 1);
            Client client = new Client(s, via);
            List<Messages> pages = List.of(client.page("quiet", "latest"), client.follow("quiet", "latest"));
            scene.site().run(5_000);
            scene.isolate(via);
            scene.world().links.cut(via.machine);
            scene.site().trouble(600_000);
            scene.site().run(400_000);
            scene.world().links.rejoin(via.machine);
            scene.connectTo(stream.kind, 0);
            scene.append(stream, 0);
            scene.site().run(15_000);
            assertEquals(List.of("quiet", "quiet"), client.batches);
            pages.forEach(page -> assertTrue(page.isLive && page.all.size() == 3, page.all::toString));
        });
    }

    @ParameterizedTest
    @CsvSource({"false", "true"})
    void aParkedPageEndsWithItsStreamAlthoughTheNameIsBack(boolean closeOnGap) throws Exception {
        NodeScene.play(YOUNG, scene -> {
            ShardScene s = scene.shards();
            Owner via = scene.owner(StreamKind.QUIET, 1);
            s.append("quiet", "a");
            Messages got = new Client(s, via).page("quiet", "latest", closeOnGap, SubscribeRequest.Slow.ARCHIVE);
            scene.site().run(5_000);
            scene.isolate(via);
            s.delete("quiet");
            s.append("quiet", "b");
            scene.world().links.rejoin(via.machine);
            got.are("hello caught_up NOT_FOUND");
        });
    }

    @Test
    void aParkedPageWaitsForTheNextOwner() throws Exception {
        NodeScene.play(YOUNG + " cluster.hold=0s", scene -> {
            History stream = scene.create(StreamKind.QUIET);
            Client client = new Client(scene.shards(), scene.owner(stream.kind, 1));
            Messages got = client.page("quiet", "latest");
            scene.site().run(5_000);
            scene.kill(scene.owner(stream.kind, 0));
            scene.site().run(8_000);
            scene.append(stream, 0);
            scene.site().run(3_000);
            assertEquals(List.of("quiet"), client.batches);
            assertEquals(3, got.all.size(), got.all::toString);
        });
    }
}
