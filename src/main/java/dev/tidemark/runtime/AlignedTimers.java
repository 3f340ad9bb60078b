package dev.tidemark.runtime;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.EventExecutorGroup;
import io.vertx.core.Context;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Timers for recurring work. They fire at whole multiples of their periods, so those of one event loop fire together. Waking a thread costs more than most of
 * this work, and a node has all these timers once for each shard.
 *
 * <p>Each event loop has a phase of its own. If all loops ticked at once, they would take all cores, and requests would wait.
 */
public final class AlignedTimers {
    /** The phases are spread over the period of most timers. */
    private static final long PHASES_NS = TimingWheel.TICK_MS * 1_000_000;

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
        long inNs = periodNs - Math.floorMod(loop.ticker().nanoTime() - phaseNs(loop), periodNs);
        var timer = loop.schedule(unlessEnded, inNs, TimeUnit.NANOSECONDS);
        return () -> timer.cancel(false);
    }

    static long phaseNs(EventExecutor loop) {
        EventExecutorGroup group = loop.parent();
        if (group == null) {
            return 0;
        }
        int index = 0;
        int loops = 0;
        for (EventExecutor each : group) {
            index = each.equals(loop) ? loops : index;
            loops++;
        }
        return index * PHASES_NS / loops;
    }
}
