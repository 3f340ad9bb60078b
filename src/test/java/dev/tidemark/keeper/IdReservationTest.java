package dev.tidemark.keeper;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.EventId;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class IdReservationTest {
    private final FakeClock clock = FakeClock.atStart();
    private final List<Long> written = new ArrayList<>();
    private Promise<Void> disk = Promise.promise();

    private IdReservation reservation(long startMs) {
        return new IdReservation(
                (high, start) -> {
                    written.add(high);
                    disk = Promise.promise();
                    return disk.future();
                },
                clock,
                startMs,
                false,
                IdReservation.Stop.NONE,
                0,
                0,
                new FakeAcknowledged(),
                false);
    }

    @Test
    void highIsOnlyRaisedOnceItIsOnDisk() {
        IdReservation reservation = reservation(0);
        reservation.raiseIfNear(clock.wallMs());
        assertEquals(0, reservation.limitMs());
        disk.complete();
        assertEquals(clock.wallMs() + IdReservation.AHEAD_MS, reservation.limitMs());
    }

    @Test
    void oneWriteIsUnderWayAtATimeAndAFailedOneIsTriedAgain() {
        IdReservation reservation = reservation(0);
        reservation.used(clock.wallMs());
        reservation.used(clock.wallMs() + 1);
        assertEquals(1, written.size());
        disk.fail("disk full");
        assertEquals(0, reservation.limitMs());
        reservation.used(clock.wallMs() + 2);
        disk.complete();
        assertEquals(2, written.size());
        assertTrue(reservation.limitMs() > clock.wallMs());
    }

    @Test
    void itMovesAheadInTheBackgroundBeforeItIsReached() {
        IdReservation reservation = reservation(0);
        reservation.raiseIfNear(clock.wallMs());
        disk.complete();
        long high = reservation.limitMs();
        clock.advanceMs(high - IdReservation.LOW_MS - clock.wallMs());
        reservation.used(high - IdReservation.LOW_MS);
        assertEquals(1, written.size());
        reservation.used(high - IdReservation.LOW_MS + 1);
        assertEquals(2, written.size());
    }

    @Test
    void quickRestartsKeepIdsBelowTheEndOfAFollowingLoss() {
        long highMs = clock.wallMs();
        for (int restart = 0; restart < 100; restart++) {
            IdReservation next = reservation(highMs);
            next.used(highMs);
            disk.complete();
            assertTrue(next.limitMs() > highMs);
            highMs = next.limitMs();
            assertTrue(highMs <= IdReservation.above(0, clock.wallMs()), "restart " + restart);
            clock.advanceMs(100);
        }
    }

    @Test
    void aPredecessorsHighAheadOfTheClockIsNeverLowered() {
        long startMs = clock.wallMs() + 3_600_000;
        IdReservation reservation = reservation(startMs);
        assertEquals(startMs, reservation.startMs());
        reservation.used(startMs);
        disk.complete();
        assertTrue(reservation.limitMs() > startMs);
        assertEquals(startMs, reservation.usedMs());
    }

    @Test
    void aHighThatAClockInTheYear2100HasWrittenIsReplacedByThePresentTime() {
        long year2100 = 4_102_444_800_000L;
        IdReservation reservation = reservation(year2100);
        assertEquals(clock.wallMs() + IdReservation.AHEAD_MS, reservation.startMs());
        // Nothing that is in the live log can be told from ours by its time then, as long as it can have an id.
        assertEquals(EventId.LAST_MS, reservation.furthestMs());
        reservation.used(clock.wallMs());
        assertTrue(written.get(0) < clock.wallMs() + 3 * IdReservation.AHEAD_MS);
    }

    @Test
    void afterACleanStopIdsOfOtherStreamsThatAreAheadOfTheClockDontMatter() {
        long aheadMs = clock.wallMs() + 7_200_000;
        IdReservation.Stop stop = new IdReservation.Stop(aheadMs, Map.of(), true);
        IdReservation clean = new IdReservation(
                (high, start) -> Future.succeededFuture(),
                clock,
                aheadMs,
                true,
                stop,
                0,
                0,
                new FakeAcknowledged(),
                false);
        assertEquals(0, clean.mintFromMs());
        assertEquals(aheadMs, clean.furthestMs());
        assertTrue(clean.frontierAtStart(KeeperWorld.STREAM, 1, 1_000).ms() < clock.wallMs());
    }

    @Test
    void aFenceIsNeededUnlessTheStopWasCleanOrTheStreamIsNew() {
        IdReservation unclean = reservation(5);
        IdReservation clean = new IdReservation(
                (high, start) -> Future.succeededFuture(),
                clock,
                5,
                true,
                IdReservation.Stop.NONE,
                0,
                0,
                new FakeAcknowledged(),
                false);
        assertTrue(unclean.needsFence(false));
        assertTrue(!unclean.needsFence(true));
        assertTrue(!clean.needsFence(false));
    }
}
