package dev.tidemark.simulation.machine;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.JobLock;
import dev.tidemark.runtime.YieldPoints;
import io.netty.util.internal.InternalThreadLocalMap;
import io.vertx.core.impl.VertxThread;
import java.lang.ref.Reference;
import java.util.ArrayDeque;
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
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Runs the tasks of all simulated threads one at a time, in simulated time. Only a worker's task can be overtaken by others, see {@link Jobs}. */
public final class Scheduler implements Clock {
    /** Shortly before midnight, so that archives begin a new file during a run. */
    private static final long FIRST_MS = 1_795_910_400_000L - 40_000;

    private static final long STUCK_SECONDS = 300;

    /** The first of 1,000 tasks whose callers are shown. That finds the place at which two runs of a seed part. */
    private static final long ORIGINS_FROM = Long.getLong("tidemark.task", Long.MIN_VALUE);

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
        /** The size of a pool of workers; 0 for an event loop. */
        final int threads;

        final Process process;
        /** The tasks of workers that are due, and have no thread. */
        final Queue<Runnable> waiting = new ArrayDeque<>();
        /** Netty's thread locals. */
        InternalThreadLocalMap locals;

        int busy;
        long lastDueNs;

        Lane(int threads, Process process) {
            this.threads = threads;
            this.process = process;
        }

        boolean isWorker() {
            return threads > 0;
        }
    }

    /** The thread of the simulation itself, of all event loops, and of the jobs that aren't held. */
    private final class Host extends VertxThread implements YieldPoints.Observer {
        Host(Runnable simulation) {
            super(simulation, "simulation", false, 1, TimeUnit.DAYS);
            setDaemon(true);
        }

        @Override
        public boolean isWorker() {
            return running.isWorker();
        }

        /** Vert.x interrupts workers when their context closes. That would hit all lanes. */
        @Override
        public void interrupt() {}

        @Override
        public void atPoint() {}

        @Override
        public void needs(JobLock lock) {
            if (lock.owner() instanceof JobThread && running != outside && !running.isWorker()) {
                throw holds.fail("an event loop waits for the lock of a job");
            }
            jobs.free(lock);
        }

        @Override
        public void keep(Reference<?> reference) {
            jobs.garbage.keep(reference);
        }
    }

    private record Task(long dueNs, long number, Lane lane, Runnable work) {}

    private final Queue<Task> tasks =
            new PriorityQueue<>(Comparator.comparingLong(Task::dueNs).thenComparingLong(Task::number));
    private final Lane outside = new Lane(0, new Process());
    private final Random random;
    private final Holds holds;
    final Jobs jobs;
    private Host thread;
    private Lane running = outside;
    private Runnable afterTask = () -> {};
    private long nowNs = 1_000_000_000;
    private long offsetMs = FIRST_MS;
    private long numbers;
    private long latestWallMs;

    Consumer<String> origins = origin -> {};

    Scheduler(Random random, Holds holds) {
        this.random = random;
        this.holds = holds;
        jobs = new Jobs(this, holds);
    }

    /** Runs a simulation on a thread that Vert.x takes for one of its own, and waits for the result. */
    public <T> T host(Callable<T> simulation) throws InterruptedException, ExecutionException {
        FutureTask<T> result = new FutureTask<>(() -> {
            try {
                return simulation.call();
            } finally {
                jobs.close();
            }
        });
        thread = new Host(result);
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

    void soon(Lane lane, Runnable work) {
        // Vert.x's cleaner closes forgotten pools from a real thread, whenever the garbage is collected.
        if (Thread.currentThread() instanceof YieldPoints.Observer) {
            long dueNs =
                    nowNs + (lane.isWorker() ? delayNs(2_000_000, 12, 100_000_000) : delayNs(100_000, 50, 20_000_000));
            lane.lastDueNs = lane.threads <= 1 ? Math.max(lane.lastDueNs, dueNs) : dueNs;
            at(lane.lastDueNs, lane, lane.isWorker() ? () -> jobs.start(lane, work) : work);
        }
    }

    private long delayNs(int usualNsMax, int oneIn, int rareNsMax) {
        return random.nextInt(random.nextInt(oneIn) == 0 ? rareNsMax : usualNsMax);
    }

    void at(long dueNs, Lane lane, Runnable work) {
        if (numbers >= ORIGINS_FROM && numbers < ORIGINS_FROM + 1_000) {
            origins.accept("task " + numbers + " at " + dueNs + " from " + callers());
        }
        tasks.add(new Task(dueNs, numbers++, lane, work));
    }

    private static String callers() {
        return StackWalker.getInstance()
                .walk(frames -> frames.filter(frame -> frame.getClassName().startsWith("dev.tidemark")
                                && !frame.getClassName().contains(".simulation.machine."))
                        .limit(5)
                        .map(frame -> frame.getFileName() + ":" + frame.getLineNumber())
                        .collect(Collectors.joining(" ")));
    }

    /** Number of all tasks so far. */
    long tasks() {
        return numbers;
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
