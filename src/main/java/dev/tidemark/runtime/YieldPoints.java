package dev.tidemark.runtime;

import java.lang.ref.Reference;

/**
 * Yield points: the spots inside a blocking job at which a simulation may suspend the job, so that other tasks overtake it. Put a point where a job reads or
 * writes something that another thread may change. On a server's threads, a point does nothing.
 */
public final class YieldPoints {
    /** A thread of a simulation. */
    public interface Observer {
        /** May return much later. */
        void atPoint();

        /** Returns once no other thread has the lock. */
        void needs(JobLock lock);

        /** Keeps the garbage collector from clearing the reference at a time of its own. */
        void keep(Reference<?> reference);
    }

    private YieldPoints() {}

    public static void pass() {
        if (Thread.currentThread() instanceof Observer observer) {
            observer.atPoint();
        }
    }

    /** Registers a weak or soft reference whose clearing changes the work that follows, so that a seed decides when it is cleared. */
    public static <R extends Reference<?>> R weak(R reference) {
        if (Thread.currentThread() instanceof Observer observer) {
            observer.keep(reference);
        }
        return reference;
    }
}
