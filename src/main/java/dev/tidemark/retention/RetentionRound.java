package dev.tidemark.retention;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.id.Position;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.TimingWheel;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.Folds;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StreamSnapshot;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * One round over the streams that have changed or are due for a check. Requests the folds that are due, and schedules each stream's next check. So a round's
 * cost depends only on the work to do, however many streams there are. One thread.
 */
final class RetentionRound implements Folds.Outcomes {
    /** Longest time until a stream is checked again, because the wall clock may be set meanwhile. */
    static final long CHECK_MS_MAX = 30_000;
    /** Time until the next check of a stream whose fold has failed, and isn't to be tried again at once. */
    static final long BACKOFF_CHECK_MS = 200;

    /**
     * Time until the next check of a stream whose trim has removed nothing. The fold trims older events in steps, so a live log may stay a little above its
     * window until more events come.
     */
    static final long IN_VAIN_CHECK_MS = 5_000;

    /** Wait for a fold that is due, after which health warns. */
    static final long BEHIND_MS = 20_000;

    private final Folds folds;
    private final FoldSchedule schedule;
    private final Clock clock;
    /** Streams that wait for the fold, the longest first. */
    private final Set<Watch> asked = new LinkedHashSet<>();

    /** The number of streams that wait for the fold, and since when the first one waits. Read by any thread. */
    private volatile Backlog backlog = new Backlog(0, 0);

    private record Backlog(int streams, long sinceNs) {}

    /** The streams that have a scheduled check, a requested fold, or events to fold. */
    private final Map<LiveStream, Watch> watches = new HashMap<>();

    /** All that the round knows of a stream. */
    private final class Watch implements TimingWheel.Timed {
        final LiveStream stream;
        final TimingWheel.Alarm alarm;
        /** True if a check of the stream is scheduled, and the time of that check. */
        boolean hasCheck;

        long checkAtNs;

        /** True while the stream waits for the fold, and the time when the fold was asked. */
        boolean isAsked;

        long askedNs;

        /** True if that fold goes before ordinary ones. */
        boolean isUrgent;
        /** Time in the id of the oldest event to fold; {@link Long#MAX_VALUE} if there is none. */
        long oldestMs = Long.MAX_VALUE;
        /** Time when that event was first seen. Its id doesn't show the age, because it may be ahead of a wall clock that was set back. */
        long seenNs;

        Watch(LiveStream stream) {
            this.stream = stream;
            alarm = wheel.add(this);
        }

        @Override
        public long visit(long nowNs) {
            if (hasCheck && checkAtNs - nowNs <= 0) {
                hasCheck = false;
                due.add(this);
            }
            return hasCheck ? checkAtNs - nowNs : TimingWheel.IDLE;
        }
    }

    private final TimingWheel wheel;

    /** The streams whose time has come in this round. */
    private final List<Watch> due = new ArrayList<>();

    /** The young streams that this round has found due, which are folded jointly. */
    private final List<LiveStream> young = new ArrayList<>();

    /** @param folds completes futures on the round's own thread */
    RetentionRound(Folds folds, FoldSchedule schedule, Clock clock) {
        this.folds = folds;
        this.schedule = schedule;
        this.clock = clock;
        wheel = new TimingWheel(clock.monotonicNs());
    }

    /** Schedules a stream's check for {@code delayMs} from now, replacing any scheduled one. */
    void checkIn(LiveStream stream, long delayMs) {
        checkIn(watch(stream), delayMs);
    }

    private Watch watch(LiveStream stream) {
        return watches.computeIfAbsent(stream, Watch::new);
    }

    private void checkIn(Watch watch, long delayMs) {
        watch.hasCheck = true;
        watch.checkAtNs = clock.monotonicNs() + delayMs * 1_000_000;
        watch.alarm.wakeIn(delayMs * 1_000_000);
    }

    /** Number of streams that will be checked, even if nothing changes in them. */
    int scheduledChecks() {
        return (int) watches.values().stream().filter(watch -> watch.hasCheck).count();
    }

    /**
     * Checks the streams that are due, and those that have changed.
     *
     * @param changed streams in which something has changed
     * @return true if there was any stream to check
     */
    @CanIgnoreReturnValue
    boolean run(Collection<LiveStream> changed) {
        due.clear();
        wheel.advance(clock.monotonicNs());
        due.forEach(watch -> visit(watch, true));
        changed.forEach(stream -> visit(watch(stream), false));
        if (!young.isEmpty()) {
            List<LiveStream> all = List.copyOf(young);
            young.clear();
            folds.foldJointly(all, this);
        }
        backlog =
                new Backlog(asked.size(), asked.isEmpty() ? 0 : asked.iterator().next().askedNs);
        return !due.isEmpty() || !changed.isEmpty();
    }

    /** A warning if folds are far behind; empty otherwise. Any thread. */
    String warning() {
        Backlog now = backlog;
        long waitedMs = (clock.monotonicNs() - now.sinceNs) / 1_000_000;
        return now.streams == 0 || waitedMs < BEHIND_MS
                ? ""
                : "folds are behind: " + now.streams + (now.streams == 1 ? " stream waits" : " streams wait")
                        + ", the first since " + waitedMs / 1_000
                        + " s beyond fold_max_lag; their events stay in Redis meanwhile";
    }

    private void visit(Watch watch, boolean timeHasCome) {
        check(watch, timeHasCome);
        if (!watch.hasCheck && !watch.isAsked && watch.oldestMs == Long.MAX_VALUE) {
            watches.remove(watch.stream);
            watch.alarm.cancel();
        }
    }

    private void check(Watch watch, boolean timeHasCome) {
        LiveStream stream = watch.stream;
        if (stream.isDeleted() || stream.isIdle()) {
            see(watch, Long.MAX_VALUE);
            return;
        }
        if (watch.isAsked) {
            if (!watch.isUrgent && schedule.foldsAtOnce()) {
                // Otherwise all later folds would pass this one, for as long as Redis is full.
                watch.isUrgent = true;
                var unused = folds.foldAll(stream);
            }
            return;
        }
        FoldStatus status = folds.status(stream);
        if (clock.monotonicNs() < status.retryAtNs()) {
            checkIn(watch, BACKOFF_CHECK_MS);
            return;
        }
        StreamSnapshot memory = stream.snapshot();
        boolean open = memory.isOpen();
        // A closed stream has a time only because the live log has events of it that are due then.
        // An append opens only its own stripe, and the fold opens the others.
        boolean closedAndDue = !open && (timeHasCome || memory.tail().isAfter(Position.ZERO));
        long leftMs = leftMs(watch, memory, status);
        if (closedAndDue || leftMs <= 0 || schedule.isDue(stream, memory, status)) {
            watch.isAsked = true;
            watch.askedNs = clock.monotonicNs();
            asked.add(watch);
            watch.isUrgent = open && schedule.foldsAtOnce();
            if (open && !watch.isUrgent && watch.oldestMs < Long.MAX_VALUE && stream.isYoung()) {
                young.add(stream);
            } else {
                foldAlone(watch);
            }
        } else if (open) {
            long nextMs = schedule.nextCheckMs(stream, memory, status);
            long inMs = Math.min(leftMs, nextMs == Long.MAX_VALUE ? nextMs : nextMs - clock.wallMs());
            if (inMs < Long.MAX_VALUE) {
                checkWithin(watch, Math.max(1, Math.min(CHECK_MS_MAX, inMs)));
            }
        }
    }

    private void foldAlone(Watch watch) {
        LiveStream stream = watch.stream;
        FoldStatus status = folds.status(stream);
        long lastOrdinal = stream.snapshot().lastOrdinal();
        Future<?> fold = watch.isUrgent ? folds.foldAll(stream) : folds.fold(stream);
        fold.onComplete(ended -> {
            long nextMs = wasInVain(stream, status, lastOrdinal) ? IN_VAIN_CHECK_MS : 0;
            foldEnded(watch, ended.succeeded() ? nextMs : BACKOFF_CHECK_MS);
        });
    }

    private void foldEnded(Watch watch, long nextCheckMs) {
        watch.isAsked = false;
        asked.remove(watch);
        checkIn(watch, nextCheckMs);
    }

    @Override
    public void ended(List<LiveStream> streams) {
        streams.forEach(stream -> foldEnded(watch(stream), 0));
    }

    @Override
    public void left(List<LiveStream> streams) {
        streams.forEach(stream -> foldAlone(watch(stream)));
    }

    /** Schedules a check, unless an earlier one is scheduled. */
    private void checkWithin(Watch watch, long delayMs) {
        if (!watch.hasCheck || watch.checkAtNs - clock.monotonicNs() > (delayMs + 1) * 1_000_000) {
            checkIn(watch, delayMs);
        }
    }

    /** True if a fold has changed nothing, and the next check would only ask for the same trim again. */
    private boolean wasInVain(LiveStream stream, FoldStatus before, long lastOrdinal) {
        FoldStatus now = folds.status(stream);
        return now.retryAtNs() == 0
                && now.firstLive().equals(before.firstLive())
                && before.archivedOrdinal() == lastOrdinal
                && stream.snapshot().lastOrdinal() == lastOrdinal
                && schedule.isDue(stream, now);
    }

    /**
     * Monotonic milliseconds until the stream's oldest final event must be folded, whatever the wall clock says; {@link Long#MAX_VALUE} if
     * there is none.
     */
    private long leftMs(Watch watch, StreamSnapshot memory, FoldStatus status) {
        see(watch, memory.oldestMsAfter(status.watermark()));
        if (watch.oldestMs == Long.MAX_VALUE) {
            return Long.MAX_VALUE;
        }
        long leftMs = schedule.lagMsMax(watch.stream) - (clock.monotonicNs() - watch.seenNs) / 1_000_000;
        long sealsInMs = memory.sealsInMs();
        return leftMs > 0 || memory.oldestSealedMsAfter(status.watermark()) < Long.MAX_VALUE ? leftMs : sealsInMs;
    }

    private void see(Watch watch, long oldestMs) {
        if (watch.oldestMs != oldestMs) {
            schedule.waiting += (oldestMs == Long.MAX_VALUE ? 0 : 1) - (watch.oldestMs == Long.MAX_VALUE ? 0 : 1);
            watch.oldestMs = oldestMs;
            watch.seenNs = clock.monotonicNs();
        }
    }
}
