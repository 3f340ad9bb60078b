package dev.tidemark.server.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class HeapWatchTest {
    private static final long SECOND_NS = 1_000_000_000;

    @Test
    void onlyALackOfHeapOrClassSpaceIsMeant() {
        assertTrue(HeapWatch.isOfHeap(new OutOfMemoryError("Java heap space")));
        assertTrue(HeapWatch.isOfHeap(new OutOfMemoryError("GC overhead limit exceeded")));
        assertTrue(HeapWatch.isOfHeap(new OutOfMemoryError("Metaspace")));
        assertTrue(HeapWatch.isOfHeap(new CompletionException(new OutOfMemoryError("Java heap space"))));

        assertFalse(HeapWatch.isOfHeap(null));
        assertFalse(HeapWatch.isOfHeap(new OutOfMemoryError()));
        assertFalse(HeapWatch.isOfHeap(new OutOfMemoryError("Requested array size exceeds VM limit")));
        assertFalse(HeapWatch.isOfHeap(new OutOfMemoryError(
                "unable to create native thread: possibly out of memory or process/resource limits reached")));
        assertFalse(HeapWatch.isOfHeap(new IllegalStateException("Java heap space")));
        assertFalse(
                HeapWatch.isOfHeap(new OutOfMemoryError("failed to allocate 4194304 byte(s) of direct memory")),
                "Netty's");
        OutOfMemoryError outside =
                assertThrows(OutOfMemoryError.class, () -> ByteBuffer.allocateDirect(Integer.MAX_VALUE));
        assertFalse(HeapWatch.isOfHeap(outside), outside.toString());
    }

    /** Two looks a second; each second, collections take so many ms. */
    private static int secondsUntilNearlyAll(int msEachSecond) {
        GcTimeShare share = new GcTimeShare();
        for (int look = 0; look < 120; look++) {
            if (share.isNearlyAll(look * SECOND_NS / 2, (long) look * msEachSecond / 2)) {
                return look / 2;
            }
        }
        return -1;
    }

    @Test
    void collectionsAreMeasuredOverTenSeconds() {
        assertEquals(10, secondsUntilNearlyAll(1_000));
        assertEquals(10, secondsUntilNearlyAll(920));
        assertEquals(-1, secondsUntilNearlyAll(880));
        assertEquals(-1, secondsUntilNearlyAll(0));
    }

    @Test
    void someSecondsOfCollectionAreNoTrouble() {
        GcTimeShare share = new GcTimeShare();
        long ms = 0;
        for (int second = 0; second < 60; second++) {
            ms += second % 12 < 8 ? 1_000 : 0;
            assertFalse(share.isNearlyAll(second * SECOND_NS, ms), "second " + second);
        }
    }

    @Test
    void looksThatAreFarApartCountAsWell() {
        GcTimeShare share = new GcTimeShare();
        assertFalse(share.isNearlyAll(0, 0));
        assertFalse(share.isNearlyAll(6 * SECOND_NS, 6_000));
        assertTrue(share.isNearlyAll(12 * SECOND_NS, 12_000));
    }
}
