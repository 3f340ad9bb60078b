package dev.tidemark.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.Event;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.read.ReadLimits;
import dev.tidemark.read.Recorder;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.SubscribeRequest.Slow;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.View;
import dev.tidemark.read.World;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Promise;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RelaysTest {
    private static final long RING_BYTES = 16 << 10;
    private static final int CALLS_MAX = 2;

    private final World world = new World().stepped();
    private final SimulatedNode node = new SimulatedNode(
            world,
            new Random(1),
            new Relays.Options(RING_BYTES, 4 << 20, 1, CALLS_MAX, new ReadLimits(100, 8_000, 20, 8_000, 50, 4, 100)));

    private record Followed(Recorder recorder, Subscription subscription) {}

    @CanIgnoreReturnValue
    private Followed follow(int loop, String after, Slow slow, boolean closeOnGap) {
        Recorder recorder = new Recorder();
        return new Followed(
                recorder, node.subscribe(loop, new SubscribeRequest(after, -1, View.LIVE, closeOnGap, slow), recorder));
    }

    private Followed follow(String after) {
        return follow(0, after, Slow.ARCHIVE, false);
    }

    /** Lets everything happen that is due within this time. */
    private void pass(long ms) {
        long untilNs = world.monotonicNs() + ms * 1_000_000;
        while (world.monotonicNs() < untilNs) {
            world.drain().elapse(1);
        }
    }

    private void appendSlowly(int events) {
        for (int i = 0; i < events; i += 10) {
            world.append(10).seal();
            pass(5);
        }
    }

    private List<Position> ids(int from) {
        return world.all.stream().skip(from).map(Event::id).toList();
    }

    @Test
    void aThousandSubscribersShareOneStartOneFeedAndOneList() {
        List<Followed> all = IntStream.range(0, 1_000)
                .mapToObj(i -> follow(i % 2, "latest", Slow.ARCHIVE, false))
                .toList();
        pass(5);
        world.append(3);
        pass(5);

        assertEquals(2, node.starts, "one for each event loop");
        assertEquals(1, node.relays.count());
        assertEquals(1, world.followers());
        for (Followed one : all) {
            assertEquals(List.of("hello", "caughtUp", "events"), one.recorder.said);
            assertSame(all.get(0).recorder.lists.get(0), one.recorder.lists.get(0));
        }
        assertEquals(1_000, node.relays.subscriptions());
    }

    @Test
    void aPageThatWasReadBeforeASubscriberCameDoesNotCatchItUp() {
        world.append(1);
        follow("latest");
        pass(5);
        Promise<Void> arrival = Promise.promise();
        node.pagesArrive = arrival.future();
        appendSlowly(20);
        Followed late = follow(world.cursor(1));
        pass(5);
        arrival.complete();
        pass(20);

        assertEquals(ids(1), late.recorder.given);
        assertEquals(List.of("hello", "events", "caughtUp"), late.recorder.said);
    }

    @Test
    void subscribersBehindTheRingReadAFewAtATime() {
        world.spread();
        List<Followed> all = IntStream.rangeClosed(1, 60)
                .mapToObj(i -> follow(world.cursor(i)))
                .toList();
        pass(100);

        for (int i = 0; i < all.size(); i++) {
            assertEquals(ids(i + 1), all.get(i).recorder.given);
        }
        assertTrue(node.readsMax <= CALLS_MAX + 1, "besides the relay's first call: " + node.readsMax);
        assertEquals(0, node.relays.subscriptionsBehind());
    }

    @Test
    void aStalledSubscriberHoldsUpNobodyAndKeepsNoMemory() {
        Followed stalled = follow("latest");
        Followed closing = follow(0, "latest", Slow.CLOSE, false);
        Followed skipping = follow(1, "latest", Slow.SKIP, false);
        Followed paused = follow(1, "latest", Slow.CLOSE, false);
        Followed fast = follow(1, "latest", Slow.CLOSE, false);
        pass(5);
        List.of(stalled, closing, skipping).forEach(one -> one.recorder.writable = false);
        paused.subscription.pause();
        appendSlowly(500);

        assertEquals(ids(0), fast.recorder.given);
        assertTrue(node.relays.bytes() > 0 && node.relays.bytes() <= RING_BYTES, () -> node.relays.bytes() + " bytes");
        assertEquals(List.of("hello", "caughtUp", "closed OVERLOADED"), closing.recorder.said);

        for (Followed one : List.of(stalled, skipping, paused)) {
            one.recorder.writable = true;
            one.subscription.resume();
            one.subscription.drained();
        }
        pass(100);
        for (Followed one : List.of(stalled, paused)) {
            assertEquals(List.of("hello", "caughtUp", "fellBehind", "events", "caughtUp"), one.recorder.said);
            assertEquals(ids(0), one.recorder.given);
        }
        assertEquals(List.of(new Gap(Position.ZERO, world.position(500), Gap.Reason.SKIPPED)), skipping.recorder.gaps);
    }

    @Test
    void subscribersOutlastAnOwnerThatIsAwayForLong() {
        world.append(100);
        Followed following = follow("latest");
        Followed behind = follow("earliest");
        behind.recorder.writable = false;
        pass(100);
        node.away = true;
        behind.recorder.writable = true;
        behind.subscription.drained();
        world.append(5);
        pass(60_000);
        assertFalse(following.subscription.liveLogReachable());

        node.away = false;
        pass(500);
        assertTrue(following.subscription.liveLogReachable());
        assertEquals(ids(100), following.recorder.given);
        assertEquals(ids(0), behind.recorder.given);
    }

    @Test
    void aLongHistoryOutlastsManyFailuresThatAreNotInARow() {
        world.append(10_000);
        Followed behind = follow("earliest");
        behind.recorder.writable = false;
        pass(5);
        node.faultsEvery = 4;
        behind.recorder.writable = true;
        behind.subscription.drained();
        pass(20_000);
        assertEquals(List.of("hello", "events", "caughtUp"), behind.recorder.said);
        assertEquals(ids(0), behind.recorder.given);
    }

    @Test
    void nothingSpinsWhileTheLiveLogIsAway() {
        world.append(5).foldAll().append(5).retire().redisAway(true);
        Followed one = follow("earliest");
        pass(10_000);
        assertEquals(ids(0).subList(0, 5), one.recorder.given);
        assertFalse(one.subscription.liveLogReachable());
        assertTrue(node.pages + node.starts < 250, "at most one try of each kind in 100 ms");

        world.redisAway(false);
        pass(500);
        assertEquals(List.of("hello", "events", "caughtUp"), one.recorder.said);
        assertEquals(ids(0), one.recorder.given);
    }

    @Test
    void heartbeatsLearnAtOnceThatTheLiveLogHasGoneOrCome() {
        Followed one = follow("latest");
        pass(5);
        for (boolean away : List.of(true, false)) {
            world.redisAway(away);
            pass(5);
            assertEquals(!away, one.subscription.liveLogReachable());
        }
    }

    @Test
    void aDeletionEndsEvenAPausedSubscription() {
        Followed one = follow("latest");
        pass(5);
        one.subscription.pause();
        world.delete();
        pass(5);
        assertEquals(List.of("hello", "caughtUp", "closed NOT_FOUND"), one.recorder.said);
        assertEquals(0, node.relays.count());
    }

    @Test
    void aSubscriberOnABusyLoopGetsTheEventsThatTheRelayHadBeforeTheDeletion() {
        follow("latest");
        pass(5);
        Followed late = follow(1, "latest", Slow.ARCHIVE, false);
        pass(5);
        Promise<Void> free = Promise.promise();
        node.secondLoopRuns = free.future();
        world.append(1);
        pass(5);
        world.delete();
        pass(5);
        free.complete();
        pass(5);
        assertEquals(List.of("hello", "caughtUp", "events", "closed NOT_FOUND"), late.recorder.said);
        assertEquals(0, node.relays.bytes());
    }

    @Test
    void aRelayThatFindsANewStreamOfItsNameEndsItsSubscribers() {
        world.append(3);
        Followed paused = follow(world.cursor(3));
        paused.subscription.pause();
        Random order = new Random(1);
        while (paused.recorder.said.isEmpty()) {
            assertTrue(world.step(order));
        }
        // The subscription has its start, and the relay has yet to ask for the end.
        StreamId next = new StreamId(world.id.name(), new Generation(78));
        world.found = (LiveStream) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {LiveStream.class},
                (proxy, method, with) -> method.getName().equals("id") ? next : method.invoke(world, with));
        pass(5);
        world.append(2);
        pass(5);
        paused.subscription.resume();
        pass(5);

        assertEquals(List.of("hello", "closed NOT_FOUND"), paused.recorder.said);
        assertEquals(world.cursor(3), paused.recorder.closedCursor.toString());
        assertEquals(0, node.relays.count());
    }

    @Test
    void aNewSubscriberDoesNotJoinARelayThatHasEnded() {
        follow("latest");
        pass(5);
        Followed busy = follow(1, "latest", Slow.ARCHIVE, false);
        pass(5);
        Promise<Void> free = Promise.promise();
        node.secondLoopRuns = free.future();
        node.broken = true;
        pass(Relay.POLL_MS + 5);
        node.broken = false;

        Followed next = follow("latest");
        pass(5);
        free.complete();
        world.append(1);
        pass(5);

        assertEquals(List.of("hello", "caughtUp", "closed INTERNAL"), busy.recorder.said);
        assertEquals(List.of("hello", "caughtUp", "events"), next.recorder.said);
    }

    @ParameterizedTest
    @ValueSource(strings = {"before the start", "during a read"})
    void subscribersThatLeaveEarlyHoldUpNoLaterOne(String when) {
        world.spread();
        for (int i = 0; i <= CALLS_MAX; i++) {
            Promise<Void> arrival = Promise.promise();
            node.pagesArrive = arrival.future();
            Followed leaving = follow("earliest");
            pass(when.equals("during a read") ? 5 : 0);
            leaving.subscription.close();
            arrival.complete();
            pass(5);
        }

        Followed staying = follow("earliest");
        pass(100);

        assertEquals(List.of("hello", "events", "caughtUp"), staying.recorder.said);
        assertEquals(ids(0), staying.recorder.given);
    }

    @Test
    void onGapCloseGivesACursorBehindTheGap() {
        world.append(10).foldAll().trimAll().releaseAll().prune(6);
        Followed one = follow(0, world.cursor(2), Slow.ARCHIVE, true);
        pass(50);
        assertEquals(List.of("hello", "gap expired", "closed EXPIRED"), one.recorder.said);
        assertEquals(world.cursor(6), one.recorder.closedCursor.toString());
    }

    @Test
    void aStartIsFoundAsOnASingleServer() {
        world.append(3);
        Followed reset = follow(new Cursor(new Generation(5), Position.ZERO).toString());
        Followed ahead = follow(new Cursor(world.id.generation(), new Position(World.START_MS + 9, 0)).toString());
        Followed wrong = follow("yesterday");
        pass(50);
        assertEquals(List.of("hello", "gap reset", "events", "caughtUp"), reset.recorder.said);
        assertEquals(ids(0), reset.recorder.given);
        assertEquals(List.of("closed POSITION_AHEAD"), ahead.recorder.said);
        assertEquals(List.of("closed BAD_REQUEST"), wrong.recorder.said);
    }
}
