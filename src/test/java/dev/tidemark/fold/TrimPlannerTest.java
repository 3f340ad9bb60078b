package dev.tidemark.fold;

import static dev.tidemark.keeper.KeeperWorld.succeeded;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.Event;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.Units;
import dev.tidemark.livelog.FakeLiveLog.Command;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.LiveStream;
import java.lang.reflect.Proxy;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The limits of a live log hold for events of 10 bytes that were folded, but not trimmed, before a start. */
class TrimPlannerTest {

    private static final NewEvent EVENT = NewEvent.json("1234567890".getBytes(UTF_8));

    private static void append(FoldWorld world, int stripes, int events) {
        for (int n = 0; n < events; n += 10) {
            succeeded(world.keeper.append(n / 10 % stripes, Collections.nCopies(10, EVENT)));
            world.keeper.pass(1);
        }
        world.keeper.pass(100);
        world.keeper.seal();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # stripes | live_max_events | live_max_bytes | tail_capacity | events before and after the start | least and most that stay
            1 | 105  |       | 200 | 2000 | 10  | 105  | 105
            1 | 200  |       | 200 | 2000 | 10  | 200  | 200
            1 | 1205 |       | 16  | 2000 | 10  | 1205 | 1510
            1 | 1205 |       | 2000 | 2000 | 10 | 1205 | 1205
            1 | 2010 |       | 16  | 2000 | 10  | 2010 | 2010
            1 | 5    |       | 16  | 2000 | 10  | 5    | 5
            2 | 1205 |       | 16  | 3000 | 20  | 1205 | 2020
            2 | 105  |       | 200 | 3000 | 20  | 105  | 1020
            1 |      | 12000 | 16  | 2000 | 10  | 1010 | 1200
            1 |      | 10100 | 16  | 2000 | 10  | 1010 | 1010
            1 |      | 20100 | 16  | 2000 | 10  | 2010 | 2010
            1 |      | 3000  | 16  | 2000 | 10  | 10   | 300
            1 |      | 10000 | 16  | 4000 | 10  | 510  | 1000
            2 |      | 25000 | 16  | 3000 | 20  | 1500 | 2500
            1 | 705  | 12000 | 800 | 2000 | 10  | 705  | 1010
            """)
    void theLiveLogShrinksToItsLimit(
            int stripes, Long events, Long bytes, long capacity, int before, int after, int least, int most) {
        FoldWorld world = new FoldWorld(Map.of(
                Setting.STRIPES,
                (long) stripes,
                Setting.TAIL_CAPACITY,
                capacity,
                Setting.LIVE_MAX_EVENTS,
                Objects.requireNonNullElse(events, 1_000_000L),
                Setting.LIVE_MAX_BYTES,
                Objects.requireNonNullElse(bytes, 1L << 30)));
        append(world, stripes, before);
        if (least < before) {
            world.keeper.liveLog.refuseNext(Command.TRIM, LiveLogException.Kind.NOT_NOW, 1);
        }
        succeeded(world.run());
        world.killAndRestart(0);
        append(world, stripes, after);
        for (int cycle = 0; cycle < 8; cycle++) {
            succeeded(world.run());
        }

        List<Position> live = IntStream.range(0, stripes)
                .mapToObj(stripe ->
                        world.keeper.liveLog.events(world.keeper.liveStream().stripe(stripe)))
                .flatMap(List::stream)
                .map(Event::id)
                .sorted()
                .toList();
        assertEquals(before + after, world.archived().size());
        assertTrue(live.size() >= least && live.size() <= most, live.size() + " events stay");
        assertEquals(before + after - live.size(), world.fold().liveFloorOrdinal());
        assertEquals(live.get(0), world.fold().firstLive());
        world.fold().succeeded(0, 0, 0);
        FoldStatus.LiveLog shown = world.fold().status().liveLog();
        assertEquals(List.of(live.get(0), (long) live.size()), List.of(shown.first(), shown.events()));
        if (events == null) {
            assertEquals(10L * live.size(), world.fold().status().foldedLiveBytes());
        }

        // The sizes are known now, so further trims need no pages from Redis.
        int pages = world.keeper.liveLog.executed(Command.RANGE_REVERSE);
        for (int round = 0; round < 15; round++) {
            append(world, stripes, 100);
            succeeded(world.run());
            long stay = before + after + 100 * (round + 1) - world.fold().liveFloorOrdinal();
            assertTrue(bytes == null || 10 * stay <= bytes, stay + " events stay");
            assertTrue(events == null || bytes != null || stay >= events, stay + " events stay");
        }
        assertEquals(pages, world.keeper.liveLog.executed(Command.RANGE_REVERSE));
    }

    /** Each span of the index names the ordinal of its last event, so that a limit in events can use it. */
    @ParameterizedTest
    @CsvSource({"4999, 1500", "5000, 1000", "12000, 500", "20000, 500"})
    void aLimitInBytesReadsOnlyThePagesThatItKeeps(long keepBytes, long oldestSpanEnd) {
        FoldWorld world = restartedWith(2_000);
        StreamFold fold = world.fold();
        TrimBounds.Bounds wanted = new TrimBounds.Bounds(Long.MAX_VALUE, keepBytes, Position.ZERO);

        assertFalse(succeeded(new TrimPlanner(world.keeper.liveLog).learn(fold, wanted)));

        assertEquals(oldestSpanEnd, fold.spans().oldestOrdinal());
        assertEquals(
                Math.min(20_000, (keepBytes / 5_000 + 1) * 5_000), fold.spans().bytes());
    }

    @ParameterizedTest
    @CsvSource({"2000, 0", "1999, 500", "1000, 500"})
    void aLimitInEventsReadsOnePageIfItIsExceeded(long keepEvents, long spanEnd) {
        FoldWorld world = restartedWith(2_000);
        TrimPlanner planner = new TrimPlanner(world.keeper.liveLog);
        TrimBounds.Bounds wanted = new TrimBounds.Bounds(keepEvents, Long.MAX_VALUE, Position.ZERO);

        assertEquals(spanEnd > 0, succeeded(planner.learn(world.fold(), wanted)));
        assertFalse(succeeded(planner.learn(world.fold(), wanted)));

        assertEquals(spanEnd, world.fold().spans().oldestOrdinal());
    }

    @Test
    void eventsThatTwoLimitsHaveReadCountOnce() {
        FoldWorld world = restartedWith(2_000);
        TrimPlanner planner = new TrimPlanner(world.keeper.liveLog);

        for (long keepBytes : new long[] {Long.MAX_VALUE, 30_000}) {
            succeeded(planner.learn(world.fold(), new TrimBounds.Bounds(1_000, keepBytes, Position.ZERO)));
        }

        assertEquals(20_000, world.fold().spans().bytes());
    }

    @Test
    void unfoldedEventsCountTowardsALimitInBytes() {
        FoldWorld world = new FoldWorld(Map.of());
        append(world, 1, 100);
        succeeded(world.run());
        TrimPlanner planner = new TrimPlanner(world.keeper.liveLog);
        TrimBounds.Bounds wanted = new TrimBounds.Bounds(Long.MAX_VALUE, 1_000, Position.ZERO);
        assertEquals(Position.ZERO, planner.retentionBound(world.fold(), wanted));

        append(world, 1, 100);

        assertEquals(world.keeper.archive.watermark().next(), planner.retentionBound(world.fold(), wanted));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyTheFirstFoldOfANewYoungStreamTakesItsLiveLogFromMemory(boolean isNewAndYoung) {
        FoldWorld world = new FoldWorld(Map.of());
        append(world, 1, 20);
        LiveStream stream = world.keeper.liveStream();
        StreamFold fold = new StreamFold(
                (LiveStream) Proxy.newProxyInstance(
                        getClass().getClassLoader(),
                        new Class<?>[] {LiveStream.class},
                        (proxy, method, with) ->
                                method.getName().equals("isNewAndYoung") ? isNewAndYoung : method.invoke(stream, with)),
                world.keeper.archive,
                new StreamFold.Lane() {});

        TrimPlanner.learnFromMemory(fold);

        assertEquals(isNewAndYoung ? stream.snapshot().positionOf(1) : Position.ZERO, fold.firstLive());
    }

    /** A fold that has run once after a start, and found so many folded events in the live log. */
    private static FoldWorld restartedWith(int events) {
        FoldWorld world = new FoldWorld(Map.of(
                Setting.TAIL_CAPACITY, 16L, Setting.LIVE_MAX_EVENTS, 1_000_000L, Setting.LIVE_MAX_BYTES, Units.NONE));
        append(world, 1, events);
        succeeded(world.run());
        world.killAndRestart(0);
        succeeded(world.run());
        return world;
    }
}
