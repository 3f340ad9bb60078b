package dev.tidemark.shard;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.catalog.FormatGate;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.fold.FoldWorkers;
import dev.tidemark.fold.Orphans;
import dev.tidemark.fold.StreamStore;
import dev.tidemark.keeper.JournalDirectory;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.livelog.process.ChildRedis;
import dev.tidemark.livelog.process.Scrubbing;
import dev.tidemark.read.audit.Audits;
import dev.tidemark.retention.RetentionVerticle;
import dev.tidemark.runtime.Beats;
import dev.tidemark.runtime.Clock;
import dev.tidemark.shard.interim.EndNotes;
import dev.tidemark.shard.state.ShardState;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.tier.sync.TierSync;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The work that a shard does by itself beside the verticles: looks at the disks and the archives, audits, picks up what dead processes
 * left, closes unused files, gets deleted streams out of Redis's files. Everything belongs to one event loop, apart from work that blocks. All of it ends when the shard stops.
 */
final class BackgroundWork implements Orphans.Ports {
    private static final Logger LOG = LoggerFactory.getLogger(BackgroundWork.class);
    private static final long DISK_LOOK_MS = 1_000;

    private static final long AUDIT_BEAT_MS = 500;
    private static final long TIER_BEAT_MS = 1_000;
    private static final long QUEUE_BEAT_MS = 500;
    private static final long VOUCH_MS = 5_000;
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
    private final ShardState.Found found;
    private final Collection<? extends LiveStream> streams;
    private final StreamStore store;
    private final FoldWorkers fold;
    private final RetentionVerticle retention;
    private final long eraseWithinMs;
    private final Clock clock;
    private final BooleanSupplier stopping;
    /** Null unless Redis is our own. */
    private final @Nullable Scrubbing scrubbing;

    /** Tasks on workers. Any thread. */
    private final Set<Future<?>> underWay = ConcurrentHashMap.newKeySet();

    /** @param streams a live view */
    BackgroundWork(
            Vertx vertx,
            ShardState.Found found,
            Collection<? extends LiveStream> streams,
            StreamStore store,
            FoldWorkers fold,
            RetentionVerticle retention,
            long eraseWithinMs,
            Clock clock,
            BooleanSupplier stopping) {
        this.vertx = vertx;
        this.found = found;
        this.streams = streams;
        this.store = store;
        this.fold = fold;
        this.retention = retention;
        this.eraseWithinMs = eraseWithinMs;
        this.clock = clock;
        this.stopping = stopping;
        ChildRedis child = found.live().child();
        scrubbing = child == null ? null : child.newScrubbing(eraseWithinMs);
    }

    /** Tells that live log and archive of a deleted stream are gone. Any thread. */
    void streamRemoved() {
        if (scrubbing != null) {
            scrubbing.deleted();
        }
    }

    /** Looks at the disks again and again. Completes after the first look. */
    Future<Void> watchDisk(DiskWatch disk) {
        return every(DISK_LOOK_MS, "the disk can't be looked at", () -> onWorker(disk::look));
    }

    /** Begins everything else. */
    void start(Audits audits, @Nullable TierSync tier, long idleAfterMs) {
        every(AUDIT_BEAT_MS, "streams can't be audited", audits::beat);
        every(idleAfterMs, "the files of idle streams can't be closed", () -> onWorker(found.archive()::closeUnused));
        every(SURVEY_MS, "the archives can't be looked at", () -> survey(new ArrayDeque<>(streams)))
                .onSuccess(surveyed -> tellOfMissingFiles());
        if (scrubbing != null) {
            every(DISK_LOOK_MS, "deleted streams can't be removed from Redis's files", scrubbing::look);
        }
        if (tier != null) {
            every(TIER_BEAT_MS, "the tier can't be written", () -> awaited(tier.beat()));
            if (found.tierOwner() != null) {
                every(
                        Math.min(SURVEY_MS, eraseWithinMs / 4),
                        "old tombstones stay in the tier",
                        () -> awaited(tier.sweepTombstones(eraseWithinMs)));
            }
        }
        LiveLog liveLog = found.live().liveLog();
        List<LiveStream> known = List.copyOf(streams);
        vertx.setTimer(ORPHANS_MS, timer -> new Orphans(liveLog, liveLog, this, clock).lookAt(known));
        for (StreamRecord deleted : found.listing().unfinished()) {
            store.finish(deleted)
                    .onFailure(failure ->
                            LOG.error("the removal of {} isn't finished: {}", deleted.id(), failure.getMessage()));
        }
    }

    /** Begins to delete the journals of deleted streams. */
    void sweep(JournalDirectory journals) {
        every(
                SURVEY_MS,
                "the groups of deleted streams can't be removed",
                () -> awaited(journals.deleteStrays(found.listing()::isUnreadable)));
    }

    /** Begins to see to it that the next owner finds the ends of all streams. */
    void keep(EndNotes ends) {
        every(TIER_BEAT_MS, "the ends of streams can't be written", () -> {
            ends.writeDue();
            return Future.succeededFuture();
        });
        forNextOwner("the ends of streams can't be written", ends::vouch);
    }

    /** Begins to see to it that the owner after an interim one finds the records of all streams. */
    void keep(Retelling records) {
        forNextOwner("the records of streams can't be written", records::ifRedisHasChanged);
    }

    /** A failure is no warning, because each outage of Redis causes one, and is reported elsewhere. */
    private void forNextOwner(String what, Supplier<Future<Void>> write) {
        every(
                VOUCH_MS,
                what,
                () -> write.get().otherwise(failure -> {
                    LOG.debug("{}: {}", what, failure.getMessage());
                    return null;
                }));
    }

    /** Begins the upkeep of the shared queue, if there is one. */
    void tend(YoungParts young, SafeMark prunable, DiskWatch disk, FormatGate formats) {
        if (young.exist()) {
            every(SURVEY_MS, "new streams still get folders", () -> young.admit(formats));
            onWorker(young::planAll).onFailure(failure -> LOG.error("the times of idle streams aren't known", failure));
            every(
                    QUEUE_BEAT_MS,
                    "the shared queue can't be tended",
                    () -> tendOn(() -> young.tend(prunable, disk.spareBytes())));
            every(QUEUE_BEAT_MS, "the shared queue can't be named in Redis", young::register);
            every(
                    SURVEY_MS,
                    "the shared queue can't be looked at",
                    () -> awaited(vertx.executeBlocking(
                            () -> {
                                young.look();
                                return young;
                            },
                            false)));
        }
    }

    private Future<?> tendOn(Callable<Boolean> tend) {
        Promise<Void> done = Promise.promise();
        tendOn(tend, done);
        return done.future();
    }

    private void tendOn(Callable<Boolean> tend, Promise<Void> done) {
        Future<Boolean> step = vertx.executeBlocking(tend, false);
        awaited(step).onComplete(ended -> {
            if (step.succeeded() && step.result() && !isStopping()) {
                tendOn(tend, done);
            } else if (step.succeeded()) {
                done.complete();
            } else {
                vertx.setTimer(SURVEY_MS, timer -> done.fail(step.cause()));
            }
        });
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
            lost = store.look(stream.id());
        } catch (ArchiveException e) {
            LOG.warn("{}", e.getMessage());
        }
        if (lost || fold.status(stream).isFailing()) {
            fold.fold(stream).onFailure(failure -> LOG.debug("{}", failure.getMessage()));
        }
    }

    private void tellOfMissingFiles() {
        int count = found.archive().troubles().all().size();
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
        return fold.fold(stream);
    }

    @Override
    public void foldIn(LiveStream stream, long delayMs) {
        retention.lookIn(stream, delayMs);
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
