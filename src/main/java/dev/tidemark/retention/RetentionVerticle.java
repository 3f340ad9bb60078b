package dev.tidemark.retention;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.keeper.StreamVisits;
import dev.tidemark.runtime.AlignedTimers;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.Folds;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Drives retention. A few times a second, checks the streams that have changed or are due, and asks the fold for the work that is due. Never trims or prunes by
 * itself.
 */
public final class RetentionVerticle extends VerticleBase implements FoldRequests {
    private static final long TICK_MS = 100;
    /** The tick interval while nothing changes and nothing is due, so that a server without load is seldom woken. New work is seen that much later. */
    private static final long TICK_MS_MAX = 250;
    /** The tick interval if trims wait for the tier. A live log is far above its window then anyway, and each trim is a write to Redis. */
    private static final long TICK_MS_TIER = 500;
    /** Interval at which Redis is asked how full it is. */
    private static final long MEMORY_POLL_MS = 500;
    /** The interval of that poll while Redis has no memory limit, and so is never full. */
    private static final long MEMORY_POLL_MS_UNLIMITED = 2_000;
    /** Interval at which archives that may hold too much are checked. */
    private static final long PRUNE_MS = 2_000;
    /** Number of closed streams that one check opens in order to trim them. */
    private static final int CLOSED_PER_CHECK = 8;

    /** Pause before changes are collected again, for each stream that had one. So thousands of busy streams aren't checked at every tick. */
    private static final long CHANGE_CHECK_NS = 500_000;

    private static final long CHANGES_NS_MAX = 2_000_000_000;

    private final StreamDirectory streams;
    private final Clock clock;
    private final StreamVisits archives;
    private final StreamVisits liveLogs;
    private final Folds folds;
    private final FoldSchedule schedule;
    private final RetentionRound round;
    private final PruneRound prunes;
    private final MemoryPressure pressure;
    private final BooleanSupplier foldsAtOnce;
    private final SafeMark trimmable;
    private final Supplier<Future<MemoryPressure.Usage>> redisMemory;
    private long changesAtNs;

    /**
     * @param pressure decides, together with the windows, which events stay in live logs
     * @param overdue erases the events that a long file keeps beyond {@code archive_max_age}, and returns the time at which more are due
     * @param endangered true while events that aren't folded could be lost with a single machine; then they are folded at once
     * @param redisMemory asks Redis how full it is; completes on the caller's context
     * @param visitsMax most unchanged streams in a round of pruning, or of making room in Redis
     */
    public RetentionVerticle(
            StreamDirectory streams,
            Folds folds,
            MemoryPressure pressure,
            TierRules tier,
            Function<LiveStream, Future<Long>> overdue,
            BooleanSupplier endangered,
            Supplier<Future<MemoryPressure.Usage>> redisMemory,
            Clock clock,
            long foldLagMsMax,
            int visitsMax) {
        this.streams = streams;
        this.clock = clock;
        archives = new StreamVisits(streams.view(), visitsMax);
        liveLogs = new StreamVisits(streams.view(), visitsMax);
        changesAtNs = clock.monotonicNs();
        this.folds = folds;
        this.pressure = pressure;
        this.trimmable = tier.trimmable();
        this.redisMemory = redisMemory;
        this.foldsAtOnce = () -> pressure.isOn() || endangered.getAsBoolean();
        schedule = new FoldSchedule(
                pressure,
                trimmable,
                clock,
                foldLagMsMax,
                foldsAtOnce,
                () -> streams.view().size());
        this.round = new RetentionRound(folds, schedule, clock);
        this.prunes = new PruneRound(folds, tier, overdue, clock);
    }

    @Override
    public Future<?> start() {
        tickIn(TICK_MS);
        AlignedTimers.next(context, MEMORY_POLL_MS, this::pollMemory);
        streams.watchStorage(archives::changed);
        vertx.setPeriodic(PRUNE_MS, timer -> {
            if (prunes.isReady()) {
                prunes.run(archives.next());
            }
        });
        return Future.succeededFuture();
    }

    private void tickIn(long ms) {
        AlignedTimers.next(context, ms, () -> {
            boolean hasWork = false;
            try {
                hasWork = round.run(takeChanged()) || changesAtNs - clock.monotonicNs() > 0;
            } finally {
                tickIn(tickMs(hasWork));
            }
        });
    }

    private List<LiveStream> takeChanged() {
        long nowNs = clock.monotonicNs();
        if (changesAtNs - nowNs > 0 && !foldsAtOnce.getAsBoolean()) {
            return List.of();
        }
        List<LiveStream> changed = streams.takeChanged();
        changesAtNs = nowNs + Math.min(CHANGES_NS_MAX, changed.size() * CHANGE_CHECK_NS);
        return changed;
    }

    private long tickMs(boolean hasWork) {
        if (!trimmable.equals(SafeMark.NOT_NEEDED) && !foldsAtOnce.getAsBoolean()) {
            return TICK_MS_TIER;
        }
        return hasWork ? TICK_MS : TICK_MS_MAX;
    }

    private void pollMemory() {
        redisMemory.get().onComplete(responded -> {
            if (responded.succeeded()) {
                pressure.update(responded.result(), this::oldestFoldedMs);
            }
            boolean isPressed = pressure.trimsEarly() || foldsAtOnce.getAsBoolean();
            if (isPressed) {
                checkUnchanged();
            }
            boolean calm = responded.succeeded() && responded.result().maxBytes() == 0 && !isPressed;
            long pauseMs = responded.succeeded() && pressure.isAwaited ? TICK_MS : MEMORY_POLL_MS;
            AlignedTimers.next(context, calm ? MEMORY_POLL_MS_UNLIMITED : pauseMs, this::pollMemory);
        });
    }

    /** Time of the oldest event in a live log that could be trimmed. */
    private long oldestFoldedMs() {
        long oldestMs = Long.MAX_VALUE;
        for (LiveStream stream : streams.view()) {
            FoldStatus status = folds.status(stream);
            Position first = status.firstLive();
            Position safe = Position.min(status.watermark(), trimmable.of(stream.id()));
            if (!first.equals(Position.ZERO) && first.compareTo(safe) <= 0) {
                oldestMs = Math.min(oldestMs, first.ms());
            }
        }
        return oldestMs;
    }

    /** Checks streams that haven't changed, because the bounds of a full Redis move for all streams. The tick checks those with new events. */
    private void checkUnchanged() {
        int closed = 0;
        List<LiveStream> open = new ArrayList<>();
        for (LiveStream stream : liveLogs.next()) {
            if (stream.snapshot(0).isOpen()) {
                open.add(stream);
            } else if (pressure.trimsEarly() && closed++ < CLOSED_PER_CHECK) {
                round.checkIn(stream, 0);
            }
        }
        round.run(open);
    }

    /** Makes folds due earlier by the time that they wait for a shared fsync. Any thread. */
    public void foldEarlierBy(long ms) {
        schedule.forceMs = ms;
    }

    /** A warning if folds are far behind; empty otherwise. Any thread. */
    public String warning() {
        return round.warning();
    }

    /** Checks a stream after a delay. A closed stream is then opened, folded and trimmed. Any thread. */
    public void checkIn(LiveStream stream, long delayMs) {
        context.runOnContext(nothing -> round.checkIn(stream, delayMs));
    }

    /** Trims the events that only waited for the tier. Call this when the safe mark has moved. Any thread. */
    public void copied(LiveStream stream) {
        if (!folds.status(stream).firstLive().equals(Position.ZERO)) {
            checkIn(stream, 0);
        }
    }

    @Override
    public Future<Position> foldNow(StreamName name) {
        LiveStream stream = streams.find(name);
        return stream == null ? Future.failedFuture(Problem.noStream(name)) : folds.foldAll(stream);
    }
}
