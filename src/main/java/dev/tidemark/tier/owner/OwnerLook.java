package dev.tidemark.tier.owner;

import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.JobLock;
import dev.tidemark.tier.TierOwner;
import java.io.IOException;

/**
 * Decides when a server looks whether the tier is still its own. A look is a listing, which costs as much as an upload.
 *
 * <ul>
 *   <li>Safety rests on the look <b>after</b> uploads, {@link #now}: a segment counts only once a look has begun after its upload ended.
 *       One look serves any number of segments.
 *   <li>The look <b>before</b> a change, {@link #unlessRecent}, keeps a replaced server from littering. A process can be paused behind any
 *       look, so one of the last moments is as good as a new one.
 * </ul>
 *
 * Calls block; any thread.
 */
final class OwnerLook {
    /** Longer than the pause between two beats, and shorter than the distance that a successor keeps from our ids. */
    private static final long RECENT_NS = 2_000_000_000L;

    private static final long SELDOM_NS = 60_000_000_000L;

    private final TierOwner owner;
    private final Clock clock;

    private final JobLock looking = new JobLock();

    // Guarded by `looking`.
    /** True if the last look found our claim, and may be relied on. */
    private boolean good;

    private long lookedNs;

    OwnerLook(TierOwner owner, Clock clock) {
        this.owner = owner;
        this.clock = clock;
    }

    /** @throws IOException if another server has taken the tier over, or if the store fails */
    void now() throws IOException {
        looking.lock();
        try {
            good = false;
            owner.check();
            lookedNs = clock.monotonicNs();
            good = true;
        } finally {
            looking.unlock();
        }
    }

    void unlessRecent() throws IOException {
        unlessWithin(RECENT_NS);
    }

    /** Looks once in a while, so that a server without load learns of a successor too. */
    void nowAndThen() throws IOException {
        unlessWithin(SELDOM_NS);
    }

    private void unlessWithin(long ageNsMax) throws IOException {
        looking.lock();
        try {
            if (!good || clock.monotonicNs() - lookedNs > ageNsMax) {
                now();
            }
        } finally {
            looking.unlock();
        }
    }
}
