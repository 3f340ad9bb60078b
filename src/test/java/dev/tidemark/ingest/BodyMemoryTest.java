package dev.tidemark.ingest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.FakeClock;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The fake clock moves by whole milliseconds; sizes are KiB. */
class BodyMemoryTest {
    private static final int KIB = 1 << 10;

    private final FakeClock clock = FakeClock.atStart();
    private final BodyMemory memory = new BodyMemory(1_000 * KIB, clock);
    private final List<String> lost = new ArrayList<>();

    private BodyMemory.Share share(String name) {
        return memory.share(() -> lost.add(name));
    }

    private boolean arrives(BodyMemory.Share share, int kib) {
        return share.arrived((long) kib * KIB, clock.monotonicNs());
    }

    private void fill(int bodies, int kibEach) {
        for (int i = 0; i < bodies; i++) {
            boolean unused = arrives(share("unfinished " + kibEach), kibEach);
        }
    }

    @Test
    void aSmallBodyFindsRoomHoweverManyUnfinishedOnesThereAre() {
        fill(1, 600);
        fill(100, 50);
        for (int i = 0; i < 1_000; i++) {
            clock.advanceMs(10);
            fill(1, 50);
            BodyMemory.Share innocent = share("innocent");
            assertTrue(arrives(innocent, 1), "number " + i);
            assertTrue(innocent.complete());
            innocent.release();
        }
        assertEquals("unfinished 600", lost.get(0));
        assertFalse(lost.contains("innocent"));
        assertTrue(memory.held() <= 1_125 * KIB);
    }

    @Test
    void aLargeBodyDrivesOutOnlyWhatStandsStill() {
        fill(1, 900);
        clock.advanceMs(500);
        assertFalse(arrives(share("large"), 200));
        assertEquals(List.of(), lost);
        clock.advanceMs(500);
        assertTrue(arrives(share("large"), 200));
        assertEquals(List.of("unfinished 900"), lost);
    }

    @Test
    void theSlowerOfTwoGoesFirst() {
        BodyMemory.Share slow = share("slow");
        assertTrue(slow.arrived(400 * KIB, clock.monotonicNs()));
        clock.advanceMs(3_000);
        assertTrue(arrives(share("fast"), 500));
        clock.advanceMs(1);
        assertTrue(arrives(share("new"), 200));
        assertEquals(List.of("slow"), lost);
        assertFalse(arrives(slow, 1), "a share that was lost takes nothing any more");
        assertFalse(slow.complete());
        slow.release();
        assertEquals(700 * KIB, memory.held());
    }

    @Test
    void aCompleteBodyKeepsItsShareAndWhatItUnpacksToCounts() {
        BodyMemory.Share complete = share("complete");
        assertTrue(arrives(complete, 10));
        assertTrue(complete.complete());
        assertTrue(complete.resize(910 * KIB));
        clock.advanceMs(60_000);
        assertFalse(arrives(share("large"), 200));
        BodyMemory.Share other = share("other");
        assertTrue(arrives(other, 10));
        assertTrue(other.complete());
        assertFalse(other.resize(910 * KIB));
        assertEquals(List.of(), lost);
        complete.release();
        assertTrue(other.resize(910 * KIB));
        other.release();
        other.release();
        assertFalse(other.resize(1), "what was given back takes nothing any more");
        assertEquals(0, memory.held());
    }

    @Test
    void smallBodiesHaveAReserveBesideCompleteOnes() {
        BodyMemory.Share complete = share("complete");
        assertTrue(arrives(complete, 1_000));
        assertTrue(complete.complete());
        assertFalse(arrives(share("large"), 65));
        assertTrue(arrives(share("small"), 64));
        assertTrue(arrives(share("small"), 1));
    }

    private BodyMemory.Share begun(String name, int kib) {
        BodyMemory.Share share = share(name);
        assertTrue(share.mayBegin((long) kib * KIB), name);
        return share;
    }

    @Test
    void aLargeBodyWaitsUntilThereIsRoomForAllOfItAndIsThenTaken() {
        BodyMemory.Share first = begun("first", 600);
        BodyMemory.Share second = share("second");
        for (int i = 0; i < 6; i++) {
            assertFalse(second.mayBegin(600 * KIB), "after " + i + " pieces of the first");
            assertTrue(arrives(first, 100));
            clock.advanceMs(200);
        }
        assertTrue(first.complete());
        assertFalse(second.mayBegin(600 * KIB));
        first.release();
        assertTrue(second.mayBegin(600 * KIB));
        assertTrue(arrives(second, 600));
        assertEquals(List.of(), lost);
    }

    @Test
    void amongLargeBodiesTheSmallerGoesFirstAndNobodyWaitsForOneThatIsGone() {
        BodyMemory.Share first = begun("first", 950);
        BodyMemory.Share large = share("large");
        BodyMemory.Share medium = share("medium");
        BodyMemory.Share gone = share("gone");
        assertFalse(large.mayBegin(900 * KIB));
        assertFalse(medium.mayBegin(200 * KIB));
        assertFalse(gone.mayBegin(100 * KIB));
        assertTrue(share("small").mayBegin(64 * KIB));
        gone.release();
        first.release();
        assertFalse(large.mayBegin(900 * KIB));
        assertTrue(medium.mayBegin(200 * KIB));
        assertFalse(large.mayBegin(900 * KIB));
        medium.release();
        assertTrue(large.mayBegin(900 * KIB));
    }

    @Test
    void noRoomIsKeptForLongForABodyThatDoesntCome() {
        var unused = begun("announced only", 900);
        BodyMemory.Share slow = share("slow");
        BodyMemory.Share silent = share("silent");
        assertFalse(silent.mayBegin(200 * KIB));
        clock.advanceMs(1_000);
        assertTrue(
                slow.mayBegin(900 * KIB), "what stands still keeps no room, and who is silent no place in the queue");
        for (int i = 0; i < 25; i++) {
            clock.advanceMs(100);
            assertTrue(arrives(slow, 7));
        }
        assertTrue(share("large").mayBegin(800 * KIB), "nor does what comes slowly");
    }

    @Test
    void slowBodiesMakeRoomForAFastOneHoweverMuchCameOfThem() {
        List<BodyMemory.Share> slow = new ArrayList<>();
        for (int i = 0; i < 9; i++) {
            slow.add(share("slow"));
        }
        for (int i = 0; i < 10; i++) {
            clock.advanceMs(300);
            slow.forEach(one -> assertTrue(arrives(one, 10)));
        }
        BodyMemory.Share fast = begun("fast", 900);
        for (int i = 0; i < 9; i++) {
            assertTrue(arrives(fast, 100));
        }
        assertTrue(fast.complete());
        assertTrue(lost.contains("slow"));
        assertFalse(lost.contains("fast"));
    }

    @Test
    void bodiesWhoseBeginningCameSlowlyKeepNoOthersWaiting() {
        var unused = begun("first", 900);
        List<BodyMemory.Share> slow = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            slow.add(share("slow"));
            assertFalse(slow.get(i).mayBegin(900 * KIB));
        }
        clock.advanceMs(1_500);
        slow.forEach(one -> assertTrue(one.mayBegin(900 * KIB)));
        assertTrue(share("fast").mayBegin(900 * KIB));
    }
}
