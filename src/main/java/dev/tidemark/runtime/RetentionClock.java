package dev.tidemark.runtime;

import dev.tidemark.event.settings.Units;
import java.time.Instant;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A shard's clock, which keeps a wrong date from removing data. Only {@link #retentionMs} differs from the clock of the process. It runs on
 * from the last run by uptime while a pause is in doubt:
 *
 * <ul>
 *   <li>A start that is more than a day after the last run is in doubt for a minute, as a jump is in {@link CheckedClock}.
 *   <li>A start or a jump beyond {@code retention_max_pause} is in doubt until the shard has run for a day with that clock.
 * </ul>
 *
 * <p>The next owner gets the time that was believed, and the {@link LongPause}. So a restart neither ends a doubt nor begins that day anew.
 * Any thread, and one for {@link #tick}.
 */
public final class RetentionClock implements Clock {
    private static final Logger LOG = LoggerFactory.getLogger(RetentionClock.class);

    /** The time of the last run may be too early by this much, because an owner stores it only so often. */
    public static final long STORED_EVERY_MS = 600_000;

    private static final long HOUR_MS = 3_600_000;
    private static final long DAY_MS = 24 * HOUR_MS;
    private static final long UNKNOWN = Long.MIN_VALUE;

    /**
     * A pause beyond the limit that isn't believed yet.
     *
     * @param ms its length when it was last seen
     * @param sinceMs the believed time at which it was first seen
     */
    public record LongPause(long ms, long sinceMs) {
        public static final LongPause NONE = new LongPause(0, 0);
    }

    private enum Doubt {
        NONE,
        AFTER_START,
        BEYOND_LIMIT
    }

    private final Clock clock;
    private final long pauseMsMax;

    // Written by the one thread that follows the clock.
    /** The believed time minus uptime. */
    private volatile long offsetMs;
    /** Uptime at which the first minute of work with a possible time ends. */
    private volatile long startEndsMs = Long.MAX_VALUE;

    private volatile LongPause longPause;

    private Doubt logged = Doubt.NONE;

    /**
     * @param lastRunMs the last {@link #believedMs} of the previous owner; 0 if there was none
     * @param longPause the last {@link #longPause} of that owner
     * @param pauseMsMax {@link Units#NONE} for no limit
     */
    public RetentionClock(Clock clock, long lastRunMs, LongPause longPause, long pauseMsMax) {
        this.longPause = longPause;
        this.clock = clock;
        this.pauseMsMax = pauseMsMax;
        offsetMs = lastRunMs == 0 ? UNKNOWN : lastRunMs - upMs();
    }

    private long upMs() {
        return clock.monotonicNs() / 1_000_000;
    }

    private long pauseMs(long nowMs) {
        long offset = offsetMs;
        return offset == UNKNOWN ? 0 : nowMs - upMs() - offset;
    }

    private Doubt doubtOf(long pauseMs) {
        if (pauseMs > pauseMsMax) {
            return Doubt.BEYOND_LIMIT;
        }
        return pauseMs > DAY_MS + STORED_EVERY_MS && upMs() < startEndsMs ? Doubt.AFTER_START : Doubt.NONE;
    }

    @Override
    public long retentionMs() {
        long nowMs = wallMs();
        long pauseMs = pauseMs(nowMs);
        return doubtOf(pauseMs) == Doubt.NONE ? nowMs : nowMs - pauseMs;
    }

    /** The time for the next owner; 0 if none is known. */
    public long believedMs() {
        if (trouble().isEmpty()) {
            return retentionMs();
        }
        long offset = offsetMs;
        return offset == UNKNOWN ? 0 : upMs() + offset;
    }

    public LongPause longPause() {
        return longPause;
    }

    /** Follows the clock, and logs the start and end of a doubt. Call it about once a second, from when the shard serves. */
    public void tick() {
        if (!trouble().isEmpty()) {
            return;
        }
        if (startEndsMs == Long.MAX_VALUE) {
            startEndsMs = upMs() + CheckedClock.BELIEVED_AFTER_MS;
        }
        long nowMs = wallMs();
        long pauseMs = pauseMs(nowMs);
        Doubt doubt = doubtOf(pauseMs);
        if (doubt == Doubt.BEYOND_LIMIT) {
            longPause = continued(nowMs, pauseMs);
            doubt = waitMs(nowMs, pauseMs) > 0 ? doubt : Doubt.NONE;
        }
        if (doubt == Doubt.NONE) {
            offsetMs = nowMs - upMs();
            longPause = LongPause.NONE;
        }
        if (doubt == Doubt.NONE && logged != Doubt.NONE) {
            LOG.info("retention and expiry go on, at {}", Instant.ofEpochMilli(nowMs));
        } else if (doubt != logged) {
            LOG.warn("{}", warning());
        }
        logged = doubt;
    }

    /** The pause as it is now. It begins anew if the clock has moved by more than the limit once more. */
    private LongPause continued(long nowMs, long pauseMs) {
        LongPause last = longPause;
        boolean isSame = last.ms > 0 && Math.abs(pauseMs - last.ms) <= pauseMsMax;
        return new LongPause(pauseMs, isSame ? last.sinceMs : nowMs - pauseMs);
    }

    /** The time that the shard must still run until a pause beyond the limit is believed. */
    private long waitMs(long nowMs, long pauseMs) {
        return continued(nowMs, pauseMs).sinceMs + DAY_MS - (nowMs - pauseMs);
    }

    /** The reason why retention waits, with the remedy; empty if it doesn't wait. */
    public String warning() {
        long nowMs = wallMs();
        long pauseMs = pauseMs(nowMs);
        Doubt doubt = doubtOf(pauseMs);
        if (doubt == Doubt.NONE) {
            return "";
        }
        return "the clock is " + inWords(pauseMs) + " after the last run, and says "
                + Instant.ofEpochSecond(nowMs / 1_000)
                + (doubt == Doubt.AFTER_START
                        ? "; retention and expiry wait for a minute after the start. If that time is wrong, correct it or stop the server now"
                        : "; retention and expiry wait, because retention_max_pause is "
                                + Units.formatDuration(pauseMsMax)
                                + ". If that time is wrong, correct it. Otherwise they go on when the server has run for "
                                + inWords(waitMs(nowMs, pauseMs) + HOUR_MS - 1) + " more");
    }

    private static String inWords(long ms) {
        return ms >= 2 * DAY_MS ? (ms + DAY_MS / 2) / DAY_MS + " days" : Math.max(1, ms / HOUR_MS) + " h";
    }

    @Override
    public long wallMs() {
        return clock.wallMs();
    }

    @Override
    public long monotonicNs() {
        return clock.monotonicNs();
    }

    @Override
    public long latestMs() {
        return clock.latestMs();
    }

    @Override
    public String trouble() {
        return clock.trouble();
    }

    @Override
    public String doubt() {
        return clock.doubt();
    }
}
