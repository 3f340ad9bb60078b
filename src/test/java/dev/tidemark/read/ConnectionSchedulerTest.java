package dev.tidemark.read;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Seed;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The turns of subscriptions on one connection. No timer fires unless a test lets time pass, so a missed wake-up shows. */
class ConnectionSchedulerTest {
    private static final int READS_AT_ONCE = 4;

    private final World loop = new World().stepped();
    /** Number of batches that the connection's buffer still takes. */
    private int room;

    private final ConnectionScheduler scheduler = new ConnectionScheduler(() -> room > 0, loop);
    /** The subscriptions that have written a batch or got a permit, in that order. */
    private final List<Integer> served = new ArrayList<>();

    private final List<Subscriber.ReadPermit> permits = new ArrayList<>();

    /** A subscription that makes an attempt now, and again whenever the scheduler calls it. */
    private static Subscription trying(Consumer<Subscription> attempt) {
        Subscription one = (Subscription) Proxy.newProxyInstance(
                Subscription.class.getClassLoader(),
                new Class<?>[] {Subscription.class},
                (self, method, with) -> switch (method.getName()) {
                    case "equals" -> self == with[0];
                    case "hashCode" -> System.identityHashCode(self);
                    case "drained" -> {
                        attempt.accept((Subscription) self);
                        yield null;
                    }
                    default -> throw new UnsupportedOperationException(method.getName());
                });
        one.drained();
        return one;
    }

    private Subscription writer(int number, int batches) {
        return trying(self -> {
            while (Collections.frequency(served, number) < batches && scheduler.mayWrite(self)) {
                served.add(number);
                room--;
                scheduler.wrote();
            }
        });
    }

    private Subscription reader(int number, boolean hasWoken) {
        return trying(self -> keep(number, scheduler.toRead(self, hasWoken)));
    }

    private void keep(int number, Subscriber.ReadPermit permit) {
        if (permit != null) {
            served.add(number);
            permits.add(permit);
        }
    }

    private void makeRoom(int batches) {
        room = batches;
        scheduler.drained();
        loop.drain();
    }

    private static List<Integer> upTo(int count) {
        return IntStream.range(0, count).boxed().toList();
    }

    // ---- writers

    @ParameterizedTest
    @CsvSource({"0, 0 1 2 0 1 2 0 0", "1, 0 1 2 0 1 2 1 1", "2, 0 1 2 0 1 2 2 2"})
    void writersTakeTurnsUntilEachHasWrittenEverything(int longest, String turns) {
        for (int i = 0; i < 3; i++) {
            var unused = writer(i, i == longest ? 4 : 2);
        }

        makeRoom(100);

        assertEquals(Stream.of(turns.split(" ", -1)).map(Integer::valueOf).toList(), served);
    }

    @Test
    void aThousandWritersAreAllServedButNotInOneTask() {
        for (int i = 0; i < 1_000; i++) {
            var unused = writer(i, 1);
        }
        room = 2_000;
        scheduler.drained();

        loop.stepWithoutTimers(new Random(Seed.value()));
        assertTrue(!served.isEmpty() && served.size() < 1_000, served.size() + " in the first task");
        loop.drain();
        assertEquals(upTo(1_000), served);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5})
    void theTurnsKeepTheirOrderWhereverTheConnectionFillsUp(int batches) {
        for (int i = 0; i < 3; i++) {
            var unused = writer(i, 2);
        }

        makeRoom(batches);
        assertEquals(batches, served.size());
        makeRoom(100);

        assertEquals(List.of(0, 1, 2, 0, 1, 2), served);
    }

    @Test
    void aNewWriterQueuesAfterThoseThatWait() {
        var unused = writer(0, 1);
        room = 100;
        unused = writer(1, 1);

        makeRoom(100);

        assertEquals(upTo(2), served);
    }

    @ParameterizedTest
    @CsvSource({"true, 0", "true, 1", "true, 2", "false, 0", "false, 1", "false, 2"})
    void aSubscriptionThatLeavesLosesOnlyItsOwnTurn(boolean writes, int leaving) {
        List<Subscription> all = upTo(3).stream()
                .map(i -> writes ? writer(i, 1) : reader(i, true))
                .toList();

        scheduler.leave(all.get(leaving));
        makeRoom(100);

        assertEquals(upTo(3).stream().filter(i -> i != leaving).toList(), served);
    }

    // ---- permits

    @ParameterizedTest
    @CsvSource({"true, 4", "false, 32"})
    void eachReturnedPermitGoesToTheNextInTheQueue(boolean reads, int atOnce) {
        room = 1;
        for (int number : upTo(atOnce + 3)) {
            var unused = trying(
                    self -> keep(number, reads ? scheduler.toRead(self, false) : scheduler.toStart(self, false)));
        }

        for (int returned = 0; returned <= 3; returned++) {
            assertEquals(upTo(atOnce + returned), served);
            assertTrue(permits.get(returned).end());
            loop.drain();
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 0 1 2", "1, 1 0 2", "2, 2 0 1"})
    void aWokenSubscriptionReadsBeforeTheOthers(int woken, String turns) {
        for (int i = 0; i < 3; i++) {
            var unused = reader(i, i == woken);
        }

        makeRoom(1);

        assertEquals(Stream.of(turns.split(" ", -1)).map(Integer::valueOf).toList(), served);
    }

    @Test
    void aPermitThatIsKeptTooLongIsFreedOnceAndItsPageNeedsRoom() {
        room = 1;
        for (int i = 0; i < 3 * READS_AT_ONCE; i++) {
            var unused = reader(i, false);
        }
        loop.elapse(999).drain();
        assertEquals(upTo(READS_AT_ONCE), served);
        loop.elapse(1).drain();
        assertEquals(upTo(2 * READS_AT_ONCE), served);

        assertTrue(permits.get(0).end());
        loop.drain();
        assertEquals(upTo(2 * READS_AT_ONCE), served);
        room = 0;
        assertFalse(permits.get(1).end());
        assertTrue(permits.get(READS_AT_ONCE).end(), "this one hasn't lapsed");
    }
}
