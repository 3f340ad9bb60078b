package dev.tidemark.runtime;

import com.google.errorprone.annotations.CanIgnoreReturnValue;

/** An event loop. Tasks run one at a time, in order, never within the call. Any thread may call. */
public interface EventLoop {
    void post(Runnable task);

    /** Posts a step of long work. The loop polls its sockets before the step. */
    default void postSlice(Runnable task) {
        post(task);
    }

    /**
     * Runs a task after a while.
     *
     * @param delayMs at least 1
     * @return cancels the task; does nothing if the task has run
     */
    @CanIgnoreReturnValue
    Runnable schedule(long delayMs, Runnable task);

    /** Finds the caller's event loop. */
    @FunctionalInterface
    interface Current {
        /** The caller's event loop; the same object for every caller on one loop. */
        EventLoop loop();
    }
}
