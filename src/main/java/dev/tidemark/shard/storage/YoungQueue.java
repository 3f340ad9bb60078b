package dev.tidemark.shard.storage;

import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.shared.QueueHost;
import dev.tidemark.archive.shared.SharedFiles;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import dev.tidemark.fold.StreamStore;
import dev.tidemark.keeper.IdleStreams;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.retention.IdleRound;
import dev.tidemark.retention.LifetimeRound;
import dev.tidemark.retention.RetentionVerticle;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.shard.BackgroundWork;
import dev.tidemark.shard.ShardIds;
import dev.tidemark.shard.state.OpenedState;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.tier.owner.TierUpload;
import dev.tidemark.tier.sync.TierSync;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects the {@link SharedQueue}, the archive that young streams share, to the rest of a shard. Any thread.
 *
 * <ul>
 *   <li>At the start, {@link #addTo} makes the young streams known. Most of them stay idle.
 *   <li>{@link #startIdling} starts the job that lets unused streams become idle.
 *   <li>{@link #beginUpkeep} starts the queue's <i>upkeep</i>: compactions, checks of its files, and <i>moves</i>,
 *       which bring the events of a grown stream to its own folder.
 *   <li>{@link #source} presents the queue to the tier's uploader, which copies it like one stream.
 * </ul>
 *
 * <p>A shard is in one of three states. It will never have a queue, and this class does nothing. Or it may get one, but
 * has too few streams so far ({@link QueueAdmission}); the jobs then wait in {@link #withQueue}. Or the queue exists.
 *
 * <p>The queue is stored like two hidden streams, its entries and its index; {@code own()} has their records.
 */
final class YoungQueue {
    private static final Logger LOG = LoggerFactory.getLogger(YoungQueue.class);
    /** The settings with which the queue is uploaded. */
    private static final StreamSettings QUEUE = StreamSettings.DEFAULT.with(SharedFiles.SETTINGS);
    /** Interval of the upkeep, and of the attempts to register the queue. */
    private static final long BEAT_MS = 500;
    /**
     * Longest pause before a <i>round</i> of the queue, in which all waiting folds are written with one fsync. The
     * pause is also at most {@code fold_max_lag} divided by {@link #ROUND_PART}.
     */
    private static final long ROUND_MS_MAX = 1_000;

    private static final int ROUND_PART = 10;
    /**
     * Maximum number of concurrent moves of streams to their folders. Few, because the many similar streams of a shard
     * fill at the same time, and folds must continue.
     */
    private static final int MOVES_AT_ONCE = 2;

    /** Pause between moves that aren't urgent. A move takes several fsyncs, which delay those of Redis. */
    private static final long MOVE_PAUSE_MS = 100;

    private final Storage.Dependencies dependencies;
    private final OpenedState opened;
    private final SharedQueue queue;
    private final LiveLog liveLog;
    /** Null if there will be no queue. */
    private final @Nullable StreamId queueId;

    /** Wakes idle streams, and keeps track of them. Null before {@link #addTo}, and if there will be no queue. */
    private volatile @Nullable IdleStreams idle;
    /** The job that lets streams become idle; null until it starts. */
    private volatile @Nullable IdleRound round;

    private volatile boolean isRegistered;
    /** Jobs that start once the queue exists; a small server never gets one. On the shard's context. */
    private final List<Runnable> withQueue = new ArrayList<>();

    YoungQueue(Storage.Dependencies dependencies) {
        this.dependencies = dependencies;
        opened = dependencies.opened();
        queue = opened.young().queue();
        liveLog = opened.live().liveLog();
        queueId =
                opened.young().own().stream().map(StreamRecord::id).findFirst().orElse(null);
        isRegistered = queueId != null && opened.young().registered().contains(queueId.generation());
    }

    SharedQueue queue() {
        return queue;
    }

    /** True if the shard has a queue, or may get one. */
    boolean isPossible() {
        return queueId != null;
    }

    /** True once the queue is in Redis's registry. From then on, the next start notices if Redis loses its registry. */
    boolean isRegistered() {
        return isRegistered;
    }

    IdleStreams idle() {
        return Objects.requireNonNull(idle);
    }

    private void withQueue(Runnable begin) {
        if (queue.exists()) {
            begin.run();
        } else {
            withQueue.add(begin);
        }
    }

    // ---- start

    /**
     * Adds the young streams to a directory. Those that the previous process may have had open are woken, so that their
     * remaining events are folded.
     */
    void addTo(StreamDirectory directory, StreamKeys keys, QueueHost host) {
        if (!isPossible()) {
            return;
        }
        ShardIds ids = dependencies.ids();
        TierSync.Options tier = dependencies.options().tier();
        IdleStreams all = IdleStreams.of(directory, queue.catalog(), keys, ids.ids);
        all.leaveDiskAfter(tier == null ? Units.NONE : tier.localMaxAgeMs());
        all.setFileBytes(dependencies.options().fileBytes());
        idle = all;
        if (queue.exists()) {
            LOG.info("streams in the shared queue: {}", all.count());
        }
        Set<Generation> registered = opened.young().registered();
        // A stream may have been open if Redis's registry or the file of acknowledgements names it. Adopted streams are
        // always awake.
        for (StreamRecord stream :
                queue.catalog().streams(one -> one.isAdopted() || registered.contains(one) || ids.wasOpen(one))) {
            all.foundAwake(stream.id().name(), registered.contains(stream.id().generation()));
        }
        dependencies.options().measured().forEach(this::wakeAll);
        queue.host(host);
    }

    /**
     * Wakes the streams of a prefix whose streams have metrics of their own, because only streams that are awake have
     * metrics.
     */
    private void wakeAll(String prefix) {
        for (StreamRecord stream : queue.catalog().streamsWith(prefix)) {
            if (!stream.id().name().isJournal() && !idlesWithoutKeys(stream.id())) {
                var unused = idle().wake(stream.id());
            }
        }
    }

    /**
     * True if {@code archive.young_bytes: auto} isn't in effect, and the stream has no folder. Such a stream becomes
     * idle even if metrics of its own are configured for it. It then leaves no keys in Redis, not even in an external
     * one. Only the journals of a cluster keep theirs.
     */
    boolean idlesWithoutKeys(StreamId stream) {
        return !queue.options().isAuto() && !queue.catalog().hasFolder(stream);
    }

    /** Starts the job that lets streams become idle. Running the result stops it. */
    Runnable startIdling(StreamDirectory streams, IdleRound.Archives archives, LifetimeRound lives, EventLoop loop) {
        if (!isPossible()) {
            return () -> {};
        }
        withQueue(() -> {
            IdleRound idling = new IdleRound(
                    idle(),
                    dependencies.keepers(),
                    archives,
                    dependencies.options().keeperLimits().idleMs(),
                    loop,
                    dependencies.clock());
            round = idling;
            idle().watch(idling::changed);
            idle().watch(lives::changed);
            lives.watchAlways();
            streams.view().forEach(idling::changed);
            idling.start();
        });
        return () -> Optional.ofNullable(round).ifPresent(IdleRound::stop);
    }

    /**
     * True if Redis needn't keep a young stream's archived events. That needs three things: the queue's index lists the
     * stream's newest entry, the queue has no work left for the stream, and the tier has that entry.
     *
     * @param copied how far the tier has the queue; sets no limit if trims don't wait for the tier
     */
    boolean isDurable(StreamId id, SafeMark copied) {
        return queue.catalog().isSettled(id) && isCopied(id, copied);
    }

    /** True if the tier has the newest entry of a stream. */
    boolean isCopied(StreamId id, SafeMark copied) {
        return queue.inTier().isCopied(id, copied.of(Objects.requireNonNull(queueId)));
    }

    // ---- upkeep

    /**
     * Starts the queue's periodic jobs, now or once the queue exists.
     *
     * @param prunable nothing above this position leaves the queue
     */
    void beginUpkeep(StreamDirectory streams, StreamStore store, RetentionVerticle retention, SafeMark prunable) {
        if (!isPossible()) {
            return;
        }
        withQueue(() -> {
            gatherFolds(retention);
            repeat(streams, store, prunable);
        });
        new QueueAdmission(dependencies, streams, () -> {
                    withQueue.forEach(Runnable::run);
                    withQueue.clear();
                    registerNew(streams);
                })
                .start();
    }

    /**
     * Adds the streams that were created just before the queue to Redis's registry. Only a registered stream may enter
     * the queue. These streams then enter it with their first fold, and that fold creates no files.
     */
    private void registerNew(StreamDirectory streams) {
        for (KeeperStream stream : streams.view()) {
            if (stream.createdHere() && !queue.catalog().has(stream.id())) {
                // Asking begins the registration, if the stream has none.
                var unused = idle().isRegistered(stream);
            }
        }
    }

    /** Makes folds wait briefly for a shared fsync, and begins them earlier by the same time. */
    private void gatherFolds(RetentionVerticle retention) {
        long roundMs = Math.max(1, Math.min(ROUND_MS_MAX, dependencies.options().foldMaxLagMs() / ROUND_PART));
        Context context = dependencies.vertx().getOrCreateContext();
        retention.foldEarlierBy(roundMs);
        queue.pauseRounds(write ->
                context.runOnContext(there -> dependencies.vertx().setTimer(roundMs, timer -> write.run())));
    }

    /**
     * Starts the periodic jobs. The text in each call of {@code every} is the message for the log if that job fails.
     */
    private void repeat(StreamDirectory streams, StreamStore store, SafeMark prunable) {
        BackgroundWork work = dependencies.work();
        work.onWorker(this::planAll).onFailure(failure -> LOG.error("the times of idle streams aren't known", failure));
        work.every(
                BEAT_MS,
                "the shared queue can't be tended",
                () -> work.untilDone(
                        () -> runUpkeep(prunable, dependencies.disk().spareBytes())));
        work.every(BEAT_MS, "the shared queue can't be named in Redis", this::register);
        work.every(
                BackgroundWork.OFTEN_MS,
                "the tier isn't compared with folders",
                () -> work.onWorker(queue.moves()::checkTier));
        for (int i = 0; i < MOVES_AT_ONCE; i++) {
            work.every(BackgroundWork.OFTEN_MS, "streams can't move to their folders", () -> {
                Promise<Void> done = Promise.promise();
                moveNext(streams, store, done);
                return done.future();
            });
        }
        Callable<?> checking = () -> {
            check();
            return queue;
        };
        work.every(
                BackgroundWork.SELDOM_MS,
                "the shared queue can't be looked at",
                () -> work.awaited(dependencies.vertx().executeBlocking(checking, false)));
    }

    /**
     * Moves the due streams to their folders, one after the other. After a failure, that stream's next fold requests
     * the move again.
     */
    private void moveNext(StreamDirectory streams, StreamStore store, Promise<Void> done) {
        StreamId next = dependencies.work().isStopping() ? null : queue.moves().takeDue();
        if (next == null) {
            done.complete();
            return;
        }
        Context context = dependencies.vertx().getOrCreateContext();
        dependencies
                .work()
                .awaited(streams.whileOpen(next, () -> store.tend(next)))
                .onComplete(moved -> context.runOnContext(there -> {
                    if (moved.succeeded() && queue.moves().mayPause()) {
                        dependencies.vertx().setTimer(MOVE_PAUSE_MS, timer -> moveNext(streams, store, done));
                    } else if (moved.succeeded() || Problem.isNotFound(moved.cause())) {
                        moveNext(streams, store, done);
                    } else {
                        done.fail(moved.cause());
                    }
                }));
    }

    /**
     * Adds the queue to Redis's registry, once in a process. A later start that doesn't find the queue there knows that
     * Redis has lost data. If this start has found such a loss, the new entry removes the evidence. So it is written
     * only after the first id reservation, which records the loss.
     */
    private Future<?> register() {
        StreamRecord own = opened.young().own().get(0);
        // A limit of 0 means that no reservation is stored yet.
        return isRegistered || dependencies.ids().ids.limitMs() <= 0
                ? Future.succeededFuture()
                : liveLog.register(own.id(), RecordText.description(own))
                        .onSuccess(named -> isRegistered = true)
                        .otherwiseEmpty();
    }

    // ---- upkeep that blocks

    /** Sorts the young streams' names, and schedules the wake-ups of idle streams. */
    private void planAll() {
        queue.catalog().sortNames();
        idle().scheduleWakeUps();
    }

    /**
     * Does a bounded part of the queue's upkeep, such as a compaction. True if there is more to do at once.
     *
     * @param spareBytes free disk space beyond the needs of appends and folds
     */
    private boolean runUpkeep(SafeMark prunable, long spareBytes) {
        if (queue.upkeep().takeLoss()) {
            noteLoss();
        }
        return queue.upkeep().tend(prunable::of, prunable.of(Objects.requireNonNull(queueId)), spareBytes);
    }

    /** Writes a marker file that makes health warn of the queue's lost events. */
    private void noteLoss() {
        StreamRecord own = opened.young().own().get(0);
        try {
            SharedFiles.writeLossMarker(opened.archive().stream(own).path());
            // The check finds the new marker, and reports it to health.
            var unused = opened.archive().quickCheck(own);
        } catch (IOException e) {
            LOG.error("the shared queue has lost events, and that can't be noted for health: {}", e.getMessage());
        }
    }

    /** Checks for missing files of the queue, and removes damaged ones that a compaction has outdated. */
    private void check() throws IOException {
        for (StreamRecord own : opened.young().own()) {
            // cut() is the position up to which compactions have outdated the queue's entries.
            if (!queue.inTier().cut().equals(Position.ZERO)) {
                SharedFiles.removeAside(
                        opened.archive().stream(own).path(),
                        Objects.requireNonNull(queue.inTier().entries()).earliest());
            }
            var unused = opened.archive().quickCheck(own);
        }
        queue.upkeep().verify();
    }

    // ---- the tier, which copies the queue like one stream

    /** The queue as an archive to upload; empty until it exists. */
    Optional<TierUpload.Source> source() {
        ArchiveReader entries = queue.inTier().entries();
        // After the entries come: the record's revision, the position up to which old segments are removed, and the one
        // up to which an upload is awaited. The last two say that no collection needs the queue's events, and that none
        // are erased.
        return entries == null || queueId == null || !queue.exists()
                ? Optional.empty()
                : Optional.of(new TierUpload.Source(
                        queueId,
                        QUEUE,
                        () -> entries,
                        0,
                        queue.inTier().cut(),
                        queue.inTier().awaited(),
                        Position.MAX,
                        Position.ZERO,
                        TierUpload.Spare.NONE));
    }

    /**
     * Extends the tier's safe marks to young streams. A young stream's mark follows from how far the tier has the
     * shared queue. A stream gets the higher of that mark and the one of its own folder.
     *
     * @param ofSources the marks of the uploaded archives: the folders and the queue
     */
    SafeMark withYoung(SafeMark ofSources, BiPredicate<StreamId, Position> tierHas) {
        StreamId id = queueId;
        return id == null
                ? ofSources
                : stream ->
                        Position.max(queue.inTier().copiedOf(stream, ofSources.of(id), tierHas), ofSources.of(stream));
    }
}
