package dev.tidemark.keeper;

import static dev.tidemark.keeper.KeeperWorld.numbers;
import static dev.tidemark.keeper.KeeperWorld.succeeded;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.keeper.stripe.Mint;
import dev.tidemark.stream.Appends;
import io.vertx.core.Future;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("failure-11")
class WrongClockTest {
    private static final long HOUR_MS = 3_600_000;
    private static final long CENTURY_MS = 876_600 * HOUR_MS;

    private static Future<Appends.Appended> claim(KeeperWorld world, long timeMs) {
        return world.append(List.of(new NewEvent(new byte[] {'1'}, ContentType.JSON, timeMs, null)));
    }

    @Test
    void nothingIsStoredAtAnImpossibleTimeAndAllGoesOnAfterIt() {
        KeeperWorld world = new KeeperWorld(Map.of());
        succeeded(world.append(1));
        for (long jumpMs : new long[] {CENTURY_MS, -CENTURY_MS / 2}) {
            world.clock.stepMs(jumpMs);
            Future<Appends.Appended> refused = world.append(1);
            assertEquals(Problem.Kind.CLOCK, ((Problem) refused.cause()).kind());
            assertEquals("no", ((Problem) refused.cause()).fields().get("stored"));
            world.clock.stepMs(-jumpMs);
        }
        assertEquals(numbers(1, 1), world.live());
        long at = succeeded(world.append(1)).ids().get(0).ms();
        assertEquals(world.clock.wallMs(), at);
    }

    @Test
    void trueTimesAreTakenAsLateWhileTheIdsOfAStreamAreAheadOfTheClock() {
        KeeperWorld world = new KeeperWorld(Map.of(Setting.ACCEPTANCE_WINDOW, 1_000L, Setting.LATE, "refuse"));
        world.clock.stepMs(2 * HOUR_MS);
        world.killAndRestart(0);
        world.open();
        succeeded(claim(world, world.clock.wallMs()));
        world.pass(2_000);
        world.clock.stepMs(-2 * HOUR_MS);
        world.pass(20);

        succeeded(claim(world, world.clock.wallMs() - 100));
        List<Event> events = world.liveLog.events(world.stream().stripe(0));
        assertTrue(events.get(1).late());
        assertTrue(events.get(1).id().isAfter(events.get(0).id()));

        Problem tooLate = (Problem) claim(world, world.clock.wallMs() - 5_000).cause();
        assertEquals(Problem.Kind.TIME_REFUSED, tooLate.kind());
        List<?> accepted = (List<?>) tooLate.fields().get("accepted");
        assertEquals(Instant.ofEpochMilli(world.clock.wallMs() - 1_000).toString(), accepted.get(0));
        assertTrue(Instant.parse((String) accepted.get(1)).toEpochMilli() > world.clock.wallMs());
    }

    @Test
    void anEventIsPlacedAtMostAWindowBelowItsArrivalThoughIdsAreAheadOfTheClock() {
        KeeperWorld world = new KeeperWorld(Map.of(Setting.ACCEPTANCE_WINDOW, 1_000L, Setting.STRIPES, 2L));
        world.open();
        world.clock.stepMs(2 * HOUR_MS);
        world.killAndRestart(0);
        world.open();
        succeeded(world.append(1));
        world.clock.stepMs(-2 * HOUR_MS);

        succeeded(world.append(1, List.of(NewEvent.json(new byte[] {'2'}))));
        long claimedMs = world.clock.wallMs() - 100;
        succeeded(world.append(1, List.of(new NewEvent(new byte[] {'3'}, ContentType.JSON, claimedMs, null))));
        List<Event> events = world.liveLog.events(world.stream().stripe(1));
        assertTrue(events.get(0).id().ms() > claimedMs + HOUR_MS);
        assertTrue(events.get(1).late());
        assertEquals(events.get(1).entry(), events.get(1).id());
    }

    /** The process lives while the clock is two hours ahead; then the clock is right again. */
    private static void killAhead(KeeperWorld world, Runnable meanwhile) {
        world.endConnections(true);
        world.clock.stepMs(2 * HOUR_MS);
        world.killAndRestart(0);
        world.open();
        world.othersAppend(0);
        meanwhile.run();
        world.clock.stepMs(-2 * HOUR_MS);
    }

    @Test
    void aKillAfterTheClockWasAheadLeavesNoTraceInAStreamThatStoredNothingThen() {
        for (long windowMs : new long[] {0, 1_000}) {
            KeeperWorld world = new KeeperWorld(Map.of(Setting.ACCEPTANCE_WINDOW, windowMs, Setting.LATE, "refuse"));
            succeeded(world.append(1));
            killAhead(world, () -> {});
            world.killAndRestart(0);
            world.open();
            world.pass(10_000);
            long claimedMs = world.clock.wallMs() - 100;
            succeeded(claim(world, claimedMs));
            Event stored = world.liveLog.events(world.stream().stripe(0)).get(1);
            assertEquals(
                    windowMs == 0 ? world.clock.wallMs() : claimedMs,
                    stored.id().ms());
            assertFalse(stored.late());
        }
    }

    @Test
    void aStreamThatStoredSomethingWhileTheClockWasAheadGoesOnAboveItAfterAKill() {
        for (int stripes : new int[] {1, 2}) {
            KeeperWorld world =
                    new KeeperWorld(Map.of(Setting.ACCEPTANCE_WINDOW, 1_000L, Setting.STRIPES, (long) stripes));
            killAhead(world, () -> {
                succeeded(world.append(1));
                world.pass(3_000);
                world.seal();
            });
            Position shown = world.stream().frontier();
            assertTrue(shown.ms() > world.clock.wallMs() + HOUR_MS);
            world.killAndRestart(0);
            world.open();
            for (int i = 0; i < stripes; i++) {
                long at = succeeded(world.append(i, List.of(NewEvent.json(new byte[] {'2'}))))
                        .ids()
                        .get(0)
                        .ms();
                assertTrue(at > shown.ms(), "stripe " + i);
            }
        }
    }

    @Test
    void whatMayStillArriveOrIsntKnownKeepsAllIdsAboveTheReservation() {
        for (boolean machineStopped : new boolean[] {false, true}) {
            KeeperWorld world = new KeeperWorld(Map.of());
            succeeded(world.append(1));
            killAhead(world, () -> {});
            world.endConnections(machineStopped);
            if (machineStopped) {
                world.stopMachineAndRestart(0);
            } else {
                world.killAndRestart(0);
            }
            world.open();
            long at = succeeded(world.append(1)).ids().get(0).ms();
            assertTrue(at > world.clock.wallMs() + HOUR_MS);
        }
    }

    @Test
    void aFrontierPassesEventsAndNoTimeInWhichNothingWasStored() {
        KeeperWorld world = new KeeperWorld(Map.of(Setting.ACCEPTANCE_WINDOW, 1_000L));
        succeeded(world.append(1));
        Position newest = world.stream().newest();
        world.pass(10_000);
        Position unused = world.seal();
        assertEquals(newest, world.stream().frontier());
    }

    @Test
    void aMintKnowsWhenItsIdsAreUsedUp() {
        Mint mint = new Mint(0);
        assertTrue(mint.endMs(EventId.LAST_MS - 10, 10_000) <= EventId.LAST_MS);
        assertFalse(mint.endMs(EventId.LAST_MS - 1, 10_000) <= EventId.LAST_MS);
        mint.startAfter(new Position(EventId.LAST_MS, 0));
        assertFalse(mint.endMs(0, 1) <= EventId.LAST_MS);
    }
}
