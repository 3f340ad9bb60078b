package dev.tidemark.runtime;

/**
 * The places inside a blocking job at which a simulation may hold the job, so that other tasks overtake it. Put a point where a job reads or
 * writes something that another thread may change. On a server's threads, a point does nothing.
 */
public final class Points {
    /** A thread of a simulation. */
    public interface Observer {
        /** May return much later. */
        void atPoint();

        /** Returns once no other thread has the lock. */
        void needs(JobLock lock);
    }

    private Points() {}

    public static void pass() {
        if (Thread.currentThread() instanceof Observer observer) {
            observer.atPoint();
        }
    }
}
