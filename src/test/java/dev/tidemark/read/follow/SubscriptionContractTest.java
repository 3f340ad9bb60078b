package dev.tidemark.read.follow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.Seeds;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.Recorder;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.SubscribeRequest.Slow;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.View;
import dev.tidemark.read.World;
import dev.tidemark.read.follow.SubscriptionStack.Engine;
import dev.tidemark.read.follow.SubscriptionStack.Wrappers;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** The rules of a subscription, for both engines, bare and under each combination of wrappers that the server builds. */
@ParameterizedClass
@MethodSource("stacks")
class SubscriptionContractTest {
    private final World world = new World();
    private final Recorder recorder = new Recorder();
    private final Engine engine;
    private final Wrappers wrappers;
    private final SubscriptionStack reads;

    SubscriptionContractTest(Engine engine, Wrappers wrappers) {
        this.engine = engine;
        this.wrappers = wrappers;
        reads = new SubscriptionStack(world, engine, wrappers);
    }

    static Stream<Arguments> stacks() {
        return Stream.of(Engine.values())
                .flatMap(engine -> Stream.of(Wrappers.values()).map(wrappers -> Arguments.of(engine, wrappers)));
    }

    @CanIgnoreReturnValue
    private Subscription subscribe(Recorder who, String after) {
        return subscribe(who, after, -1, false, Slow.ARCHIVE);
    }

    @CanIgnoreReturnValue
    private Subscription subscribe(Recorder who, String after, int tail, boolean closeOnGap, Slow slow) {
        Subscription subscription =
                reads.subscribe(world.id.name(), new SubscribeRequest(after, tail, View.LIVE, closeOnGap, slow), who);
        assertTrue(who.said.isEmpty(), "nothing is said before the session has its subscription");
        rest();
        return subscription;
    }

    private void rest() {
        reads.rest();
    }

    /** A server's keeper reports the return. In a cluster, the subscription notices it at its next try. */
    private void redisReturns() {
        world.redisAway(false);
        world.elapse(engine == Engine.CLUSTER ? SubscriptionStack.PACE.retryMs() : 0);
        rest();
    }

    /** Checks that the subscriber got all events up to an ordinal, and that its last news is that it has caught up. */
    private void assertLiveWith(int last) {
        assertEquals(positions(1, last), recorder.given);
        List<String> states =
                recorder.said.stream().filter(said -> !said.equals("events")).toList();
        assertTrue(String.join(" ", states).matches("hello caughtUp( fellBehind caughtUp)*"), states::toString);
    }

    private List<Position> positions(int from, int to) {
        List<Position> positions = new ArrayList<>();
        for (int ordinal = from; ordinal <= to; ordinal++) {
            positions.add(world.position(ordinal));
        }
        return positions;
    }

    // ---- where it begins

    @Test
    void fromTheEarliestEverythingComesThenCaughtUpThenWhatIsNew() {
        world.spread();
        subscribe(recorder, "earliest");
        assertEquals(positions(1, 100), recorder.given);
        assertEquals(List.of("hello", "events", "caughtUp"), recorder.said);
        world.append(1);
        rest();
        world.append(4);
        rest();
        assertEquals(positions(1, 105), recorder.given);
        assertEquals(List.of("hello", "events", "caughtUp", "events"), recorder.said);
    }

    @Test
    void byDefaultItBeginsBehindTheTail() {
        world.spread();
        Subscription subscription = subscribe(recorder, "latest");
        assertEquals(List.of("hello", "caughtUp"), recorder.said);
        assertEquals(world.cursor(100), recorder.helloCursor.toString());
        world.append(3);
        rest();
        assertEquals(positions(101, 103), recorder.given);
        assertEquals(world.cursor(103), subscription.cursor().toString());
    }

    @Test
    void afterACursorOrAnIdItBeginsWithTheNextEvent() {
        world.spread();
        Recorder other = new Recorder();
        subscribe(recorder, world.cursor(37));
        subscribe(other, EventId.of(world.position(99)).toString());
        assertEquals(positions(38, 100), recorder.given);
        assertEquals(positions(100, 100), other.given);
    }

    @Test
    void aStreamWithoutEventsCanBeFollowedAndItsCursorUsed() {
        subscribe(recorder, "latest");
        assertEquals(List.of("hello", "caughtUp"), recorder.said);
        String cursor = recorder.helloCursor.toString();
        world.append(3);
        rest();
        assertEquals(positions(1, 3), recorder.given);
        Recorder resumed = new Recorder();
        subscribe(resumed, cursor);
        assertEquals(positions(1, 3), resumed.given);
    }

    @Test
    void tailThenFollowIsOneCutWhereverTheLastNLie() {
        world.spread();
        for (int n : new int[] {0, 1, 20, 21, 40, 41, 75, 100}) {
            Recorder who = new Recorder();
            subscribe(who, "latest", n, false, Slow.ARCHIVE).close();
            assertEquals(positions(101 - n, 100), who.given, "tail " + n);
        }
        subscribe(recorder, "latest", 5_000, false, Slow.ARCHIVE);
        world.append(5);
        rest();
        assertEquals(positions(1, 105), recorder.given);
        assertEquals(List.of("hello", "events", "caughtUp", "events"), recorder.said);
    }

    @Test
    void theHandOverIsSeamlessAtFiftyMoments() {
        for (int seed = 0; seed < 50; seed++) {
            World busy = new World().stepped();
            Random random = Seeds.random(seed);
            busy.append(200).foldAll().trimAll().releaseAll().append(50);
            Recorder who = new Recorder();
            SubscriptionStack stack = new SubscriptionStack(busy, engine, wrappers);
            Subscription subscription = stack.subscribe(
                    busy.id.name(), new SubscribeRequest("earliest", -1, View.LIVE, false, Slow.ARCHIVE), who);
            for (int i = 0; i < 300; i++) {
                busy.step(random);
                if (random.nextInt(3) == 0) {
                    busy.append(1);
                }
            }
            stack.rest();
            assertEquals(busy.all.size(), who.given.size(), "seed " + seed);
            assertEquals(1, who.said.stream().filter("caughtUp"::equals).count(), "seed " + seed + ": " + who.said);
            assertEquals(
                    busy.all.get(busy.all.size() - 1).id(),
                    subscription.cursor().position());
        }
    }

    // ---- problems

    @Test
    void unknownStreamsAndBadPositionsCloseIt() {
        world.append(5);
        Subscription none = reads.subscribe(
                new StreamName("none"), new SubscribeRequest("latest", -1, View.LIVE, false, Slow.ARCHIVE), recorder);
        assertNotNull(none.cursor());
        rest();
        assertEquals(List.of("closed NOT_FOUND"), recorder.said);
        Recorder malformed = new Recorder();
        subscribe(malformed, "rubbish");
        assertEquals(List.of("closed BAD_REQUEST"), malformed.said);
        Recorder ahead = new Recorder();
        subscribe(ahead, EventId.of(new Position(World.START_MS + 5, 0)).toString());
        assertEquals(List.of("closed POSITION_AHEAD"), ahead.said);
        assertEquals(0, reads.subscriptions());
        assertEquals(0, world.followers());
    }

    @Test
    void aDeletedStreamClosesItsFollowersAndThoseWhoAreCatchingUp() {
        world.spread();
        Recorder slow = new Recorder();
        slow.writable = false;
        subscribe(slow, "earliest");
        subscribe(recorder, "latest");
        world.delete();
        rest();
        assertEquals(List.of("hello", "caughtUp", "closed NOT_FOUND"), recorder.said);
        assertEquals(List.of("hello", "closed NOT_FOUND"), slow.said);
        assertEquals(0, world.followers());
    }

    @Test
    void whatExpiredBehindAPositionIsAGapOrTheEndAsAskedFor() {
        world.append(100).nextMs(3).foldAll().trimAll().append(10).prune(60);
        subscribe(recorder, world.cursor(10));
        Gap gap = new Gap(world.position(10), world.position(60), Gap.Reason.EXPIRED);
        assertEquals(List.of(gap), recorder.gaps);
        assertEquals(positions(61, 110), recorder.given);
        assertEquals("gap expired", recorder.said.get(1));
        Recorder strict = new Recorder();
        subscribe(strict, world.cursor(10), -1, true, Slow.ARCHIVE);
        assertEquals(List.of("hello", "gap expired", "closed EXPIRED"), strict.said);
        Recorder earliest = new Recorder();
        subscribe(earliest, "earliest", -1, true, Slow.ARCHIVE);
        assertEquals(positions(61, 110), earliest.given);
        assertEquals(List.of(), earliest.gaps);
    }

    @Test
    void aCursorOfAnotherGenerationIsAResetOrTheEnd() {
        world.append(5);
        String other = new Cursor(new Generation(5), world.position(3)).toString();
        subscribe(recorder, other);
        assertEquals(List.of("hello", "gap reset", "events", "caughtUp"), recorder.said);
        assertEquals(positions(1, 5), recorder.given);
        Recorder strict = new Recorder();
        subscribe(strict, other, -1, true, Slow.ARCHIVE);
        assertEquals(List.of("closed GENERATION_CHANGED"), strict.said);
    }

    @Test
    void aLossIsToldBetweenTheEventsAroundIt() {
        world.append(20).seal().releaseAll().append(5);
        world.removeByOthers(world.position(8));
        List<Position> expected = positions(1, 25);
        expected.remove(7);
        recorder.onEvents = () -> assertTrue(
                recorder.gaps.size() == 1 || recorder.given.size() <= 7, "the gap comes before what is behind it");
        subscribe(recorder, "earliest");
        assertEquals(expected, recorder.given);
        assertEquals(List.of("hello", "events", "gap lost", "events", "caughtUp"), recorder.said);
    }

    @Test
    void withRedisAwayItGivesWhatItCanAndGoesOnByItself() {
        world.spread();
        world.redisAway(true);
        Subscription subscription = subscribe(recorder, "earliest");
        assertEquals(positions(1, 60), recorder.given);
        assertFalse(subscription.liveLogReachable());
        redisReturns();
        assertEquals(positions(1, 100), recorder.given);
        assertTrue(subscription.liveLogReachable());
        world.redisAway(true);
        rest();
        world.redisAway(false);
        world.append(3);
        rest();
        assertEquals(positions(1, 103), recorder.given);
        assertEquals(List.of("hello", "events", "caughtUp", "events"), recorder.said);
    }

    @Test
    void aColdStreamWithRedisAwayIsServedFromTheArchiveUntilItIsBack() {
        world.append(30).foldAll().trimAll().append(10).seal().retire();
        world.redisAway(true);
        Recorder latest = new Recorder();
        subscribe(latest, "latest");
        assertEquals(List.of("closed UNAVAILABLE"), latest.said);
        subscribe(recorder, world.cursor(10));
        assertEquals(positions(11, 30), recorder.given);
        redisReturns();
        assertEquals(positions(11, 40), recorder.given);
    }

    @Test
    void anArchiveThatCanNotBeReadIsTriedAgainAndEndsItOnlyAfterLong() {
        world.spread();
        world.archiveAway = true;
        subscribe(recorder, world.cursor(5));
        assertEquals(List.of("hello"), recorder.said);
        world.archiveAway = false;
        world.elapse(1_000);
        rest();
        assertEquals(positions(6, 100), recorder.given);
        world.archiveAway = true;
        Recorder patient = new Recorder();
        subscribe(patient, world.cursor(5));
        for (int i = 0; i < 40; i++) {
            world.elapse(1_000);
            rest();
        }
        assertEquals(List.of("hello", "closed UNAVAILABLE"), patient.said);
        assertEquals(world.cursor(5), patient.closedCursor.toString());
    }

    // ---- slow ones. A parked subscriber is slow only once it has caught up after its wake-up.

    @ParameterizedTest
    @CsvSource({"1,false", "1,true", "80,false", "80,true", "500,false", "500,true"})
    void aSubscriberThatStallsInASilenceGetsAllAndEndsCaughtUp(int events, boolean pauses) {
        Subscription subscription = subscribe(recorder, "latest");
        if (pauses) {
            subscription.pause();
        }
        recorder.writable = pauses;
        world.append(events);
        rest();
        world.foldAll().trimAll().releaseAll();
        rest();
        assertEquals(List.of(), recorder.given);
        recorder.writable = true;
        subscription.resume();
        subscription.drained();
        rest();
        assertLiveWith(events);
        assertTrue(
                events < 500 || recorder.said.contains("fellBehind") || engine == Engine.CLUSTER,
                recorder.said::toString);
        world.append(1);
        rest();
        assertLiveWith(events + 1);
    }

    @Test
    void aStalledSubscriberGetsItsEventsAfterTheStreamHasLeftMemory() {
        Subscription subscription = subscribe(recorder, "latest");
        recorder.writable = false;
        world.append(3);
        rest();
        world.foldAll().retire();
        recorder.writable = true;
        subscription.drained();
        rest();
        assertLiveWith(3);
    }

    @Test
    void burstsAfterSilencesAreNoLag() {
        Subscription subscription = subscribe(recorder, "latest");
        for (int seed = 0; seed < 30; seed++) {
            Random random = Seeds.random(seed);
            world.stepped();
            for (int step = 0; step < 60; step++) {
                world.append(random.nextInt(8) == 0 ? 1 : 0).step(random);
            }
            rest();
            assertLiveWith(world.all.size());
            assertFalse(recorder.said.contains("fellBehind"));
        }
        assertEquals(world.cursor(world.all.size()), subscription.cursor().toString());
    }

    @Test
    void aRemovalThatWaitsForFollowersComesAfterTheirEvents() {
        for (int seed = 0; seed < 50; seed++) {
            World busy = new World().stepped();
            SubscriptionStack stack = new SubscriptionStack(busy, engine, wrappers);
            Recorder who = new Recorder();
            stack.subscribe(busy.id.name(), new SubscribeRequest("earliest", -1, View.LIVE, false, Slow.ARCHIVE), who);
            stack.rest();
            Random random = Seeds.random(seed);
            for (int left = random.nextInt(4); left >= 0; left--) {
                busy.append(1 + random.nextInt(25));
                for (int steps = random.nextInt(30); steps > 0; steps--) {
                    busy.stepWithoutTimers(random);
                }
            }
            Future<Void> delivered = stack.shard.followers.await(busy).onSuccess(all -> busy.delete());
            for (int ms = 0; ms < 2_000 && !delivered.isComplete(); ms++) {
                busy.elapse(1).stepWithoutTimers(random);
            }
            assertTrue(delivered.isComplete(), "seed " + seed);
            stack.rest();
            assertEquals(busy.all.size(), who.given.size(), "seed " + seed);
            assertEquals(List.of("hello", "caughtUp", "events", "closed NOT_FOUND"), who.said, "seed " + seed);
        }
    }

    @Test
    void aPauseThatEndsInASilenceHoldsBackNoLaterEvent() {
        Subscription subscription = subscribe(recorder, "latest");
        subscription.pause();
        rest();
        subscription.resume();
        rest();
        world.append(3);
        rest();
        assertLiveWith(3);
    }

    @Test
    void aPauseBeforeTheHelloHoldsBackAllEvents() {
        world.append(5);
        Subscription subscription = reads.subscribe(
                world.id.name(), new SubscribeRequest(null, 5, View.LIVE, false, Slow.ARCHIVE), recorder);
        subscription.pause();
        rest();
        assertEquals(List.of("hello"), recorder.said);
        subscription.resume();
        rest();
        assertLiveWith(5);
    }

    @Test
    void aDeletionEndsEvenAPausedSubscriptionWithItsCursor() {
        world.append(5);
        subscribe(recorder, "earliest").pause();
        world.delete();
        rest();
        assertEquals(List.of("hello", "events", "caughtUp", "closed NOT_FOUND"), recorder.said);
        assertEquals(world.cursor(5), recorder.closedCursor.toString());
    }

    @Test
    void aSlowSubscriberIsToldAndServedAtItsOwnPaceWithoutLoss() {
        reads.mayPark = false;
        Subscription subscription = subscribe(recorder, "latest");
        recorder.writable = false;
        world.append(30);
        rest();
        assertEquals(List.of("hello", "caughtUp"), recorder.said);
        world.append(30);
        rest();
        assertEquals(List.of("hello", "caughtUp", "fellBehind"), recorder.said);
        world.foldAll().trimAll().releaseAll().append(40);
        rest();
        assertEquals(List.of(), recorder.given);
        recorder.onEvents = () -> recorder.writable = false;
        while (recorder.given.size() < 100) {
            int before = recorder.given.size();
            recorder.writable = true;
            subscription.drained();
            rest();
            assertTrue(recorder.given.size() > before && recorder.given.size() <= before + wrappers.pageEvents());
        }
        assertEquals(positions(1, 100), recorder.given);
        recorder.writable = true;
        subscription.drained();
        rest();
        assertEquals(List.of("hello", "caughtUp", "fellBehind", "events", "caughtUp"), recorder.said);
    }

    @Test
    void aSlowSubscriberThatAskedToSkipJumpsToTheTailAndIsTold() {
        reads.mayPark = false;
        Subscription subscription = subscribe(recorder, "latest", -1, false, Slow.SKIP);
        world.append(10);
        rest();
        recorder.writable = false;
        world.append(80);
        rest();
        assertEquals(List.of("hello", "caughtUp", "events"), recorder.said);
        recorder.writable = true;
        subscription.drained();
        world.append(5);
        rest();
        assertEquals(List.of(new Gap(world.position(10), world.position(90), Gap.Reason.SKIPPED)), recorder.gaps);
        List<Position> expected = positions(1, 10);
        expected.addAll(positions(91, 95));
        assertEquals(expected, recorder.given);
    }

    @Test
    void aSlowSubscriberThatAskedForItIsClosedWithItsCursor() {
        reads.mayPark = false;
        subscribe(recorder, "latest", -1, false, Slow.CLOSE);
        world.append(10);
        rest();
        recorder.writable = false;
        world.append(80);
        rest();
        assertEquals(List.of("hello", "caughtUp", "events", "closed OVERLOADED"), recorder.said);
        assertEquals(world.cursor(10), recorder.closedCursor.toString());
    }

    @ParameterizedTest
    @EnumSource
    void historyThatFillsTheConnectionDoesNotCountAsLagInAStreamWithStripes(Slow slow) {
        reads.mayPark = false;
        world.hasEmptyStripe = true;
        world.append(100);
        recorder.onEvents = () -> recorder.writable = recorder.given.size() != 100;
        Subscription subscription = subscribe(recorder, "earliest", -1, false, slow);
        world.append(5);
        rest();
        recorder.writable = true;
        subscription.drained();
        rest();
        // A relay's subscriber may catch up only when its connection has room again.
        assertLiveWith(105);
        assertFalse(recorder.said.contains("fellBehind"));
        int known = recorder.said.size();

        recorder.writable = false;
        world.append(80);
        rest();
        recorder.writable = true;
        subscription.drained();
        rest();
        String expected = switch (slow) {
            case ARCHIVE -> "fellBehind";
            case SKIP -> "gap skipped";
            case CLOSE -> "closed OVERLOADED";
        };
        assertEquals(expected, recorder.said.get(known));
    }

    @Test
    void pausedItStandsStillAndResumesWithoutLossOrBlame() {
        reads.mayPark = false;
        Subscription subscription = subscribe(recorder, "latest", -1, false, Slow.CLOSE);
        subscription.pause();
        world.append(500).foldAll().trimAll().releaseAll().append(10);
        rest();
        assertEquals(List.of("hello", "caughtUp"), recorder.said);
        subscription.resume();
        rest();
        assertEquals(positions(1, 510), recorder.given);
        assertEquals(List.of("hello", "caughtUp", "fellBehind", "events", "caughtUp"), recorder.said);
    }

    @Test
    void closedByItsSessionItIsNeverCalledAgain() {
        world.spread();
        Subscription subscription = subscribe(recorder, "latest");
        Recorder early = new Recorder();
        Subscription unborn = reads.subscribe(
                world.id.name(), new SubscribeRequest("earliest", -1, View.LIVE, false, Slow.ARCHIVE), early);
        unborn.close();
        recorder.onEvents = subscription::close;
        world.append(50);
        rest();
        assertEquals(positions(101, 110), recorder.given);
        assertEquals(List.of(), early.said);
        reads.restLong();
        assertTrue(world.claims().isEmpty(world.monotonicNs()));
        assertEquals(0, reads.subscriptions());
        assertEquals(0, world.followers());
    }

    // ---- many

    @Test
    void oneThatThrowsOrClosesDoesNotDisturbTheOthers() {
        Recorder broken = new Recorder();
        Recorder leaving = new Recorder();
        subscribe(broken, "latest");
        Subscription left = subscribe(leaving, "latest");
        subscribe(recorder, "latest");
        broken.onEvents = () -> {
            throw new IllegalStateException("a session that is broken");
        };
        leaving.onEvents = left::close;
        for (int i = 0; i < 3; i++) {
            world.append(5);
            rest();
        }
        assertEquals(positions(1, 15), recorder.given);
        assertEquals(positions(1, 5), leaving.given);
        assertEquals("closed INTERNAL", broken.said.get(broken.said.size() - 1));
        assertEquals(1, reads.subscriptions());
    }

    @Test
    void aBurstOfNotificationsIsOneRoundAndOneWrite() {
        subscribe(recorder, "latest");
        for (int i = 0; i < 9; i++) {
            world.append(1);
        }
        rest();
        assertEquals(1, recorder.lists.size());
        assertEquals(positions(1, 9), recorder.given);
    }

    @Test
    void comingAndGoingLeavesNothingBehind() {
        subscribe(recorder, "latest");
        for (int i = 0; i < 500; i++) {
            Subscription one = reads.subscribe(
                    world.id.name(),
                    new SubscribeRequest("latest", -1, View.LIVE, false, Slow.ARCHIVE),
                    new Recorder());
            world.settle();
            one.close();
        }
        reads.restLong();
        assertEquals(1, reads.subscriptions());
        assertEquals(1, world.followers());
        world.append(1);
        rest();
        assertEquals(positions(1, 1), recorder.given);
    }
}
