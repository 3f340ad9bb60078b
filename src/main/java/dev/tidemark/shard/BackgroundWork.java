package dev.tidemark.shard;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.runtime.AlignedTimers;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Runs a shard's periodic and background jobs that have no verticle of their own, until the shard stops. Runs on one
 * event loop; blocking tasks go to workers.
 */
public final class BackgroundWork {
    private static final Logger LOG = LoggerFactory.getLogger(BackgroundWork.class);
    /** Interval of jobs that other work waits for. */
    public static final long OFTEN_MS = 1_000;

    /** Interval of jobs that only detect rare faults, or clean up. */
    public static final long SELDOM_MS = 10_000;

    private static final long QUIET_REPEAT_MS = 5_000;

    /** Jobs with an interval up to this one may run early, so that they share a timer with other jobs. */
    private static final long SHARED_TIMER_MS_MAX = 1_000;

    private static final long END_MS = 5_000;

    private final Vertx vertx;
    private final BooleanSupplier stopping;

    /** The tasks that are running on workers. Any thread. */
    private final Set<Future<?>> underWay = ConcurrentHashMap.newKeySet();

    BackgroundWork(Vertx vertx, BooleanSupplier stopping) {
        this.vertx = vertx;
        this.stopping = stopping;
    }

    public boolean isStopping() {
        return stopping.getAsBoolean();
    }

    /**
     * Periodically writes state to Redis that the next owner needs. A failure is logged only at debug level, because
     * each outage of Redis causes one, and is reported elsewhere.
     */
    public void repeatQuietly(String what, Supplier<Future<Void>> write) {
        every(
                QUIET_REPEAT_MS,
                what,
                () -> write.get().otherwise(failure -> {
                    LOG.debug("{}: {}", what, failure.getMessage());
                    return null;
                }));
    }

    /**
     * Repeats a step on a worker until it returns false, or the shard stops. A failure is returned only after a pause,
     * so that the caller may retry at once.
     */
    public Future<?> untilDone(Callable<Boolean> work) {
        Promise<Void> done = Promise.promise();
        untilDone(work, done);
        return done.future();
    }

    private void untilDone(Callable<Boolean> work, Promise<Void> done) {
        Future<Boolean> step = vertx.executeBlocking(work, false);
        awaited(step).onComplete(ended -> {
            if (step.succeeded() && step.result() && !isStopping()) {
                untilDone(work, done);
            } else if (step.succeeded()) {
                done.complete();
            } else {
                vertx.setTimer(SELDOM_MS, timer -> done.fail(step.cause()));
            }
        });
    }

    /** Runs a job now, and again after each pause. Completes after the first run, even if that failed. */
    @CanIgnoreReturnValue
    public Future<Void> every(long pauseMs, String failed, Supplier<Future<?>> work) {
        if (stopping.getAsBoolean()) {
            return Future.succeededFuture();
        }
        return work.get()
                // A stop cuts jobs short, and the next start repeats them.
                .onFailure(failure -> LOG.atLevel(isStopping() ? Level.DEBUG : Level.WARN)
                        .log(
                                "{}: {}",
                                failed,
                                failure.getMessage() == null ? failure.toString() : failure.getMessage()))
                .transform(done -> {
                    if (pauseMs <= SHARED_TIMER_MS_MAX) {
                        AlignedTimers.next(vertx.getOrCreateContext(), pauseMs, () -> every(pauseMs, failed, work));
                    } else {
                        vertx.setTimer(pauseMs, timer -> every(pauseMs, failed, work));
                    }
                    return Future.succeededFuture();
                });
    }

    public Future<?> onWorker(Runnable task) {
        return awaited(vertx.executeBlocking(Executors.callable(task), false));
    }

    /** Registers a task, so that {@link #ended} waits for it. */
    public Future<?> awaited(Future<?> run) {
        underWay.add(run);
        return run.onComplete(ended -> underWay.remove(run));
    }

    /**
     * Completes when the running tasks have ended, or after some seconds. The stop waits for this, so that it
     * interrupts no task.
     */
    public Future<?> ended() {
        return Future.any(Future.join(List.copyOf(underWay)), vertx.timer(END_MS));
    }
}
