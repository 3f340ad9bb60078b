package dev.tidemark.read.follow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.ReadLimits;
import dev.tidemark.read.Recorder;
import dev.tidemark.read.StreamReads;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.SubscribeRequest.Slow;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.View;
import dev.tidemark.read.World;
import dev.tidemark.runtime.ClientMemory;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The fan-out and the stop of a single server's subscriptions. {@link SubscriptionContractTest} has all other rules. */
class StreamSubscriptionTest {
    private static final ReadLimits PACE = new ReadLimits(100, 100_000, 10, 10_000, 50, 3, 1_000);

    private final World world = new World();
    private final StreamReads reads = new StreamReads(world.ports(), PACE, ClientMemory.unlimited());
    private final Recorder recorder = new Recorder();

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

    /** Everything that is under way happens, and a little time passes. */
    private void rest() {
        for (int i = 0; i < 5; i++) {
            world.settle().elapse(2);
        }
        world.settle();
    }

    private List<Position> positions(int from, int to) {
        List<Position> positions = new ArrayList<>();
        for (int ordinal = from; ordinal <= to; ordinal++) {
            positions.add(world.position(ordinal));
        }
        return positions;
    }

    @Test
    void followersAtOnePositionGetOneListAndOneRegistration() {
        List<Recorder> many = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            Recorder who = new Recorder();
            many.add(who);
            subscribe(who, "latest");
        }
        assertEquals(1, world.followers());
        world.append(25);
        rest();
        for (Recorder who : many) {
            assertEquals(positions(1, 25), who.given);
            assertEquals(3, who.lists.size());
            for (int i = 0; i < 3; i++) {
                assertSame(many.get(0).lists.get(i), who.lists.get(i));
            }
        }
    }

    @Test
    void underLoadRoundsLeaveTheLoopFreeForAtLeastTwoMilliseconds() {
        recorder.onEvents = () -> world.elapse(1);
        subscribe(recorder, "latest");
        world.append(1).settle();
        assertEquals(positions(1, 1), recorder.given);
        world.append(1).settle();
        assertEquals(positions(1, 1), recorder.given, "the last round took 1 ms: this one waits");
        world.append(1).elapse(2).settle();
        assertEquals(positions(1, 3), recorder.given);
        assertEquals(2, recorder.lists.size(), "both in one write");
    }

    @Test
    void aLargeFanOutIsServedInTurnsBetweenWhichTheLoopDoesOtherThings() {
        List<Recorder> many = new ArrayList<>();
        for (int i = 0; i < 7; i++) {
            Recorder who = new Recorder();
            many.add(who);
            subscribe(who, "latest");
        }
        List<Long> served = new ArrayList<>();
        Runnable other = () ->
                served.add(many.stream().filter(who -> !who.given.isEmpty()).count());
        world.append(1);
        world.post(other);
        world.settle();
        assertEquals(List.of(3L), served);
        assertTrue(many.stream().allMatch(who -> who.given.size() == 1));
    }

    @Test
    void aLongHistoryOutlastsManyFailuresThatAreNotInARow() {
        world.append(500).foldAll().trimAll().releaseAll();
        recorder.onEvents = () -> world.archiveAway = true;
        subscribe(recorder, "earliest");

        for (int page = 0; page < 50; page++) {
            world.archiveAway = false;
            world.elapse(PACE.retryMs()).drain();
        }

        assertEquals(List.of("hello", "events", "caughtUp"), recorder.said);
        assertEquals(positions(1, 500), recorder.given);
    }

    @Test
    void whenTheServerStopsEveryoneIsToldWhereToResume() {
        world.append(5);
        subscribe(recorder, "earliest");
        reads.stop();
        rest();
        assertEquals(List.of("hello", "events", "caughtUp", "closed UNAVAILABLE"), recorder.said);
        assertEquals(world.cursor(5), recorder.closedCursor.toString());
        assertEquals(Problem.Kind.UNAVAILABLE, recorder.problem == null ? null : recorder.problem.kind());
    }
}
