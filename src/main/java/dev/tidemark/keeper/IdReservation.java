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
 * Reserves time for ids, so that no id is assigned twice, even if Redis loses events. The <i>limit</i> is a time above
 * all ids that may have been assigned. It is written to disk with fsync, and raised some seconds at a time. After a
 * kill, new ids begin at or above the limit of the <i>predecessor</i>, the process that had the shard before. All
 * keepers of a shard share one reservation; any thread.
 *
 * <p>A limit far ahead of the clock was written while a clock was wrong. A start ignores such a limit if the last
 * acknowledged entry of each stripe is known for certain, and no write of the predecessor can still arrive. Each stripe
 * then continues above its own last entry, so only stripes that stored events at the wrong time stay ahead.
 */
public final class IdReservation {
    /** The usual step by which the limit is raised. */
    static final long AHEAD_MS = 5_000;
    /** The limit is raised in the background when ids come this close to it. */
    static final long LOW_MS = 2_000;
    /**
     * The smallest step of the limit, used while ids are ahead of the clock. A start takes longer than this, so
     * restarts don't push ids further ahead.
     */
    private static final long STEP_MS = 50;
    /**
     * Maximum time by which an id is ahead of a correct clock. This bounds the ids of lost events if the limit is lost
     * too.
     */
    public static final long LEAD_MS_MAX = AHEAD_MS + LOW_MS + 1_000;
    /**
     * Maximum time by which the limit is ahead of a correct clock, except after a large burst. Smaller jumps of the
     * clock are followed at once.
     */
    private static final long AHEAD_MS_MAX = 15_000;

    private final Store store;
    private final Clock clock;

    /**
     * The time at which this process's ids begin after a kill. Usually that is the predecessor's limit. If the limit
     * was far ahead and is ignored, it is about the present time, and so below {@link #furthestMs}.
     */
    private final long startMs;

    /** The predecessor's limit as it was stored; {@link EventId#LAST_MS} if that time isn't plausible. */
    private final long furthestMs;

    private final boolean cleanStart;

    /** True if the data directory shows no predecessor. Any streams in it then come from a restore. */
    private final boolean first;

    private final Stop stop;

    /**
     * Any stream may have lost its newest events before this time; 0 for no such loss. Streams that are created after
     * the loss have {@link #lossMark} in their records, which exempts them.
     */
    private final long lostBelowMs;

    private final long lossMark;
    private final LastAcknowledged acknowledged;

    /** True while the limit is being written. */
    private final AtomicBoolean raising = new AtomicBoolean();

    /** The latest millisecond of an assigned id. */
    private final AtomicLong usedMs = new AtomicLong();

    private final Promise<Void> firstAttempt = Promise.promise();

    /** The limit that this process has stored; 0 before the first write. */
    private volatile long limitMs;

    private volatile String lastError = "";

    /** Latest time at which a frontier of this process began. Guarded by {@link #raising}. */
    private volatile long frontiersMs;

    /**
     * @param startMs the predecessor's limit: ids of this process start there
     * @param cleanStart true if the predecessor stopped cleanly, so that none of its writes can still reach Redis
     * @param stop the frontiers at a clean stop; otherwise only the time at which the predecessor's ids began
     * @param lostBelowMs Redis may have lost the newest events that were acknowledged before this time, without a
     *     trace; 0 if it never did
     * @param lossMark identifies the newest such loss; 0 for none
     * @param acknowledged the last entries that the predecessor acknowledged
     * @param alone true if the predecessor has no connection left through which a write could still arrive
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
        this.lostBelowMs = plausible(lostBelowMs, clock.wallMs());
        this.acknowledged = acknowledged;
        this.lossMark = lossMark;
        this.store = store;
        this.clock = clock;
        // The stored limit is far ahead of the clock, and can be ignored safely; see the class comment.
        boolean needless = alone && acknowledged.isExact() && startMs > clock.wallMs() + AHEAD_MS_MAX;
        // Frontiers may have reached the time at which the predecessor's ids began. They never go back.
        this.startMs = needless ? Math.max(clock.wallMs() + AHEAD_MS, stop.ms()) : plausible(startMs, clock.wallMs());
        this.furthestMs = startMs < CheckedClock.END_MS ? startMs : EventId.LAST_MS;
        this.cleanStart = cleanStart;
        first = startMs == 0;
        this.stop = stop;
    }

    /**
     * Returns a time from disk if it is plausible, and otherwise about the present time. A time from {@link
     * CheckedClock#END_MS} on isn't plausible. Events that really have such times are found in their streams.
     */
    public static long plausible(long writtenMs, long nowMs) {
        return writtenMs < CheckedClock.END_MS ? writtenMs : nowMs + AHEAD_MS;
    }

    /** A time above all ids that may have been assigned until now, given a stored limit that may be outdated. */
    public static long above(long writtenMs, long nowMs) {
        // Take the later of two bounds: one more step after the stored limit, or the most that ids can be ahead of a
        // correct clock.
        long knownMs = plausible(writtenMs, nowMs);
        return Math.max(knownMs + stepMs(knownMs, nowMs), nowMs + LEAD_MS_MAX);
    }

    /**
     * The step by which the limit is raised from {@code fromMs}. Steps shrink as ids near {@link #LEAD_MS_MAX}. If a
     * wrong clock has put ids far beyond that bound, they get full steps.
     */
    private static long stepMs(long fromMs, long nowMs) {
        // With a lead of up to 2 s the step is 5 s, with 4 s it is 3 s, and from 7 s to 10 s it is STEP_MS.
        long leadMs = fromMs - nowMs;
        return leadMs > LEAD_MS_MAX + LOW_MS
                ? AHEAD_MS
                : Math.max(STEP_MS, Math.min(AHEAD_MS, AHEAD_MS + LOW_MS - leadMs));
    }

    /** The predecessor's limit, or about the present time if that limit was far ahead and is ignored. */
    public long startMs() {
        return startMs;
    }

    /**
     * The first millisecond that new ids of any stream may have. It is 0 after a clean stop: each stream then continues
     * after its own ids, even if other streams are ahead of the clock.
     */
    public long mintFromMs() {
        return cleanStart ? 0 : startMs;
    }

    /**
     * The latest time that an id from Tidemark can have, as far as is known. Much later ids come from other programs.
     */
    public long furthestMs() {
        return clock.trouble().isEmpty() ? Math.max(clock.latestMs(), Math.max(furthestMs, limitMs)) : EventId.LAST_MS;
    }

    /** The highest frontier that the predecessor may have had in a stream whose order isn't final on arrival. */
    public Position frontierAtStart(StreamId stream, int stripes, long windowMs) {
        if (cleanStart) {
            return stop.frontier(stream, windowMs, clock.wallMs());
        }
        Position frontier = EventId.lastBefore(startMs);
        for (int i = 0; i < stripes && startMs < furthestMs; i++) {
            // Reached only if the predecessor's limit was ignored, so that startMs doesn't bound the old frontier. A
            // frontier never passes the newest entry of its stream, so that entry is the bound.
            frontier = Position.max(
                    frontier, acknowledged.of(new StripeId(stream, i)).entry());
        }
        return frontier;
    }

    /** The streams' frontiers, to be stored at a clean stop. Call it when all appends have their responses. */
    public Stop stop(Collection<? extends LiveStream> streams) {
        long stoppedMs = clock.wallMs();
        return new Stop(stoppedMs, frontiersAfter(stoppedMs, streams), true);
    }

    /**
     * The streams' frontiers for a successor on another machine. Unlike {@link #stop}, this lists all frontiers,
     * because that machine's clock may be behind.
     */
    public Stop handOver(Collection<? extends LiveStream> streams) {
        return new Stop(clock.wallMs(), frontiersAfter(0, streams), false);
    }

    /** The frontiers that lie beyond their default: {@code stoppedMs} minus the stream's acceptance window. */
    private Map<StreamId, Position> frontiersAfter(long stoppedMs, Collection<? extends LiveStream> streams) {
        // A stop without a list, which gives each stream's default frontier.
        Stop plain = new Stop(stoppedMs, Map.of(), true);
        Map<StreamId, Position> frontiers = new HashMap<>();
        for (LiveStream stream : streams) {
            if (!stream.settings().arrivesInOrder() || stream.membership() != null) {
                long windowMs = stream.settings().acceptanceWindowMs();
                StreamSnapshot snapshot = stream.snapshot();
                // A stream that this process never opened still has the frontier of the predecessor.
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
     * @param frontiers the frontiers that lay beyond their default: {@code ms} minus the stream's acceptance window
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

        /**
         * A stream's frontier at the stop.
         *
         * @param nowMs present time; if that is earlier than the stop, the clock was ahead then or is behind now
         */
        Position frontier(StreamId stream, long windowMs, long nowMs) {
            return frontiers.getOrDefault(stream, EventId.lastBefore(Math.min(ms, nowMs) - windowMs));
        }
    }

    /** True if an adopted stream may have had more events than this start finds. */
    public boolean mayLackEvents(StreamRecord stream) {
        return first || stream.createdMs() < lostBelowMs(stream);
    }

    /** True if the predecessor stopped cleanly. */
    public boolean isCleanStart() {
        return cleanStart;
    }

    /** True if the predecessor stopped cleanly, and had folded all events. */
    public boolean isAllFolded() {
        return cleanStart && stop.folded();
    }

    /**
     * The time up to which the stream may have lost events after its last known one. 0 if the stream was created after
     * the last loss.
     */
    public long lostBelowMs(StreamRecord stream) {
        return lossMark != 0 && stream.afterLoss() == lossMark ? 0 : lostBelowMs;
    }

    /** The {@link StreamRecord#afterLoss} of streams that are created now. */
    public long lossMark() {
        return lossMark;
    }

    /** The last acknowledged entry of each stripe, whether the predecessor or this process acknowledged it. */
    public LastAcknowledged acknowledged() {
        return acknowledged;
    }

    /** True if a stripe must be fenced at its first use. */
    public boolean needsFence(boolean streamIsNew) {
        return !cleanStart && !streamIsNew;
    }

    /** The limit: ids must have a time below it. 0 until the limit is first written. */
    public long limitMs() {
        return limitMs;
    }

    /** The latest millisecond of an assigned id, which a clean stop stores; 0 if no id was assigned. */
    public long usedMs() {
        return usedMs.get();
    }

    /**
     * Writes the first reservation, which shows that a process is running. It doesn't reach up to the present time,
     * because the clock may not be set yet.
     */
    public void begin() {
        raiseIfNear(0);
    }

    /** Completes when the first attempt to write the limit has ended, on any thread. */
    public Future<Void> firstAttempt() {
        return firstAttempt.future();
    }

    /** Raises the limit if {@code ms} is close to it, so that appends needn't wait for the write. */
    public void raiseIfNear(long ms) {
        // Close means less than LOW_MS, and less than half of the next step. Without the second condition, small steps
        // would make every append write the limit.
        if (limitMs - ms < LOW_MS && limitMs - ms < stepMs(limitMs, stepsFromMs()) / 2) {
            raise(ms);
        }
    }

    /** The present time, by the clock against which the lead of ids is measured; see {@link Store#clockLeadMs}. */
    private long stepsFromMs() {
        return clock.wallMs() - store.clockLeadMs();
    }

    /** The error message of the last attempt to write the limit; empty if that attempt succeeded. */
    public String lastError() {
        return lastError;
    }

    /** Records that ids up to {@code ms} were assigned. */
    public void used(long ms) {
        if (ms > usedMs.get()) {
            usedMs.accumulateAndGet(ms, Math::max);
        }
        raiseIfNear(ms);
    }

    /**
     * True if all ids below {@code endMs} are reserved, or if no ids are left to reserve. Otherwise begins to raise the
     * limit.
     */
    public boolean covers(long endMs) {
        if (endMs > limitMs && endMs <= EventId.LAST_MS) {
            raise(endMs);
        }
        return endMs <= limitMs || endMs > EventId.LAST_MS;
    }

    /** Begins to raise the limit above {@code ms}, unless a write is in progress. */
    public void raise(long ms) {
        write(ms, true);
    }

    /** Begins to write the current limit again, unless a write is in progress. */
    public void rewrite() {
        // Only a limit that was never written is raised.
        write(0, limitMs == 0);
    }

    /** Stores the limit, unless a write is in progress. With {@code moves}, the limit is first raised by one step. */
    private void write(long ms, boolean moves) {
        if (!raising.compareAndSet(false, true)) {
            return;
        }
        // The limit must also lie above earlier frontiers, because after a kill, frontiers begin at the limit.
        frontiersMs = Math.max(frontiersMs, Math.max(startMs, stop.highestMs(clock.wallMs())));
        long fromMs = Math.max(Math.max(ms, limitMs), frontiersMs);
        long target = moves ? fromMs + stepMs(fromMs, stepsFromMs()) : fromMs;
        store.store(target, frontiersMs).onComplete(stored -> {
            if (stored.succeeded()) {
                limitMs = Math.max(limitMs, target);
            }
            lastError = stored.succeeded()
                    ? ""
                    : "no ids can be reserved: "
                            + Objects.requireNonNullElseGet(stored.cause().getMessage(), stored.cause()::toString);
            raising.set(false);
            firstAttempt.tryComplete();
        });
    }

    /** Stores the limit durably. */
    @FunctionalInterface
    public interface Store {
        /**
         * Writes the limit, and completes after the fsync. Any thread; never blocks the caller.
         *
         * @param startMs latest time at which ids and frontiers of this process begin
         */
        Future<Void> store(long highMs, long startMs);

        /**
         * Time by which this machine's clock is ahead of the clock that would bound a loss. The limit then moves in
         * smaller steps.
         */
        default long clockLeadMs() {
            return 0;
        }
    }
}
