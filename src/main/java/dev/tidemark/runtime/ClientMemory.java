package dev.tidemark.runtime;

import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Problem;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The one budget for the memory that a process holds for its readers and consumers. Appends, folds and health never wait for it: they use the rest of the heap.
 * Any thread.
 *
 * <p>Work reserves room before it allocates, and queues if there is none. Caches are dropped to make room. The receiver of the work's result counts what it
 * keeps in a {@link Lease} of its own, and then the reservation ends.
 *
 * <p>Waiting can't deadlock. Work that has a reservation never waits for a second one. A reader that keeps something between two pages names those bytes when
 * it waits. All other memory is either lasting, or is freed by work that ends and by clients that read or are cut off. Once little of that is left, a waiter
 * goes ahead even if it doesn't fit.
 */
@SuppressWarnings("EnumOrdinal") // the accounts by kind are an array, so that counting allocates nothing
public final class ClientMemory {
    /** Longest wait of a request for its first room. Longer than a client that has stopped reading keeps its memory. */
    public static final long WAIT_MS_MAX = 15_000;

    private static final int HEAP_PERCENT = 30;
    /** Divisor of the budget: with no more than one such part about to be freed, waiting longer is pointless. */
    private static final int DRAINED_PART = 8;
    /** Divisor of the budget: a lease above one such part is large. Large leases together get half, so small requests pass them. */
    private static final int LARGE_PART = 12;
    /** The memory counts as under pressure once a request has waited this long, or if one was refused within this time. */
    private static final long WANTED_NS = 1_000_000_000;

    /** A budget without a limit, for parts that run outside a server. */
    public static ClientMemory unlimited() {
        EventLoop.Current none = () -> {
            throw new IllegalStateException("nothing waits for unlimited memory");
        };
        return new ClientMemory(Long.MAX_VALUE / 4, Limits.DEFAULT.eventBytesMax(), none, Clock.system());
    }

    /** The budget of this process. */
    public static ClientMemory ofHeap(Vertx vertx, Limits limits, Clock clock) {
        return new ClientMemory(
                Runtime.getRuntime().maxMemory() / 100 * HEAP_PERCENT,
                limits.eventBytesMax(),
                () -> VertxLoops.of(vertx.getOrCreateContext()),
                clock);
    }

    /** The sources of pages. Each has a reserve, so that one that hangs holds up no other. */
    public final ReadLane disk;

    public final ReadLane search;
    public final ReadLane liveLog;
    public final ReadLane tier;
    /** The reserve for long lists of ids on their way into a journal, so that no acknowledgement waits for a reader. */
    public final ReadLane journal;

    /** Number of clients that were disconnected for their memory. */
    public final LongAdder disconnects = new LongAdder();

    private final long bytesMax;
    private final long eventBytes;
    private final EventLoop.Current loops;
    private final Clock clock;

    // Guarded by this object.
    private final long[] byUse = new long[MemoryUse.values().length];
    /** Oldest first. */
    private final Set<Waiter> waiters = new LinkedHashSet<>();

    private final Map<Lease, Runnable> caches = new LinkedHashMap<>();
    private long used;
    private long lasting;
    private long large;
    /** Bytes that the waiters keep. */
    private long parked;

    private long refusals;
    private long refusedNs;

    private record Waiter(
            Lease lease, long bytes, long keptBytes, long sinceNs, EventLoop loop, Promise<Void> granted) {}

    /**
     * A demand for room.
     *
     * @param keptBytes bytes that the same client holds in other leases, and can't free before this work is done
     * @param patient true to wait without a limit, because a response has begun
     */
    public record Demand(MemoryUse use, long bytes, long keptBytes, boolean patient) {
        /** The demand of a request that holds nothing, and can be refused. */
        public Demand(MemoryUse use, long bytes) {
            this(use, bytes, 0, false);
        }
    }

    /** @param loops supplies the loop on which a caller continues after a wait */
    public ClientMemory(long bytesMax, long eventBytesMax, EventLoop.Current loops, Clock clock) {
        this.bytesMax = bytesMax;
        this.eventBytes = eventBytesMax;
        this.loops = loops;
        this.clock = clock;
        disk = new ReadLane(bytesMax / 8, false, loops);
        search = new ReadLane(bytesMax / 16, false, loops);
        liveLog = new ReadLane(bytesMax / 8, true, loops);
        journal = new ReadLane(bytesMax / 8, false, loops);
        tier = new ReadLane(bytesMax / 8, true, loops);
    }

    // ---- sizes

    public long bytesMax() {
        return bytesMax;
    }

    /** Most bytes of so many events, if they end with the one that reaches {@code jsonBytes}. */
    public long eventsBytes(long count, long jsonBytes) {
        return Math.min((count - 1) * eventBytes, jsonBytes) + eventBytes;
    }

    /** Room for a page that ends with the event that reaches {@code jsonBytes}, and for a copy in the client's format. */
    public long pageBytes(long jsonBytes) {
        return pageBytes(jsonBytes, 1);
    }

    /** Like {@link #pageBytes(long)}, for a page that is merged from the pages of several members. */
    public long pageBytes(long jsonBytes, int members) {
        return Math.min(2 * jsonBytes + (1 + members) * eventBytes, bytesMax / 2);
    }

    /** Most bytes of a lasting kind. */
    public long quota(MemoryUse use) {
        return bytesMax / use.quotaPart;
    }

    // ---- taking room

    /** A lease that holds nothing yet. */
    public Lease lease(MemoryUse use) {
        return new Lease(this, use);
    }

    /** Runs work when there is room for it, which may be at once. Fails with "overloaded" if an impatient demand has waited too long. */
    public <T> Future<T> with(Demand demand, Function<Lease, Future<T>> work) {
        Lease lease = lease(demand.use);
        return lease.until(
                lease.tryHold(demand.bytes)
                        ? attempt(() -> work.apply(lease))
                        : await(lease, demand).compose(turn -> work.apply(lease)));
    }

    /**
     * Runs work that learns its size as it goes, and calls {@link Lease#need} before each step. If room is lacking, the work is dropped, and restarts once
     * there is room for all of it. So the work never waits while holding memory.
     *
     * @param mostBytes the most that the work may need
     */
    public <T> Future<T> collect(MemoryUse use, long mostBytes, Function<Lease, Future<T>> work) {
        return collect(use, 0, mostBytes, work);
    }

    private <T> Future<T> collect(MemoryUse use, long bytes, long mostBytes, Function<Lease, Future<T>> work) {
        Future<T> tried = with(new Demand(use, bytes), lease -> {
            lease.isAssured = bytes == mostBytes;
            return work.apply(lease);
        });
        return tried.succeeded()
                ? tried
                : tried.recover(failure -> {
                    if (!(failure instanceof Lease.Shortage shortage)) {
                        return Future.failedFuture(failure);
                    }
                    // Most work is small, and shouldn't queue with the large.
                    boolean small = bytes == 0 && !isLarge(shortage.bytes);
                    return collect(
                            use, small ? Math.min(mostBytes, bytesMax / LARGE_PART) : mostBytes, mostBytes, work);
                });
    }

    static <T> Future<T> attempt(Supplier<Future<T>> work) {
        try {
            return work.get();
        } catch (RuntimeException e) {
            return Future.failedFuture(e);
        }
    }

    static <T> Future<T> afterHandlers(Future<T> work, Runnable last) {
        if (work.isComplete()) {
            last.run();
            return work;
        }
        Promise<T> result = Promise.promise();
        work.onComplete(done -> {
            try {
                result.handle(done);
            } finally {
                last.run();
            }
        });
        return result.future();
    }

    private Future<Void> await(Lease lease, Demand demand) {
        Waiter waiter =
                new Waiter(lease, demand.bytes, demand.keptBytes, clock.monotonicNs(), loops.loop(), Promise.promise());
        Runnable cancel = demand.patient
                ? () -> {}
                : waiter.loop.schedule(WAIT_MS_MAX, () -> {
                    if (giveUp(waiter)) {
                        waiter.granted.fail(refusal(demand.use));
                    }
                });
        synchronized (this) {
            waiters.add(waiter);
            parked += waiter.keptBytes;
            grant();
        }
        return waiter.granted.future().onSuccess(turn -> cancel.run());
    }

    private synchronized boolean giveUp(Waiter waiter) {
        if (!waiters.remove(waiter)) {
            return false;
        }
        parked -= waiter.keptBytes;
        grant();
        return true;
    }

    /** Counts a request that finds no room, and returns its error. */
    public synchronized Problem refusal(MemoryUse use) {
        refusals++;
        refusedNs = clock.monotonicNs();
        return new Problem(
                Problem.Kind.OVERLOADED,
                "the memory for clients (" + (bytesMax >> 20) + " MiB) has no room for more "
                        + use.label().replace('_', ' ') + " now; try again, or give the server a larger heap");
    }

    // ---- the accounts

    synchronized void resize(Lease lease, long bytes) {
        set(lease, bytes);
        grant();
    }

    synchronized boolean tryGrow(Lease lease, long bytes) {
        long more = bytes - lease.bytes;
        boolean fits = lease.use.isLasting()
                ? bytes(lease.use) + more <= quota(lease.use)
                : waiters.isEmpty() && used + more <= bytesMax && !isTooLarge(lease, bytes);
        if (fits) {
            set(lease, bytes);
        }
        return fits;
    }

    synchronized void offer(Lease lease, Runnable drop) {
        caches.remove(lease);
        caches.put(lease, drop);
        grant();
    }

    private void set(Lease lease, long bytes) {
        long more = bytes - lease.bytes;
        used += more;
        byUse[lease.use.ordinal()] += more;
        if (lease.use.isLasting()) {
            lasting += more;
        } else if (lease.use != MemoryUse.OUTPUT) {
            large += (isLarge(bytes) ? bytes : 0) - (isLarge(lease.bytes) ? lease.bytes : 0);
        }
        lease.bytes = bytes;
        if (bytes == 0 && lease.use == MemoryUse.READ_AHEAD) {
            caches.remove(lease);
        }
    }

    private boolean isLarge(long bytes) {
        return bytes > bytesMax / LARGE_PART;
    }

    private boolean isTooLarge(Lease lease, long bytes) {
        long others = large - (isLarge(lease.bytes) ? lease.bytes : 0);
        return isLarge(bytes) && others > 0 && others + bytes > bytesMax / 2;
    }

    /** Grants room to waiters, in their order. Drops caches if room is still lacking. */
    private void grant() {
        if (waiters.isEmpty() && used <= bytesMax) {
            return;
        }
        boolean blocked = false;
        for (Iterator<Waiter> all = waiters.iterator(); all.hasNext() && (!blocked || isDrained(parked)); ) {
            Waiter next = all.next();
            boolean inLine = !blocked && !isTooLarge(next.lease, next.bytes);
            if ((inLine && used + next.bytes <= bytesMax) || isDrained(next.keptBytes > 0 ? parked : 0)) {
                all.remove();
                parked -= next.keptBytes;
                set(next.lease, next.bytes);
                next.loop.post(next.granted::complete);
            } else {
                blocked |= inLine;
            }
        }
        if ((!waiters.isEmpty() || used > bytesMax) && !caches.isEmpty()) {
            caches.values().forEach(Runnable::run);
            caches.clear();
        }
    }

    private boolean isDrained(long stuckBytes) {
        return used - lasting - stuckBytes <= bytesMax / DRAINED_PART;
    }

    // ---- the state

    /** True if there is room for work that could also be left out, such as a further page of a take. */
    public synchronized boolean hasSpare() {
        return waiters.isEmpty() && used - lasting - bytes(MemoryUse.READ_AHEAD) <= (bytesMax - lasting) / 4 * 3;
    }

    /** True if responses alone exceed the budget. Those that were collected without a reservation here, as on another node, are refused then. */
    public boolean isOverdrawn() {
        return bytes(MemoryUse.RESPONSES) + bytes(MemoryUse.OUTPUT) > bytesMax;
    }

    /** True if requests suffer from the shortage, so that clients that have stopped reading must be disconnected. */
    public synchronized boolean isUnderPressure() {
        long nowNs = clock.monotonicNs();
        return isOverdrawn()
                || (refusals > 0 && nowNs - refusedNs < WANTED_NS)
                || (!waiters.isEmpty() && nowNs - waiters.iterator().next().sinceNs >= WANTED_NS);
    }

    public synchronized long bytes(MemoryUse use) {
        return byUse[use.ordinal()];
    }

    /** Bytes that are reserved for calls to storage. */
    public long storageBytes() {
        return disk.bytes() + search.bytes() + liveLog.bytes() + tier.bytes() + journal.bytes();
    }

    public synchronized int waiting() {
        return waiters.size();
    }

    public synchronized long refusals() {
        return refusals;
    }
}
