package dev.tidemark.runtime;

import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * A reentrant lock that workers keep during I/O. A simulation can hold a job at {@link YieldPoints} while the job has such a lock. It can't do so inside
 * {@code synchronized}, because the JVM would then decide which thread continues.
 */
public final class JobLock {
    private static final class Owned extends ReentrantLock {
        Owned(boolean fair) {
            super(fair);
        }

        @Nullable
        Thread owner() {
            return getOwner();
        }
    }

    private final Owned lock;

    public JobLock() {
        this(false);
    }

    private JobLock(boolean fair) {
        lock = new Owned(fair);
    }

    /** A lock that goes to the thread that has waited longest. */
    public static JobLock fair() {
        return new JobLock(true);
    }

    public void lock() {
        if (Thread.currentThread() instanceof YieldPoints.Observer observer) {
            observer.needs(this);
        }
        lock.lock();
    }

    public void unlock() {
        lock.unlock();
        YieldPoints.pass();
    }

    /** Null if the lock is free. */
    public @Nullable Thread owner() {
        return lock.owner();
    }
}
