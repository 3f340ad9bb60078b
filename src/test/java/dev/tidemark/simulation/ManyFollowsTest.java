package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.Quiet;
import dev.tidemark.read.Seam;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.View;
import dev.tidemark.remote.LinkedShards;
import dev.tidemark.stream.FollowerClaims;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Subscriptions that share a connection take turns, and park. Each gets what it would get alone. */
class ManyFollowsTest {
    static final class Client {
        final ShardScene scene;
        final SharedConnection connection;
        /** The stream of each batch. */
        final List<String> batches = new ArrayList<>();

        Client(ShardScene scene, Owner via) {
            this.scene = scene;
            Future<SharedConnection> made = via.send(backend -> Future.succeededFuture(new SharedConnection(via)));
            scene.await(made);
            connection = made.result();
        }

        Client(ShardScene scene) {
            this(scene, scene.site.owner);
        }

        Messages follow(String stream, String after) {
            return follow(stream, after, false);
        }

        Messages follow(String stream, String after, boolean closeOnGap) {
            Messages got = new Messages(this, stream);
            connection.loop.post(() -> got.subscription = connection.subscribe(
                    new StreamName(stream),
                    new SubscribeRequest(after, -1, View.LIVE, closeOnGap, SubscribeRequest.Slow.ARCHIVE),
                    got));
            return got;
        }

        /** Follows on a connection of its own. */
        Messages page(String stream, String after, boolean closeOnGap, SubscribeRequest.Slow slow) {
            return page(stream, new SubscribeRequest(after, -1, View.LIVE, closeOnGap, slow));
        }

        Messages page(String stream, SubscribeRequest request) {
            Messages got = new Messages(this, stream);
            connection.loop.post(
                    () -> got.subscription = connection.subscribeAlone(new StreamName(stream), request, got));
            return got;
        }

        Messages page(String stream, String after) {
            return page(stream, after, false, SubscribeRequest.Slow.ARCHIVE);
        }

        void take(long count) {
            connection.room = count;
            connection.loop.post(connection.turns::drained);
            scene.world.time.run(500);
        }

        void awaitParking() {
            scene.runUntil("a subscription parks", () -> connection.parking.count() > 0);
        }
    }

    static final class Messages implements Subscriber {
        final List<String> all = new ArrayList<>();
        final Client client;
        final String stream;
        Subscription subscription;
        /** True from {@code caught_up} until {@code fell_behind}. */
        boolean isLive;

        Messages(Client client, String stream) {
            this.client = client;
            this.stream = stream;
        }

        void are(String expected) {
            var unused =
                    client.scene.world.time.runUntil(() -> String.join(" ", all).equals(expected), 8_000);
            assertEquals(expected, String.join(" ", all));
        }

        @Override
        public void hello(StreamId id, Cursor cursor, Seam seam) {
            all.add("hello");
        }

        @Override
        public void events(List<Slice> events) {
            client.connection.room--;
            client.batches.add(stream);
            all.addAll(ScriptedClient.texts(events));
        }

        @Override
        public void caughtUp(Cursor cursor) {
            isLive = true;
            all.add("caught_up");
        }

        @Override
        public void sealed(Position through) {}

        @Override
        public void fellBehind(Cursor cursor) {
            isLive = false;
        }

        @Override
        public void gap(Gap gap, Position earliest) {
            all.add(gap.reason().text());
        }

        @Override
        public void closed(Problem problem, Cursor cursor) {
            all.add(problem.kind().name());
        }

        @Override
        public boolean writable() {
            return true;
        }
    }

    @ParameterizedTest
    @CsvSource({"SERVER,1s", "CLUSTER,1s", "SERVER,60s", "SERVER_WITH_TIER,60s"})
    void aFollowedStreamBecomesIdleAndItsNextEventsArriveOnce(Plan.Kind kind, String idle) throws Exception {
        play(kind, YOUNG + " memory.idle_after=" + idle, s -> {
            s.append("s", "a");
            Messages got = new Client(s).follow("s", "earliest");
            s.awaitIdle("s");
            s.append("s", "b");
            s.append("s", "c");
            got.are("hello a caught_up b c");
            s.awaitIdle("s");
            s.delete("s");
            got.are("hello a caught_up b c NOT_FOUND");
        });
    }

    @ParameterizedTest
    @EnumSource(Plan.Kind.class)
    void aSubscriptionAtTheEndOfAnIdleStreamWakesNothing(Plan.Kind kind) throws Exception {
        play(kind, YOUNG, s -> {
            Position last = s.append("s", "a");
            s.awaitIdle("s");
            Client client = new Client(s);
            Messages latest = client.follow("s", "latest");
            Messages resumed = client.follow("s", new Cursor(s.kept("s").id().generation(), last).toString());
            assertFalse(s.world.time.runUntil(() -> !s.kept("s").isIdle(), 45_000));
            s.append("s", "b");
            latest.are("hello caught_up b");
            resumed.are("hello caught_up b");
        });
    }

    @Test
    void aParkedSubscriptionLearnsThatRedisIsUnreachable() throws Exception {
        play(SERVER, YOUNG, s -> {
            s.append("s", "a");
            Messages got = new Client(s).follow("s", "latest");
            s.awaitIdle("s");
            assertTrue(got.subscription.liveLogReachable());
            s.world.redis.away();
            assertTrue(s.world.time.runUntil(() -> !got.subscription.liveLogReachable(), 40_000));
        });
    }

    @Test
    void aNameThatIsBackBeforeTheNextTurnGivesAReset() throws Exception {
        play(SERVER, YOUNG, s -> {
            s.append("s", "a");
            Client client = new Client(s);
            Messages got = client.follow("s", "earliest");
            client.awaitParking();
            client.take(0);
            s.delete("s");
            s.append("s", "b");
            client.take(9);
            got.are("hello a caught_up hello reset b caught_up");
        });
    }

    @Test
    void aParkedSubscriptionGoesOnAtTheNextOwner() throws Exception {
        NodeScene.play(YOUNG, scene -> {
            History stream = scene.create(StreamKind.QUIET);
            Client client = new Client(scene.shards(), scene.owner(stream.kind, 1));
            Messages got = client.follow("quiet", "latest");
            client.awaitParking();
            scene.kill(scene.owner(stream.kind, 0));
            scene.append(stream, 0);
            scene.site().run(3_000);
            assertEquals(List.of("quiet"), client.batches);
            assertEquals(3, got.all.size(), got.all::toString);
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"SERVER", "CLUSTER"})
    void historiesTakeTurnsAndALiveEventPassesThem(Plan.Kind kind) throws Exception {
        play(kind, YOUNG, s -> {
            Map<String, List<String>> sent = new TreeMap<>();
            for (int i = 0; i < 12; i++) {
                sent.put("h" + i, s.flood("h" + i, 3_100));
                s.fold("h" + i);
            }
            sent.keySet().forEach(s::awaitIdle);
            s.append("live", "a");
            Client client = new Client(s);
            Messages live = client.follow("live", "latest");
            live.are("hello caught_up");
            List<Messages> histories = sent.keySet().stream()
                    .map(name -> client.follow(name, "earliest"))
                    .toList();
            client.connection.loop.post(() -> histories.forEach(got -> got.subscription.pause()));
            histories.forEach(got -> got.are("hello"));
            client.take(1);
            client.connection.loop.post(() -> histories.forEach(got -> got.subscription.resume()));
            s.run(3_000);
            assertTrue(client.batches.size() <= 4, client.batches::toString);
            s.append("live", "b");
            s.run(200);
            for (int buffers = 0; buffers < 3; buffers++) {
                client.take(1);
            }
            live.are("hello caught_up b");
            for (int buffers = 0; buffers < 30 && client.batches.size() < 20; buffers++) {
                client.take(1);
            }
            assertTrue(client.batches.containsAll(sent.keySet()), client.batches::toString);
            client.take(Long.MAX_VALUE);
            s.run(20_000);
            histories.forEach(got -> got.are("hello " + String.join(" ", sent.get(got.stream)) + " caught_up"));
        });
    }

    @Test
    void busyStreamsGetOneBatchEachInRotation() throws Exception {
        play(SERVER, "", s -> {
            Client client = new Client(s);
            List<String> names = List.of("a", "b", "c");
            for (String name : names) {
                s.append(name, "first");
                client.follow(name, "latest").are("hello caught_up");
            }
            client.take(0);
            for (int round = 0; round < 6; round++) {
                for (String name : names) {
                    s.append(name, "next");
                    s.run(200);
                }
                client.take(1);
            }
            assertEquals(List.of("a", "b", "c", "a", "b", "c"), client.batches);
        });
    }

    @Test
    void anEventBetweenTwoWaitsEndsTheSecondAtOnce() throws Exception {
        play(SERVER, YOUNG, s -> {
            Position seen = s.append("s", "a");
            s.append("s", "b");
            long beganMs = s.world.time.elapsedMs();
            assertEquals(
                    Quiet.NO,
                    s.call(backend -> backend.reads()
                            .await(
                                    new StreamName("s"),
                                    new Cursor(s.kept("s").id().generation(), seen),
                                    60_000,
                                    FollowerClaims.NOBODY)));
            assertTrue(s.world.time.elapsedMs() - beganMs < 1_000);
        });
    }

    @Test
    void aPageThatIsDroppedAfterItsTurnIsReadAgain() throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(StreamKind.PLAIN);
            Owner via = scene.owner(stream.kind, 1);
            Client client = new Client(scene.shards(), via);
            Messages got = client.follow("plain", "earliest");
            client.connection.loop.post(() -> got.subscription.pause());
            got.are("hello");
            scene.isolate(via);
            client.connection.loop.post(got.subscription::resume);
            scene.site().run(1_500);
            client.take(0);
            scene.world().links.rejoin(via.machine);
            scene.site().run(1_000);
            got.are("hello");
            client.take(9);
            scene.runUntil("the subscriber catches up", () -> got.all.contains("caught_up"));
            assertEquals(4, got.all.size(), got.all::toString);
        });
    }

    @Test
    void eachWaitGoesOnAtOnceAfterAHandOver() throws Exception {
        NodeScene.play(YOUNG, scene -> {
            History stream = scene.create(StreamKind.QUIET);
            Cursor end = new Cursor(stream.id.generation(), stream.events.lastKey());
            Owner via = scene.owner(stream.kind, 1);
            List<Future<Quiet>> waits = new ArrayList<>();
            // The first wait ends between the starts of the others.
            for (long waitMs : List.of(750L, 20_000L, 20_000L)) {
                waits.add(via.send(
                        backend -> backend.reads().await(stream.kind.stream, end, waitMs, FollowerClaims.NOBODY)));
                scene.site().run(500);
            }
            assertFalse(waits.get(1).isComplete());
            scene.drain(scene.owner(stream.kind, 0));
            scene.append(stream, 0);
            scene.site().run(1_000);
            waits.subList(1, 3).forEach(wait -> assertEquals(Quiet.NO, wait.result()));
        });
    }

    @Test
    void waitsForAbsentStreamsLeaveRoomToFollow() throws Exception {
        play(Plan.Kind.CLUSTER, "", s -> {
            StreamName absent = new StreamName("absent");
            s.await(s.site.owner.send(backend -> Future.join(Stream.generate(() -> backend.reads()
                            .await(absent, null, 0, FollowerClaims.NOBODY)
                            .otherwiseEmpty())
                    .limit(LinkedShards.POLLS_MAX)
                    .toList())));
            assertTrue(s.site.owner.backend().manyReads().hasRoomToFollow().getAsBoolean());
        });
    }
}
