package dev.tidemark.shard.storage;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.fold.StartupFolds;
import dev.tidemark.fold.StreamStore;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.retention.RetentionVerticle;
import dev.tidemark.shard.BackgroundWork;
import dev.tidemark.stream.Folds;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks streams in the background, even if nobody uses them: detects missing files, and folds the events that killed
 * processes have left in Redis. One event loop; the checks run on workers.
 *
 * <p>A folder's check reads the headers of its files, and all checks share a budget of headers per second
 * ({@link Archive#heads}). A check doesn't wait if the budget is used up. It stays <i>unfinished</i>, and is continued
 * once a second.
 */
final class ArchiveSurvey implements StartupFolds.Ports {
    private static final Logger LOG = LoggerFactory.getLogger(ArchiveSurvey.class);

    /** Number of archives that are checked before a pause. */
    private static final int SURVEYED_AT_ONCE = 64;

    private static final long SURVEY_PAUSE_MS = 20;
    /** Number of idle streams' folders that are checked in a second. Their rounds are slow, and far apart. */
    private static final int IDLE_A_SECOND = 100;

    private static final long IDLE_SURVEY_MS = 600_000;
    /** Delay before the events of killed processes are folded, so that the first clients' streams are opened first. */
    private static final long STARTUP_FOLDS_DELAY_MS = 2_000;

    /** The survey waits until no follower has returned for so long, but only at the start. */
    private static final long RETURNING_MS = 1_000;

    private static final long RETURNING_MS_MAX = 30_000;

    private final long beganNs;
    private final Storage.Dependencies dependencies;
    private final StreamStore store;
    private final Folds fold;
    private final RetentionVerticle retention;
    private final Archive archives;

    /** The streams whose folders have unread headers, in the order of their next checks. Guarded by this. */
    private final Set<StreamId> unfinished = new LinkedHashSet<>();
    /** The streams that a worker is checking. */
    private final Set<StreamId> checking = ConcurrentHashMap.newKeySet();

    ArchiveSurvey(Storage.Dependencies dependencies, StreamStore store, Folds fold, RetentionVerticle retention) {
        this.dependencies = dependencies;
        this.store = store;
        this.fold = fold;
        this.retention = retention;
        archives = dependencies.opened().archive();
        beganNs = dependencies.clock().monotonicNs();
    }

    void begin(StreamDirectory directory) {
        Collection<KeeperStream> streams = directory.view();
        // Four jobs: the folders of idle streams, the folders of awake ones, folders whose check is unfinished, and the
        // events that killed processes have left in Redis.
        if (!dependencies.opened().young().own().isEmpty()) {
            dependencies
                    .work()
                    .every(
                            IDLE_SURVEY_MS,
                            "the folders of idle streams can't be looked at",
                            () -> dependencies
                                    .vertx()
                                    .executeBlocking(
                                            () -> dependencies
                                                    .opened()
                                                    .young()
                                                    .queue()
                                                    .catalog()
                                                    .bases(),
                                            false)
                                    .compose(folders -> surveyIdle(
                                            directory, folders.keySet().iterator())));
        }
        dependencies
                .work()
                .every(
                        BackgroundWork.SELDOM_MS,
                        "the archives can't be looked at",
                        () -> survey(new ArrayDeque<>(streams)))
                .onSuccess(surveyed -> reportMissingFiles());
        dependencies
                .work()
                .every(
                        BackgroundWork.OFTEN_MS,
                        "the archives can't be looked at",
                        () -> unfinishedCount() == 0
                                ? Future.succeededFuture()
                                : dependencies.work().onWorker(() -> finishChecks(directory)));
        List<LiveStream> known = List.copyOf(streams);
        StartupFolds startupFolds =
                new StartupFolds(dependencies.liveLog(), dependencies.liveLog(), this, dependencies.clock());
        dependencies.vertx().setTimer(STARTUP_FOLDS_DELAY_MS, timer -> startupFolds.start(known));
    }

    /**
     * Checks the folders of all archives, some at a time, so that a removed file is noticed even without a read. A
     * stream that has lost files, or whose folds fail, is folded: that finds out what is left, or whether it has
     * recovered.
     */
    private Future<?> survey(Deque<KeeperStream> left) {
        if (left.isEmpty() || isStopping()) {
            return Future.succeededFuture();
        }
        if (areFollowersReturning()) {
            return dependencies.vertx().timer(RETURNING_MS).compose(passed -> survey(left));
        }
        List<KeeperStream> some = Stream.generate(left::remove)
                .limit(Math.min(left.size(), SURVEYED_AT_ONCE))
                .toList();
        return dependencies
                .work()
                .onWorker(() -> some.forEach(this::check))
                .compose(checked -> dependencies.vertx().timer(SURVEY_PAUSE_MS))
                .compose(passed -> survey(left));
    }

    /** True while a crowd of followers reconnects after the start, and needs the cores. */
    private boolean areFollowersReturning() {
        long nowNs = dependencies.clock().monotonicNs();
        Long askedNs = dependencies.keepers().counters.endAskedNs;
        return askedNs != null
                && nowNs - askedNs < RETURNING_MS * 1_000_000
                && nowNs - beganNs < RETURNING_MS_MAX * 1_000_000;
    }

    private Future<?> surveyIdle(StreamDirectory directory, Iterator<StreamId> left) {
        Promise<Void> done = Promise.promise();
        surveyIdle(directory, left, done);
        return done.future();
    }

    private void surveyIdle(StreamDirectory directory, Iterator<StreamId> left, Promise<Void> done) {
        if (!left.hasNext() || isStopping()) {
            done.complete();
            return;
        }
        dependencies
                .work()
                .onWorker(() -> {
                    for (int i = 0; i < IDLE_A_SECOND && left.hasNext(); i++) {
                        Optional.ofNullable(directory.find(left.next()))
                                .filter(KeeperStream::isIdle)
                                .ifPresent(this::check);
                    }
                })
                .compose(checked -> dependencies.vertx().timer(1_000))
                .onComplete(passed -> surveyIdle(directory, left, done), done::fail);
    }

    private void finishChecks(StreamDirectory directory) {
        // Check each waiting folder at most once. check() queues it again if it is still unfinished.
        for (int left = unfinishedCount(); left > 0 && !archives.heads().isEmpty(); left--) {
            Optional.ofNullable(directory.find(takeUnfinished())).ifPresent(this::check);
        }
    }

    private synchronized int unfinishedCount() {
        return unfinished.size();
    }

    private synchronized StreamId takeUnfinished() {
        StreamId first = unfinished.iterator().next();
        unfinished.remove(first);
        return first;
    }

    private synchronized void addUnfinished(StreamId stream) {
        unfinished.add(stream);
    }

    private void check(KeeperStream stream) {
        if (isStopping() || !checking.add(stream.id())) {
            return;
        }
        boolean lost = false;
        try {
            lost = store.checkFiles(stream.record());
            if (archives.hasUnfinishedCheck(stream.id())) {
                addUnfinished(stream.id());
            }
        } catch (ArchiveException e) {
            LOG.warn("{}", e.getMessage());
        } finally {
            checking.remove(stream.id());
        }
        if (lost || fold.status(stream).isFailing()) {
            fold.fold(stream).onFailure(failure -> LOG.debug("{}", failure.getMessage()));
        }
    }

    private void reportMissingFiles() {
        // A stream with a faulty record is refused as a whole, and has a line of its own.
        long count = archives.faults().all().stream()
                .filter(fault -> !fault.file().equals(StreamRecords.FILE))
                .count();
        if (count > 0) {
            LOG.warn(
                    "{} files of archives are missing or damaged: the rest is served, readers are told of the gaps",
                    count);
        }
    }

    // ---- for events that killed processes left in Redis

    /**
     * Folds at once, without the pause in which the shared queue gathers folds for one fsync. Only a few of these folds
     * run at a time, so that pause would slow them down.
     */
    @Override
    public Future<?> fold(LiveStream stream) {
        return fold.foldAll(stream);
    }

    @Override
    public void foldIn(LiveStream stream, long delayMs) {
        retention.checkIn(stream, delayMs);
    }

    @Override
    public Future<?> pause(long ms) {
        return dependencies.vertx().timer(ms);
    }

    @Override
    public boolean isStopping() {
        return dependencies.work().isStopping();
    }
}
