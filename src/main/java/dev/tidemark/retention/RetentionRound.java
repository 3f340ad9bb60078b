package dev.tidemark.retention;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.id.Position;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.Folds;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StreamSnapshot;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;

/**
 * One round over the streams that have changed or whose time has come. Folds what is due, and notes when to look again. So a round costs
 * only as much as there is to do, however many streams there are. One thread.
 */
final class RetentionRound {
    /** Longest time until a stream is looked at again, because the wall clock may be set meanwhile. */
    static final long LOOK_MS_MAX = 30_000;
    /** Time until the next look at a stream whose fold has failed, and isn't to be tried again at once. */
    static final long BACKOFF_LOOK_MS = 200;

    /**
     * Time until the next look at a stream whose trim has removed nothing. The fold trims older events in steps, so a live log may stay a
     * little above its window until more events come.
     */
    static final long IN_VAIN_LOOK_MS = 5_000;

    /** Wait for a fold that is due, after which health warns. */
    static final long BEHIND_MS = 20_000;

    private final Folds folds;
    private final RetentionBeat beat;
    private final Clock clock;
    /** Streams that wait for the fold, the longest first, each with the time when the fold was asked. */
    private final Map<LiveStream, Long> asked = new LinkedHashMap<>();

    /** Any thread reads. */
    private volatile Backlog backlog = new Backlog(0, 0);

    private record Backlog(int streams, long sinceNs) {}

    /**
     * Streams with something to fold, and the time when that was first seen. The ids don't tell the age, because they may be ahead of a
     * wall clock that was set back.
     */
    private final Map<LiveStream, Waiting> waiting = new HashMap<>();

    private record Waiting(long oldestMs, long sinceNs) {}

    /** The one time at which each stream is to be looked at. */
    private final Map<LiveStream, Long> looks = new HashMap<>();
    /** Looks in the order of their times. A look counts only if {@link #looks} still has this time for its stream. */
    private final PriorityQueue<Look> order = new PriorityQueue<>(Comparator.comparingLong(Look::atNs));

    private record Look(LiveStream stream, long atNs) {}

    /** @param folds completes futures on the round's own thread */
    RetentionRound(Folds folds, RetentionBeat beat, Clock clock) {
        this.folds = folds;
        this.beat = beat;
        this.clock = clock;
    }

    /** Sets the one time at which a stream is to be looked at: {@code delayMs} from now. */
    void lookIn(LiveStream stream, long delayMs) {
        long atNs = clock.monotonicNs() + delayMs * 1_000_000;
        Long before = looks.put(stream, atNs);
        if (before == null || before != atNs) {
            order.add(new Look(stream, atNs));
        }
    }

    /** Removes and returns the streams whose time has come. */
    private List<LiveStream> due() {
        List<LiveStream> due = new ArrayList<>();
        long nowNs = clock.monotonicNs();
        for (Look next = order.peek(); next != null && next.atNs <= nowNs; next = order.peek()) {
            order.remove();
            if (looks.remove(next.stream, next.atNs)) {
                due.add(next.stream);
            }
        }
        return due;
    }

    /** Number of streams that will be looked at, even if nothing changes in them. */
    int looksAhead() {
        return looks.size();
    }

    /**
     * Looks at the streams whose time has come, and at others.
     *
     * @param changed streams in which something has changed
     * @return true if there was any stream to look at
     */
    @CanIgnoreReturnValue
    boolean run(Collection<LiveStream> changed) {
        Collection<LiveStream> due = due();
        due.forEach(stream -> look(stream, true));
        changed.forEach(stream -> look(stream, false));
        backlog = new Backlog(
                asked.size(), asked.isEmpty() ? 0 : asked.values().iterator().next());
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

    private void look(LiveStream stream, boolean timeHasCome) {
        if (stream.isDeleted() || stream.isIdle()) {
            waiting.remove(stream);
            return;
        }
        if (asked.containsKey(stream)) {
            return;
        }
        FoldStatus status = folds.status(stream);
        if (clock.monotonicNs() < status.retryAtNs()) {
            lookIn(stream, BACKOFF_LOOK_MS);
            return;
        }
        StreamSnapshot memory = stream.snapshot();
        boolean open = memory.isOpen();
        // A closed stream has a time only because the live log has events of it that are due then.
        // An append opens only its own stripe, and the fold opens the others.
        boolean closedAndDue = !open && (timeHasCome || memory.tail().isAfter(Position.ZERO));
        long leftMs = leftMs(stream, status);
        if (closedAndDue || leftMs <= 0 || beat.isDue(stream, status)) {
            asked.put(stream, clock.monotonicNs());
            long lastOrdinal = stream.snapshot().lastOrdinal();
            Future<?> fold = open && beat.foldsAtOnce() ? folds.foldAll(stream) : folds.fold(stream);
            fold.onComplete(ended -> {
                asked.remove(stream);
                long nextMs = wasInVain(stream, status, lastOrdinal) ? IN_VAIN_LOOK_MS : 0;
                lookIn(stream, ended.succeeded() ? nextMs : BACKOFF_LOOK_MS);
            });
        } else if (open) {
            long nextMs = beat.nextLookMs(stream, status);
            long inMs = Math.min(leftMs, nextMs == Long.MAX_VALUE ? nextMs : nextMs - clock.wallMs());
            if (inMs < Long.MAX_VALUE) {
                lookWithin(stream, Math.max(1, Math.min(LOOK_MS_MAX, inMs)));
            }
        }
    }

    /** Keeps a look that comes sooner. Otherwise each append to a busy stream would add one to {@link #order}. */
    private void lookWithin(LiveStream stream, long delayMs) {
        Long planned = looks.get(stream);
        if (planned == null || planned - clock.monotonicNs() > (delayMs + 1) * 1_000_000) {
            lookIn(stream, delayMs);
        }
    }

    /** True if a fold has changed nothing, and the next look would only ask for the same trim again. */
    private boolean wasInVain(LiveStream stream, FoldStatus before, long lastOrdinal) {
        FoldStatus now = folds.status(stream);
        return now.retryAtNs() == 0
                && now.firstLive().equals(before.firstLive())
                && before.archivedOrdinal() == lastOrdinal
                && stream.snapshot().lastOrdinal() == lastOrdinal
                && beat.isDue(stream, now);
    }

    /**
     * Monotonic milliseconds until the stream's oldest sealed event must be folded, whatever the wall clock says; {@link Long#MAX_VALUE} if
     * there is none.
     */
    private long leftMs(LiveStream stream, FoldStatus status) {
        long oldestMs = beat.oldestSealedMs(stream, status);
        if (oldestMs == Long.MAX_VALUE) {
            waiting.remove(stream);
            return Long.MAX_VALUE;
        }
        Waiting seen = waiting.get(stream);
        if (seen == null || seen.oldestMs() != oldestMs) {
            seen = new Waiting(oldestMs, clock.monotonicNs());
            waiting.put(stream, seen);
        }
        return beat.lagMsMax(stream, waiting.size()) - (clock.monotonicNs() - seen.sinceNs()) / 1_000_000;
    }
}
