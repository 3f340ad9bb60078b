package dev.tidemark.runtime;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The reserve for pages that are on their way from one kind of storage. Every read passes here, also one that only counts events or serves
 * another node. A read waits only for earlier reads, never for a client, so work that holds memory can always finish. Any thread.
 */
public final class ReadLane {
    /** Time without a successful read after which remote storage counts as hanging. */
    private static final long HANGS_MS = 5_000;

    private final long bytesMax;
    private final boolean remote;
    private final EventLoop.Current loops;

    // Guarded by this object.
    private final Set<Waiter> waiters = new LinkedHashSet<>();
    private long used;
    private long successes;

    private record Waiter(long bytes, EventLoop loop, Promise<Void> granted) {}

    /** @param remote true if waiting reads fail while the storage hangs, which frees what their requests have reserved */
    ReadLane(long bytesMax, boolean remote, EventLoop.Current loops) {
        this.bytesMax = bytesMax;
        this.remote = remote;
        this.loops = loops;
    }

    /**
     * Runs a read once the lane has room for it.
     *
     * @param bytes the most that the read allocates. Two reads may always run, so that a single slow one doesn't stop all
     * @param hanging makes the failure for storage that hangs
     */
    public <T> Future<T> read(long bytes, Supplier<Future<T>> read, Supplier<Throwable> hanging) {
        long counted = Math.min(bytes, bytesMax / 2);
        Future<Void> turn = enter(counted, hanging);
        return turn == null ? run(counted, read) : turn.compose(mine -> run(counted, read));
    }

    private <T> Future<T> run(long bytes, Supplier<Future<T>> read) {
        Future<T> page = ClientMemory.attempt(read);
        return ClientMemory.afterHandlers(page, () -> leave(bytes, page.succeeded()));
    }

    /** Null if the read may begin at once. */
    private synchronized @Nullable Future<Void> enter(long bytes, Supplier<Throwable> hanging) {
        if (waiters.isEmpty() && used + bytes <= bytesMax) {
            used += bytes;
            return null;
        }
        Waiter waiter = new Waiter(bytes, loops.loop(), Promise.promise());
        waiters.add(waiter);
        if (remote) {
            watch(waiter, hanging);
        }
        return waiter.granted.future();
    }

    private synchronized void watch(Waiter waiter, Supplier<Throwable> hanging) {
        long before = successes;
        Runnable cancel = waiter.loop.schedule(HANGS_MS, () -> checkHanging(waiter, before, hanging));
        waiter.granted.future().onSuccess(mine -> cancel.run());
    }

    private synchronized void checkHanging(Waiter waiter, long successesBefore, Supplier<Throwable> hanging) {
        if (successes != successesBefore && waiters.contains(waiter)) {
            watch(waiter, hanging);
        } else if (waiters.remove(waiter)) {
            waiter.loop.post(() -> waiter.granted.fail(hanging.get()));
            leave(0, false);
        }
    }

    private synchronized void leave(long bytes, boolean succeeded) {
        used -= bytes;
        successes += succeeded ? 1 : 0;
        for (Iterator<Waiter> all = waiters.iterator(); all.hasNext(); ) {
            Waiter next = all.next();
            if (used + next.bytes > bytesMax) {
                return;
            }
            all.remove();
            used += next.bytes;
            next.loop.post(next.granted::complete);
        }
    }

    synchronized long bytes() {
        return used;
    }
}
