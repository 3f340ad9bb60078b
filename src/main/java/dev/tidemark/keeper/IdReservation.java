package dev.tidemark.keeper;

import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Generation;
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
 * Reserves time for ids, so that no id is assigned twice, even if Redis loses events. An id begins with a time in
 * milliseconds. The <i>limit</i> is a time above all ids that may have been assigned, and is written to disk with
 * fsync. All keepers of a shard share one reservation; any thread. An example:
 *
 * <ol>
 *   <li>The limit is 12:00:05. Keepers assign ids below it without any write ({@link #covers}).
 *   <li>Ids pass 12:00:03, so the limit is raised to 12:00:10 in the background ({@link #raiseIfNear}).
 *   <li>The process is killed at 12:00:04. The next one doesn't know the last id, so its ids begin at 12:00:10.
 * </ol>
 *
 * <p>Ids are then ahead of the clock for a while; that distance is their <i>lead</i>. The steps of the limit shrink as
 * the lead grows, so that repeated kills don't push ids ever further ahead ({@link #stepMs}). After a clean stop, each
 * stream simply continues after its own last id.
 *
 * <p>A limit far ahead of the clock was written while a clock was wrong. A start ignores such a limit after a clean
 * stop, or if the last acknowledged entry of each stripe is known for certain and no old write can still arrive in
 * Redis. Each stripe then continues above its own last entry, so only stripes that stored events at the wrong time stay
 * ahead.
 *
 * <p>This class also holds the other facts that an opening needs about the <i>predecessor</i>, the process that had the
 * shard before: whether it stopped cleanly, its frontiers ({@link Stop}), its last acknowledged entries, and whether
 * Redis may have lost events ({@link #lostBelowMs(StreamRecord)}).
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

    private final Store store;
    private final Clock clock;

    /**
     * The time at which this process's ids begin after a kill. Usually that is the predecessor's limit. If the limit
     * was far ahead and is ignored, it is about the present time, and so below {@link #furthestMs}.
     */
    private final long startMs;

    /**
     * The predecessor's limit as it was stored, or a far higher one that an earlier start has ignored; {@link
     * EventId#LAST_MS} if that time isn't plausible.
     */
    private final long furthestMs;

    /** The time at which frontiers begin after a kill. It is {@link #startMs}, unless the predecessor began far ahead. */
    private final long firstFrontiersMs;

    private final boolean cleanStart;

    /** True if the data directory shows no predecessor. Any streams in it then come from a restore. */
    private final boolean first;

    /**
     * The predecessor's frontiers, if it stopped cleanly. Otherwise {@link Stop#ms} is the time at which the
     * predecessor's frontiers began, and only later ones are listed.
     */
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

    /**
     * The latest time at which an id or a frontier may have stood when this process started. It is stored with the
     * limit, so that the next start doesn't go below it even if it ignores the limit. Guarded by {@link #raising}.
     */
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
        long nowMs = clock.wallMs();
        boolean isSet = clock.trouble().isEmpty();
        boolean needless = ((alone && acknowledged.isExact()) || (isSet && cleanStart && stop.folded()))
                && isFarAhead(startMs, nowMs);
        long stoppedMs = isSet && isFarAhead(stop.ms(), nowMs) ? 0 : stop.ms();
        this.startMs = needless ? Math.max(nowMs + AHEAD_MS, stoppedMs) : plausible(startMs, nowMs);
        // Even if the limit is ignored, frontiers start no earlier than those of a killed predecessor did (stop.ms()),
        // because a frontier must never go back.
        firstFrontiersMs = needless && !cleanStart ? Math.max(this.startMs, stop.ms()) : this.startMs;
        long highestMs = isFarAhead(store.highestMs(), startMs) ? store.highestMs() : startMs;
        this.furthestMs = highestMs < CheckedClock.END_MS ? highestMs : EventId.LAST_MS;
        this.cleanStart = cleanStart;
        first = startMs == 0;
        this.stop = stop;
    }

    /** True if only a wrong clock explains that a time lies so far after another. */
    public static boolean isFarAhead(long ms, long ofMs) {
        return ms > ofMs + Limits.IDS_AHEAD_MS_MAX;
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

    /** {@link #startMs()}, or a later time for a restored stream whose ids were ahead of the clock. */
    public long startMs(StreamId stream) {
        return Math.max(startMs, store.restoredBelowMs(stream.generation()));
    }

    /** The time below which all earlier processes have assigned their ids, even under a wrong clock. */
    public long earlierIdsBelowMs() {
        return Math.max(startMs, furthestMs);
    }

    /**
     * The first millisecond that new ids of any stream may have. It is 0 after a clean stop: each stream then continues
     * after its own ids, even if other streams are ahead of the clock.
     */
    public long mintFromMs() {
        return cleanStart ? 0 : startMs;
    }

    /** {@link #mintFromMs()}, or a later time for a restored stream whose ids were ahead of the clock. */
    public long mintFromMs(StreamId stream) {
        return Math.max(mintFromMs(), store.restoredBelowMs(stream.generation()));
    }

    /**
     * The latest time that an id from Tidemark can have, as far as is known. An entry in Redis with a much later id
     * comes from another program. There is no bound while the clock can't be trusted.
     */
    public long furthestMs() {
        return clock.trouble().isEmpty() ? Math.max(clock.latestMs(), Math.max(furthestMs, limitMs)) : EventId.LAST_MS;
    }

    /**
     * The highest frontier that the predecessor may have had in a stream with an acceptance window, several stripes or
     * members. Readers may have seen the order as final up to there, so new events must lie above it.
     */
    public Position frontierAtStart(StreamId stream, int stripes, long windowMs) {
        Position newest = Position.ZERO;
        for (int i = 0; i < stripes && startMs < furthestMs; i++) {
            // Reached only if a limit was ignored, so that neither startMs nor the clock bounds the old frontier. A
            // frontier never passes the newest entry of its stream, so that entry is the bound.
            newest = Position.max(
                    newest, acknowledged.of(new StripeId(stream, i)).entry());
        }
        if (cleanStart) {
            return Position.max(
                    stop.frontier(stream, windowMs, clock.wallMs()),
                    Position.min(newest, stop.frontier(stream, windowMs, stop.ms())));
        }
        Position listed = stop.frontiers().getOrDefault(stream, Position.ZERO);
        return Position.max(EventId.lastBefore(firstFrontiersMs), Position.max(newest, listed));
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

    /**
     * The frontiers that a {@link Stop} must list. A frontier usually trails the clock by the acceptance window, so the
     * next start can compute it: with a stop at 12:00:30 and a window of 10 s, it is 12:00:20. Only frontiers beyond
     * that default are listed. With a {@code stoppedMs} of 0, that is all of them.
     */
    private Map<StreamId, Position> frontiersAfter(long stoppedMs, Collection<? extends LiveStream> streams) {
        // A stop without a list, which gives each stream's default frontier.
        Stop plain = new Stop(stoppedMs, Map.of(), true);
        Map<StreamId, Position> frontiers = new HashMap<>();
        for (LiveStream stream : streams) {
            // In any other stream, the frontier is simply the last id.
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

        /** The latest time of a frontier, with or without those that are far ahead. */
        long highestMs(long nowMs, boolean withFarAhead) {
            return frontiers.values().stream()
                    .mapToLong(Position::ms)
                    .filter(frontierMs -> withFarAhead || !isFarAhead(frontierMs, nowMs))
                    .reduce(Math.min(ms, nowMs), Math::max);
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

    /**
     * True if an adopted stream may have had more events than this start finds. That is so if the data directory was
     * restored, or if the stream is older than a suspected loss in Redis.
     */
    public boolean mayLackEvents(StreamRecord stream) {
        return first || stream.createdMs() < lostBelowMs(stream);
    }

    /** See {@link LiveStream#downtimeEndMs}. The result lies below all later ids, even if the clock was ahead at that start. */
    public long downtimeEndMs(long ms) {
        long endMs = Math.min(store.downtimeEndMs(ms), Math.max(mintFromMs(), clock.wallMs()));
        return ms < endMs ? endMs : 0;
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
        return lostBelowMs == 0 || (lossMark != 0 && stream.afterLoss() == lossMark)
                ? 0
                : Math.max(lostBelowMs, store.restoredBelowMs(stream.id().generation()));
    }

    /** The {@link StreamRecord#afterLoss} of streams that are created now. */
    public long lossMark() {
        return lossMark;
    }

    /** The last acknowledged entry of each stripe, whether the predecessor or this process acknowledged it. */
    public LastAcknowledged acknowledged() {
        return acknowledged;
    }

    /**
     * True if a stripe must be fenced when it first opens, because appends of a killed predecessor may still reach
     * Redis.
     *
     * @param streamIsNew true if this process has created the stream
     */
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
     * Writes the first reservation, which shows a later start that a process was running. This limit isn't based on the
     * present time, because the machine's clock may not be set yet. The first append raises it.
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

    /** True while a write of the limit waits for object storage, which may be far away, and hasn't failed. */
    public boolean waitsForTier() {
        return lastError.isEmpty() && store.waitsForTier();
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
        // Frontiers that are far ahead are stored for their own streams, so that they don't move all others.
        long nowMs = clock.wallMs();
        frontiersMs = Math.max(frontiersMs, Math.max(firstFrontiersMs, stop.highestMs(nowMs, false)));
        long fromMs = Math.max(Math.max(ms, limitMs), Math.max(frontiersMs, stop.highestMs(nowMs, true)));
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
         * Time by which this machine's clock is ahead of Redis's clock; 0 if that doesn't matter. The lead of ids is
         * then measured against Redis's clock, so the limit moves in smaller steps.
         */
        default long clockLeadMs() {
            return 0;
        }

        /** True while a write waits for object storage. */
        default boolean waitsForTier() {
            return false;
        }

        /** The end of the time between two runs that contains a time; 0 if there is none. */
        default long downtimeEndMs(long ms) {
            return 0;
        }

        /** The highest limit that was ever stored; 0 if that is unknown. */
        default long highestMs() {
            return 0;
        }

        /** A time above the old server's ids, for a stream that was ahead of the clock at its restore; otherwise 0. */
        default long restoredBelowMs(Generation stream) {
            return 0;
        }
    }
}
