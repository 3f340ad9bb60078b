package dev.tidemark.simulation;

import static dev.tidemark.simulation.StreamKind.PLAIN;
import static dev.tidemark.simulation.StreamKind.SPREAD;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.View;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Subscribers on one node, of streams on others. */
class RelayedReadersTest {

    @ParameterizedTest
    @EnumSource(names = {"PLAIN", "SPREAD"})
    void aSubscriberOutlivesALongTakeOverAndGetsItsGap(StreamKind kind) throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(kind);
            Owner via = scene.connectTo(kind, 1);
            Follower follower = scene.follower(stream);
            follower.follow(120_000);
            scene.site().run(1_000);
            scene.isolate(via);
            Position lost = scene.append(stream, 0);
            scene.site().kill(scene.owner(kind, 0), false);
            scene.shards().emptyRedis();
            scene.world().failingRequestsPercent = 100;
            scene.world().links.rejoin(via.machine);
            scene.world().links.cut(via.machine);
            scene.world().time.run(8_000);
            scene.world().failingRequestsPercent = 0;
            scene.site().run(3_000);
            Position next = scene.append(stream, 0);
            scene.runUntil("the next event comes", () -> follower.got.contains(next));
            follower.pass(Position.MAX);
            assertFalse(follower.got.contains(lost));
        });
    }

    @Test
    void aSubscriberOfFinalEventsGoesOnAfterAMemberWasCutOff() throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(SPREAD);
            Owner via = scene.connectTo(SPREAD, 0);
            Owner silent = scene.owner(SPREAD, 2);
            Follower follower = scene.follower(stream);
            Follower.Session session = follower.follow(via, 600_000, View.SEALED, SubscribeRequest.Slow.ARCHIVE);
            scene.runUntil("it catches up", () -> session.isCaughtUp);
            scene.site().run(1_000);

            scene.isolate(silent);
            Position waiting = scene.append(stream, 0);
            // A call is repeated after a cut, so only many cuts fail the request for the member's frontier.
            for (int cuts = 0; cuts < 60; cuts++) {
                scene.world().time.run(500);
                scene.world().links.cut(silent.machine);
            }
            assertFalse(follower.got.contains(waiting));
            scene.world().links.rejoin(silent.machine);

            scene.runUntil("the event is final", () -> follower.got.contains(waiting));
        });
    }

    @ParameterizedTest
    @EnumSource(SubscribeRequest.Slow.class)
    void aSubscriberThatFallsOutOfTheRingIsTreatedAsItHasAsked(SubscribeRequest.Slow slow) throws Exception {
        NodeScene.play("memory.max=1MiB", scene -> {
            History stream = scene.create(PLAIN);
            Follower follower = scene.follower(stream);
            Follower.Session session = follower.follow(scene.owner(PLAIN, 1), 60_000, View.SEALED, slow);
            scene.runUntil("it catches up", () -> session.isCaughtUp);
            scene.site().run(1_000);
            session.stall(5_000);
            for (int i = 0; i < 6; i++) {
                scene.appendToEach(stream, 400);
            }
            scene.site().run(12_000);
            scene.append(stream, 0);
            scene.site().run(2_000);
            assertEquals(slow == SubscribeRequest.Slow.CLOSE, session.end != null);
            assertEquals(slow != SubscribeRequest.Slow.CLOSE, follower.got.contains(stream.events.lastKey()));
            assertEquals(slow == SubscribeRequest.Slow.ARCHIVE, follower.got.equals(stream.events.keySet()));
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"PLAIN", "SPREAD", "SPREAD_WINDOWED"})
    void moreSubscribersThanCallsAtATimeGetEverything(StreamKind kind) throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(kind);
            scene.connectTo(kind, 1);
            List<Follower> all =
                    Stream.generate(() -> scene.follower(stream)).limit(30).toList();
            for (int round = 0; round < 3; round++) {
                all.stream().skip(round * 5).forEach(follower -> follower.follow(60_000));
                scene.appendToEach(stream, 2);
                scene.site().run(200);
            }
            scene.runUntil(
                    "all have all",
                    () -> all.stream().allMatch(follower -> follower.got.equals(stream.events.keySet())));
        });
    }

    @ParameterizedTest
    @CsvSource({"PLAIN,LIVE,2", "SPREAD,LIVE,3", "SPREAD,SEALED,3", "SPREAD,LIVE,-1", "SPREAD_WINDOWED,LIVE,3"})
    void aSubscriberBeginsAtATailAndEndsWithTheStream(StreamKind kind, View view, int tail) throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(kind);
            Follower follower = scene.follower(stream);
            Follower.Session session = follower.follow(
                    scene.owner(kind, 1),
                    60_000,
                    new SubscribeRequest(null, tail, view, false, SubscribeRequest.Slow.ARCHIVE));
            scene.runUntil("it catches up", () -> session.isCaughtUp);
            scene.appendToEach(stream, 1);
            scene.site().run(5_000);
            assertEquals(
                    stream.events.descendingKeySet().stream()
                            .limit(Math.max(0, tail) + kind.members())
                            .collect(Collectors.toSet()),
                    follower.got);
            scene.await(scene.writers().delete(stream));
            scene.runUntil("the subscription ends", () -> session.end != null);
            assertEquals(Problem.Kind.NOT_FOUND, session.end.kind());
        });
    }
}
