package dev.tidemark.keeper.memory;

import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.runtime.Clock;

/**
 * Decides for the stripes of one keeper whether an append may wait for room in memory or in Redis. If nothing was stored during a whole
 * wait, folds can't make room, and appends are refused at once until one is stored again. On the keeper's event loop.
 */
public final class RoomWait {
    /** A shortage counts as over after this time without an append that found no room. */
    private static final long OVER_NS = 10_000_000_000L;

    private final Clock clock;
    private final long waitNs;

    private boolean isShort;
    private long shortSinceNs;
    private long lastShortNs;

    public RoomWait(Clock clock, long waitMs) {
        this.clock = clock;
        waitNs = waitMs * 1_000_000;
    }

    /** Records that an append has found no room. True if the append may keep waiting. */
    public boolean mayWait(long arrivedNs) {
        long nowNs = clock.monotonicNs();
        if (!isShort || nowNs - lastShortNs > OVER_NS) {
            isShort = true;
            shortSinceNs = nowNs;
        }
        lastShortNs = nowNs;
        return nowNs - arrivedNs < waitNs && nowNs - shortSinceNs < waitNs;
    }

    public void stored() {
        isShort = false;
    }

    public static boolean isForFullRedis(Throwable refusal) {
        return refusal.getCause() instanceof LiveLogException cause
                && cause.kind() == LiveLogException.Kind.OUT_OF_MEMORY;
    }
}
