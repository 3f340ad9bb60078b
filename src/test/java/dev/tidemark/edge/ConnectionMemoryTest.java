package dev.tidemark.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.FakeClock;
import dev.tidemark.runtime.ClientMemory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** Sizes are KiB, and the process has taken as much as the connections say unless a test says otherwise. */
class ConnectionMemoryTest {
    private static final long KIB = 1 << 10;

    private final FakeClock clock = FakeClock.atStart();
    private final List<String> cut = new ArrayList<>();
    private boolean eventLoopsAreFree = true;
    private long taken = Long.MAX_VALUE;
    private final ConnectionMemory memory =
            new ConnectionMemory(1_000 * KIB, () -> taken, ClientMemory.unlimited(), clock);

    private ConnectionMemory.Share holding(String name, int kib) {
        AtomicReference<ConnectionMemory.Share> share = new AtomicReference<>();
        share.set(memory.share(() -> {
            cut.add(name);
            if (eventLoopsAreFree) {
                share.get().holds(0);
            }
        }));
        share.get().holds(kib * KIB);
        return share.get();
    }

    @Test
    void whoeverTakesNothingGoesBeforeSlowReaders() {
        ConnectionMemory.Share slow = holding("slow", 400);
        holding("still", 400);
        for (int kib = 380; kib > 300; kib -= 20) {
            clock.advanceMs(1_000);
            slow.holds(kib * KIB);
        }
        holding("new", 350);
        assertEquals(List.of("still"), cut);
        assertTrue(memory.held() <= 1_000 * KIB);
    }

    @Test
    void anyNumberOfConnectionsStaysWithinTheMemoryAndItIsGivenBack() {
        List<ConnectionMemory.Share> all = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            clock.advanceMs(1);
            all.add(holding("number " + i, 100));
            assertTrue(memory.held() <= 1_000 * KIB);
        }
        assertEquals(490, cut.size());
        assertTrue(memory.isScarce());
        all.forEach(share -> share.holds(0));
        assertEquals(0, memory.held());
        assertFalse(memory.isScarce());
    }

    @Test
    void whoeverAsksForMoreGoesWhileTooMuchIsStillToBeGivenBack() {
        eventLoopsAreFree = false;
        List<ConnectionMemory.Share> all = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            clock.advanceMs(1);
            all.add(holding("number " + i, 100));
        }
        assertEquals(List.of("number 0", "number 1", "number 2", "number 13", "number 14"), cut.subList(0, 5));
        all.forEach(share -> share.holds(0));
        cut.clear();
        holding("new", 900);
        assertEquals(List.of(), cut);
    }

    @Test
    void followersThatShareTheirBytesArentCutOff() {
        taken = 100 * KIB;
        for (int i = 0; i < 100; i++) {
            holding("follower", 100);
        }
        assertEquals(List.of(), cut);
        assertFalse(memory.isScarce());
    }
}
