package dev.tidemark.keeper;

import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.runtime.CheckedClock;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StreamSnapshot;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The promise "ids with a time below H may have been handed out". It is forced to disk and moved ahead some seconds at a time. A start
 * mints at or above the H of its predecessor, so that no id is given twice, whatever was lost. All keepers of a process share one; any
 * thread.
 *
 * <p>An H far ahead of the clock was written while a clock was wrong. Such an H isn't needed if the last acknowledged entry of each stripe
 * is known for certain, and nothing of the predecessor can still arrive. Then each stripe goes on above its own last entry, and only
 * stripes that stored something at such a time stay ahead.
 */
public final class IdReservation {
    /** Distance between H and the time that is needed. */
    static final long AHEAD_MS = 5_000;
    /** Distance at which H is moved ahead in the background. */
    static final long LOW_MS = 2_000;
    /** Step of H while ids are ahead of the clock. Less than a start takes, so that restarts don't drive ids further ahead. */
    private static final long STEP_MS = 50;
    /** No id is further ahead of a right clock. That bounds the lost ids if H is lost too. */
    public static final long LEAD_MS_MAX = AHEAD_MS + LOW_MS + 1_000;
    /** Largest distance between H and a right clock, except after a large burst. Smaller steps of the clock are followed at once. */
    private static final long AHEAD_MS_MAX = 15_000;

    private final Store store;
    private final Clock clock;
    private final long startMs;
    /** Latest time that an id of ours can have, as far as is known. */
    private final long furthestMs;

    private final boolean cleanStart;

    /** True if the data directory knows of no predecessor. Streams that are there all the same were restored. */
    private final boolean first;

    private final Stop stop;
    private final long lostBelowMs;
    private final long lossMark;
    private final LastAcknowledged acknowledged;
    private final AtomicBoolean raising = new AtomicBoolean();
    private final AtomicLong usedMs = new AtomicLong();
    private final Promise<Void> tried = Promise.promise();
    private volatile long highMs;
    private volatile String trouble = "";
    /** Latest time at which a frontier of this process began. Guarded by {@link #raising}. */
    private volatile long frontiersMs;

    /**
     * @param startMs the predecessor's H: ids of this process start there
     * @param cleanStart true if the predecessor stopped cleanly, so that nothing of it can still be on its way to Redis
     * @param stop the frontiers at a clean stop; otherwise only the time at which the predecessor's ids began
     * @param lostBelowMs Redis may have lost the newest events that were acknowledged before this time, without a trace; 0 if it never did
     * @param lossMark names the newest such loss; 0 for none
     * @param acknowledged the last entries that the predecessor acknowledged
     * @param alone true if no connection of the predecessor is left from which something could still arrive
     */
    public IdReservation(
            Store store,
            Clock clock,
            long startMs,
            boolean cleanStart,
            Stop stop,
            long lostBelowMs,
            long lossMark,
            LastAcknowledged acknowledged,
            boolean alone) {
        this.lostBelowMs = believable(lostBelowMs, clock.wallMs());
        this.acknowledged = acknowledged;
        this.lossMark = lossMark;
        this.store = store;
        this.clock = clock;
        boolean needless = alone && acknowledged.isExact() && startMs > clock.wallMs() + AHEAD_MS_MAX;
        // Frontiers may have reached the time at which the predecessor's ids began. They never go back.
        this.startMs = needless ? Math.max(clock.wallMs() + AHEAD_MS, stop.ms()) : believable(startMs, clock.wallMs());
        this.furthestMs = startMs < CheckedClock.END_MS ? startMs : EventId.LAST_MS;
        this.cleanStart = cleanStart;
        first = startMs == 0;
        this.stop = stop;
    }

    /**
     * A time that was written to disk, or about the present time if the clock had passed {@link CheckedClock#END_MS} then. Events that were
     * really stored at such times are found in the streams.
     */
    public static long believable(long writtenMs, long nowMs) {
        return writtenMs < CheckedClock.END_MS ? writtenMs : nowMs + AHEAD_MS;
    }

    /** A time above all ids that may have been given out until now, if {@code writtenMs} is known but may be too low. */
    public static long above(long writtenMs, long nowMs) {
        long knownMs = believable(writtenMs, nowMs);
        return Math.max(knownMs + stepMs(knownMs, nowMs), nowMs + LEAD_MS_MAX);
    }

    /** The step by which H moves on from a time. Ids that a wrong clock has put far ahead have no bound to keep. */
    private static long stepMs(long fromMs, long nowMs) {
        long leadMs = fromMs - nowMs;
        return leadMs > LEAD_MS_MAX + LOW_MS
                ? AHEAD_MS
                : Math.max(STEP_MS, Math.min(AHEAD_MS, AHEAD_MS + LOW_MS - leadMs));
    }

    /** The predecessor's H, or about the present time if that H was far ahead and isn't needed. */
    public long startMs() {
        return startMs;
    }

    /**
     * The first millisecond in which this process may mint, whatever a stream holds. After a clean stop this is 0: each stream knows where
     * its own ids go on, and others that are ahead of the clock don't matter.
     */
    public long mintFromMs() {
        return cleanStart ? 0 : startMs;
    }

    /** The latest time that an id of ours can have, as far as is known. Much later ids come from others. */
    public long furthestMs() {
        return clock.trouble().isEmpty() ? Math.max(clock.latestMs(), Math.max(furthestMs, highMs)) : EventId.LAST_MS;
    }

    /** The highest frontier that the predecessor may have had in a stream whose order isn't final on arrival. */
    public Position frontierAtStart(StreamId stream, int stripes, long windowMs) {
        if (cleanStart) {
            return stop.frontier(stream, windowMs, clock.wallMs());
        }
        Position frontier = EventId.lastBefore(startMs);
        for (int i = 0; i < stripes && startMs < furthestMs; i++) {
            // A frontier never passes the newest entry of its stream.
            frontier = Position.max(
                    frontier, acknowledged.of(new StripeId(stream, i)).entry());
        }
        return frontier;
    }

    /** The frontiers of this process's streams, for a clean stop, once all appends are answered. */
    public Stop stop(Collection<? extends LiveStream> streams) {
        long stoppedMs = clock.wallMs();
        return new Stop(stoppedMs, frontiersAfter(stoppedMs, streams), true);
    }

    /** The same for a successor on another machine. All frontiers are named, because the clock there may be behind. */
    public Stop handOver(Collection<? extends LiveStream> streams) {
        return new Stop(clock.wallMs(), frontiersAfter(0, streams), false);
    }

    /** The frontiers that are further than a stop at {@code stoppedMs} would tell. */
    private Map<StreamId, Position> frontiersAfter(long stoppedMs, Collection<? extends LiveStream> streams) {
        Stop plain = new Stop(stoppedMs, Map.of(), true);
        Map<StreamId, Position> frontiers = new HashMap<>();
        for (LiveStream stream : streams) {
            if (!stream.settings().arrivesInOrder() || stream.membership() != null) {
                long windowMs = stream.settings().acceptanceWindowMs();
                StreamSnapshot snapshot = stream.snapshot();
                Position frontier = snapshot.isOpen()
                        ? snapshot.frontier()
                        : frontierAtStart(stream.id(), stream.stripes(), windowMs);
                if (frontier.isAfter(plain.frontier(stream.id(), windowMs, stoppedMs))) {
                    frontiers.put(stream.id(), frontier);
                }
            }
        }
        return frontiers;
    }

    /**
     * The frontiers of streams at a clean stop.
     *
     * @param ms time of the stop
     * @param frontiers frontiers that were further than {@code ms} and the stream's window tell
     * @param folded false if a shard was handed over: its newest events are only in Redis
     */
    public record Stop(long ms, Map<StreamId, Position> frontiers, boolean folded) {
        public static final Stop NONE = new Stop(0, Map.of(), true);

        public Stop {
            frontiers = Map.copyOf(frontiers);
        }

        /** The latest time of a frontier. */
        long highestMs(long nowMs) {
            return frontiers.values().stream().mapToLong(Position::ms).reduce(Math.min(ms, nowMs), Math::max);
        }

        /** @param nowMs present time; if that is earlier than the stop, the clock was ahead then or is behind now */
        Position frontier(StreamId stream, long windowMs, long nowMs) {
            return frontiers.getOrDefault(stream, EventId.lastBefore(Math.min(ms, nowMs) - windowMs));
        }
    }

    /** True if an adopted stream may have had more events than this start finds. */
    public boolean doubts(StreamRecord stream) {
        return first || stream.createdMs() < lostBelowMs(stream);
    }

    /** True if the predecessor stopped in order. */
    public boolean isCleanStart() {
        return cleanStart;
    }

    /** True if the predecessor stopped with everything folded and nothing on its way. */
    public boolean isAllFolded() {
        return cleanStart && stop.folded();
    }

    /** A time: if the stream's last known event is older, later ones may be lost. 0 if the stream was created after the last loss. */
    public long lostBelowMs(StreamRecord stream) {
        return lossMark != 0 && stream.afterLoss() == lossMark ? 0 : lostBelowMs;
    }

    /** The {@link StreamRecord#afterLoss} of streams that are created now. */
    public long lossMark() {
        return lossMark;
    }

    /** The last acknowledged entry of each stripe, by the predecessor and since. */
    public LastAcknowledged acknowledged() {
        return acknowledged;
    }

    /** True if a stripe must be fenced at its first use. */
    public boolean needsFence(boolean streamIsNew) {
        return !cleanStart && !streamIsNew;
    }

    /** H: ids must have a time below it. 0 before H was written for the first time. */
    public long highMs() {
        return highMs;
    }

    /** The latest millisecond in which ids were handed out, for a clean stop; 0 if there were none. */
    public long usedMs() {
        return usedMs.get();
    }

    /** Notes on disk that a process runs. Reserves nothing at the present time, because the clock may not be right yet. */
    public void begin() {
        ensure(0);
    }

    /** Completes when the first attempt to write H has ended, on any thread. */
    public Future<Void> tried() {
        return tried.future();
    }

    /** Moves H above {@code ms} early enough, so that appends needn't wait. */
    public void ensure(long ms) {
        if (highMs - ms < LOW_MS && highMs - ms < stepMs(highMs, stepsFromMs()) / 2) {
            raise(ms);
        }
    }

    private long stepsFromMs() {
        return clock.wallMs() - store.clockLeadMs();
    }

    /** The failure of the last attempt to move H, for people; empty if that succeeded. */
    public String trouble() {
        return trouble;
    }

    /** Notes that ids up to {@code ms} were handed out. */
    public void used(long ms) {
        if (ms > usedMs.get()) {
            usedMs.accumulateAndGet(ms, Math::max);
        }
        ensure(ms);
    }

    /** True if ids below that time are reserved, or if none are left; otherwise H is being raised. */
    public boolean covers(long endMs) {
        if (endMs > highMs && endMs <= EventId.LAST_MS) {
            raise(endMs);
        }
        return endMs <= highMs || endMs > EventId.LAST_MS;
    }

    /** Starts to move H above {@code ms}, unless H is being moved already. */
    public void raise(long ms) {
        write(ms, true);
    }

    /** Starts to write the same H again, unless H is being moved. */
    public void rewrite() {
        write(0, highMs == 0);
    }

    private void write(long ms, boolean moves) {
        if (!raising.compareAndSet(false, true)) {
            return;
        }
        // H also lies above earlier frontiers: after a kill, frontiers begin at H.
        frontiersMs = Math.max(frontiersMs, Math.max(startMs, stop.highestMs(clock.wallMs())));
        long fromMs = Math.max(Math.max(ms, highMs), frontiersMs);
        long target = moves ? fromMs + stepMs(fromMs, stepsFromMs()) : fromMs;
        store.store(target, frontiersMs).onComplete(stored -> {
            if (stored.succeeded()) {
                highMs = Math.max(highMs, target);
            }
            trouble = stored.succeeded()
                    ? ""
                    : "no ids can be reserved: "
                            + Objects.requireNonNullElseGet(stored.cause().getMessage(), stored.cause()::toString);
            raising.set(false);
            tried.tryComplete();
        });
    }

    /** Keeps H on disk. */
    @FunctionalInterface
    public interface Store {
        /**
         * Writes and forces H; completes when it is on disk. Any thread; never blocks the caller.
         *
         * @param startMs latest time at which ids and frontiers of this process begin
         */
        Future<Void> store(long highMs, long startMs);

        /** Time by which our clock is ahead of the one that bounds a loss. H moves in smaller steps then. */
        default long clockLeadMs() {
            return 0;
        }
    }
}
