package dev.tidemark.runtime;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The steps of a start, each with the way to undo it. A stop undoes them in the reverse order. So a start that fails half-way is taken apart in
 * the same way as a running server. Any thread.
 */
public final class StartSteps {
    /** Longest time for which a stop waits for a start that is under way. */
    private static final long START_DECIDED_MS = 20_000;

    private final Vertx vertx;
    private final Deque<Supplier<Future<?>>> undo = new ConcurrentLinkedDeque<>();
    private volatile boolean stopping;
    private volatile String step = "locking the data directory";
    private @Nullable Future<Void> start;
    private @Nullable Future<Void> stop;

    public StartSteps(Vertx vertx) {
        this.vertx = vertx;
    }

    public synchronized Future<Void> start(Supplier<Future<Void>> steps) {
        Future<Void> starting = steps.get();
        start = starting;
        return starting;
    }

    /** Names the step that begins, for the log of a long start. Passes the result of the step before on to it. */
    public <T> Function<T, T> next(String name) {
        return passed -> {
            step = name;
            return passed;
        };
    }

    public String step() {
        return step;
    }

    /** Registers the step that undoes something which was just created. */
    public void undoBy(Supplier<Future<?>> undoing) {
        undo.push(undoing);
    }

    public boolean areStopping() {
        return stopping;
    }

    /** Runs a task after a pause, unless a stop has begun by then. Workers end before timers do. */
    public void later(long pauseMs, Runnable task) {
        vertx.setTimer(pauseMs, timer -> {
            if (!stopping) {
                task.run();
            }
        });
    }

    /** Passes a step's result on to the next step, unless a stop was asked for meanwhile. */
    public <T> Future<T> unlessStopping(T passed) {
        return stopping
                ? Future.failedFuture(new IllegalStateException("the server was stopped during its start"))
                : Future.succeededFuture(passed);
    }

    /** Undoes everything. Returns the same future however often it is called. */
    public synchronized Future<Void> stop() {
        Future<Void> underWay = stop;
        if (underWay == null) {
            stopping = true;
            // A start under way could still make something afterwards, such as a child Redis.
            Future<?> decided = start == null ? Future.succeededFuture() : start.otherwiseEmpty();
            underWay = Future.any(decided, vertx.timer(START_DECIDED_MS)).compose(any -> undoAll());
            stop = underWay;
        }
        return underWay;
    }

    private Future<Void> undoAll() {
        Supplier<Future<?>> last = undo.poll();
        return last == null ? Future.succeededFuture() : last.get().transform(undone -> undoAll());
    }
}
