package dev.tidemark.keeper.memory;

import static dev.tidemark.keeper.KeeperWorld.numbers;
import static dev.tidemark.keeper.KeeperWorld.succeeded;
import static dev.tidemark.livelog.FakeLiveLog.Command.APPEND;
import static dev.tidemark.livelog.LiveLogException.Kind.OUT_OF_MEMORY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.BodyHash;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.Producer;
import dev.tidemark.event.ProducerRequest;
import dev.tidemark.event.id.Problem;
import dev.tidemark.keeper.KeeperLimits;
import dev.tidemark.keeper.KeeperWorld;
import dev.tidemark.stream.Appends;
import dev.tidemark.support.Seed;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Appends wait for room in their order, for a limited time and in a limited number. */
class RoomWaitTest {
    private static final long MEMORY = 1 << 20;

    private final KeeperWorld world =
            new KeeperWorld(Map.of(), KeeperLimits.of(MEMORY, MEMORY, 60_000).with(2_000, true));
    private final MemoryBudget budget = world.keeper().loop.memory.budget;

    @BeforeEach
    void open() {
        world.open();
    }

    @AfterEach
    void nothingWaits() {
        assertTrue(budget.mayWait(MEMORY / 2) && !budget.mayWait(MEMORY / 2 + 1));
    }

    private Future<Appends.Appended> request(int seq) {
        return world.append(
                List.of(NewEvent.json(("" + seq).getBytes(StandardCharsets.UTF_8))),
                new ProducerRequest(new Producer("p", 0, seq), new BodyHash(3, seq), ""));
    }

    private static void assertRefused(Problem.Kind kind, Future<?> append) {
        Problem problem = assertInstanceOf(Problem.class, append.cause());
        assertEquals(kind, problem.kind());
        assertEquals("no", problem.fields().get("stored"));
    }

    @Test
    void appendsWaitForMemoryInTheirOrder() {
        budget.changed(MEMORY);
        List<Future<Appends.Appended>> appends = List.of(request(1), request(2), request(3));
        world.pass(1_900);
        budget.changed(-MEMORY);
        Future<Appends.Appended> later = request(4);
        world.pass(20);
        appends.forEach(KeeperWorld::succeeded);
        succeeded(later);
        assertEquals(numbers(1, 4), world.live());
    }

    @Test
    void afterAWaitInVainAppendsAreRefusedAtOnceUntilOneIsStored() {
        budget.changed(MEMORY);
        Future<?> first = world.append(1);
        world.pass(1_980);
        assertFalse(first.isComplete());
        world.pass(20);
        assertRefused(Problem.Kind.OVERLOADED, first);
        assertRefused(Problem.Kind.OVERLOADED, world.append(1));

        budget.changed(-MEMORY);
        succeeded(world.append(1));
        budget.changed(MEMORY);
        assertFalse(world.append(1).isComplete());
        world.pass(2_000);
    }

    @Test
    void waitingAppendsHaveABudget() {
        budget.setRedisRoom(0, Long.MAX_VALUE);
        List<Future<Appends.Appended>> appends =
                Stream.generate(() -> world.append(500)).limit(6).toList();
        assertRefused(Problem.Kind.OVERLOADED, appends.get(5));
        budget.setRedisRoom(Long.MAX_VALUE, Long.MAX_VALUE);
        world.pass(20);
        assertEquals(numbers(1, 2_500), world.live());
    }

    @Test
    void aFullDiskRefusesAtOnce() {
        budget.setDiskRoom(0, "full");
        assertRefused(Problem.Kind.OVERLOADED, world.append(1));
    }

    @Test
    void aRepeatedRequestBehindAWaitingOneIsADuplicate() {
        succeeded(request(1));
        budget.changed(MEMORY);
        Future<?> other = world.append(1);
        Future<Appends.Appended> again = request(1);
        world.pass(2_000);
        assertTrue(other.failed() && succeeded(again).duplicate());
    }

    @Test
    void appendsThatRedisRefusesAreSentAgainInTheirOrder() {
        world.liveLog.holdReplies(APPEND);
        world.liveLog.refuse(OUT_OF_MEMORY, APPEND);
        List<Future<Appends.Appended>> appends = List.of(world.append(1), world.append(2), world.append(1));
        world.liveLog.deliver();
        world.pass(1_500);
        world.liveLog.accept();
        world.pass(120);
        appends.forEach(KeeperWorld::succeeded);
        assertEquals(numbers(1, 4), world.live());
        assertEquals(4, world.stream().snapshot().lastOrdinal());
    }

    @Test
    void anAppendThatALaterOneHasPassedIsRefused() {
        world.liveLog.holdReplies(APPEND);
        world.liveLog.refuseNext(APPEND, OUT_OF_MEMORY, 1);
        List<Future<Appends.Appended>> appends = List.of(world.append(1), world.append(1));
        world.liveLog.deliver();
        world.pass(200);
        assertRefused(Problem.Kind.UNAVAILABLE, appends.get(0));
        assertEquals(numbers(2, 2), world.live());
    }

    @Test
    void underAnyShortageTheStoredAppendsAreThoseAcknowledgedInTheirOrder() {
        Random random = new Random(Seed.value());
        List<Future<Appends.Appended>> appends = new ArrayList<>();
        long taken = 0;
        for (int step = 0; step < 5_000; step++) {
            switch (random.nextInt(10)) {
                case 0 -> world.liveLog.refuseNext(APPEND, OUT_OF_MEMORY, 1 + random.nextInt(3));
                case 1 -> world.liveLog.holdReplies(APPEND);
                case 2, 3 -> {
                    world.liveLog.deliver();
                    world.pass(random.nextInt(500));
                }
                case 4 -> {
                    budget.changed(MEMORY - 2 * taken);
                    taken = MEMORY - taken;
                }
                default -> appends.add(world.append(1));
            }
        }
        world.liveLog.deliver();
        world.pass(2_200);
        assertTrue(appends.stream().allMatch(Future::isComplete));
        assertEquals(
                IntStream.range(0, appends.size())
                        .filter(i -> appends.get(i).succeeded())
                        .mapToObj(i -> "" + (i + 1))
                        .toList(),
                world.live());
    }
}
