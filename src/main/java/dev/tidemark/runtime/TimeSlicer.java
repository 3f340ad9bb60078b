package dev.tidemark.runtime;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.FastThreadLocal;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/**
 * Runs the long work of one event loop in time slices. Between two steps, the loop polls its sockets and runs its other tasks. So a client with a small request
 * waits for only one step, however many other steps are queued. Owned by the loop.
 */
final class TimeSlicer {
    private static final FastThreadLocal<TimeSlicer> HERE = new FastThreadLocal<>() {
        @Override
        protected TimeSlicer initialValue() {
            return new TimeSlicer();
        }
    };

    /** The steps that haven't ended, the next one first. */
    private final Queue<Runnable> steps = new ArrayDeque<>();

    private TimeSlicer() {}

    /** Queues a step, which runs after all earlier ones. Any thread. */
    static void add(EventExecutor loop, Runnable step) {
        if (loop.inEventLoop()) {
            HERE.get().take(loop, step);
        } else {
            loop.execute(() -> HERE.get().take(loop, step));
        }
    }

    private void take(EventExecutor loop, Runnable step) {
        steps.add(step);
        if (steps.size() == 1) {
            schedule(loop);
        }
    }

    /** Uses a scheduled task, which runs after the next poll of the sockets. An ordinary task would run before that poll. */
    private void schedule(EventExecutor loop) {
        var unused = loop.schedule(() -> run(loop), 0, TimeUnit.NANOSECONDS);
    }

    private void run(EventExecutor loop) {
        try {
            steps.element().run();
        } finally {
            steps.remove();
            if (!steps.isEmpty()) {
                schedule(loop);
            }
        }
    }
}
