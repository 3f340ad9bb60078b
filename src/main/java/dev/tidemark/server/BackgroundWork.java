package dev.tidemark.server;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.StreamRecord;
import dev.tidemark.fold.Orphans;
import dev.tidemark.livelog.redis.RedisLiveLog;
import dev.tidemark.runtime.Beats;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The work that a server does by itself beside the verticles: looks at the disks and the archives, audits, picks up what dead processes
 * left, closes unused files. Everything belongs to one event loop, apart from work that blocks. All of it ends when the server stops.
 */
final class BackgroundWork implements Orphans.Ports {
    private static final Logger LOG = LoggerFactory.getLogger(BackgroundWork.class);
    private static final long DISK_LOOK_MS = 1_000;

    private static final long AUDIT_BEAT_MS = 500;
    private static final long TIER_BEAT_MS = 1_000;
    private static final long SURVEY_MS = 10_000;
    /** Number of archives that are looked at before a pause. */
    private static final int SURVEYED_AT_ONCE = 64;

    private static final long SURVEY_PAUSE_MS = 20;
    /** Time in which the first clients have their streams opened before those of dead processes are folded. */
    private static final long ORPHANS_MS = 2_000;

    /** Longest pause that may be cut short, to share a beat with other work. */
    private static final long BEAT_MS_MAX = 1_000;

    private static final long END_MS = 5_000;

    private final Vertx vertx;
    private final Assembly parts;
    private final Clock clock;
    private final long idleAfterMs;
    private final BooleanSupplier stopping;
    /** Tasks on workers. Any thread. */
    private final Set<Future<?>> underWay = ConcurrentHashMap.newKeySet();

    BackgroundWork(Vertx vertx, Assembly parts, Clock clock, long idleAfterMs, BooleanSupplier stopping) {
        this.vertx = vertx;
        this.parts = parts;
        this.clock = clock;
        this.idleAfterMs = idleAfterMs;
        this.stopping = stopping;
    }

    /** Looks at the disks again and again. Completes after the first look. */
    Future<Void> watchDisk() {
        return every(DISK_LOOK_MS, "the disk can't be looked at", () -> onWorker(parts.disk::look));
    }

    /** Begins everything else. */
    void start() {
        every(AUDIT_BEAT_MS, "streams can't be audited", parts.audits::beat);
        every(
                idleAfterMs,
                "the files of idle streams can't be closed",
                () -> onWorker(parts.found.archive()::closeUnused));
        if (!parts.edges.view().isEmpty()) {
            every(
                    Edges.FILES_LOOK_MS,
                    "tokens and certificates can't be read again",
                    () -> onWorker(parts.edges::lookAtFiles));
        }
        every(SURVEY_MS, "the archives can't be looked at", () -> survey(new ArrayDeque<>(parts.streams.view())))
                .onSuccess(surveyed -> tellOfMissingFiles());
        TierParts tier = parts.tier;
        if (tier != null) {
            every(TIER_BEAT_MS, "the tier can't be written", () -> awaited(tier.beat()));
        }
        RedisLiveLog liveLog = parts.found.live().liveLog();
        List<LiveStream> known = List.copyOf(parts.streams.view());
        vertx.setTimer(ORPHANS_MS, timer -> new Orphans(liveLog, liveLog, this, clock).lookAt(known));
        for (StreamRecord deleted : parts.found.listing().unfinished()) {
            parts.store
                    .finish(deleted)
                    .onFailure(failure ->
                            LOG.error("the removal of {} isn't finished: {}", deleted.id(), failure.getMessage()));
        }
    }

    /** Does some work now, and again after each pause. Completes after the first time, whether the work succeeded or not. */
    @CanIgnoreReturnValue
    private Future<Void> every(long pauseMs, String failed, Supplier<Future<?>> work) {
        if (stopping.getAsBoolean()) {
            return Future.succeededFuture();
        }
        return work.get()
                .onFailure(failure -> LOG.warn(
                        "{}: {}", failed, failure.getMessage() == null ? failure.toString() : failure.getMessage()))
                .transform(done -> {
                    if (pauseMs <= BEAT_MS_MAX) {
                        Beats.next(vertx.getOrCreateContext(), pauseMs, () -> every(pauseMs, failed, work));
                    } else {
                        vertx.setTimer(pauseMs, timer -> every(pauseMs, failed, work));
                    }
                    return Future.succeededFuture();
                });
    }

    private Future<?> onWorker(Runnable task) {
        return awaited(vertx.executeBlocking(Executors.callable(task), false));
    }

    private Future<?> awaited(Future<?> run) {
        underWay.add(run);
        return run.onComplete(ended -> underWay.remove(run));
    }

    /** Completes when no task is on a worker any more, or after some seconds. So a stop interrupts none. */
    Future<?> ended() {
        return Future.any(Future.join(List.copyOf(underWay)), vertx.timer(END_MS));
    }

    /**
     * Looks at the folders of all archives, some at a time, so that a removed file is noticed even if nobody reads. A stream that has lost
     * files, or whose folds fail, is folded: that finds out what is left, or whether all is well again.
     */
    private Future<?> survey(Deque<LiveStream> left) {
        if (left.isEmpty() || isStopping()) {
            return Future.succeededFuture();
        }
        List<LiveStream> some = Stream.generate(left::remove)
                .limit(Math.min(left.size(), SURVEYED_AT_ONCE))
                .toList();
        return onWorker(() -> some.forEach(this::look))
                .compose(looked -> vertx.timer(SURVEY_PAUSE_MS))
                .compose(passed -> survey(left));
    }

    private void look(LiveStream stream) {
        if (isStopping()) {
            return;
        }
        boolean lost = false;
        try {
            lost = parts.store.look(stream.id());
        } catch (ArchiveException e) {
            LOG.warn("{}", e.getMessage());
        }
        if (lost || parts.fold.status(stream).isFailing()) {
            parts.fold.fold(stream).onFailure(failure -> LOG.debug("{}", failure.getMessage()));
        }
    }

    private void tellOfMissingFiles() {
        int count = parts.found.archive().troubles().all().size();
        if (count > 0) {
            LOG.warn(
                    "{} files of archives are missing or damaged: the rest is served, readers are told of the gaps",
                    count);
        }
    }

    // ---- for events that dead processes left in Redis: they are picked up a little at a time, so that nothing else
    // waits

    @Override
    public Future<?> fold(LiveStream stream) {
        return parts.fold.fold(stream);
    }

    @Override
    public void foldIn(LiveStream stream, long delayMs) {
        parts.retention.lookIn(stream, delayMs);
    }

    @Override
    public Future<?> pause(long ms) {
        return vertx.timer(ms);
    }

    @Override
    public boolean isStopping() {
        return stopping.getAsBoolean();
    }
}
