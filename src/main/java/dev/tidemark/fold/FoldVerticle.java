package dev.tidemark.fold;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.event.Event;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.keeper.ArchivedState.Archived;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.Folds;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One lane of the fold: a Vert.x worker that runs one task at a time, and may block. Owns the archives, watermarks and
 * trims of the streams that {@link FoldWorkers} assigns to it. The methods without a comment implement the calls of
 * that class.
 *
 * <p>The usual path of a fold:
 *
 * <ol>
 *   <li>{@link #join} notes the caller in the stream's {@link StreamFold}, and puts the stream into the
 *       {@link FoldQueue}.
 *   <li>{@link #startNext} gives the first stream its <i>turn</i>, and runs a {@link FoldCycle}. Only one stream has
 *       its turn at a time. A turn has only a few slices, so that memory stays bounded and no stream starves another.
 *   <li>{@link #ended} responds to the callers, or queues the stream again if it has more to fold.
 * </ol>
 *
 * <p>A cycle gives up its turn early if it only waits: for a trim in Redis ({@link #leave}), or for an fsync that young
 * streams share ({@link #awaitOutside}). All other work on a stream's archive runs on the lane too, between two cycles
 * or two slices.
 *
 * <p>Slow young streams need no turns. {@link #foldJointly} folds them in one {@link JointFold}.
 */
final class FoldVerticle extends VerticleBase implements StreamFold.Lane {
    private static final Logger LOG = LoggerFactory.getLogger(FoldVerticle.class);
    /** The pause before a failed fold is tried again doubles with each failure, between this value and the next. */
    private static final long BACKOFF_NS_MIN = 200_000_000;

    private static final long BACKOFF_NS_MAX = 5_000_000_000L;
    private static final long TRIM_RETRY_NS = 1_000_000_000L;

    /** Allows a stream 17 million folds a day, which is an eighth of the entries that a file has left when it fills up. */
    private static final long FILLING_PAUSE_MS = 5;

    /** Number of cycles that fold at a time. With more, they would interleave while they wait for Redis. */
    private static final int CYCLES_MAX = 1;
    /** Slices that one stream folds before other streams have their turn. */
    private static final int TURN_SLICES = 8;

    /**
     * After a cycle longer than this, the lane runs its other tasks before the next cycle. Otherwise the opening of a
     * stripe or a trim could wait for the folds of all streams.
     */
    private static final long LONG_CYCLE_NS = 1_000_000;

    private final FoldPorts ports;
    private final FoldCycle cycle;
    private final Clock clock;
    private final CallerContext callers;
    private final FoldMetrics metrics;
    private final Map<StreamId, StreamFold> folds = new ConcurrentHashMap<>();
    /** Used only on the fold's thread. */
    private final FoldQueue queue;

    /** Streams whose cycles only wait for Redis to trim. They have given up their turn, so other streams can fold. */
    private final Set<StreamFold> trimming = new HashSet<>();

    /** Maximum size of {@link #trimming}. Beyond that, a cycle keeps its turn during its trim. */
    private final int trimsMax;

    /** True while {@link #startNext} runs its loop. */
    private boolean starting;

    /** True while the lane runs its other tasks after a long cycle; see {@link #LONG_CYCLE_NS}. */
    private boolean isPausing;

    private volatile boolean stopped;

    FoldVerticle(FoldPorts ports, CallerContext callers, FoldMetrics metrics, int trimsMax) {
        this.trimsMax = trimsMax;
        this.metrics = metrics;
        this.ports = ports;
        this.callers = callers;
        clock = ports.clock();
        cycle = new FoldCycle(ports.keepers(), ports.reader(), ports.trimmer(), ports.bounds(), ports.safe(), clock);
        queue = new FoldQueue(clock, CYCLES_MAX);
    }

    /** Starts no further cycle. Any thread. */
    void end() {
        stopped = true;
    }

    /**
     * Starts no further cycle, and waits for running cycles and outstanding responses of Redis. A later response would
     * find the worker pool closed.
     */
    @Override
    public Future<?> stop() {
        stopped = true;
        cycle.stop();
        // The queued cycles fail at once because `stopped` is set. That releases their callers.
        queue.takeAll().forEach(this::start);
        List<Future<Void>> ends = new ArrayList<>();
        for (StreamFold fold : folds.values()) {
            Promise<Void> ended = Promise.promise();
            fold.whenNoWork(ended::complete);
            ends.add(ended.future());
        }
        // The task that ends a pause of startNext may still be queued. Wait for it, before the pool closes.
        return Future.join(ends).compose(quiet -> onFold(Promise::complete));
    }

    Future<Position> fold(LiveStream stream) {
        return onFold(promise -> join(of(stream), promise, false));
    }

    /**
     * Seals all events up to the frontier, and folds them. This fold is <i>urgent</i>: it goes before ordinary ones.
     */
    Future<Position> foldAll(LiveStream stream) {
        return ports.keepers().seal(stream).compose(frontier -> onFold(promise -> join(of(stream), promise, true)));
    }

    void foldJointly(List<LiveStream> streams, Folds.Outcomes outcomes) {
        JointFold job = new JointFold(cycle);
        Promise<Void> published = callers.promise();
        this.<Integer>onFold(promise -> promise.complete(begin(job, streams, published)))
                .onFailure(stopping -> outcomes.left(streams))
                .onSuccess(taken -> {
                    outcomes.left(job.unusual);
                    if (taken < streams.size()) {
                        foldJointly(streams.subList(taken, streams.size()), outcomes);
                    }
                    published.future().onSuccess(all -> {
                        outcomes.ended(job.ended);
                        outcomes.left(job.untrimmed);
                    });
                });
    }

    /** Begins a job with the first of some streams, and returns their number. */
    private int begin(JointFold job, List<LiveStream> streams, Promise<Void> published) {
        long beganNs = clock.monotonicNs();
        int taken = 0;
        while (taken < streams.size() && !job.isFull()) {
            LiveStream stream = streams.get(taken++);
            StreamFold fold = ofLiving(stream);
            if (fold == null) {
                job.unusual.add(stream);
            } else {
                job.add(fold);
            }
        }
        var unused = job.forced()
                .whenComplete((forced, never) -> post(() -> {
                    job.publish((fold, events) -> endedJointly(fold, events, beganNs));
                    published.complete();
                }));
        return taken;
    }

    /** Null if the stream or the lane has ended, or the archive can't be found. */
    private @Nullable StreamFold ofLiving(LiveStream stream) {
        try {
            return stopped || stream.isDeleted() ? null : of(stream);
        } catch (RuntimeException forItsOwnCycle) {
            return null;
        }
    }

    private void endedJointly(StreamFold fold, AsyncResult<Integer> events, long beganNs) {
        if (events.succeeded()) {
            metrics.times.add(clock.monotonicNs() - beganNs);
            metrics.folded.add(events.result());
        }
        ended(fold, events.map(fold.archivedThrough()));
    }

    /** Copies the stream's W to Redis again. */
    void copySeam(LiveStream stream) {
        post(() -> {
            StreamFold fold = folds.get(stream.id());
            if (fold != null && !stopped && !stream.isDeleted()) {
                cycle.copySeam(fold);
            }
        });
    }

    FoldStatus status(LiveStream stream) {
        StreamFold fold = folds.get(stream.id());
        return fold == null ? FoldStatus.NONE : fold.status();
    }

    /** Reads where a stripe ends in the archive, for the keeper that opens the stripe. */
    Future<Archived> recover(LiveStream stream, int stripe) {
        return betweenSlices(
                stream, () -> ArchivedStripes.archived(stream, ports.archives().apply(stream.id()), stripe));
    }

    /** Reads Redis's copy of the stream's W. */
    Future<Position> copiedSeam(LiveStream stream) {
        return ports.trimmer().copiedSeam(stream.id());
    }

    Future<@Nullable Event> newest(LiveStream stream) {
        return onFold(promise ->
                promise.complete(ArchivedStripes.newest(ports.archives().apply(stream.id()))));
    }

    /**
     * Reads the {@link StreamEnd} of a stream. Runs between two slices and doesn't wait for the cycle's end, because
     * the cycle may itself be waiting for the stream to wake.
     */
    Future<StreamEnd> endOf(LiveStream stream, UnaryOperator<ArchiveReader> withTier) {
        return betweenSlices(stream, () -> {
            ArchiveAppender archive = ports.archives().apply(stream.id());
            StreamFold fold = folds.get(stream.id());
            ProducerCheckpoints producers =
                    fold == null ? new ProducerCheckpoints(archive, stream.stripes()) : fold.producers();
            return StreamEnd.of(stream, archive, withTier.apply(archive), producers);
        });
    }

    Future<List<StoredRequest>> requests(LiveStream stream, int stripe) {
        return betweenSlices(stream, () -> of(stream).producers().requests(stripe));
    }

    /** Runs blocking work on the lane, at a moment when no slice of the stream is appended but not yet published. */
    private <T> Future<T> betweenSlices(LiveStream stream, Callable<T> work) {
        return onFold(promise -> {
            StreamFold fold = folds.get(stream.id());
            if (fold == null) {
                complete(promise, work);
            } else {
                fold.betweenSlices(() -> complete(promise, work));
            }
        });
    }

    /**
     * Runs blocking work on the lane while no cycle uses the stream's archive. If a cycle does, the work waits for that
     * cycle's end.
     */
    <T> Future<T> exclusively(StreamId stream, Callable<T> work) {
        return onFold(promise -> {
            StreamFold fold = folds.get(stream);
            if (fold == null) {
                complete(promise, work);
            } else {
                fold.betweenCycles(() -> complete(promise, work));
            }
        });
    }

    Future<Position> prune(LiveStream stream, Position olderThan, long bytesMax) {
        return exclusively(stream.id(), () -> pruneNow(stream, olderThan, bytesMax));
    }

    /**
     * Removes old archive files, and returns what {@code Folds.prune} describes. Files stay if an opening, the tier or
     * a collection still needs their events.
     */
    private Position pruneNow(LiveStream stream, Position olderThan, long bytesMax) {
        if (stopped || stream.isDeleted()) {
            return Position.MAX;
        }
        try {
            return ports.archives()
                    .apply(stream.id())
                    .prune(
                            olderThan,
                            bytesMax,
                            ArchivedStripes.neededMs(stream),
                            Position.min(ports.prunable().of(stream.id()), stream.prunableThrough()));
        } catch (Problem failure) {
            if (Problem.isNotFound(failure)) {
                return Position.MAX;
            }
            throw failure;
        }
    }

    /** Completes when the stream has no running cycle and no outstanding copy of W to Redis. */
    Future<Void> awaitNoWork(StreamId stream) {
        return onFold(promise -> {
            StreamFold fold = folds.get(stream);
            if (fold == null) {
                promise.complete();
            } else {
                fold.whenNoWork(promise::complete);
            }
        });
    }

    /** Runs a task on the fold after a delay, unless the fold has stopped by then. */
    void later(long delayMs, Runnable task) {
        post(() -> vertx.setTimer(delayMs, timer -> {
            if (!stopped) {
                task.run();
            }
        }));
    }

    /** Drops the state of a stream whose archive is removed or released. Call this on the lane. */
    void forget(StreamId stream) {
        StreamFold fold = folds.remove(stream);
        if (fold != null) {
            metrics.failing.remove(fold.stream);
        }
    }

    /**
     * Drops the state of an idle stream, unless a fold is about to wake the stream. Any thread.
     *
     * @param first runs on the lane beforehand, even if the state is kept
     */
    void forgetIdle(LiveStream stream, Runnable first) {
        post(() -> {
            first.run();
            StreamFold fold = folds.get(stream.id());
            if (fold != null) {
                fold.whenNoWork(() -> {
                    if (fold.state() == StreamFold.State.RESTING && stream.isIdle()) {
                        forget(stream.id());
                    }
                });
            }
        });
    }

    private StreamFold of(LiveStream stream) {
        return folds.computeIfAbsent(
                stream.id(), id -> new StreamFold(stream, ports.archives().apply(id), this));
    }

    /** Lets a caller wait for the stream's next cycle, and queues the stream if necessary. */
    private void join(StreamFold fold, Promise<Position> promise, boolean urgent) {
        if (fold.await(promise, urgent)) {
            queue.add(fold);
        }
        if (!fold.isRunning()) {
            startNext();
        }
    }

    /**
     * Starts cycles for the next streams in the queue. A cycle that needs nothing from Redis ends synchronously, and
     * calls this method again. That nested call returns at once and the loop continues, so the stack doesn't grow.
     */
    private void startNext() {
        if (starting || isPausing) {
            return;
        }
        starting = true;
        try {
            for (StreamFold next = queue.next(); next != null; next = queue.next()) {
                long beganNs = clock.monotonicNs();
                start(next);
                if (clock.monotonicNs() - beganNs > LONG_CYCLE_NS && !stopped) {
                    isPausing = post(() -> {
                        isPausing = false;
                        startNext();
                    });
                    return;
                }
            }
        } finally {
            starting = false;
        }
    }

    /** Runs one cycle of a stream that has got its turn. Opens the stream first, if necessary. */
    private void start(StreamFold fold) {
        fold.beginTurn(TURN_SLICES);
        long beganNs = clock.monotonicNs();
        long folded = fold.foldedEvents();
        long trimmed = fold.trimmedEvents();
        Future<Position> run;
        if (stopped) {
            run = Future.failedFuture(new Problem(Problem.Kind.UNAVAILABLE, "the server is stopping"));
        } else if (fold.stream.isDeleted()) {
            run = Future.failedFuture(Problem.noStream(fold.stream.name()));
        } else {
            run = paced(fold)
                    .compose(paused -> fold.stream.open())
                    .andThen(ended -> fold.opened())
                    .compose(opened -> fold.stream.isDeleted()
                            ? Future.failedFuture(Problem.noStream(fold.stream.name()))
                            : cycle.run(fold));
        }
        run.onComplete(ended -> {
            if (fold.foldedEvents() > folded) {
                metrics.times.add(clock.monotonicNs() - beganNs);
            }
            metrics.folded.add(fold.foldedEvents() - folded);
            metrics.trimmed.add(fold.trimmedEvents() - trimmed);
            ended(fold, ended);
        });
    }

    /** Waits before a fold into a file that fills up. Each fold takes entries of the file's index, however few events it has. */
    private Future<?> paced(StreamFold fold) {
        return fold.archive.isFillingUp() ? vertx.timer(FILLING_PAUSE_MS) : Future.succeededFuture();
    }

    /** Lets another stream have its turn while this one's trim runs in Redis, unless too many trims run already. */
    @Override
    public void leave(StreamFold fold) {
        if (trimming.size() < trimsMax && trimming.add(fold)) {
            queue.ended();
            startNext();
        }
    }

    @Override
    public Future<Void> awaitOutside(StreamFold fold, CompletableFuture<Void> force) {
        fold.giveUpTurn();
        Promise<Void> forced = Promise.promise();
        var unused = force.whenComplete((done, failure) -> post(() -> forced.complete(null, failure)));
        queue.ended();
        startNext();
        return forced.future();
    }

    /** Finishes a cycle: publishes its status, completes the waiting callers, and starts the next stream. */
    private void ended(StreamFold fold, AsyncResult<Position> ended) {
        // Free the turn, unless the cycle gave it up earlier, for a trim or for an fsync.
        if (!trimming.remove(fold) && fold.state() != StreamFold.State.OUT_OF_TURN) {
            queue.ended();
        }
        List<Promise<Position>> waiting = fold.end(ended.succeeded());
        if (ended.succeeded()) {
            boolean trimmed = fold.trimTrouble().isEmpty();
            if (!trimmed && !stopped) {
                LOG.warn("stream {} can't be trimmed: {}", fold.stream.id(), fold.trimTrouble());
            }
            long retryAtNs = trimmed ? 0 : clock.monotonicNs() + TRIM_RETRY_NS;
            fold.succeeded(clock.wallMs(), retryAtNs, cycle.overRetained(fold));
            metrics.failing.remove(fold.stream);
            keepWithinBytes(fold);
            waiting.forEach(promise -> promise.tryComplete(ended.result()));
        } else {
            failed(fold, ended.cause());
            Problem problem = asProblem(fold, ended.cause());
            waiting.forEach(promise -> promise.tryFail(problem));
        }
        if (fold.afterEnd()) {
            queue.addAgain(fold);
        }
        startNext();
    }

    /** Prunes the archive if it is over its size limit, so that the limit also holds while a long backlog is folded. */
    private void keepWithinBytes(StreamFold fold) {
        try {
            if (fold.fillsArchive()) {
                Position unused = pruneNow(
                        fold.stream, Position.ZERO, fold.stream.settings().ownArchiveMaxBytes());
            }
        } catch (ArchiveException | Problem e) {
            LOG.debug("{} isn't pruned now; the next look of the retention tries again", fold.stream.id(), e);
        }
    }

    private void failed(StreamFold fold, Throwable cause) {
        if (stopped || fold.stream.isDeleted() || Problem.isNotFound(cause)) {
            return;
        }
        int failures = fold.countFailure();
        metrics.failures.increment();
        metrics.failing.add(fold.stream);
        // The pause doubles with each failure. Capping the shift at 10 prevents an overflow.
        long backoffNs = Math.min(BACKOFF_NS_MAX, BACKOFF_NS_MIN << Math.min(10, failures));
        String reason = String.valueOf(cause.getMessage());
        fold.failed(clock.wallMs(), reason, clock.monotonicNs() + backoffNs, cycle.overRetained(fold));
        metrics.failureLog.failed(fold.stream.id(), cause, clock.monotonicNs());
    }

    private static Problem asProblem(StreamFold fold, Throwable cause) {
        if (cause instanceof Problem problem) {
            return problem;
        }
        return new Problem(
                        Problem.Kind.UNAVAILABLE,
                        "stream '" + fold.stream.name() + "' can't be folded now: " + cause.getMessage())
                .causedBy(cause);
    }

    // ---- onto the fold's thread ----

    /** Runs a task on the lane. The task completes the promise, and the result arrives on the caller's context. */
    private <T> Future<T> onFold(Consumer<Promise<T>> task) {
        Promise<T> promise = callers.promise();
        boolean posted = post(() -> {
            try {
                task.accept(promise);
            } catch (RuntimeException failure) {
                promise.tryFail(failure);
            }
        });
        if (!posted) {
            promise.tryFail(
                    Problem.unavailable(Problem.Stored.NO, "the archive is closed: the server or its shard stops"));
        }
        return promise.future();
    }

    /** Runs a task on the lane. Returns false if the worker pool is closed. */
    @CanIgnoreReturnValue
    private boolean post(Runnable task) {
        try {
            context.runOnContext(nothing -> task.run());
            return true;
        } catch (RejectedExecutionException stopped) {
            return false;
        }
    }

    private static <T> void complete(Promise<T> promise, Callable<T> work) {
        try {
            promise.complete(work.call());
        } catch (Exception failure) {
            promise.tryFail(failure);
        }
    }
}
