package dev.tidemark.runtime;

import dev.tidemark.event.id.EventId;
import java.time.Duration;
import java.time.Instant;

/**
 * Guards against a wrong machine clock. Everything in a server takes the time from here.
 *
 * <p>Time follows the machine's clock as long as that can be true:
 * <ul>
 *   <li>A step back, and a step ahead of up to {@value #JUMP_MS} ms, are followed at once.
 *   <li>A longer jump ahead is believed after a minute. Until then time runs on by uptime, so a clock that is wrong for a moment changes
 *       nothing. Within a minute after a step back, the clock may return at once to its former time, if it had kept that for a minute.
 *   <li>A time before 2024 or from 2090 on is never believed, because ids begin in 2024 and end in 2093. Nothing may be stored then, see
 *       {@link #trouble}. Time runs on by uptime. If the clock was never right, time stands at the beginning of 2024, so that nothing
 *       counts as old.
 * </ul>
 *
 * <p>A jump is noticed when the time is asked for, which a server does several times a second. Any thread.
 */
public final class CheckedClock implements Clock {
    /** Earliest time that is believed; ids begin there. */
    static final long FIRST_MS = EventId.EPOCH_MS;
    /**
     * End of the believed times, 2090-01-01T00:00:00Z. Ids could go on for three more years, which is room for those ahead of the clock.
     */
    public static final long END_MS = 3_786_912_000_000L;

    static final long JUMP_MS = 10_000;
    static final long BELIEVED_AFTER_MS = 60_000;
    /** Greatest drift between the machine's clock and uptime before their difference is recorded again. */
    private static final long DRIFT_MS = 500;
    /** Longest time between two observations of one jump. After a longer time, the jump counts as a new one. */
    private static final long UNSEEN_MS_MAX = 5_000;

    private final Clock machine;

    // Wall clock minus uptime: the same until somebody sets the clock. Written under the lock, read by any thread.
    private volatile long offsetMs;
    /** True if the machine's clock was believed at the last full check. */
    private volatile boolean believed;

    // Guarded by this object.
    private boolean everBelieved;
    /** Uptime of the last jump; time has run steadily since. */
    private long steadySinceMs;
    /** Offset before the last step back, if it had lasted a minute; then the uptime until which time may return there without doubt. */
    private long formerOffsetMs;

    private long formerUntilMs = Long.MIN_VALUE;
    /** Jump that is in doubt: its offset, then the uptimes when it was first and last seen. */
    private long doubtedOffsetMs;

    private long doubtedSinceMs;
    private long doubtedSeenMs = Long.MIN_VALUE;

    public CheckedClock(Clock machine) {
        this.machine = machine;
    }

    @Override
    public long wallMs() {
        long machineMs = machine.wallMs();
        long upMs = upMs();
        long ahead = machineMs - upMs - offsetMs;
        boolean runsOn = believed && ahead <= DRIFT_MS && ahead >= -DRIFT_MS && isPossible(machineMs);
        return runsOn ? machineMs : checkJump(machineMs, upMs);
    }

    private long upMs() {
        return machine.monotonicNs() / 1_000_000;
    }

    private static boolean isPossible(long ms) {
        return ms >= FIRST_MS && ms < END_MS;
    }

    private synchronized long checkJump(long machineMs, long upMs) {
        believed = isPossible(machineMs) && isBelieved(machineMs - upMs, upMs);
        if (believed) {
            believe(machineMs - upMs, upMs);
            return machineMs;
        }
        return everBelieved ? upMs + offsetMs : FIRST_MS;
    }

    private boolean isBelieved(long newOffsetMs, long upMs) {
        boolean returns = upMs < formerUntilMs && newOffsetMs <= formerOffsetMs + JUMP_MS;
        if (!everBelieved || returns || newOffsetMs <= offsetMs + JUMP_MS) {
            return true;
        }
        boolean sameJump = doubtedSeenMs != Long.MIN_VALUE
                && upMs - doubtedSeenMs <= UNSEEN_MS_MAX
                && Math.abs(newOffsetMs - doubtedOffsetMs) <= JUMP_MS;
        if (!sameJump) {
            doubtedSinceMs = upMs;
        }
        doubtedOffsetMs = newOffsetMs;
        doubtedSeenMs = upMs;
        return upMs - doubtedSinceMs >= BELIEVED_AFTER_MS;
    }

    private void believe(long newOffsetMs, long upMs) {
        boolean steppedBack = newOffsetMs < offsetMs - JUMP_MS;
        if (everBelieved && steppedBack && upMs - steadySinceMs >= BELIEVED_AFTER_MS) {
            formerOffsetMs = offsetMs;
            formerUntilMs = upMs + BELIEVED_AFTER_MS;
        }
        if (!everBelieved || steppedBack || newOffsetMs > offsetMs + JUMP_MS) {
            steadySinceMs = upMs;
        }
        everBelieved = true;
        offsetMs = newOffsetMs;
        doubtedSeenMs = Long.MIN_VALUE;
    }

    @Override
    public long latestMs() {
        long believedMs = wallMs();
        long machineMs = machine.wallMs();
        return isPossible(machineMs) ? Math.max(believedMs, machineMs) : believedMs;
    }

    @Override
    public String trouble() {
        long machineMs = machine.wallMs();
        return isPossible(machineMs)
                ? ""
                : "the server's clock says " + Instant.ofEpochMilli(machineMs)
                        + ", which can't be true; nothing is stored until it is set to a time from 2024 to 2089";
    }

    @Override
    public String doubt() {
        long aheadMs = latestMs() - wallMs();
        return aheadMs <= JUMP_MS
                ? ""
                : "the server's clock has jumped ahead by " + Duration.ofSeconds(aheadMs / 1_000)
                        + "; that is believed when it has lasted a minute";
    }

    @Override
    public long monotonicNs() {
        return machine.monotonicNs();
    }
}
