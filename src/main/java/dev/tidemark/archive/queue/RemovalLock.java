package dev.tidemark.archive.queue;

import java.io.IOException;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * Keeps the removal of roll files apart from readers' calls into the queue library. The library checks that a file exists, and then opens
 * it for writing, even for a reader. A file that is removed between the two comes back empty, which looks like damage.
 */
final class RemovalLock {
    interface Removal {
        void run() throws IOException;
    }

    private final ReadWriteLock lock = new ReentrantReadWriteLock();
    // Guarded by `lock`.
    private boolean closed;

    /** Begins a reader's call, which must end with {@link #leave} and take no other lock; false after {@link #close}. */
    boolean enter() {
        lock.readLock().lock();
        if (closed) {
            leave();
            return false;
        }
        return true;
    }

    void leave() {
        lock.readLock().unlock();
    }

    /** Removes or renames a file between readers' calls. */
    void remove(Removal removal) throws IOException {
        lock.writeLock().lock();
        try {
            removal.run();
        } finally {
            lock.writeLock().unlock();
        }
    }

    /** Waits for the calls under way, and refuses later ones. */
    void close() {
        lock.writeLock().lock();
        try {
            closed = true;
        } finally {
            lock.writeLock().unlock();
        }
    }
}
