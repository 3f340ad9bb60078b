package dev.tidemark.retention;

import static dev.tidemark.keeper.KeeperWorld.succeeded;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import dev.tidemark.fold.TrimBounds;
import dev.tidemark.keeper.FixedStream;
import dev.tidemark.keeper.KeeperWorld;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.stream.StripeSnapshot;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class FoldScheduleTest {
    private static final long LAG_MS = 10_000;

    private static FoldSchedule beat(KeeperWorld world) {
        return beat(world, Position.MAX);
    }

    private static FoldSchedule beat(KeeperWorld world, Position safe) {
        return new FoldSchedule(new Windows(), stream -> safe, world.clock, LAG_MS, () -> false, () -> 1);
    }

    /** The status after everything in memory was folded, with the live log beginning at {@code firstLive}. */
    private static FoldStatus folded(KeeperWorld world, Position firstLive, long liveFloorOrdinal) {
        return folded(world, firstLive, liveFloorOrdinal, 0);
    }

    private static FoldStatus folded(
            KeeperWorld world, Position firstLive, long liveFloorOrdinal, long foldedLiveBytes) {
        StripeSnapshot memory = world.liveStream().snapshot(0);
        return new FoldStatus(
                memory.tail(),
                firstLive,
                liveFloorOrdinal,
                null,
                memory.lastOrdinal(),
                "ok",
                1,
                "",
                0,
                0,
                0,
                foldedLiveBytes);
    }

    @Test
    void nothingIsDueForAStreamThatIsNotOpenOrHasNothingSealed() {
        KeeperWorld world = new KeeperWorld(Map.of());
        assertFalse(beat(world).isDue(world.liveStream(), FoldStatus.NONE));
        succeeded(world.append(3));
        assertFalse(beat(world).isDue(world.liveStream(), FoldStatus.NONE));
    }

    @Test
    void sealedEventsAreDueWhenTheOldestReachesTheLag() {
        KeeperWorld world = new KeeperWorld(Map.of());
        succeeded(world.append(3));
        world.pass(1_100);
        assertFalse(beat(world).isDue(world.liveStream(), FoldStatus.NONE));
        world.pass(LAG_MS);
        assertTrue(beat(world).isDue(world.liveStream(), FoldStatus.NONE));
        assertFalse(beat(world).isDue(world.liveStream(), folded(world, Position.ZERO, 0)));
    }

    @Test
    void aWindowOfLessThanTheLagIsFoldedInTime() {
        KeeperWorld world = new KeeperWorld(Map.of(Setting.LIVE_MAX_AGE, 3_000L));
        succeeded(world.append(3));
        world.pass(2_900);
        assertFalse(beat(world).isDue(world.liveStream(), FoldStatus.NONE));
        world.pass(200);
        assertTrue(beat(world).isDue(world.liveStream(), FoldStatus.NONE));
    }

    @Test
    void aMegabyteSealedIsDueAtOnce() {
        KeeperWorld world = new KeeperWorld(Map.of());
        byte[] payload = ("\"" + "x".repeat(100_000) + "\"").getBytes(StandardCharsets.UTF_8);
        for (int i = 0; i < 12; i++) {
            succeeded(world.append(List.of(NewEvent.json(payload))));
        }
        world.seal();
        assertTrue(beat(world).isDue(world.liveStream(), FoldStatus.NONE));
    }

    @Test
    void manyBusyStreamsShareTheBytesThatMayWait() {
        KeeperWorld world = new KeeperWorld(Map.of());
        FoldSchedule schedule = beat(world);
        NewEvent event = NewEvent.json(("\"" + "x".repeat(60_000) + "\"").getBytes(StandardCharsets.UTF_8));
        succeeded(world.append(List.of(event)));
        world.seal();
        schedule.waiting = 1_000_000;
        assertFalse(schedule.isDue(world.liveStream(), FoldStatus.NONE), "a small fold isn't worth its cost");

        for (int i = 0; i < 9; i++) {
            succeeded(world.append(List.of(event)));
        }
        world.seal();
        schedule.waiting = 100;
        assertFalse(schedule.isDue(world.liveStream(), FoldStatus.NONE));
        schedule.waiting = 1_000;
        assertTrue(schedule.isDue(world.liveStream(), FoldStatus.NONE));
    }

    @Test
    void moreThanTheWindowIsDueAtOnceWhetherToFoldOrToTrim() {
        KeeperWorld world = new KeeperWorld(Map.of(Setting.LIVE_MAX_EVENTS, 2L));
        succeeded(world.append(3));
        world.seal();
        assertTrue(beat(world).isDue(world.liveStream(), FoldStatus.NONE));
        Position first =
                world.liveLog.events(world.liveStream().stripe(0)).get(0).id();
        assertTrue(beat(world).isDue(world.liveStream(), folded(world, first, 0)));
        assertFalse(beat(world).isDue(world.liveStream(), folded(world, first, 1)));
        assertFalse(beat(world, first.previous()).isDue(world.liveStream(), folded(world, first, 0)), "S comes first");
        assertTrue(beat(world, first).isDue(world.liveStream(), folded(world, first, 0)));
    }

    @Test
    void trimsThatWaitForTheTierGoInSteps() {
        KeeperWorld world = new KeeperWorld(Map.of(Setting.LIVE_MAX_EVENTS, 640L));
        succeeded(world.append(651));
        world.seal();
        Position first =
                world.liveLog.events(world.liveStream().stripe(0)).get(0).id();
        assertTrue(beat(world, first).isDue(world.liveStream(), folded(world, first, 0)));
        assertFalse(beat(world, first).isDue(world.liveStream(), folded(world, first, 1)));
        assertTrue(beat(world).isDue(world.liveStream(), folded(world, first, 1)), "without a tier");
    }

    @Test
    void whatIsOlderThanTheWindowIsDueOnceAndOnlyIfItIsFolded() {
        KeeperWorld world = new KeeperWorld(Map.of(Setting.LIVE_MAX_AGE, 60_000L));
        succeeded(world.append(3));
        world.seal();
        Position first =
                world.liveLog.events(world.liveStream().stripe(0)).get(0).id();
        assertFalse(beat(world).isDue(world.liveStream(), folded(world, first, 0)));
        world.clock.advanceMs(60_001);
        assertTrue(beat(world).isDue(world.liveStream(), folded(world, first, 0)));
        assertFalse(beat(world).isDue(world.liveStream(), folded(world, Position.ZERO, 3)));
    }

    @Test
    void manyStreamsAreTrimmedByAgeOnceAMinuteUnlessRedisIsFull() {
        KeeperWorld world = new KeeperWorld(Map.of(Setting.LIVE_MAX_AGE, 600_000L));
        succeeded(world.append(3));
        world.seal();
        LiveStream stream = world.liveStream();
        Position first = world.liveLog.events(stream.stripe(0)).get(0).id();
        FoldStatus status = folded(world, first, 0);
        FoldSchedule many =
                new FoldSchedule(new Windows(), SafeMark.NOT_NEEDED, world.clock, LAG_MS, () -> false, () -> 1_001);
        FoldSchedule full =
                new FoldSchedule(new Windows(), SafeMark.NOT_NEEDED, world.clock, LAG_MS, () -> true, () -> 1_001);
        assertEquals(first.ms() + 660_001, many.nextCheckMs(stream, stream.snapshot(), status));
        world.clock.advanceMs(first.ms() + 659_999 - world.clock.wallMs());
        assertFalse(many.isDue(stream, status));
        assertTrue(full.isDue(stream, status));
        world.clock.advanceMs(2);
        assertTrue(many.isDue(stream, status));
    }

    @Test
    void windowsComeFromTheSettings() {
        StreamSettings none = StreamSettings.DEFAULT.with(Map.of(
                Setting.LIVE_MAX_EVENTS,
                Units.NONE,
                Setting.LIVE_MAX_AGE,
                Units.NONE,
                Setting.LIVE_MAX_BYTES,
                Units.NONE));
        assertEquals(
                new TrimBounds.Bounds(Long.MAX_VALUE, Long.MAX_VALUE, Position.ZERO),
                new Windows().of(none, 1_000_000));
        StreamSettings some = StreamSettings.DEFAULT.with(
                Map.of(Setting.LIVE_MAX_EVENTS, 7L, Setting.LIVE_MAX_AGE, 5_000L, Setting.LIVE_MAX_BYTES, 9L));
        assertEquals(new TrimBounds.Bounds(7, 9, new Position(995_000, 0)), new Windows().of(some, 1_000_000));
    }

    @Test
    void moreBytesThanTheWindowAreDueWhetherToFoldOrToTrim() {
        KeeperWorld world = new KeeperWorld(Map.of(Setting.LIVE_MAX_BYTES, 10_000L));
        byte[] payload = ("\"" + "x".repeat(4_000) + "\"").getBytes(StandardCharsets.UTF_8);
        succeeded(world.append(List.of(NewEvent.json(payload))));
        world.seal();
        assertFalse(beat(world).isDue(world.liveStream(), FoldStatus.NONE));
        succeeded(world.append(List.of(NewEvent.json(payload), NewEvent.json(payload))));
        world.seal();
        assertTrue(beat(world).isDue(world.liveStream(), FoldStatus.NONE));
        Position first =
                world.liveLog.events(world.liveStream().stripe(0)).get(0).id();
        assertFalse(beat(world).isDue(world.liveStream(), folded(world, first, 0, 10_000)));
        assertTrue(beat(world).isDue(world.liveStream(), folded(world, first, 0, 10_001)));
        assertTrue(beat(world).isDue(world.liveStream(), folded(world, first, 0, Long.MAX_VALUE)), "not known yet");
    }

    @Test
    void adoptedStreamsAreFoldedSeldomIfManyWait() {
        KeeperWorld world = new KeeperWorld(Map.of());
        LiveStream adopted =
                new FixedStream(new StreamId(new StreamName("orders"), new Generation(Long.MIN_VALUE)), Map.of());
        FoldSchedule beat = beat(world);
        beat.waiting = 1;
        assertEquals(LAG_MS, beat.lagMsMax(adopted));
        beat.waiting = 1_000;
        assertEquals(20_000, beat.lagMsMax(adopted));
        beat.waiting = 1_000_000;
        assertEquals(30 * LAG_MS, beat.lagMsMax(adopted));
        assertEquals(LAG_MS, beat.lagMsMax(world.liveStream()));
    }

    @Test
    void withManyBusyStreamsATrimWaitsForTheNextFold() {
        KeeperWorld world = new KeeperWorld(Map.of(Setting.LIVE_MAX_EVENTS, 2L));
        FoldSchedule schedule = beat(world);
        schedule.waiting = 500;
        succeeded(world.append(3));
        LiveStream stream = world.liveStream();
        FoldStatus untrimmed =
                folded(world, world.liveLog.events(stream.stripe(0)).get(0).id(), 0);
        assertTrue(schedule.isDue(stream, untrimmed), "no fold will come");

        succeeded(world.append(3));
        world.seal();
        assertFalse(schedule.isDue(stream, untrimmed));
        assertEquals(world.clock.wallMs() + 5_000, schedule.nextCheckMs(stream, stream.snapshot(), untrimmed));
        FoldSchedule ofFullRedis =
                new FoldSchedule(new Windows(), SafeMark.NOT_NEEDED, world.clock, LAG_MS, () -> true, () -> 1);
        ofFullRedis.waiting = 500;
        assertTrue(ofFullRedis.isDue(stream, untrimmed));
        world.pass(5_000);
        assertTrue(schedule.isDue(stream, untrimmed));
    }
}
