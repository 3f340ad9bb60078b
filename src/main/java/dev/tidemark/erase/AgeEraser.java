package dev.tidemark.erase;

import dev.tidemark.event.Aged;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.read.Seam;
import dev.tidemark.runtime.RemovalLog;
import io.vertx.core.Future;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Erases events by {@code event_max_age}, and by a {@link LateLimit}, in the streams that are awake. An idle stream
 * wakes when its oldest event is due.
 */
public final class AgeEraser {
    private static final Logger LOG = LoggerFactory.getLogger(AgeEraser.class);
    private final ErasePorts ports;
    private final ErasureRecorder recorder;
    private final RemovalLog removals;
    /** The streams to check, each with the time before which it had no event at the last check. Guarded by itself. */
    private final Map<KeeperStream, Long> watched = new LinkedHashMap<>();

    /** The late limits whose events aren't erased yet. */
    private final Map<KeeperStream, LateLimit> overdue = Collections.synchronizedMap(new WeakHashMap<>());

    /** The horizon that each member has reported to its head, or is reporting. */
    private final Map<KeeperStream, Position> reported = Collections.synchronizedMap(new WeakHashMap<>());

    private volatile Function<StreamId, Future<Void>> heads = id -> Future.failedFuture("the shard isn't served yet");
    private volatile String warning = "";

    private volatile boolean hasBegun;

    public AgeEraser(ErasePorts ports, ErasureRecorder recorder, RemovalLog removals) {
        this.removals = removals;
        this.ports = ports;
        this.recorder = recorder;
    }

    /** @param heads calls {@link EraseCalls#erased} at the head of a spread stream */
    public void reportTo(Function<StreamId, Future<Void>> heads) {
        this.heads = heads;
    }

    /** Records that a stream has woken, or has another record or archive. Any thread. */
    public void changed(KeeperStream stream) {
        if (isOfInterest(stream)) {
            synchronized (watched) {
                watched.put(stream, 0L);
            }
        }
    }

    /** Erases the events of a {@link LateLimit} at the next tick. Any thread. */
    public void erase(KeeperStream stream, LateLimit late) {
        if (late.through().equals(Position.ZERO)) {
            overdue.remove(stream);
        } else {
            overdue.put(stream, late);
            changed(stream);
        }
    }

    private boolean isOfInterest(KeeperStream stream) {
        return (stream.settings().erasesByAge() || lacksNext(stream) || overdue.containsKey(stream))
                && !stream.isIdle()
                && !stream.isDeleted();
    }

    private static boolean lacksNext(KeeperStream stream) {
        Erasure.Horizon horizon = stream.erasure().horizon();
        return horizon.stamp() > 0 && horizon.next().equals(Position.ZERO);
    }

    /** Erases the events that are due. The first call also looks for erased ones that are back. One call at a time. */
    public Future<?> tick() {
        if (!hasBegun) {
            hasBegun = true;
            var unused = recorder.sweepReturnedEvents();
        }
        long nowMs = ports.clock().retentionMs();
        List<KeeperStream> due;
        synchronized (watched) {
            watched.keySet().removeIf(stream -> !isOfInterest(stream));
            due = watched.entrySet().stream()
                    .filter(one -> ports.clock().trouble().isEmpty()
                            && one.getValue() <= one.getKey().settings().agedBeforeMs(nowMs))
                    .map(Map.Entry::getKey)
                    .toList();
            due.forEach(stream -> watched.put(stream, stream.settings().agedBeforeMs(nowMs) + 1));
        }
        AtomicReference<String> trouble = new AtomicReference<>("");
        return BoundedParallel.run(
                        ports,
                        due,
                        stream -> eraseIfDue(stream, nowMs).onComplete(checked -> report(stream)),
                        (stream, failure) -> {
                            trouble.set("old events of stream '" + stream.name() + "' can't be erased: "
                                    + failure.getMessage());
                            changed(stream);
                        })
                .onComplete(ended -> {
                    String found = Objects.requireNonNull(trouble.get());
                    if (warning.isEmpty() && !found.isEmpty()) {
                        LOG.warn("{}", found);
                    }
                    warning = found;
                });
    }

    private Future<?> eraseIfDue(KeeperStream stream, long nowMs) {
        LateLimit late = overdue.get(stream);
        if (late != null) {
            // The limit may have been raised since.
            boolean holds = late.through().ms() < nowMs - stream.settings().archiveMaxAgeMs();
            return (holds
                            ? open(stream)
                                    .compose(opened -> eraseThrough(stream, late.through(), RemovalLog.Kind.OVERDUE))
                            : Future.<Void>succeededFuture())
                    .onSuccess(erased -> {
                        overdue.remove(stream, late);
                        changed(stream);
                    });
        }
        if (lacksNext(stream)
                && ports.reads().watermark(stream).isAfter(stream.erasure().through())) {
            return recorder.recordNextEvent(stream).onSuccess(learnt -> changed(stream));
        }
        if (!stream.settings().erasesByAge()) {
            return Future.succeededFuture();
        }
        return open(stream).compose(opened -> {
            Seam seam = ports.reads().knownSeam(stream);
            long beforeMs = stream.settings().agedBeforeMs(nowMs);
            boolean isDue = seam.tail().isAfter(stream.erasure().through())
                    && seam.earliest().ms() < beforeMs
                    && !seam.isFinishedAt(seam.earliest());
            return isDue
                    ? eraseThrough(
                            stream, Position.min(Position.before(beforeMs), seam.frontier()), RemovalLog.Kind.ERASED)
                    : Future.<Void>succeededFuture();
        });
    }

    /** Opens a stream, unless its archive stands in because Redis is unreachable. */
    private static Future<Void> open(KeeperStream stream) {
        return stream.standsInThrough() == null ? stream.open() : Future.succeededFuture();
    }

    private Future<Void> eraseThrough(KeeperStream stream, Position bound, RemovalLog.Kind cause) {
        Aged.Cause limit = cause == RemovalLog.Kind.OVERDUE ? Aged.Cause.ARCHIVE_MAX_AGE : Aged.Cause.EVENT_MAX_AGE;
        return countRemoved(stream)
                .compose(before -> recorder.raiseHorizon(stream.id(), bound, limit)
                        .onSuccess(raised -> removals.add(
                                cause, stream.name(), stream.erasure().horizon().events() - before)));
    }

    /**
     * Number of events that are erased or pruned so far. A horizon counts the events of pruned files too, and these may
     * reach beyond the horizon. Never fails.
     */
    private Future<Long> countRemoved(KeeperStream stream) {
        Erasure.Horizon horizon = stream.erasure().horizon();
        Seam seam = ports.reads().knownSeam(stream);
        boolean mayBePruned = seam.archivedEvents() > 0
                && !seam.earliest().isAfter(seam.watermark())
                && !seam.earliest().equals(horizon.next());
        return mayBePruned
                ? ports.reads()
                        .eventsThrough(stream, seam.earliest())
                        .map(events -> events - 1)
                        .otherwise(horizon.events())
                : Future.succeededFuture(horizon.events());
    }

    /**
     * Reports a member's horizon to its head, where the groups run; the head may have nothing to erase itself. No tick
     * waits for a head, and the next tick repeats a failed report.
     */
    private void report(KeeperStream stream) {
        Membership member = stream.membership();
        Position horizon = stream.erasure().through();
        if (member == null || member.isHead() || horizon.equals(Position.ZERO)) {
            return;
        }
        if (!horizon.equals(reported.put(stream, horizon))) {
            heads.apply(stream.id()).onFailure(failure -> {
                reported.remove(stream, horizon);
                changed(stream);
            });
        }
    }

    /** The failure of the last tick; empty if there was none. Any thread. */
    public String warning() {
        return warning;
    }
}
