package dev.tidemark.simulation;

import static dev.tidemark.simulation.ShardScene.YOUNG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.backend.Backend;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.AppendRequest;
import dev.tidemark.ingest.AppendResult;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.read.DeletedEnds;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.View;
import dev.tidemark.simulation.ManyFollowsTest.Client;
import dev.tidemark.simulation.ManyFollowsTest.Messages;
import dev.tidemark.stream.Expiry;
import dev.tidemark.support.build.Slow;
import io.vertx.core.Future;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A follower that is live when an event is acknowledged gets that event, although a request removes it at once. */
class LastEventsTest {
    private static final StreamName ROOM = new StreamName("room");

    /** One node or three, with followers of each kind on each. Calls between nodes are slow. */
    private record Room(ShardScene s, List<Client> clients, List<Messages> followers) {
        interface Script {
            void run(Room room) throws IOException;
        }

        static void play(int nodes, Script script) throws Exception {
            if (nodes == 1) {
                ShardScene.play(Plan.Kind.SERVER, YOUNG, s -> script.run(of(s)));
            } else {
                NodeScene.play(YOUNG, scene -> script.run(of(scene.shards())));
            }
        }

        private static Room of(ShardScene s) {
            return new Room(
                    s, s.site.processes.stream().map(via -> new Client(s, via)).toList(), new ArrayList<>());
        }

        <T> Future<T> send(Function<Backend, Future<T>> request) {
            return s.site.send(ROOM, "a request", request);
        }

        <T> T call(Function<Backend, Future<T>> request) {
            Future<T> response = send(request);
            s.await(response);
            return response.result();
        }

        /** @param running true to add followers that never park */
        void open(Map<String, Object> settings, boolean running) throws IOException {
            call(backend -> backend.ingest().put(ROOM, settings));
            append("first");
            s.run(2_000);
            followers.clear();
            for (Client client : clients) {
                followers.add(client.page("room", "latest"));
                followers.add(client.follow("room", "latest"));
                if (running) {
                    followers.add(client.page("room", "latest", false, SubscribeRequest.Slow.SKIP));
                }
            }
            s.run(6_000);
            followers.forEach(got -> got.are("hello caught_up"));
        }

        void slowLinksDown() {
            if (clients.size() > 1) {
                s.site.processes.forEach(node -> s.world.links.slowDown(node.machine, 150, 5_000));
            }
        }

        Future<AppendResult> beginAppend(String event) {
            // The members of a spread stream take turns.
            int members = s.has("room") ? s.kept("room").settings().spread() : 1;
            int member = event.charAt(0) % members;
            var append = s.appending(
                    "room",
                    "application/json",
                    '"' + event + '"',
                    ProducerHeaders.NONE,
                    members > 1 ? member : AppendRequest.WHOLE);
            return s.site.ownerOf(s.site.shardOf(ROOM, member))
                    .send(backend -> append.apply(members > 1 ? backend.of(ROOM, member) : backend));
        }

        Position append(String event) {
            Future<AppendResult> response = beginAppend(event);
            s.await(response);
            return response.result().ids().get(0).position();
        }

        /** Deletes the room, and returns the time that this took. */
        long delete() {
            long beganMs = s.world.time.elapsedMs();
            call(backend -> backend.ingest().delete(ROOM));
            return s.world.time.elapsedMs() - beganMs;
        }
    }

    @ParameterizedTest
    @CsvSource({
        "1,PLAIN,false",
        "1,PLAIN,true",
        "1,STRIPED,true",
        "1,WINDOWED,true",
        "3,PLAIN,false",
        "3,PLAIN,true",
        "3,STRIPED,true",
        "3,WINDOWED,true",
        "3,SPREAD,true",
        "3,SPREAD_WINDOWED,true"
    })
    void theLastEventsComeBeforeTheDeletion(int nodes, StreamKind kind, boolean running) throws Exception {
        Room.play(nodes, room -> {
            for (int round = 0; round < 4; round++) {
                room.open(kind.settings, running);
                room.slowLinksDown();
                room.append("a");
                room.append("b");
                assertTrue(room.delete() < 4_000);
                room.s.run(3_000);
                for (Messages got : room.followers) {
                    assertEquals("NOT_FOUND", got.all.remove(got.all.size() - 1));
                    assertEquals(
                            List.of("a", "b", "caught_up", "hello"),
                            got.all.stream().sorted().toList());
                }
            }
        });
    }

    @ParameterizedTest
    @CsvSource({"1", "3"})
    void anAppendThatRacesTheDeletionIsDeliveredIfItIsAcknowledged(int nodes) throws Exception {
        Room.play(nodes, room -> {
            for (int afterMs = 0; afterMs < 12; afterMs += 2) {
                room.open(Map.of(), false);
                Future<?> deleted = room.send(backend -> backend.ingest().delete(ROOM));
                room.s.world.time.run(afterMs);
                Future<AppendResult> appended = room.beginAppend("a");
                room.s.await(deleted);
                room.s.run(3_000);
                String expected = appended.succeeded() ? "hello caught_up a NOT_FOUND" : "hello caught_up NOT_FOUND";
                room.followers.forEach(got -> got.are(expected));
            }
        });
    }

    @ParameterizedTest
    @CsvSource({"1,false", "1,true", "3,false", "3,true"})
    void anEventComesBeforeItsErasure(int nodes, boolean withAllBefore) throws Exception {
        Room.play(nodes, room -> {
            room.open(Map.of(), false);
            room.slowLinksDown();
            String a = EventId.of(room.append("a")).toString();
            String b = EventId.of(room.append("b")).toString();
            room.call(backend -> withAllBefore
                    ? backend.erasures().before(ROOM, b)
                    : backend.erasures().event(ROOM, a));
            room.followers.forEach(got -> got.are("hello caught_up a b"));
        });
    }

    @ParameterizedTest
    @CsvSource({"1", "3"})
    void anEventComesBeforeTheExpiry(int nodes) throws Exception {
        Room.play(nodes, room -> {
            room.open(Map.of(), false);
            room.slowLinksDown();
            room.append("a");
            room.call(backend -> backend.ingest().expire(ROOM, new Expiry(1, List.of())));
            room.followers.forEach(got -> got.are("hello caught_up a NOT_FOUND"));
        });
    }

    @ParameterizedTest
    @CsvSource({"1,false", "1,true", "3,false", "3,true"})
    void allEventsThatAreAcknowledgedBeforeAFixedExpiryAreDelivered(int nodes, boolean running) throws Exception {
        Room.play(nodes, room -> {
            long atMs = room.s.world.time.wallMs() + 12_000;
            room.open(Map.of("expire_at", Instant.ofEpochMilli(atMs).toString()), running);
            room.s.world.time.run(atMs - 150 - room.s.world.time.wallMs());
            room.slowLinksDown();
            StringBuilder expected = new StringBuilder("hello caught_up ");
            for (int i = 0; i < 30; i++) {
                Future<AppendResult> appended = room.beginAppend("e" + i);
                room.s.world.time.runUntil(appended::isComplete, 10_000);
                expected.append(appended.succeeded() ? "e" + i + " " : "");
                room.s.world.time.run(7);
            }
            assertTrue(expected.indexOf("e0 ") > 0 && expected.indexOf("e29") < 0, expected::toString);
            room.followers.forEach(got -> got.are(expected + "NOT_FOUND"));
        });
    }

    @Test
    void aBlockedConnectionDoesNotDelayADeletion() throws Exception {
        Room.play(1, room -> {
            room.open(Map.of(), false);
            room.clients.get(0).take(0);
            room.append("a");
            assertTrue(room.delete() < 500);
        });
    }

    @Test
    void theLastEventComesAlthoughTheShardHasJustMoved() throws Exception {
        for (boolean running : List.of(false, true)) {
            NodeScene.play(YOUNG, scene -> {
                Room room = Room.of(scene.shards());
                room.open(Map.of(), running);
                room.slowLinksDown();
                scene.drain(scene.site().ownerOf(scene.site().shardOf(ROOM, 0)));
                room.append("a");
                room.delete();
                room.followers.forEach(got -> got.are("hello caught_up a NOT_FOUND"));
            });
        }
    }

    @ParameterizedTest
    @CsvSource({"1,false", "1,true", "3,false", "3,true"})
    void followersThatHaveAllOrHaveLeftOrPausedHardlyDelayADeletion(int nodes, boolean running) throws Exception {
        Room.play(nodes, room -> {
            for (String how : List.of("stay", "leave", "pause")) {
                room.open(Map.of(), running);
                for (Messages got : how.equals("stay") ? List.<Messages>of() : room.followers) {
                    got.client.connection.loop.post(
                            how.equals("leave") ? got.subscription::close : got.subscription::pause);
                }
                room.append("a");
                room.append("b");
                long tookMs = room.delete();
                assertTrue(tookMs < 500, how + ": " + tookMs);
            }
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"PLAIN", "SPREAD"})
    void aFollowerThatIsCutOffDelaysADeletionOnlyForAWhile(StreamKind kind) throws Exception {
        NodeScene.play(YOUNG, scene -> {
            Room room = Room.of(scene.shards());
            room.open(kind.settings, true);
            Owner other = scene.site().ownerOf(scene.site().shardOf(ROOM, 1));
            room.append("a");
            scene.site().kill(other, false);
            scene.site().run(1_500);
            assertTrue(room.delete() < 6_000);
            assertFalse(room.s.has("room"));
        });
    }

    @Test
    void theLastEventComesAfterAShortCut() throws Exception {
        theLastEventComesAlthoughTheFollowersNodeWasCutOff(4_000, 0);
    }

    @Test
    void theLastEventComesAfterALongCut() throws Exception {
        theLastEventComesAlthoughTheFollowersNodeWasCutOff(12_000, 100);
    }

    /** The relay of a node that has just returned to the cluster may have no claim at the owner yet. */
    @Slow
    @ParameterizedTest
    @CsvSource({"4000,0", "4000,300", "12000,0", "12000,100", "12000,700", "20000,0", "20000,1500"})
    void theLastEventComesAlthoughTheFollowersNodeWasCutOff(int cutMs, int laterMs) throws Exception {
        for (int member = 0; member < 2; member++) {
            int shard = member;
            NodeScene.play(YOUNG, scene -> {
                Room room = Room.of(scene.shards());
                room.open(Map.of(), true);
                Owner cut = scene.site().ownerOf(scene.site().shardOf(ROOM, shard));
                scene.site().trouble(60_000);
                cut.machine.cutsFromTable++;
                scene.world().time.run(cutMs);
                cut.machine.cutsFromTable--;
                scene.world().time.run(laterMs);
                room.append("a");
                // The shard may move back meanwhile.
                for (int tries = 0;
                        scene.end(room.send(backend -> backend.ingest().delete(ROOM)))
                                                .cause()
                                        instanceof Problem refusal
                                && refusal.kind().retryable();
                        tries++) {
                    assertTrue(tries < 10, refusal::detail);
                    room.s.run(500);
                }
                room.s.run(6_000);
                room.followers.forEach(got -> got.are("hello caught_up a NOT_FOUND"));
            });
        }
    }

    @ParameterizedTest
    @CsvSource({"1,PLAIN,false", "1,PLAIN,true", "1,STRIPED,false", "1,WINDOWED,false", "3,PLAIN,false", "3,PLAIN,true"
    })
    void aReaderThatReturnsLearnsWhetherEventsFollowed(int nodes, StreamKind kind, boolean rests) throws Exception {
        Room.play(nodes, room -> {
            room.call(backend -> backend.ingest().put(ROOM, kind.settings));
            Map<String, Boolean> hasMissed = new TreeMap<>();
            for (String event : List.of("a", "b")) {
                room.append(event);
                hasMissed.put(
                        room.call(backend -> backend.reads().tail(ROOM, 1, View.LIVE, 1 << 16))
                                .cursor()
                                .toString(),
                        event.equals("a"));
            }
            room.s.run(rests ? 400_000 : 0);
            room.delete();
            for (Owner node : room.s.site.processes) {
                hasMissed.forEach((cursor, missed) -> {
                    Future<?> read = node.send(backend -> backend.reads()
                            .scan(ROOM, ReadRequest.all(View.LIVE).startingAfter(cursor)));
                    assertFalse(node.await("a read", read));
                    assertEquals(
                            missed,
                            ((Problem) DeletedEnds.forReaderAt(read.cause(), cursor))
                                    .fields()
                                    .get("missed_events"));
                });
            }
        });
    }
}
