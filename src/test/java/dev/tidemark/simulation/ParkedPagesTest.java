package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.simulation.ManyFollowsTest.Client;
import dev.tidemark.simulation.ManyFollowsTest.Messages;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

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
