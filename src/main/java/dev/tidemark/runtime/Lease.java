package dev.tidemark.runtime;

import io.vertx.core.Future;

/** One holder's part of a {@link ClientMemory}. Used by one thread at a time. */
public final class Lease {
    final MemoryUse use;
    private final ClientMemory memory;

    // Changed under the memory's lock.
    volatile long bytes;

    /** Thrown by {@link #need}, and caught by {@link ClientMemory#collect}. */
    static final class Shortage extends RuntimeException {
        private static final long serialVersionUID = 1L;

        final long bytes;

        Shortage(long bytes) {
            super("no room for " + bytes + " bytes", null, false, false);
            this.bytes = bytes;
        }
    }

    /** True if the holder has waited for all that it may ask for, so that {@link #need} refuses nothing. */
    boolean isAssured;

    Lease(ClientMemory memory, MemoryUse use) {
        this.memory = memory;
        this.use = use;
    }

    public long bytes() {
        return bytes;
    }

    /** Sets the size, without asking for room: for memory that is freed, or that is taken over from another lease. */
    public void hold(long allBytes) {
        if (allBytes != bytes) {
            memory.resize(this, allBytes);
        }
    }

    /** Grows to at least this size, if there is room now and nobody waits for it. */
    public boolean tryHold(long allBytes) {
        return allBytes <= bytes || memory.tryGrow(this, allBytes);
    }

    /** Grows to at least this size, or throws so that {@link ClientMemory#collect} restarts the work. */
    public void need(long allBytes) {
        if (isAssured) {
            hold(Math.max(bytes, allBytes));
        } else if (!tryHold(allBytes)) {
            throw new Shortage(allBytes);
        }
    }

    public void release() {
        hold(0);
    }

    /** The same result. The lease is released after the handlers of that result have run, so these can count what they keep. */
    public <T> Future<T> until(Future<T> work) {
        return ClientMemory.afterHandlers(work, this::release);
    }

    /**
     * Offers the memory as a cache, until the lease is empty.
     *
     * @param drop asks the holder to release the lease; called at most once, on any thread, under the memory's lock
     */
    public void offer(Runnable drop) {
        if (bytes > 0) {
            memory.offer(this, drop);
        }
    }
}
