package dev.tidemark.fold;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the streams of one lane their turns to fold. Runs on the lane's thread, except for the first two calls.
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
 */
final class FoldTurns implements StreamFold.Lane {
    private static final Logger LOG = LoggerFactory.getLogger(FoldTurns.class);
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

    private final FoldVerticle lane;
    private final FoldCycle cycle;
    private final FoldPorts ports;
    private final Clock clock;
    private final FoldMetrics metrics;
    private final FoldQueue queue;

    /** Streams whose cycles only wait for Redis to trim. They have given up their turn, so other streams can fold. */
    private final Set<StreamFold> trimming = new HashSet<>();

    /** Maximum size of {@link #trimming}. Beyond that, a cycle keeps its turn during its trim. */
    private final int trimsMax;

    /** True while {@link #startNext} runs its loop. */
    private boolean starting;

    /** True while the lane runs its other tasks after a long cycle; see {@link #LONG_CYCLE_NS}. */
    private boolean isPausing;

    FoldTurns(FoldVerticle lane, FoldCycle cycle, FoldPorts ports, FoldMetrics metrics, int trimsMax) {
        this.lane = lane;
        this.cycle = cycle;
        this.ports = ports;
        this.metrics = metrics;
        this.trimsMax = trimsMax;
        clock = ports.clock();
        queue = new FoldQueue(clock, CYCLES_MAX);
    }

    Future<Position> fold(LiveStream stream) {
        return lane.onFold(promise -> join(lane.of(stream), promise, false));
    }

    /**
     * Seals all events up to the frontier, and folds them. This fold is <i>urgent</i>: it goes before ordinary ones.
     */
    Future<Position> foldAll(LiveStream stream) {
        return ports.keepers()
                .seal(stream)
                .compose(frontier -> lane.onFold(promise -> join(lane.of(stream), promise, true)));
    }

    /** Releases the callers of the queued cycles, which fail at once on a lane that has stopped. */
    void failQueued() {
        queue.takeAll().forEach(this::start);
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
                if (clock.monotonicNs() - beganNs > LONG_CYCLE_NS && !lane.isStopped()) {
                    isPausing = lane.post(() -> {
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
        if (lane.isStopped()) {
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
        return fold.archive.isFillingUp() ? lane.timer(FILLING_PAUSE_MS) : Future.succeededFuture();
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
        var unused = force.whenComplete((done, failure) -> lane.post(() -> forced.complete(null, failure)));
        queue.ended();
        startNext();
        return forced.future();
    }

    /** Finishes a cycle: publishes its status, completes the waiting callers, and starts the next stream. */
    void ended(StreamFold fold, AsyncResult<Position> ended) {
        // Free the turn, unless the cycle gave it up earlier, for a trim or for an fsync.
        if (!trimming.remove(fold) && fold.state() != StreamFold.State.OUT_OF_TURN) {
            queue.ended();
        }
        List<Promise<Position>> waiting = fold.end(ended.succeeded());
        if (ended.succeeded()) {
            boolean trimmed = fold.trimTrouble().isEmpty();
            if (!trimmed && !lane.isStopped()) {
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
                Position unused = lane.archives.pruneNow(
                        fold.stream, Position.ZERO, fold.stream.settings().ownArchiveMaxBytes());
            }
        } catch (ArchiveException | Problem e) {
            LOG.debug("{} isn't pruned now; the next look of the retention tries again", fold.stream.id(), e);
        }
    }

    private void failed(StreamFold fold, Throwable cause) {
        if (lane.isStopped() || fold.stream.isDeleted() || Problem.isNotFound(cause)) {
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
}
