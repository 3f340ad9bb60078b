package dev.tidemark.simulation.machine;

import dev.tidemark.runtime.JobLock;
import dev.tidemark.runtime.YieldPoints;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Runs the tasks of workers, and holds some at their {@link YieldPoints}, as the {@link Holds} decide. A held job occupies a thread of its pool.
 * Its return is an ordinary task, so a pause of the process prolongs the hold.
 */
final class Jobs {
    /** Ends a job whose process has died during the hold. */
    private static final class Killed extends Error {
        Killed() {
            super("the process is dead", null, false, false);
        }
    }

    static final class Job {
        final Scheduler.Lane lane;
        final Runnable work;
        /** Time of all its holds. */
        long heldNs;
        /** Time for which it waits for the bucket at its next point. */
        long delayMs;

        /** The number of holds that have ended. The return from an earlier hold does nothing. */
        private int returns;

        private boolean isHeld;
        /** The lock that another task waits for. The job goes on until it has freed that lock, and is then held again. */
        private JobLock wanted;

        Job(Scheduler.Lane lane, Runnable work) {
            this.lane = lane;
            this.work = work;
        }
    }

    final Garbage garbage = new Garbage();

    private final Scheduler time;
    private final Holds holds;
    private final Deque<JobThread> idle = new ArrayDeque<>();
    private final List<JobThread> busy = new ArrayList<>();

    Jobs(Scheduler time, Holds holds) {
        this.time = time;
        this.holds = holds;
    }

    /** Starts a task that is due, once its pool has a free thread. */
    void start(Scheduler.Lane lane, Runnable work) {
        lane.waiting.add(work);
        startNext(lane);
    }

    private void startNext(Scheduler.Lane lane) {
        if (lane.waiting.isEmpty() || lane.busy == lane.threads) {
            return;
        }
        Runnable work = lane.waiting.remove();
        lane.busy++;
        if (holds.mayHoldNextJob()) {
            JobThread thread = idle.isEmpty() ? new JobThread(this) : idle.pop();
            busy.add(thread);
            thread.job = new Job(lane, work);
            resume(thread);
        } else {
            // Most jobs run on the scheduler's thread, which saves two switches.
            work.run();
            ended(lane);
        }
    }

    private void resume(JobThread thread) {
        Job job = thread.job;
        job.isHeld = false;
        try {
            thread.takeTurn();
        } finally {
            if (thread.job == null) {
                job.returns++;
                busy.remove(thread);
                idle.push(thread);
                ended(job.lane);
            }
        }
    }

    private void ended(Scheduler.Lane lane) {
        lane.busy--;
        if (!lane.waiting.isEmpty()) {
            time.at(time.monotonicNs(), lane, () -> startNext(lane));
        }
    }

    /** Called by a job. */
    void atPoint(JobThread thread) {
        Job job = thread.job;
        if (!job.lane.process.isAlive) {
            return;
        }
        if (job.wanted != null ? job.wanted.owner() != thread && !thread.hasMonitor() : isHeldNow(thread)) {
            job.isHeld = true;
            thread.giveWay();
            if (!job.lane.process.isAlive) {
                throw new Killed();
            }
        }
    }

    private boolean isHeldNow(JobThread thread) {
        Job job = thread.job;
        int returns = job.returns;
        return holds.holds(
                thread,
                inNs -> time.at(time.monotonicNs() + inNs, job.lane, () -> {
                    if (job.returns == returns) {
                        job.returns++;
                        resume(thread);
                    }
                }));
    }

    /** Lets a held job go on until it has freed a lock that the running task needs. */
    void free(JobLock lock) {
        while (lock.owner() != null && lock.owner() != Thread.currentThread()) {
            if (!(lock.owner() instanceof JobThread holder) || !holder.job.isHeld) {
                throw holds.fail("two jobs wait for each other's locks");
            }
            Job job = holder.job;
            job.wanted = lock;
            resume(holder);
            job.wanted = null;
        }
    }

    /** Lets the held jobs of a dead process run out, so that they free their locks and files. */
    void end(Scheduler.Process process) {
        for (JobThread thread : List.copyOf(busy)) {
            if (thread.job != null && thread.job.lane.process == process) {
                try {
                    resume(thread);
                } catch (Killed expected) {
                    // Vert.x catches it in most jobs.
                }
            }
        }
    }

    boolean isAnyHeld() {
        return !busy.isEmpty();
    }

    /** Ends the threads that have no job. */
    void close() {
        idle.forEach(JobThread::takeTurn);
        idle.clear();
    }
}
