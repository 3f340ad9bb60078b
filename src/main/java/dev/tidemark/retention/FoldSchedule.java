package dev.tidemark.retention;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.Units;
import dev.tidemark.fold.TrimBounds;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.stream.StreamSnapshot;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;

/** Decides whether a stream is to be folded now. One thread. */
final class FoldSchedule {
    /** Size at which sealed events are folded at once. */
    private static final long SEALED_BYTES = 1 << 20;

    /**
     * With many busy streams, that size is each one's share of these bytes. So up to 3,000 streams together keep no more
     * waiting events in the heap and in Redis at a higher rate.
     */
    private static final long SEALED_BYTES_OF_ALL = 384L << 20;

    /** A smaller share would cost more in folds than it saves. */
    private static final long SEALED_BYTES_MIN = 128 << 10;
    /**
     * Events of adopted streams may wait longer if many streams wait: on average there is one fold in so many milliseconds. Redis still has the events, and the
     * adopter asks for a fold before that ends. With thousands of keys that change now and then, rare folds are what keeps the server's load low.
     */
    private static final long ADOPTED_FOLD_MS = 20;

    private static final int ADOPTED_LAG_FACTOR_MAX = 30;

    /** With more streams than this, trims by age are batched. Else each event that grows old could cost a trim of its own. */
    private static final int MANY_STREAMS = 1_000;

    private static final long AGE_SLACK_MS_MAX = 60_000;

    /**
     * The live logs' limits cause at most one cycle in so many milliseconds, over all busy streams. With many of those, a trim waits for the fold that is
     * due anyway.
     */
    private static final long WINDOW_CYCLE_MS = 10;

    private final TrimBounds bounds;
    private final SafeMark safe;
    private final Clock clock;
    private final long foldLagMsMax;
    /** Time that a fold may wait for its fsync. */
    volatile long forceMs;

    /** Number of streams with something to fold. */
    int waiting;

    private final BooleanSupplier foldsAtOnce;
    private final IntSupplier streams;

    /**
     * @param safe nothing above this mark can be trimmed
     * @param foldLagMsMax age at which a sealed event is folded ({@code fold_max_lag})
     * @param foldsAtOnce true while everything is to be folded without waiting
     * @param streams number of streams that aren't idle
     */
    FoldSchedule(
            TrimBounds bounds,
            SafeMark safe,
            Clock clock,
            long foldLagMsMax,
            BooleanSupplier foldsAtOnce,
            IntSupplier streams) {
        this.streams = streams;
        this.bounds = bounds;
        this.safe = safe;
        this.clock = clock;
        this.foldLagMsMax = foldLagMsMax;
        this.foldsAtOnce = foldsAtOnce;
    }

    /** True while everything is to be folded without waiting. */
    boolean foldsAtOnce() {
        return foldsAtOnce.getAsBoolean();
    }

    boolean isDue(LiveStream stream, FoldStatus status) {
        return isDue(stream, stream.snapshot(), status);
    }

    boolean isDue(LiveStream stream, StreamSnapshot memory, FoldStatus status) {
        if (!memory.isOpen() || stream.isDeleted()) {
            return false;
        }
        return foldIsDue(stream, memory, status)
                || (trimIsDue(stream, memory, status) && windowCountsFromMs(memory, status) <= clock.wallMs());
    }

    /** The time from which the live log's limits may cause a cycle. Before that, the trim waits for the fold of the stream's next events. */
    private long windowCountsFromMs(StreamSnapshot memory, FoldStatus status) {
        long oldestMs = waiting <= 1 || foldsAtOnce() ? Long.MAX_VALUE : memory.oldestMsAfter(status.watermark());
        return oldestMs == Long.MAX_VALUE ? 0 : oldestMs + waiting * WINDOW_CYCLE_MS;
    }

    private boolean foldIsDue(LiveStream stream, StreamSnapshot memory, FoldStatus status) {
        Position watermark = status.watermark();
        if (memory.floor().isAfter(watermark) && memory.tail().isAfter(watermark)) {
            // Some unfolded events aren't in memory: a dead process left them, or they were pushed out.
            return true;
        }
        if (foldsAtOnce() && memory.countAfter(watermark) > 0) {
            return true;
        }
        long oldestMs = memory.oldestSealedMsAfter(watermark);
        return oldestMs < Long.MAX_VALUE
                && (dueMs(stream, oldestMs) <= clock.wallMs() || isPressing(stream, memory, status));
    }

    /** True if the unfolded events are to be folded as soon as some of them are sealed. */
    private boolean isPressing(LiveStream stream, StreamSnapshot memory, FoldStatus status) {
        return stream.foldSoonThrough().isAfter(status.watermark())
                || memory.slabBytesAfter(status.watermark()) >= sealedBytesMax(stream)
                || (windowCountsFromMs(memory, status) <= clock.wallMs() && exceedsWindow(stream, memory, status));
    }

    /** Shares differ by up to a half in each direction, so that streams with equal loads don't all reach theirs at once. */
    private long sealedBytesMax(LiveStream stream) {
        long share = Math.max(SEALED_BYTES_MIN, SEALED_BYTES_OF_ALL / Math.max(1, waiting));
        return Math.min(
                SEALED_BYTES, share / 2 + Math.floorMod(stream.id().name().hashCode() * 0x9E3779B1L, share));
    }

    /** True if the unfolded events alone are more than the live log may keep. */
    private boolean exceedsWindow(LiveStream stream, StreamSnapshot memory, FoldStatus status) {
        TrimBounds.Bounds wanted = bounds.of(stream.settings(), clock.wallMs());
        return memory.lastOrdinal() - wanted.keepEvents() > status.archivedOrdinal()
                || (wanted.keepBytes() < SEALED_BYTES
                        && memory.slabBytesAfter(status.watermark()) >= wanted.keepBytes());
    }

    /** Time of the next check of a stream that has nothing due now, if nothing changes until then. Unix milliseconds, or {@link Long#MAX_VALUE}. */
    long nextCheckMs(LiveStream stream, StreamSnapshot memory, FoldStatus status) {
        long next = dueMs(stream, memory.oldestMsAfter(status.watermark()));
        long sealsInMs = memory.sealsInMs();
        if (sealsInMs < Long.MAX_VALUE && (next <= clock.wallMs() || isPressing(stream, memory, status))) {
            next = clock.wallMs() + sealsInMs;
        }
        long windowMs = windowCountsFromMs(memory, status);
        if (windowMs > clock.wallMs()) {
            return Math.min(next, windowMs);
        }
        long ageMs = stream.settings().liveMaxAgeMs();
        boolean trimmedByAge =
                ageMs != Units.NONE && !status.firstLive().equals(Position.ZERO) && isSafe(stream, status);
        return trimmedByAge ? Math.min(next, status.firstLive().ms() + ageMs + ageSlackMs(stream) + 1) : next;
    }

    /** Time by which a trim by age may be late. */
    private long ageSlackMs(LiveStream stream) {
        return streams.getAsInt() > MANY_STREAMS && !foldsAtOnce()
                ? Math.min(AGE_SLACK_MS_MAX, stream.settings().liveMaxAgeMs())
                : 0;
    }

    /**
     * The wall clock's time at which a stream's oldest sealed event must be folded; {@link Long#MAX_VALUE} if there is none, or if its id is
     * Redis's own, which needn't be a time.
     */
    private long dueMs(LiveStream stream, long oldestMs) {
        boolean isTime = oldestMs < Long.MAX_VALUE && !stream.id().generation().isAdopted();
        return isTime ? oldestMs + lagMsMax(stream) : Long.MAX_VALUE;
    }

    /** Longest time until a sealed event is folded. Events that are to be trimmed earlier than that are also folded earlier. */
    long lagMsMax(LiveStream stream) {
        long lagMs = stream.id().generation().isAdopted()
                ? Math.max(foldLagMsMax, Math.min(waiting * ADOPTED_FOLD_MS, ADOPTED_LAG_FACTOR_MAX * foldLagMsMax))
                : foldLagMsMax;
        return Math.min(lagMs - forceMs, stream.settings().liveMaxAgeMs());
    }

    /** True unless the tier lacks the oldest event of the live log: then nothing can be trimmed before the safe mark moves. */
    private boolean isSafe(LiveStream stream, FoldStatus status) {
        return !status.firstLive().isAfter(safe.of(stream.id()));
    }

    private boolean trimIsDue(LiveStream stream, StreamSnapshot memory, FoldStatus status) {
        if (!isSafe(stream, status)) {
            return false;
        }
        TrimBounds.Bounds wanted = bounds.of(stream.settings(), clock.wallMs());
        long gone = Math.min(memory.lastOrdinal() - wanted.keepEvents(), status.archivedOrdinal());
        // A live log whose trims wait for the tier is above its window most of the time anyway.
        long slack = safe.of(stream.id()).equals(Position.MAX) ? 0 : wanted.slackEvents();
        boolean tooMany = gone > status.liveFloorOrdinal() + slack;
        Position firstLive = status.firstLive();
        boolean tooOld = !firstLive.equals(Position.ZERO)
                && firstLive.isBefore(wanted.keepFrom())
                && wanted.keepFrom().ms() - firstLive.ms() >= ageSlackMs(stream)
                && firstLive.compareTo(status.watermark()) <= 0;
        return tooMany || tooOld || isTooLarge(memory, status, wanted.keepBytes());
    }

    private static boolean isTooLarge(StreamSnapshot memory, FoldStatus status, long keepBytes) {
        return keepBytes < Long.MAX_VALUE
                && status.foldedLiveBytes() > 0
                && status.foldedLiveBytes() > keepBytes - memory.payloadBytesAfter(status.watermark());
    }
}
