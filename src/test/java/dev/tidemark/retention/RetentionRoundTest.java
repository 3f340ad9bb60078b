package dev.tidemark.retention;

import static dev.tidemark.keeper.KeeperWorld.succeeded;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.keeper.FixedStream;
import dev.tidemark.keeper.KeeperWorld;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.Folds;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.stream.StripeSnapshot;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Retention looks at a stream when something in it has changed or its time has come, not otherwise. */
class RetentionRoundTest {
    private static final long LAG_MS = 10_000;

    private final KeeperWorld world = new KeeperWorld(Map.of(Setting.LIVE_MAX_AGE, 60_000L));
    private final List<Promise<Position>> folds = new ArrayList<>();
    private FoldStatus status = FoldStatus.NONE;
    private int statusAsked;
    private int urgentFolds;
    private boolean isRedisFull;

    private final RetentionRound round = new RetentionRound(
            new Folds() {
                @Override
                public FoldStatus status(LiveStream stream) {
                    statusAsked++;
                    return status;
                }

                @Override
                public Future<Position> fold(LiveStream stream) {
                    Promise<Position> promise = Promise.promise();
                    folds.add(promise);
                    return promise.future();
                }

                @Override
                public Future<Position> prune(LiveStream stream, Position olderThan, long bytesMax) {
                    throw new UnsupportedOperationException();
                }

                @Override
                public Future<Position> foldAll(LiveStream stream) {
                    urgentFolds++;
                    return fold(stream);
                }
            },
            new FoldSchedule(new Windows(), SafeMark.NOT_NEEDED, world.clock, LAG_MS, () -> isRedisFull, () -> 1),
            world.clock);

    private void beats(long ms) {
        for (long passed = 0; passed < ms; passed += 100) {
            world.pass(100);
            round.run(List.of());
        }
    }

    private void changed() {
        round.run(List.of(world.liveStream()));
    }

    /** All of it is folded; the live log begins at {@code firstLive}. */
    private FoldStatus folded(Position firstLive) {
        StripeSnapshot memory = world.liveStream().snapshot(0);
        return new FoldStatus(memory.tail(), firstLive, 0, null, memory.lastOrdinal(), "ok", 1, "", 0, 0, 0, 1);
    }

    @Test
    void aSealedEventIsFoldedWhenItsLagIsOverThoughNothingChangesUntilThen() {
        succeeded(world.append(3));
        world.seal();
        changed();
        beats(LAG_MS - 200);
        assertEquals(0, folds.size());
        assertTrue(statusAsked <= 2, "looked " + statusAsked + " times");
        beats(400);
        assertEquals(1, folds.size());
        beats(5_000);
        assertEquals(1, folds.size(), "one at a time");
    }

    @Test
    void aFoldThatKeepsItsStreamWaitingIsAWarningUntilItEnds() {
        succeeded(world.append(3));
        Position tail = world.seal();
        changed();
        beats(LAG_MS + RetentionRound.BEHIND_MS - 1_000);
        assertEquals("", round.warning());
        beats(2_000);
        assertTrue(round.warning().startsWith("folds are behind: 1 stream waits"), round::warning);
        status = folded(Position.ZERO);
        folds.get(0).complete(tail);
        beats(200);
        assertEquals("", round.warning());
    }

    @Test
    void aSealedEventIsFoldedWhenItsLagIsOverThoughTheClockWasSetBackByHours() {
        succeeded(world.append(3));
        world.seal();
        changed();
        world.clock.stepMs(-6 * 3_600_000L);
        beats(LAG_MS - 200);
        assertEquals(0, folds.size());
        beats(400);
        assertEquals(1, folds.size());
    }

    @Test
    void theLiveLogOfAnIdleStreamIsTrimmedByAgeAndUntilThenNobodyLooks() {
        succeeded(world.append(3));
        Position tail = world.seal();
        Position first =
                world.liveLog.events(world.liveStream().stripe(0)).get(0).id();
        status = folded(first);
        world.folded(world.liveStream(), 0, tail, 3);
        changed();
        beats(59_000);
        assertEquals(0, folds.size());
        assertTrue(statusAsked <= 4, "looked " + statusAsked + " times in a minute");
        beats(1_500);
        assertEquals(1, folds.size());
        status = folded(Position.ZERO);
        folds.get(0).complete();
        beats(120_000);
        assertEquals(1, folds.size());
        assertEquals(0, round.scheduledChecks(), "there is nothing more to come for it");
    }

    @Test
    void aTrimThatRemovesNothingIsNotAskedForWithEachBeat() {
        succeeded(world.append(3));
        Position tail = world.seal();
        status = folded(tail);
        world.folded(world.liveStream(), 0, tail, 3);
        changed();
        beats(61_000);
        folds.get(0).complete();

        beats(RetentionRound.IN_VAIN_CHECK_MS - 200);
        assertEquals(1, folds.size());
        changed();
        assertEquals(2, folds.size());
    }

    @Test
    void aFoldThatFailedIsTriedAgainWhenItsBackOffIsOver() {
        succeeded(world.append(3));
        world.seal();
        changed();
        beats(LAG_MS + 200);
        status = new FoldStatus(Position.ZERO, Position.ZERO, 0, null, 0, "failed", 1, "", 1, Long.MAX_VALUE, 0, 0);
        folds.get(0).fail("not writable");
        beats(3_000);
        assertEquals(1, folds.size());
        status = FoldStatus.NONE;
        beats(500);
        assertEquals(2, folds.size());
    }

    @Test
    void aStreamThatNobodyOpenedIsFoldedWhenItsTimeHasComeAndNotBefore() {
        FixedStream closed = new FixedStream(KeeperWorld.STREAM, Map.of());
        round.run(List.of(closed));
        round.checkIn(closed, 5_000);
        beats(4_900);
        assertEquals(0, folds.size());
        beats(200);
        assertEquals(1, folds.size());
    }

    @Test
    void aDeletedStreamIsForgotten() {
        FixedStream deleted = new FixedStream(KeeperWorld.STREAM, Map.of());
        round.checkIn(deleted, 1_000);
        deleted.deleted = true;
        beats(2_000);
        assertEquals(0, folds.size());
        assertEquals(0, round.scheduledChecks());
    }

    @Test
    void aStreamIsFoldedThoughAppendsHaveOpenedOnlyOneOfItsStripes() {
        succeeded(world.append(3));
        world.seal();
        FixedStream striped = new FixedStream(KeeperWorld.STREAM, Map.of(Setting.STRIPES, 2L));
        striped.snapshot = world.liveStream().snapshot(0);
        round.run(List.of(striped));
        beats(LAG_MS + 200);
        assertEquals(1, folds.size());
    }

    @Test
    void aWaitingFoldBecomesUrgentWithAllOthers() {
        succeeded(world.append(3));
        world.seal();
        changed();
        beats(LAG_MS + 200);
        assertEquals(0, urgentFolds);
        isRedisFull = true;
        changed();
        changed();
        assertEquals(1, urgentFolds);
    }
}
