package dev.tidemark.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Problem;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The budget's rules, with 1,200 bytes: a lease above 100 is large, and waiting ends at 150. */
class ClientMemoryTest implements EventLoop {
    private static final long MAX = 1_200;

    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final List<Runnable> timers = new ArrayList<>();
    private final ClientMemory memory = new ClientMemory(MAX, 10, () -> this, Clock.system());

    @Override
    public void post(Runnable task) {
        tasks.add(task);
    }

    @Override
    public Runnable schedule(long delayMs, Runnable task) {
        timers.add(task);
        return () -> timers.remove(task);
    }

    private void run() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    private void timePasses() {
        List<Runnable> due = List.copyOf(timers);
        timers.clear();
        due.forEach(Runnable::run);
        run();
    }

    private Lease held(MemoryUse use, long bytes) {
        Lease lease = memory.lease(use);
        lease.hold(bytes);
        return lease;
    }

    private Future<Long> ask(long bytes, boolean patient) {
        Future<Long> result = memory.with(
                new ClientMemory.Demand(MemoryUse.READS, bytes, 0, patient),
                room -> Future.succeededFuture(room.bytes()));
        run();
        return result;
    }

    @Test
    void aRequestIsRefusedInTimeAndAResponseThatHasBegunWaitsOn() {
        Lease full = held(MemoryUse.RESPONSES, MAX);
        Future<Long> request = ask(50, false);
        Future<Long> begun = ask(50, true);
        timePasses();
        assertEquals(Problem.Kind.OVERLOADED, ((Problem) request.cause()).kind());
        assertFalse(begun.isComplete());
        full.release();
        run();
        assertEquals(50, begun.result());
    }

    @Test
    void cachesGiveWayOnlyWhenRoomIsLacking() {
        Lease cache = held(MemoryUse.READ_AHEAD, MAX - 50);
        cache.offer(() -> post(cache::release));
        assertEquals(50, ask(50, false).result());
        assertEquals(MAX - 50, cache.bytes());
        assertEquals(51, ask(51, false).result());
        assertEquals(0, cache.bytes());
    }

    @Test
    void smallRequestsPassLargeOnesButNotEachOther() {
        Lease tail = held(MemoryUse.RESPONSES, 500);
        assertFalse(ask(500, false).isComplete());
        assertTrue(ask(100, false).succeeded());
        tail.hold(MAX - 50);
        assertFalse(ask(100, false).isComplete());
        assertFalse(ask(10, false).isComplete());
    }

    @Test
    void aRequestAloneSucceedsWhateverItsSizeAndWhateverLasts() {
        held(MemoryUse.PENDING, MAX);
        assertEquals(2 * MAX, ask(2 * MAX, false).result());
    }

    @Test
    void aCollectionHoldsNothingWhileItWaits() {
        Lease other = held(MemoryUse.RESPONSES, 400);
        Future<Long> tail = memory.collect(MemoryUse.TAILS, 500, room -> {
            room.need(100);
            room.need(300);
            return Future.succeededFuture(room.bytes());
        });
        run();
        assertFalse(tail.isComplete());
        assertEquals(0, memory.bytes(MemoryUse.TAILS));
        other.release();
        run();
        assertEquals(500, tail.result());
    }

    @Test
    void storageThatHangsFailsItsQueueAndHoldsUpNoOther() {
        List<Future<Object>> reads = IntStream.range(0, 3)
                .mapToObj(i -> memory.tier.read(MAX, Promise.promise()::future, () -> new IOException("hangs")))
                .toList();
        assertEquals(
                "page",
                memory.disk
                        .read(MAX, () -> Future.succeededFuture("page"), IOException::new)
                        .result());
        timePasses();
        assertEquals(
                List.of(false, false, true), reads.stream().map(Future::failed).toList());
    }

    @Test
    void readersThatKeepPagesAllFinishWithinTheBudget() {
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            List<Promise<Void>> pages = new ArrayList<>();
            List<Future<Void>> readers = IntStream.range(0, 100)
                    .mapToObj(i -> read(
                            memory.lease(MemoryUse.RESPONSES),
                            1 + random.nextInt(i % 10 == 0 ? 300 : 100),
                            1 + random.nextInt(5),
                            pages))
                    .toList();
            for (run(); !pages.isEmpty(); run()) {
                assertTrue(
                        memory.bytes(MemoryUse.READS) + memory.bytes(MemoryUse.RESPONSES) <= MAX + MAX / 8 + 300,
                        "seed " + seed);
                pages.remove(random.nextInt(pages.size())).complete();
            }
            assertTrue(Future.all(readers).succeeded(), "deadlock with seed " + seed);
            assertEquals(0, memory.bytes(MemoryUse.READS) + memory.bytes(MemoryUse.RESPONSES));
        }
    }

    private Future<Void> read(Lease kept, long bytes, int pagesLeft, List<Promise<Void>> pages) {
        return memory.with(new ClientMemory.Demand(MemoryUse.READS, bytes, kept.bytes(), true), room -> {
                    pages.add(Promise.promise());
                    return pages.get(pages.size() - 1).future();
                })
                .compose(page -> {
                    kept.hold(pagesLeft == 1 ? 0 : bytes);
                    return pagesLeft == 1 ? Future.succeededFuture() : read(kept, bytes, pagesLeft - 1, pages);
                });
    }
}
