package dev.tidemark.keeper;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.FakeClock;
import org.junit.jupiter.api.Test;

class KeeperLoopTest {
    @Test
    void anAppendWaitsLongerForItsOpeningOnlyWhileOtherStripesOpen() {
        FakeClock clock = FakeClock.atStart();
        KeeperLimits limits = KeeperLimits.of(1 << 20, 1 << 20, 60_000);
        KeeperLoop loop = new KeeperLoop(clock, null, null, null, null, limits, null, null);
        assertEquals(10_000, loop.openMsMax());
        loop.opened();
        clock.advanceMs(1_900);
        assertEquals(30_000, loop.openMsMax());
        clock.advanceMs(200);
        assertEquals(10_000, loop.openMsMax());
    }
}
