package dev.tidemark.simulation.machine;

import dev.tidemark.runtime.JobLock;
import dev.tidemark.runtime.YieldPoints;
import io.vertx.core.impl.VertxThread;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.lang.ref.Reference;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * A thread for jobs that may be held. It runs only while another thread of the simulation waits in {@link #takeTurn}, so there is never more
 * than one at work, and the JVM decides no order.
 */
final class JobThread extends VertxThread implements YieldPoints.Observer {
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private final Jobs jobs;
    private final Semaphore begins = new Semaphore(0);
    private final Semaphore ends = new Semaphore(0);

    /** Null between two jobs. */
    Jobs.Job job;

    private Throwable failure;

    JobThread(Jobs jobs) {
        super(() -> ((JobThread) currentThread()).serve(), "simulated-worker", true, 1, TimeUnit.DAYS);
        this.jobs = jobs;
        setDaemon(true);
        start();
    }

    /** Runs the job until it ends or is held. Without a job, the thread ends. */
    void takeTurn() {
        begins.release();
        ends.acquireUninterruptibly();
        Throwable thrown = failure;
        failure = null;
        if (thrown instanceof Error error) {
            throw error;
        }
        if (thrown instanceof RuntimeException exception) {
            throw exception;
        }
    }

    /** Called by the job. Returns with the next {@link #takeTurn}. */
    void giveWay() {
        ends.release();
        begins.acquireUninterruptibly();
    }

    private void serve() {
        begins.acquireUninterruptibly();
        while (job != null) {
            try {
                job.work.run();
            } catch (RuntimeException | Error thrown) {
                failure = thrown;
            }
            job = null;
            setThreadLocalMap(null);
            giveWay();
        }
        ends.release();
    }

    /** True inside {@code synchronized}. Another task could block on that monitor, and the simulation with it. */
    boolean hasMonitor() {
        return THREADS.getThreadInfo(new long[] {getId()}, true, false)[0].getLockedMonitors().length > 0;
    }

    @Override
    public void atPoint() {
        jobs.atPoint(this);
    }

    @Override
    public void needs(JobLock lock) {
        jobs.atPoint(this);
        jobs.free(lock);
    }

    @Override
    public void keep(Reference<?> reference) {
        jobs.garbage.keep(reference);
    }

    /** Vert.x interrupts workers when their context closes. A job may finish its step before it notices that. */
    @Override
    public void interrupt() {}
}
