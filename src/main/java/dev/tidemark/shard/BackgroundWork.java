package dev.tidemark.shard;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.runtime.Beats;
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

/** Runs the work that a shard does by itself beside the verticles, until the shard stops. One event loop, apart from work that blocks. */
public final class BackgroundWork {
    private static final Logger LOG = LoggerFactory.getLogger(BackgroundWork.class);
    /** Pause of work that others wait for. */
    public static final long OFTEN_MS = 1_000;

    /** Pause of work that only finds rare trouble, or tidies up. */
    public static final long SELDOM_MS = 10_000;

    private static final long VOUCH_MS = 5_000;

    /** Longest pause that may be cut short, to share a beat with other work. */
    private static final long BEAT_MS_MAX = 1_000;

    private static final long END_MS = 5_000;

    private final Vertx vertx;
    private final BooleanSupplier stopping;

    /** Tasks on workers. Any thread. */
    private final Set<Future<?>> underWay = ConcurrentHashMap.newKeySet();

    BackgroundWork(Vertx vertx, BooleanSupplier stopping) {
        this.vertx = vertx;
        this.stopping = stopping;
    }

    public boolean isStopping() {
        return stopping.getAsBoolean();
    }

    /** Repeats a write to Redis. A failure is no warning, because each outage of Redis causes one, and is reported elsewhere. */
    public void forNextOwner(String what, Supplier<Future<Void>> write) {
        every(
                VOUCH_MS,
                what,
                () -> write.get().otherwise(failure -> {
                    LOG.debug("{}: {}", what, failure.getMessage());
                    return null;
                }));
    }

    /** Runs a step on a worker for as long as the step says that there is more. A failure comes only after a pause. */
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

    /** Does some work now, and again after each pause. Completes after the first time, whether the work succeeded or not. */
    @CanIgnoreReturnValue
    public Future<Void> every(long pauseMs, String failed, Supplier<Future<?>> work) {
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

    public Future<?> onWorker(Runnable task) {
        return awaited(vertx.executeBlocking(Executors.callable(task), false));
    }

    /** Lets the stop wait for a task. */
    public Future<?> awaited(Future<?> run) {
        underWay.add(run);
        return run.onComplete(ended -> underWay.remove(run));
    }

    /** Completes when no task is on a worker any more, or after some seconds. So a stop interrupts none. */
    public Future<?> ended() {
        return Future.any(Future.join(List.copyOf(underWay)), vertx.timer(END_MS));
    }
}
