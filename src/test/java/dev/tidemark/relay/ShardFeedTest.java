package dev.tidemark.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.StreamState;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.View;
import dev.tidemark.read.World;
import dev.tidemark.remote.LocalReads;
import dev.tidemark.remote.ShardReads;
import dev.tidemark.stream.FollowerClaims;
import dev.tidemark.stream.Loss;
import dev.tidemark.stream.Losses;
import io.vertx.core.Future;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** A stream whose start has found a loss that reaches above the frontier. */
class ShardFeedTest {
    private final World world = new World().stepped();
    private final Random random = new Random(3);
    private final StripedStream stream = new StripedStream(world, 2, false);
    private final ShardReads shard = new LocalReads(world, world.reads(), () -> world);

    private ReadPage next(Feed feed) {
        Future<ReadPage> page = feed.next(100, 1 << 20, 1_000);
        world.drain();
        return page.result();
    }

    @Test
    void eachPartOfALossIsToldOnceAndNoCallReturnsAtOnceForIt() {
        world.found = stream;
        ShardReads.Start start = shard.start(
                        world.id.name(),
                        new SubscribeRequest("earliest", -1, View.LIVE, false, SubscribeRequest.Slow.ARCHIVE))
                .result();
        Feed feed = new ShardFeed(shard, start, null, View.LIVE, FollowerClaims.NOBODY, world);
        for (int i = 0; i < 30; i++) {
            stream.append(random);
        }
        Position from = new Position(World.START_MS + 1, 0);
        Position to = stream.all.get(29).id();
        stream.losses = Losses.of(new Loss(0, from, to, new OrdinalRange(1, 1), Loss.Kind.HOLE));
        stream.seal(5);
        Position frontier = stream.snapshot().frontier();

        ReadPage first = next(feed);
        assertEquals(30, Slice.count(first.events()));
        assertEquals(List.of(new Gap(from, frontier, Gap.Reason.LOST)), first.gaps());

        Future<ReadPage> idle = feed.next(100, 1 << 20, 1_000);
        world.drain();
        assertFalse(idle.isComplete());
        world.elapse(1_000).drain();
        assertEquals(List.of(), idle.result().gaps());

        stream.seal(0);
        ReadPage last = next(feed);
        assertEquals(List.of(), last.events());
        assertEquals(List.of(new Gap(frontier, to, Gap.Reason.LOST)), last.gaps());
    }

    /** Nothing notifies a waiting call when an archive is back. */
    @Test
    void aFeedThatLacksAPartOfTheStreamAsksAgainSoon() {
        List<Object> waitsMs = new ArrayList<>();
        Future<ShardReads.Start> start = shard.start(
                world.id.name(), SubscribeRequest.startingAfter("latest", View.LIVE, SubscribeRequest.Slow.ARCHIVE));
        Future<StreamState> state = shard.state(world.id);
        world.drain();
        Cursor end = start.result().cursor();
        Iterator<Boolean> complete = List.of(false, true, true).iterator();
        ShardReads scripted = (ShardReads) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ShardReads.class}, (proxy, method, with) -> {
                    waitsMs.add(with[4]);
                    ReadPage empty = new ReadPage(List.of(), List.of(), end, true, true, complete.next());
                    return Future.succeededFuture(new ShardReads.Page(empty, state.result()));
                });
        Feed feed = new ShardFeed(scripted, start.result(), end, View.LIVE, FollowerClaims.NOBODY, world);

        assertFalse(next(feed).bounded());
        assertTrue(next(feed).bounded());
        assertTrue(next(feed).bounded());
        assertEquals(List.of(1_000L, 500L, 1_000L), waitsMs);
    }
}
