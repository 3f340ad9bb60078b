package dev.tidemark.runtime;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.vertx.core.Context;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Timers for recurring work. They fire at whole multiples of their periods, so those of one event loop fire together. Waking a thread costs more than most of
 * this work, and a node has all these timers once for each shard.
 */
public final class AlignedTimers {
    private AlignedTimers() {}

    /**
     * Runs a task on an event loop's context, after one period at the latest. Nothing runs once the context's deployment has ended.
     *
     * @return cancels the task
     */
    @CanIgnoreReturnValue
    public static Runnable next(Context context, long periodMs, Runnable task) {
        BooleanSupplier closed = VertxContexts.closedCheck(context);
        var loop = VertxContexts.nettyLoop(context);
        long periodNs = TimeUnit.MILLISECONDS.toNanos(periodMs);
        Runnable unlessEnded = () -> {
            if (!closed.getAsBoolean()) {
                VertxContexts.dispatch(context, task);
            }
        };
        long inNs = periodNs - Math.floorMod(loop.ticker().nanoTime(), periodNs);
        var timer = loop.schedule(unlessEnded, inNs, TimeUnit.NANOSECONDS);
        return () -> timer.cancel(false);
    }
}
