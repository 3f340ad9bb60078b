package dev.tidemark.retention;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.fold.TrimBounds;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.LiveStream;
import java.util.function.LongSupplier;

/**
 * Shrinks the windows when Redis is too full: folded events are trimmed, oldest first over all streams, whatever the windows say. The amount that this frees
 * isn't known beforehand. So one bound for all streams moves from the oldest live event towards now, a part of the way at each check, until Redis has room
 * again. If nothing old is left to trim, or too little time, acceptance windows end early for the streams that hold most, so that their events can be folded
 * and trimmed too. If the disk of our own Redis is short, all folded events are trimmed in one step, so that Redis needs to rewrite its files only once. One
 * thread runs the checks; any thread may call the other methods.
 */
public final class MemoryPressure implements TrimBounds {
    /** Share of the mark at which pressure ends. Below 1, so that pressure doesn't come and go with every event. */
    private static final double RELIEVED = 0.9375;
    /** Share of {@code maxmemory} above which the bound moves faster. It also does so after a refusal. */
    private static final double URGENT = 0.95;

    private static final int PART = 4;
    private static final int PART_URGENT = 2;
    /** Age below which events are young. If all folded events in live logs are young, trimming them frees little. */
    private static final long YOUNG_MS = 5_000;
    /** Divisor of the memory that is left: the provisional events of one stripe may take one such part. */
    private static final int PROVISIONAL_PART = 4;
    /** Divisor of Redis's memory: one such part is for commands under way, and for writers that add little. */
    private static final int RESERVE_PART = 16;

    /** Divisor of {@link #archivedBytesMax}: a stream with less than one such part isn't worth a trim. */
    private static final int TRIMMED_PART = 4_096;

    private final TrimBounds windows;
    private final int highPercent;
    private final long archivedBytesMax;
    private final Clock clock;
    private final Room room;
    private volatile boolean on;
    private volatile String trouble = "";
    private volatile long cutMs;
    private volatile DiskPressure disk = DiskPressure.NONE;
    private volatile long diskCutMs;
    private volatile Usage usage = new Usage(0, 0, 0);

    /**
     * The use of Redis's memory.
     *
     * @param usedBytes bytes that count against the limit
     * @param maxBytes the limit; 0 if there is none
     * @param refusals appends refused for lack of memory since the start
     * @param waits rises while appends wait for memory
     */
    public record Usage(long usedBytes, long maxBytes, long refusals, long waits) {
        public Usage(long usedBytes, long maxBytes, long refusals) {
            this(usedBytes, maxBytes, refusals, 0);
        }
    }

    /** Receives the result of each check, for the keepers that append to Redis. */
    @FunctionalInterface
    public interface Room {
        /**
         * Reports the room that is left.
         *
         * @param leftBytes bytes until Redis is nearly full; {@link Long#MAX_VALUE} without a limit
         * @param provisionalBytesMax bytes that the provisional events of one stripe may take; {@link Long#MAX_VALUE} if they may stay
         */
        void recordCheck(long leftBytes, long provisionalBytesMax);
    }

    private long refusals;

    /** True if appends have waited between the last two checks. */
    boolean isAwaited;

    /**
     * @param highPercent {@code redis.memory_high}
     * @param archivedBytesMax the use of Redis's memory above which the streams without limits of their own keep no archived events there
     */
    public MemoryPressure(TrimBounds windows, int highPercent, long archivedBytesMax, Clock clock, Room room) {
        this.archivedBytesMax = archivedBytesMax;
        this.windows = windows;
        this.highPercent = highPercent;
        this.clock = clock;
        this.room = room;
    }

    @Override
    public Bounds of(StreamSettings settings, long nowMs) {
        Bounds wanted = windows.of(settings, nowMs);
        long cut = Math.max(cutMs, disk == DiskPressure.NONE ? 0 : diskCutMs);
        return cut == 0
                ? wanted
                : new Bounds(
                        wanted.keepEvents(), wanted.keepBytes(), Position.max(wanted.keepFrom(), new Position(cut, 0)));
    }

    @Override
    public long archivedBytesMax(LiveStream stream) {
        return usage.usedBytes() <= archivedBytesMax
                        || stream.hasOwnWindow()
                        || stream.id().generation().isAdopted()
                ? Long.MAX_VALUE
                : Math.max(1, archivedBytesMax / TRIMMED_PART);
    }

    /** True if Redis is too full for its memory or its disk. Folded events are then trimmed early, and all others are folded at once. */
    public boolean isOn() {
        return on || disk == DiskPressure.REFUSING;
    }

    /** True if folded events are trimmed early. */
    boolean trimsEarly() {
        return on || disk != DiskPressure.NONE;
    }

    /** Records the result of a check of the disk. The bound moves only then, so that a busy stream isn't trimmed for each event. */
    public void diskIs(DiskPressure pressure) {
        diskCutMs = clock.wallMs();
        disk = pressure;
    }

    /** The use of Redis's memory at the last check. */
    public Usage usage() {
        return usage;
    }

    /** A warning for operators; empty if there is nothing to say. */
    public String trouble() {
        return trouble;
    }

    /**
     * Updates the pressure from the present use of Redis's memory.
     *
     * @param oldest supplies the time of the oldest event that is folded and live, {@link Long#MAX_VALUE} if there is none; asked only under pressure
     */
    public void update(Usage usage, LongSupplier oldest) {
        isAwaited = usage.waits() > this.usage.waits();
        this.usage = usage;
        boolean refused = usage.refusals() > refusals;
        refusals = usage.refusals();
        double high = usage.maxBytes() * (highPercent / 100.0);
        boolean limited = usage.maxBytes() > 0;
        boolean above = limited && usage.usedBytes() > (on ? high * RELIEVED : high);
        long leftBytes = limited
                ? Math.max(0, usage.maxBytes() - usage.maxBytes() / RESERVE_PART - usage.usedBytes())
                : Long.MAX_VALUE;
        on = refused || isAwaited || above;
        if (!on) {
            cutMs = 0;
            trouble = "";
            room.recordCheck(leftBytes, Long.MAX_VALUE);
            return;
        }
        trouble = "Redis is too full: " + (usage.usedBytes() >> 20) + " of " + (usage.maxBytes() >> 20)
                + " MiB are used, redis.memory_high is " + highPercent + "%"
                + (refused ? ", and it refuses appends" : "")
                + "; folded events are trimmed early, whatever the windows of streams say";
        boolean urgent = refused || isAwaited || usage.usedBytes() > usage.maxBytes() * URGENT;
        long nowMs = clock.wallMs();
        long oldestMs = oldest.getAsLong();
        if (oldestMs < nowMs) {
            long fromMs = Math.max(cutMs, oldestMs);
            long step = Math.max(1, (nowMs - fromMs) / (urgent ? PART_URGENT : PART));
            cutMs = Math.max(cutMs, Math.min(nowMs, fromMs + step));
        }
        boolean onlyYoungOnes = oldestMs == Long.MAX_VALUE || nowMs - Math.max(cutMs, oldestMs) < YOUNG_MS;
        room.recordCheck(leftBytes, urgent || onlyYoungOnes ? leftBytes / PROVISIONAL_PART : Long.MAX_VALUE);
    }
}
