package dev.tidemark.keeper;

import static dev.tidemark.keeper.KeeperWorld.numbers;
import static dev.tidemark.keeper.KeeperWorld.succeeded;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.keeper.memory.MemoryBudget;
import dev.tidemark.keeper.memory.MemoryPool;
import dev.tidemark.keeper.memory.RefusalReason;
import dev.tidemark.stream.Appends;
import dev.tidemark.stream.StripeSnapshot;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** What keepers hold in memory is bounded, and what leaves it first is what is needed least. */
class MemoryTest {
    private static final long MEMORY = 400_000;
    /** By so much a chunk may grow at once. */
    private static final long SLAB = 32 << 10;

    private static final int IDLE_MS = 60_000;

    private static KeeperWorld world(long memoryBytes, Map<Setting, Long> settings) {
        return new KeeperWorld(
                settings,
                new KeeperLimits(100_000, 64 << 20, 100, memoryBytes, 1 << 20, IDLE_MS, 10_000, 1_000, 0, false));
    }

    private static Future<Appends.Appended> appendLarge(KeeperWorld world, int number) {
        byte[] payload = ("\"" + number + "x".repeat(2_000) + "\"").getBytes(StandardCharsets.UTF_8);
        return world.append(List.of(NewEvent.json(payload)));
    }

    private static Problem.Kind kind(Future<?> failed) {
        assertTrue(failed.failed());
        return ((Problem) failed.cause()).kind();
    }

    private static void foldAll(KeeperWorld world) {
        Position tail = world.seal();
        world.folded(world.stream(), 0, tail, world.stream().snapshot(0).lastOrdinal());
    }

    @Test
    void underPressureUnfoldedChunksLeaveMemoryTheOldestFirstAndAppendsGoOn() {
        KeeperWorld world = world(MEMORY, Map.of(Setting.CHUNK_MAX_EVENTS, 10L));
        for (int i = 0; i < 1_000; i++) {
            succeeded(appendLarge(world, i));
            assertTrue(world.keeper().loop.memory.budget.bytes() <= MEMORY + SLAB);
        }
        StripeSnapshot memory = world.stream().snapshot(0);
        assertEquals(1_000, world.live().size());
        assertEquals(1_000, memory.lastOrdinal());
        assertTrue(memory.count() > 50 && memory.count() < 1_000, memory.count() + " are in memory");
        Position oldest = memory.newest(Integer.MAX_VALUE).get(0).first();
        assertEquals(
                memory.floor(),
                world.liveLog.events(world.stream().stripe(0)).stream()
                        .map(event -> event.id())
                        .filter(id -> id.isBefore(oldest))
                        .reduce(Position.ZERO, Position::max),
                "memory has everything above its floor");
    }

    @Test
    void whatIsFoldedLeavesMemoryBeforeWhatIsNot() {
        KeeperWorld world = world(MEMORY, Map.of(Setting.CHUNK_MAX_EVENTS, 10L));
        for (int i = 0; i < 50; i++) {
            succeeded(appendLarge(world, i));
        }
        foldAll(world);
        assertEquals(50, world.memory().size(), "tails may have it as long as there is room");
        Position folded = world.stream().snapshot(0).tail();
        int appended = 50;
        while (world.stream().snapshot(0).floor().isBefore(folded)) {
            assertEquals(
                    appended - 50,
                    world.stream().snapshot(0).countAfter(folded),
                    "all that isn't folded is in memory as long as something folded is");
            succeeded(appendLarge(world, appended++));
        }
        assertTrue(appended > 100);
    }

    @Test
    void onlyFoldedEventsGiveWayToVeryManyStreams() {
        KeeperWorld world = world(10 * MEMORY, Map.of(Setting.CHUNK_MAX_EVENTS, 10L));
        AtomicLong streams = new AtomicLong(Runtime.getRuntime().maxMemory() / 8);
        world.pool.streams.add(streams);
        for (int i = 0; i < 500; i++) {
            succeeded(appendLarge(world, i));
        }
        foldAll(world);
        world.pass(2_000);
        assertEquals(500, world.memory().size(), "so many streams leave room");

        streams.addAndGet(10 * MEMORY);
        world.pass(2_000);
        long held = world.keeper().loop.memory.budget.bytes();
        assertTrue(held > MEMORY / 2 && held <= 10 * MEMORY / 8, held + " bytes are held");

        Position folded = world.stream().snapshot(0).tail();
        for (int i = 0; i < 500; i++) {
            succeeded(appendLarge(world, i));
        }
        world.pass(2_000);
        assertEquals(500, world.stream().snapshot(0).countAfter(folded));
        assertEquals(500, world.memory().size());
    }

    @Test
    void inAStreamWithAWindowNothingUnfoldedLeavesMemoryAndAppendsAreRefusedInstead() {
        KeeperWorld world = world(MEMORY, Map.of(Setting.CHUNK_MAX_EVENTS, 10L, Setting.ACCEPTANCE_WINDOW, 1_000L));
        List<Future<Appends.Appended>> appends = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            appends.add(appendLarge(world, i));
            assertTrue(world.keeper().loop.memory.budget.bytes() <= MEMORY + SLAB);
        }
        Future<Appends.Appended> last = appends.get(499);
        assertEquals(Problem.Kind.OVERLOADED, kind(last));
        assertEquals("no", ((Problem) last.cause()).fields().get("stored"));
        long stored = appends.stream().filter(Future::succeeded).count();
        assertEquals(stored, world.live().size());
        assertEquals(stored, world.stream().snapshot().count(), "all of it is in memory");
        world.pass(1_100);
        foldAll(world);
        succeeded(appendLarge(world, 501));
    }

    private static final Map<Setting, Long> LONG_WINDOW =
            Map.of(Setting.CHUNK_MAX_EVENTS, 10L, Setting.ACCEPTANCE_WINDOW, 1_800_000L, Setting.STRIPES, 3L);

    private static Future<Appends.Appended> appendTo(KeeperWorld world, int stripe, int bytes) {
        byte[] payload = ("\"" + "x".repeat(bytes) + "\"").getBytes(StandardCharsets.UTF_8);
        return world.append(stripe, List.of(NewEvent.json(payload)));
    }

    private static void foldFinal(KeeperWorld world) {
        Position frontier = world.seal();
        for (int i = 0; i < world.stream().stripes(); i++) {
            world.folded(world.stream(), i, frontier, 0);
        }
    }

    @Test
    void whenMemoryIsShortALongWindowEndsEarlyInAllStripesAndAppendsGoOn() {
        KeeperWorld world = world(10 * MEMORY, LONG_WINDOW);
        world.open();
        Position frontier = world.stream().frontier();
        int refused = 0;
        for (int i = 0; i < 1_000; i++) {
            refused += appendTo(world, 0, 20_000).failed() ? 1 : 0;
            succeeded(appendTo(world, 1, 10));
            world.pass(20);
            Position now = world.stream().frontier();
            assertFalse(now.isBefore(frontier), "the frontier went back");
            frontier = now;
            if (i % 10 == 9) {
                foldFinal(world);
            }
            assertTrue(world.keeper().loop.memory.budget.bytes() <= 10 * (MEMORY + SLAB));
        }
        assertTrue(refused < 20, refused + " appends were refused");
        assertTrue(
                frontier.ms() > world.clock.wallMs() - 60_000,
                "the window of half an hour still holds back the frontier");
    }

    @Test
    void aStripeThatTakesAllItCanGetLeavesRoomForOthersAlthoughNothingIsFolded() {
        KeeperWorld world = world(MEMORY, LONG_WINDOW);
        world.open();
        int refused = 0;
        for (int i = 0; i < 500; i++) {
            refused += appendTo(world, 0, 2_000).failed() ? 1 : 0;
            refused += appendTo(world, 1, 2_000).failed() ? 1 : 0;
            if (i % 50 == 0) {
                succeeded(appendTo(world, 2, 50));
            }
            world.pass(20);
        }
        assertTrue(refused > 500, refused + " appends were refused");
    }

    @Test
    void appendsAreRefusedWhileTheDiskOfRedisIsNearlyFullAndSayWhy() {
        KeeperWorld world = world(MEMORY, Map.of());
        world.keeper().loop.memory.budget.setDiskRoom(3_000, "the disk is nearly full");
        succeeded(appendLarge(world, 1));
        Future<Appends.Appended> refused = appendLarge(world, 2);
        assertEquals(Problem.Kind.OVERLOADED, kind(refused));
        Problem problem = (Problem) refused.cause();
        assertEquals("the disk is nearly full", problem.detail());
        assertEquals("no", problem.fields().get("stored"));
        assertEquals(1, world.keeper().loop.counters.refused(RefusalReason.DISK));
        assertEquals(1, world.live().size(), "nothing more was sent to Redis");

        world.keeper().loop.memory.budget.setDiskRoom(Long.MAX_VALUE, "");
        succeeded(appendLarge(world, 3));
    }

    @Test
    void aStripeThatFillsRedisIsRefusedBeforeOthersAre() {
        KeeperWorld world = world(100 * MEMORY, LONG_WINDOW);
        world.open();
        world.keeper().loop.memory.budget.setRedisRoom(300_000, Long.MAX_VALUE);
        int stored = 0;
        while (appendTo(world, 0, 2_000).succeeded()) {
            stored++;
        }
        assertTrue(stored > 50 && stored < 100, stored + " appends of 2 kB were stored while 300 kB were free");
        Future<?> refused = appendTo(world, 0, 2_000);
        assertEquals(Problem.Kind.OVERLOADED, kind(refused));
        assertTrue(
                refused.cause().getMessage().contains("Redis"), refused.cause().getMessage());
        succeeded(appendTo(world, 1, 2_000));
        int provisional = world.stream().snapshot().provisional().size();
        assertEquals(stored + 1, provisional, "nothing is final yet");
        world.keeper().loop.memory.budget.setRedisRoom(300_000, 50_000);
        world.pass(40);
        assertTrue(
                world.stream().snapshot().provisional().size() < provisional / 2,
                "what must be folded to be trimmed is final now");
        succeeded(appendTo(world, 0, 2_000));
    }

    @Test
    void whatIsOnItsWayToRedisCounts() {
        KeeperWorld world = world(100_000, Map.of());
        succeeded(world.append(1));
        world.liveLog.holdReplies(dev.tidemark.livelog.FakeLiveLog.Command.APPEND);
        List<Future<Appends.Appended>> appends = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            appends.add(appendLarge(world, i));
        }
        long refused = appends.stream().filter(Future::failed).count();
        assertTrue(refused > 50, refused + " were refused");
        assertTrue(world.keeper().loop.memory.budget.bytes() <= 100_000 + SLAB);
        world.liveLog.deliver();
        assertEquals(100 - refused, appends.stream().filter(Future::succeeded).count());
        world.pass(2_000);
        foldAll(world);
        world.pass(2 * IDLE_MS);
        assertTrue(world.keeper().loop.memory.budget.bytes() < 1_000, "nothing is counted for ever");
    }

    @Test
    void nothingUnfoldedLeavesMemoryWhileRedisIsAway() {
        KeeperWorld world = world(MEMORY, Map.of(Setting.CHUNK_MAX_EVENTS, 10L));
        for (int i = 0; i < 60; i++) {
            succeeded(appendLarge(world, i));
        }
        world.liveLog.away();
        long before = world.stream().snapshot(0).count();
        world.keeper().loop.memory.budget.changed(350_000);
        world.pass(100);
        assertEquals(before, world.stream().snapshot(0).count());
        world.liveLog.back();
        world.pass(5_000);
        assertTrue(world.stream().snapshot(0).count() < before);
    }

    @Test
    void anIdleStreamOfWhichAllIsFoldedLetsGoOfItsMemoryAndTheNextEventComesToItAsBefore() {
        KeeperWorld world = world(MEMORY, Map.of());
        succeeded(world.append(20));
        foldAll(world);
        world.pass(IDLE_MS - 1_000);
        assertEquals(numbers(1, 20), world.memory());
        world.pass(20_000);
        assertEquals(List.of(), world.memory());
        StripeSnapshot memory = world.stream().snapshot(0);
        assertTrue(memory.isOpen());
        assertEquals(memory.tail(), memory.floor());
        assertTrue(
                world.keeper().loop.memory.budget.bytes() < 1_000,
                world.keeper().loop.memory.budget.bytes() + " bytes");
        succeeded(world.append(1));
        assertEquals(List.of("21"), world.memory());
        assertEquals(21, world.stream().snapshot(0).lastOrdinal());
    }

    @Test
    void aStreamThatIsReadOrFollowedOrHasUnfoldedEventsIsNotIdle() {
        KeeperWorld world = world(MEMORY, Map.of());
        succeeded(world.append(5));
        world.pass(3 * IDLE_MS);
        assertEquals(numbers(1, 5), world.memory(), "not folded");
        foldAll(world);
        for (int i = 0; i < 10; i++) {
            world.stream().used();
            world.pass(IDLE_MS / 2);
            assertEquals(numbers(1, 5), world.memory(), "read");
        }
        Runnable unfollow = world.stream().follow(() -> {});
        world.pass(3 * IDLE_MS);
        assertEquals(numbers(1, 5), world.memory(), "followed");
        unfollow.run();
        world.pass(IDLE_MS + 20_000);
        assertEquals(List.of(), world.memory());
    }

    @Test
    void foldedChunksBeyondTheTailCapacityGoWhenNewEventsComeWhetherOrNotThereIsAnotherFold() {
        KeeperWorld world = world(MEMORY, Map.of(Setting.CHUNK_MAX_EVENTS, 10L, Setting.TAIL_CAPACITY, 30L));
        succeeded(world.append(30));
        foldAll(world);
        assertEquals(numbers(1, 30), world.memory());
        succeeded(world.append(25));
        assertEquals(numbers(21, 55), world.memory());
    }

    @Test
    void anEmptyTimelineTakesNextToNothing() {
        KeeperWorld world = world(MEMORY, Map.of());
        world.open();
        assertTrue(world.keeper().loop.memory.budget.bytes() < 1_000);
        assertFalse(world.stream().snapshot(0).lastOrdinal() > 0);
    }

    @Test
    void aBatchThatAloneTakesMuchOfTheBoundIsTakenWhenOlderEventsCanLeaveForIt() {
        KeeperWorld world = world(MEMORY, Map.of(Setting.CHUNK_MAX_EVENTS, 10L));
        for (int i = 0; i < 200; i++) {
            succeeded(appendLarge(world, i));
        }
        byte[] payload = ("\"" + "x".repeat(300_000) + "\"").getBytes(StandardCharsets.UTF_8);
        succeeded(world.append(List.of(NewEvent.json(payload))));
        world.pass(2_000);
        assertTrue(world.keeper().loop.memory.budget.bytes() <= MEMORY);
    }

    @Test
    void roomThatIsGivenBackAfterANewCheckDoesNotFillTheDisk() {
        MemoryBudget budget = new MemoryBudget(1 << 20, new MemoryPool());
        MemoryBudget.Share share = new MemoryBudget.Share();
        assertNull(budget.reserveRoom(10, 0, 1_000, share));
        budget.setDiskRoom(Long.MAX_VALUE, "");
        budget.setRedisRoom(Long.MAX_VALUE, Long.MAX_VALUE);
        budget.releaseRoom(10, 1_000, share);
        assertNull(budget.reserveRoom(10, 0, 1_000, share));
        assertEquals(10, budget.bytes());
    }
}
