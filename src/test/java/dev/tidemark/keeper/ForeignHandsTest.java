package dev.tidemark.keeper;

import static dev.tidemark.keeper.KeeperWorld.numbers;
import static dev.tidemark.keeper.KeeperWorld.succeeded;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.Event;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.livelog.FakeLiveLog.Command;
import dev.tidemark.livelog.FakeLiveLog.Image;
import dev.tidemark.livelog.LiveLogException.Kind;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What others do to a stripe's key. */
class ForeignHandsTest {
    private static final long A_ROUND_MS = 3_000;

    private final KeeperWorld world = new KeeperWorld(Map.of());
    private final StripeId stripe = world.stream().stripe(0);

    private Position now() {
        return new Position(world.clock.wallMs(), 9);
    }

    private long quarantined() {
        return world.keeper().loop.counters.quarantined.sum();
    }

    private List<Long> ordinals() {
        return world.liveLog.events(stripe).stream().map(Event::ordinal).toList();
    }

    // ---- what they put in

    @Test
    void anEntryBetweenOursGoesToQuarantineAndOursGoOn() {
        succeeded(world.append(2));
        world.clock.advanceMs(5);
        Position foreign = now();
        world.liveLog.addForeign(stripe, foreign);
        world.clock.advanceMs(5);
        succeeded(world.append(2));
        world.pass(A_ROUND_MS);
        assertEquals(List.of(foreign), world.liveLog.quarantined(stripe));
        assertEquals(1, quarantined());
        succeeded(world.append(1));
        assertEquals(numbers(1, 5), world.memory());
        assertEquals(numbers(1, 5), world.live());
        assertEquals(List.of(1L, 2L, 3L, 4L, 5L), ordinals());
        world.pass(2 * A_ROUND_MS);
        assertEquals(1, quarantined());
    }

    @Test
    void anEntryBehindOursGoesToQuarantineAndNothingLooksLost() {
        succeeded(world.append(2));
        world.clock.advanceMs(5);
        world.liveLog.addForeign(stripe, now());
        world.pass(A_ROUND_MS);
        assertEquals(1, quarantined());
        world.killAndRestart(0);
        world.open();
        assertEquals(2, world.stream().snapshot(0).lastOrdinal());
        succeeded(world.append(1));
        assertEquals(List.of(1L, 2L, 3L), ordinals());
    }

    @Test
    void whatTheyTakeOutOfAnUnansweredAppendDoesNotDoubleTheNextOne() {
        for (int removed = 0; removed < 3; removed++) {
            succeeded(world.append(1));
            world.liveLog.holdReplies(Command.APPEND);
            var three = world.append(3);
            var one = world.append(1);
            int there = world.live().size();
            world.liveLog.removeByOthers(
                    stripe,
                    world.liveLog.events(stripe).get(there - 4 + removed).entry());
            world.liveLog.dropConnections();
            world.pass(1_000);
            assertEquals(3, succeeded(three).ids().size());
            assertEquals(1, succeeded(one).ids().size());
            assertEquals(there - 1, world.live().size(), "nothing is stored once more");
            assertEquals(numbers(1, 5 * (removed + 1)), world.memory());
        }
    }

    @Test
    void aPositionFarAheadIsPutBackWhileRunning() {
        succeeded(world.append(2));
        Position ahead = new Position(world.clock.wallMs() + 3_600_000, 0);
        world.liveLog.addForeign(stripe, ahead);
        long before = world.clock.wallMs();
        Position next = succeeded(world.append(1)).ids().get(0);
        assertTrue(next.ms() < before + 10_000, "ids run ahead: " + next);
        assertEquals(List.of(ahead), world.liveLog.quarantined(stripe));
        assertEquals(1, quarantined());
        assertEquals(numbers(1, 3), world.live());
    }

    @Test
    void aPositionAheadOfAllTimesIsPutBackAtAStart() {
        succeeded(world.append(2));
        world.stopAndRestart();
        world.liveLog.addForeign(stripe, new Position(Long.MAX_VALUE, 5));
        world.open();
        succeeded(world.append(1));
        assertEquals(numbers(1, 3), world.live());
        assertEquals(1, quarantined());
    }

    @Test
    void aPositionWithoutAnEntryFarAheadIsPutBack() {
        succeeded(world.append(2));
        world.liveLog.positionByOthers(stripe, new Position(world.clock.wallMs() + 30 * 86_400_000L, 0));
        long before = world.clock.wallMs();
        Position next = succeeded(world.append(1)).ids().get(0);
        assertTrue(next.ms() < before + 10_000, "ids run ahead: " + next);
        assertEquals(numbers(1, 3), world.live());
    }

    @Test
    void idsOfOursAheadOfTheClockStayWhereTheyAre() {
        world.clock.stepMs(3_600_000);
        succeeded(world.append(2));
        world.clock.stepMs(-3_600_000);
        world.killAndRestart(0);
        world.open();
        succeeded(world.append(1));
        assertEquals(numbers(1, 3), world.live());
        assertEquals(0, quarantined());
        assertEquals(0, world.liveLog.executed(Command.RESTORE_POSITION));
    }

    @Test
    void refusedAppendsAreNoReasonToSweepTheLiveLogAgainAndAgain() {
        succeeded(world.append(1));
        world.liveLog.holdReplies(Command.APPEND);
        world.liveLog.refuseNext(Command.APPEND, Kind.OUT_OF_MEMORY, 1);
        var refused = world.append(3);
        var stored = world.append(1);
        world.liveLog.deliver();
        assertTrue(refused.failed());
        succeeded(stored);
        world.pass(10 * A_ROUND_MS);
        assertEquals(0, world.liveLog.executed(Command.QUARANTINE));
        assertTrue(world.liveLog.executed(Command.CENSUS) > 5);
    }

    // ---- what they take out

    @Test
    void aKeyThatOthersDeletedIsMadeAgainAndWhatIsUnfoldedIsFoldedAtOnce() {
        Position last = succeeded(world.append(3)).ids().get(2);
        world.liveLog.deleteByOthers(stripe);
        world.pass(A_ROUND_MS);
        assertTrue(world.liveLog.exists(stripe));
        assertEquals(last, world.stream().foldSoonThrough());
        assertEquals(numbers(1, 3), world.memory());
    }

    @Test
    void unfoldedEntriesThatOthersRemoveAreFoldedFromMemoryAtOnce() {
        List<Position> ids = succeeded(world.append(4)).ids();
        world.pass(A_ROUND_MS);
        assertEquals(Position.ZERO, world.stream().foldSoonThrough());
        world.liveLog.removeByOthers(stripe, ids.get(1));
        world.pass(A_ROUND_MS);
        assertEquals(ids.get(3), world.stream().foldSoonThrough());
    }

    @Test
    void aTrimThatOvertakesALookIsNoLoss() {
        List<Position> ids = succeeded(world.append(4)).ids();
        world.seal();
        succeeded(world.append(2));
        world.liveLog.holdBytes(Command.CENSUS);
        world.keeper().stripe(world.stream(), 0).checkForeignEntries();
        world.liveLog.trimByOthers(stripe, ids.get(3).next());
        world.liveLog.holdReplies(Command.CENSUS);
        world.liveLog.arrive();
        world.folded(world.liveStream(), 0, ids.get(3), 4);
        world.liveLog.deliver();
        assertTrue(world.liveLog.executed(Command.CENSUS) > 0);
        assertEquals(Position.ZERO, world.stream().foldSoonThrough());
    }

    @Test
    void theOldestAndTheNewestAreMissedToo() {
        List<Position> ids = succeeded(world.append(4)).ids();
        world.liveLog.trimByOthers(stripe, ids.get(2));
        world.pass(A_ROUND_MS);
        assertEquals(ids.get(3), world.stream().foldSoonThrough());
        List<Position> more = succeeded(world.append(2)).ids();
        world.liveLog.removeByOthers(stripe, more.get(1));
        world.pass(A_ROUND_MS);
        assertEquals(more.get(1), world.stream().foldSoonThrough());
    }

    @Test
    void aRedisThatCameBackWithLessIsNoticedWhenTheConnectionIsBack() {
        succeeded(world.append(2));
        Image image = world.liveLog.image();
        Position last = succeeded(world.append(2)).ids().get(1);
        world.liveLog.restore(image);
        world.pass(200);
        assertEquals(last, world.stream().foldSoonThrough());
        assertEquals(numbers(1, 4), world.memory());
    }

    @Test
    void onlyALossThatIsCertainEndsAnAcceptanceWindow() {
        KeeperWorld sorted = new KeeperWorld(Map.of(Setting.ACCEPTANCE_WINDOW, 600_000L));
        List<Position> ids = succeeded(sorted.append(3)).ids();
        sorted.pass(A_ROUND_MS);
        // Refused appends of an earlier server leave such holes, too.
        sorted.liveLog.removeByOthers(stripe, ids.get(1));
        sorted.pass(A_ROUND_MS);
        assertTrue(sorted.seal().isBefore(ids.get(0)));
        sorted.liveLog.deleteByOthers(stripe);
        sorted.pass(A_ROUND_MS);
        assertEquals(ids.get(2), sorted.seal());
    }

    // ---- another key in its place

    private final StripeId other = new StripeId(new StreamId(new StreamName("other"), new Generation(7)), 0);

    /** The key of another stream, which has two events more, and this stream's change places. */
    private void swapWithAnother() {
        succeeded(world.liveLog.create(other.stream(), 1, "{}"));
        world.liveLog.events(stripe).forEach(event -> world.liveLog.forge(other, event));
        for (int i = 1; i <= 2; i++) {
            world.liveLog.addForeign(other, new Position(world.clock.wallMs() + i, 0));
        }
        world.liveLog.swapByOthers(stripe, other);
    }

    @Test
    void theKeyOfAnotherStreamIsPutAsideWhileMemoryHasOurs() {
        Position last = succeeded(world.append(3)).ids().get(2);
        swapWithAnother();
        world.pass(A_ROUND_MS);
        assertEquals(List.of(), world.live());
        assertEquals(5, quarantined());
        assertEquals(last, world.stream().foldSoonThrough());
        succeeded(world.append(1));
        assertEquals(numbers(1, 4), world.memory());
    }

    @Test
    void theKeyOfAnotherStreamIsNotReadAtAStartAndOursAreAHole() {
        List<Position> ids = succeeded(world.append(5)).ids();
        world.killAndRestart(0);
        swapWithAnother();
        world.open();
        assertEquals(List.of(), world.memory());
        assertEquals(7, quarantined());
        assertLostBehind(0, ids.get(4));
    }

    @Test
    void aKeyOfAnEarlierVersionIsOursIfTheLastAcknowledgedEventIsInIt() {
        succeeded(world.append(5));
        world.liveLog.unmarkByOthers(stripe);
        world.killAndRestart(0);
        world.open();
        assertEquals(numbers(1, 5), world.memory());
        succeeded(world.append(1));
        world.liveLog.unmarkByOthers(stripe);
        world.liveLog.removeByOthers(stripe, world.liveLog.events(stripe).get(5).entry());
        world.killAndRestart(0);
        world.open();
        assertEquals(List.of(), world.memory());
        assertEquals(5, quarantined());
    }

    @Test
    void appendsToAKeyThatIsNoStreamAreRefusedAsUnavailableUntilItIsRightAgain() {
        succeeded(world.append(1));
        world.liveLog.refuse(Kind.WRONG_KEY, Command.APPEND, Command.PROVE);
        var refused = world.append(1);
        world.pass(2_000);
        Problem problem = assertInstanceOf(Problem.class, refused.cause());
        assertEquals(Problem.Kind.UNAVAILABLE, problem.kind());
        assertTrue(String.valueOf(problem.getMessage()).contains("refused by the test: prove"), problem::getMessage);
        assertFalse(
                world.keeper().loop.counters.refusing(world.clock.monotonicNs()).isEmpty());
        world.liveLog.accept();
        world.pass(500);
        succeeded(world.append(1));
        assertEquals(List.of("1", "3"), world.memory());
    }

    // ---- while the server is down

    private Position lastKnownTail() {
        return world.stream().snapshot(0).tail();
    }

    /** Ordinals 1 to {@code found} are there, and what was appended behind them is a hole for all who count. */
    private void assertLostBehind(int found, Position lost) {
        assertTrue(lastKnownTail().compareTo(lost) >= 0, "the tail is " + lastKnownTail());
        assertEquals(found + 1L, world.stream().snapshot(0).lastOrdinal());
        Position next = succeeded(world.append(1)).ids().get(0);
        assertTrue(next.isAfter(lost));
        List<Event> events = world.liveLog.events(stripe);
        assertEquals(found + 2L, events.get(events.size() - 1).ordinal());
    }

    @Test
    void theNewestEntriesRemovedMeanwhileAreAHole() {
        List<Position> ids = succeeded(world.append(5)).ids();
        world.killAndRestart(0);
        world.liveLog.removeByOthers(stripe, ids.get(4));
        world.liveLog.removeByOthers(stripe, ids.get(3));
        world.open();
        assertLostBehind(3, ids.get(4));
    }

    @Test
    void allEntriesTrimmedMeanwhileAreAHole() {
        List<Position> ids = succeeded(world.append(5)).ids();
        world.killAndRestart(0);
        world.liveLog.trimByOthers(stripe, Position.MAX);
        world.open();
        assertLostBehind(0, ids.get(4));
    }

    @Test
    void aKeyDeletedWhileTheMachineWasOffIsAHoleUpToTheReservation() {
        succeeded(world.append(5));
        long high = world.reservation().limitMs();
        world.stopMachineAndRestart(0);
        world.liveLog.deleteByOthers(stripe);
        world.open();
        assertLostBehind(0, new Position(high - 1, 0));
    }

    @Test
    void anOlderRedisLacksWhatWasAcknowledgedSinceAndNothingElse() {
        succeeded(world.append(5));
        Image image = world.liveLog.image();
        Position last = succeeded(world.append(2)).ids().get(1);
        world.liveLog.restore(image);
        world.killAndRestart(0);
        world.open();
        assertFalse(last.isAfter(world.stream().snapshot(0).tail()));
        world.liveLog.restore(image);
        world.killAndRestart(0);
        world.open();
        assertFalse(last.isAfter(world.stream().snapshot(0).tail()), "an older one again");
    }

    @Test
    void aRedisThatLacksOnlyWhatIsFoldedHasLostNothing() {
        Position last = succeeded(world.append(5)).ids().get(4);
        world.seal();
        world.archive.append(world.stream().snapshot(0).newest(5));
        world.archive.force();
        world.archive.publish(last);
        world.liveLog.deleteByOthers(stripe);
        world.killAndRestart(0);
        world.open();
        assertEquals(5, world.stream().snapshot(0).lastOrdinal());
    }

    @Test
    void theEvidenceOfALossOutlivesFurtherKillsUntilAnEventIsStored() {
        List<Position> ids = succeeded(world.append(5)).ids();
        world.killAndRestart(0);
        world.liveLog.deleteByOthers(stripe);
        for (int i = 0; i < 3; i++) {
            world.open();
            assertEquals(1, world.stream().snapshot(0).lastOrdinal());
            world.killAndRestart(0);
        }
        world.open();
        assertLostBehind(0, ids.get(4));
        world.killAndRestart(0);
        world.open();
        assertEquals(2, world.stream().snapshot(0).lastOrdinal());
    }

    @Test
    void killsWithoutAnyLossLookLikeNone() {
        succeeded(world.append(5));
        for (int i = 0; i < 3; i++) {
            world.killAndRestart(0);
            world.open();
            assertEquals(5, world.stream().snapshot(0).lastOrdinal());
        }
        succeeded(world.append(1));
        assertEquals(List.of(1L, 2L, 3L, 4L, 5L, 6L), ordinals());
    }

    @Test
    void afterACleanStopAMissingKeyIsNoLossBecauseEverythingWasFolded() {
        world.stopAndRestart();
        world.liveLog.deleteByOthers(stripe);
        world.open();
        assertEquals(0, world.stream().snapshot(0).lastOrdinal());
        assertFalse(succeeded(world.append(1)).duplicate());
        assertEquals(List.of(1L), ordinals());
    }

    @Test
    void aRedisThatWasRestartedWithoutSyncingMayHaveLostTheNewest() {
        succeeded(world.append(5));
        long high = world.reservation().limitMs();
        world.lostBelowMs(high);
        world.killAndRestart(0);
        world.open();
        assertLostBehind(5, new Position(high - 1, 0));
        world.killAndRestart(0);
        world.open();
        assertEquals(7, world.stream().snapshot(0).lastOrdinal(), "one hole, not one at each start");
    }

    // ---- several stripes, which share W

    private final KeeperWorld four = new KeeperWorld(Map.of(Setting.STRIPES, 4L));

    /** Appends to a stripe and folds it: W is behind it for all stripes. */
    private Position appendAndFold(int stripe, int count) {
        List<NewEvent> events = Collections.nCopies(count, NewEvent.json("1".getBytes(StandardCharsets.UTF_8)));
        List<Position> ids = succeeded(four.append(stripe, events)).ids();
        Position last = ids.get(count - 1);
        four.pass(100);
        four.archive.append(four.stream().snapshot(stripe).newest(count));
        four.archive.force();
        four.archive.publish(last);
        return last;
    }

    private long nextOrdinal(int stripe) {
        succeeded(four.append(stripe, List.of(NewEvent.json("1".getBytes(StandardCharsets.UTF_8)))));
        List<Event> events = four.liveLog.events(four.stream().stripe(stripe));
        return events.get(events.size() - 1).ordinal();
    }

    @Test
    void aStripeThatHadLittleToDoHasLostNothingAfterAKill() {
        four.open();
        appendAndFold(1, 2);
        appendAndFold(0, 3);
        four.killAndRestart(0);
        four.open();
        assertEquals(1, nextOrdinal(3), "of a stripe that never had an event");
        assertEquals(3, nextOrdinal(1), "of a stripe whose newest event is far below W");
        assertEquals(4, nextOrdinal(0));
    }

    @Test
    void aStripeWhoseRedisHasLessThanTheArchiveMayHaveLostMore() {
        four.open();
        appendAndFold(1, 1);
        Image image = four.liveLog.image();
        appendAndFold(1, 1);
        appendAndFold(0, 1);
        four.liveLog.restore(image);
        four.stopMachineAndRestart(0);
        four.open();
        assertEquals(4, nextOrdinal(1), "1 and 2 are folded, 3 stands for what may be lost");
    }
}
