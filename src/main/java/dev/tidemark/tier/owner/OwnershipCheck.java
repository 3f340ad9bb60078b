package dev.tidemark.tier.owner;

import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.JobLock;
import dev.tidemark.tier.TierOwner;
import java.io.IOException;

/**
 * Decides when a server checks that it still owns the tier. A check is a listing, which costs as much as an upload.
 *
 * <ul>
 *   <li>Safety rests on the check <b>after</b> uploads, {@link #now}: a segment counts only once a check has begun after
 *       its upload ended. One check serves any number of segments.
 *   <li>The check <b>before</b> a change, {@link #unlessRecent}, keeps a replaced server from storing needless objects.
 *       A process can be paused after any check, so a recent one is as good as a new one.
 * </ul>
 *
 * Calls block; any thread.
 */
final class OwnershipCheck {
    /**
     * Time for which a check counts as recent. Longer than the pause between two rounds of uploads, so that the check
     * after one round also serves as the check before the next. Shorter than the time that a successor leaves between
     * this owner's ids and its own.
     */
    private static final long RECENT_NS = 2_000_000_000L;

    private static final long SELDOM_NS = 60_000_000_000L;

    private final TierOwner owner;
    private final Clock clock;

    private final JobLock checking = new JobLock();

    // Guarded by `checking`.
    /** True if the last check found this server's claim, and may be relied on. */
    private boolean good;

    private long checkedNs;

    OwnershipCheck(TierOwner owner, Clock clock) {
        this.owner = owner;
        this.clock = clock;
    }

    /**
     * Checks the ownership now.
     *
     * @throws IOException if another server has taken the tier over, or if the store fails
     */
    void now() throws IOException {
        checking.lock();
        try {
            good = false;
            owner.check();
            checkedNs = clock.monotonicNs();
            good = true;
        } finally {
            checking.unlock();
        }
    }

    void unlessRecent() throws IOException {
        unlessWithin(RECENT_NS);
    }

    /** Checks once a minute, so that a server without load learns of a successor too. */
    void nowAndThen() throws IOException {
        unlessWithin(SELDOM_NS);
    }

    private void unlessWithin(long ageNsMax) throws IOException {
        checking.lock();
        try {
            if (!good || clock.monotonicNs() - checkedNs > ageNsMax) {
                now();
            }
        } finally {
            checking.unlock();
        }
    }
}
