package dev.tidemark.simulation.machine;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.runtime.Clock;
import io.netty.util.internal.InternalThreadLocalMap;
import io.vertx.core.impl.VertxThread;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/** Runs the tasks of all simulated threads on one real thread, in simulated time. A task is never interrupted by another. */
public final class Scheduler implements Clock {
    /** Shortly before midnight, so that archives begin a new file during a run. */
    private static final long FIRST_MS = 1_795_910_400_000L - 40_000;

    private static final long STUCK_SECONDS = 300;

    /** The threads that end and pause together. */
    static final class Process {
        boolean isAlive = true;

        /** The tasks that have become due during a pause; null while the process runs. */
        private List<Task> held;

        boolean isPaused() {
            return held != null;
        }
    }

    /** A simulated thread, or a pool of them. */
    static final class Lane {
        final boolean isWorker;
        final Process process;
        /** Netty's thread locals. */
        InternalThreadLocalMap locals;

        long lastDueNs;

        Lane(boolean isWorker, Process process) {
            this.isWorker = isWorker;
            this.process = process;
        }
    }

    private record Task(long dueNs, long number, Lane lane, Runnable work) {}

    private final Queue<Task> tasks =
            new PriorityQueue<>(Comparator.comparingLong(Task::dueNs).thenComparingLong(Task::number));
    private final Lane outside = new Lane(false, new Process());
    private final Random random;
    private VertxThread thread;
    private Lane running = outside;
    private Runnable afterTask = () -> {};
    private long nowNs = 1_000_000_000;
    private long offsetMs = FIRST_MS;
    private long numbers;
    private long latestWallMs;

    public Scheduler(Random random) {
        this.random = random;
    }

    /** Runs a simulation on a thread that Vert.x takes for one of its own, and waits for the result. */
    public <T> T host(Callable<T> simulation) throws InterruptedException, ExecutionException {
        FutureTask<T> result = new FutureTask<>(simulation);
        thread = new VertxThread(result, "simulation", false, 1, TimeUnit.DAYS) {
            @Override
            public boolean isWorker() {
                return running.isWorker;
            }

            /** Vert.x interrupts workers when their context closes. That would hit all lanes. */
            @Override
            public void interrupt() {}
        };
        thread.setDaemon(true);
        thread.start();
        try {
            return result.get(STUCK_SECONDS, TimeUnit.SECONDS);
        } catch (TimeoutException stuck) {
            stuck.setStackTrace(thread.getStackTrace());
            throw new IllegalStateException("a task waits for another thread, or never ends", stuck);
        }
    }

    // ---- time

    @Override
    public long wallMs() {
        return offsetMs + elapsedMs();
    }

    @Override
    public long monotonicNs() {
        return nowNs;
    }

    public long elapsedMs() {
        return nowNs / 1_000_000;
    }

    /** The latest time that the clock has ever shown. */
    public long latestWallMs() {
        return Math.max(latestWallMs, wallMs());
    }

    public void stepClock(long byMs) {
        latestWallMs = latestWallMs();
        offsetMs += byMs;
    }

    public void run(long ms) {
        runUntil(() -> false, ms);
    }

    /** Runs tasks until a condition holds. False if the time has run out. */
    @CanIgnoreReturnValue
    public boolean runUntil(BooleanSupplier condition, long msMax) {
        long endNs = nowNs + msMax * 1_000_000;
        while (!condition.getAsBoolean()) {
            if (tasks.isEmpty() || tasks.peek().dueNs > endNs) {
                nowNs = endNs;
                return false;
            }
            Task next = tasks.remove();
            nowNs = next.dueNs;
            if (next.lane.process.isPaused()) {
                next.lane.process.held.add(next);
            } else if (next.lane.process.isAlive) {
                enter(next.lane);
                next.work.run();
                enter(outside);
                afterTask.run();
            }
        }
        return true;
    }

    private void enter(Lane lane) {
        running.locals = thread.threadLocalMap();
        running = lane;
        thread.setThreadLocalMap(lane.locals);
    }

    // ---- tasks

    public void afterEachTask(Runnable look) {
        afterTask = look;
    }

    /** Runs a task that belongs to no process. */
    public void after(long ms, Runnable work) {
        at(nowNs + ms * 1_000_000, outside, work);
    }

    /** Carries a message. */
    public void overNetwork(Runnable arrival) {
        at(nowNs + delayNs(1_000_000, 40, 150_000_000), outside, arrival);
    }

    void soon(Lane lane, boolean inOrder, Runnable work) {
        // Vert.x's cleaner closes forgotten pools from a real thread, whenever the garbage is collected.
        if (thread.equals(Thread.currentThread())) {
            long dueNs =
                    nowNs + (lane.isWorker ? delayNs(2_000_000, 12, 100_000_000) : delayNs(100_000, 50, 20_000_000));
            lane.lastDueNs = inOrder ? Math.max(lane.lastDueNs, dueNs) : dueNs;
            at(lane.lastDueNs, lane, work);
        }
    }

    private long delayNs(int usualNsMax, int oneIn, int rareNsMax) {
        return random.nextInt(random.nextInt(oneIn) == 0 ? rareNsMax : usualNsMax);
    }

    void at(long dueNs, Lane lane, Runnable work) {
        tasks.add(new Task(dueNs, numbers++, lane, work));
    }

    void pause(Process process) {
        process.held = process.isPaused() ? process.held : new ArrayList<>();
    }

    void wake(Process process) {
        if (process.isPaused()) {
            process.held.forEach(task -> tasks.add(new Task(nowNs, numbers++, task.lane, task.work)));
            process.held = null;
        }
    }

    boolean isIn(Lane lane) {
        return running == lane && thread.equals(Thread.currentThread());
    }
}
