package dev.tidemark.fold;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One lane of the fold: a Vert.x worker that runs one task at a time, and may block. Owns the archives, watermarks and
 * trims of the streams that {@link FoldWorkers} assigns to it. The methods without a comment implement the calls of
 * that class. Its three parts run on this thread: {@link FoldTurns} folds streams one after the other, {@link JointFolds}
 * folds slow young streams together, and {@link LaneArchives} reads and prunes between two folds.
 */
final class FoldVerticle extends VerticleBase {
    final FoldTurns turns;
    final JointFolds joint;
    final LaneArchives archives;

    private final FoldPorts ports;
    private final FoldCycle cycle;
    private final CallerContext callers;
    private final FoldMetrics metrics;
    private final Map<StreamId, StreamFold> folds = new ConcurrentHashMap<>();
    private volatile boolean stopped;

    FoldVerticle(FoldPorts ports, CallerContext callers, FoldMetrics metrics, int trimsMax) {
        this.metrics = metrics;
        this.ports = ports;
        this.callers = callers;
        Clock clock = ports.clock();
        cycle = new FoldCycle(ports.keepers(), ports.reader(), ports.trimmer(), ports.bounds(), ports.safe(), clock);
        turns = new FoldTurns(this, cycle, ports, metrics, trimsMax);
        joint = new JointFolds(this, cycle, clock, callers, metrics);
        archives = new LaneArchives(this, ports);
    }

    boolean isStopped() {
        return stopped;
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
        turns.failQueued();
        List<Future<Void>> ends = new ArrayList<>();
        for (StreamFold fold : folds.values()) {
            Promise<Void> ended = Promise.promise();
            fold.whenNoWork(ended::complete);
            ends.add(ended.future());
        }
        // The task that ends a pause of startNext may still be queued. Wait for it, before the pool closes.
        return Future.join(ends).compose(quiet -> onFold(Promise::complete));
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

    /** Runs blocking work on the lane, at a moment when no slice of the stream is appended but not yet published. */
    <T> Future<T> betweenSlices(LiveStream stream, Callable<T> work) {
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

    /** The fold's state of a stream; null if it has none. */
    @Nullable
    StreamFold find(StreamId stream) {
        return folds.get(stream);
    }

    Future<?> timer(long ms) {
        return vertx.timer(ms);
    }

    StreamFold of(LiveStream stream) {
        return folds.computeIfAbsent(
                stream.id(), id -> new StreamFold(stream, ports.archives().apply(id), turns));
    }

    // ---- onto the fold's thread ----

    /** Runs a task on the lane. The task completes the promise, and the result arrives on the caller's context. */
    <T> Future<T> onFold(Consumer<Promise<T>> task) {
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
    boolean post(Runnable task) {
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
