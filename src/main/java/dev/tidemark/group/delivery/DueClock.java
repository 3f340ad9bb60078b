package dev.tidemark.group.delivery;

import dev.tidemark.event.id.Position;
import dev.tidemark.runtime.Clock;

/**
 * The time by which jobs become due, read at one moment. While a long pause is in doubt, the jobs from before it keep to the time that
 * retention trusts. Otherwise a wrong clock would run all of them at once. Newer jobs were timed by the present clock, and follow it.
 *
 * @param doubtedMs length of the pause that is in doubt; usually 0
 */
record DueClock(long wallMs, long doubtedMs) {
    /** Longest time for which a waiting take doesn't notice the end of a doubt. */
    static final long CHECK_MS = 1_000;

    static DueClock of(Clock clock) {
        long wallMs = clock.wallMs();
        return new DueClock(wallMs, Math.max(0, wallMs - clock.retentionMs()));
    }

    boolean isInDoubt() {
        return doubtedMs > 0;
    }

    /** The present time for a job, Unix milliseconds. A job whose id holds no time counts as old. */
    long nowMs(Position id) {
        return id.hasTime() && id.ms() > wallMs - doubtedMs / 2 ? wallMs : wallMs - doubtedMs;
    }
}
