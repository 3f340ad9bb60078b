package dev.tidemark.client;

import dev.tidemark.client.TidemarkException.Stored;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds the calls of {@link Producer#send} whose futures aren't complete. One thread, the notifier, completes the futures, so that no callback holds up a
 * request. The notifier isn't a daemon, and so keeps the program alive while events are unsent. Thread-safe.
 */
final class SendBuffer {
    /** Heap that a call takes besides its body. */
    private static final int CALL_BYTES = 256;
    /** Time for which the notifier waits for further calls. */
    private static final long LINGER_NS = TimeUnit.MILLISECONDS.toNanos(100);
    /** Time that open calls get after {@code System.exit} or a signal. */
    private static final long EXIT_NS = TimeUnit.SECONDS.toNanos(2);

    /** One call. */
    final class Entry {
        final CompletableFuture<Appended> future;
        private final Producer producer;
        private final UnseenFailures.Watch watch = unseen.watch();
        private final long bytes;
        private final int events;
        private final long beganNs = time.nowNs();

        private Entry(Producer producer, AppendCall call) {
            this.producer = producer;
            bytes = (long) call.body.length + CALL_BYTES;
            events = call.events;
            future = new SendFuture<>(watch, SendBuffer.this);
        }

        boolean isOverdue() {
            return time.nowNs() - beganNs >= deadline.toNanos();
        }

        void end(@Nullable Appended appended, @Nullable RuntimeException failure) {
            ended.add(() -> {
                if (failure == null) {
                    future.complete(appended);
                } else {
                    watch.failed(producer, failure);
                    future.completeExceptionally(failure);
                }
                remove(this);
            });
        }
    }

    private final long bytesMax;
    private final Duration deadline;
    private final Time time;
    private final FailureLog log = new FailureLog();
    private final UnseenFailures unseen = new UnseenFailures(log);
    private final BlockingQueue<Runnable> ended = new LinkedBlockingQueue<>();
    /** Held while a caller waits for room, so that small calls don't starve a large one. */
    private final ReentrantLock entrance = new ReentrantLock(true);

    // written under this
    private final Set<Entry> open = new LinkedHashSet<>();
    private long bytes;
    private boolean closed;
    private volatile @Nullable Thread notifier;

    SendBuffer(long bytesMax, Duration deadline, Time time) {
        this.bytesMax = bytesMax;
        this.deadline = deadline;
        this.time = time;
    }

    /** Reserves room for a call, waiting until the deadline if the buffer is full. A callback doesn't wait, because only its own thread frees room. */
    Entry add(Producer producer, AppendCall call) {
        Entry entry = new Entry(producer, call);
        if (isNotifier()) {
            return enter(entry);
        }
        long untilNs = System.nanoTime() + deadline.toNanos();
        try {
            entrance.lockInterruptibly();
            try {
                if (await(() -> bytes == 0 || bytes + entry.bytes <= bytesMax, untilNs - System.nanoTime())) {
                    return enter(entry);
                }
            } finally {
                entrance.unlock();
            }
        } catch (InterruptedException e) {
            throw Http.interrupted(e).with(Stored.NO, "");
        }
        String detail =
                "the buffer of " + bytesMax + " bytes (bufferBytes) has had no room for " + Reasons.time(deadline);
        throw TidemarkException.of(TidemarkException.BUFFER_FULL, detail, true, null)
                .with(Stored.NO, "");
    }

    private synchronized Entry enter(Entry entry) {
        if (closed) {
            throw new IllegalStateException("the client is closed");
        }
        if (notifier == null) {
            ExitHook atExit = new ExitHook(this::warnOfUnsent);
            Thread thread = new Thread(() -> notifyWhileOpen(atExit), "tidemark-send");
            thread.setDaemon(false);
            thread.start();
            notifier = thread;
        }
        open.add(entry);
        bytes += entry.bytes;
        return entry;
    }

    private synchronized void remove(Entry entry) {
        open.remove(entry);
        bytes -= entry.bytes;
        notifyAll();
    }

    private synchronized boolean await(BooleanSupplier state, long withinNs) throws InterruptedException {
        long beganNs = System.nanoTime();
        while (!state.getAsBoolean()) {
            long leftNs = withinNs - (System.nanoTime() - beganNs);
            if (leftNs <= 0) {
                return false;
            }
            TimeUnit.NANOSECONDS.timedWait(this, leftNs);
        }
        return true;
    }

    private synchronized List<Entry> openOf(@Nullable Producer producer) {
        return open.stream()
                .filter(entry -> producer == null || entry.producer.equals(producer))
                .toList();
    }

    /** Waits for a producer's calls so far, or for those of all producers if {@code producer} is null. Then throws any failure that the program hasn't seen. */
    void flush(@Nullable Producer producer) {
        await(producer);
        unseen.raise(producer);
    }

    /** Like {@link #flush}, but leaves the failures unseen. */
    void await(@Nullable Producer producer) {
        try {
            for (Entry entry : openOf(producer)) {
                notifyUntil(entry.future, Long.MAX_VALUE);
                boolean unused = isNotifier() || await(() -> !open.contains(entry), Long.MAX_VALUE);
            }
        } catch (InterruptedException e) {
            throw Http.interrupted(e).with(Stored.UNKNOWN, "");
        }
    }

    void close() {
        synchronized (this) {
            closed = true;
        }
        flush(null);
    }

    // ---- the notifier

    private boolean isNotifier() {
        return notifier == Thread.currentThread();
    }

    /**
     * Completes futures until {@code awaited} is done. This lets a callback wait for another future, which only the callback's own thread can complete. Does
     * nothing on other threads.
     */
    void notifyUntil(Future<?> awaited, long withinNs) {
        long beganNs = System.nanoTime();
        while (isNotifier() && !awaited.isDone() && System.nanoTime() - beganNs < withinNs) {
            boolean unused = notifyNext();
        }
    }

    private boolean notifyNext() {
        try {
            Runnable next = ended.poll(LINGER_NS, TimeUnit.NANOSECONDS);
            if (next != null) {
                next.run();
            }
            return next != null;
        } catch (InterruptedException byACallback) {
            return true;
        }
    }

    private void notifyWhileOpen(ExitHook atExit) {
        boolean goesOn = true;
        while (goesOn) {
            goesOn = notifyNext() || !retires();
        }
        atExit.remove();
    }

    /** True if the notifier may end. It stays while a warning is due, because the loggers end with the program. */
    private boolean retires() {
        return !log.hasNews() && retiresIfIdle();
    }

    private synchronized boolean retiresIfIdle() {
        notifier = open.isEmpty() ? null : notifier;
        return notifier == null;
    }

    /** Waits briefly for open calls at exit, and warns of the rest. Writes to standard error, because the loggers shut down at the same time. */
    private void warnOfUnsent() {
        try {
            boolean unused = await(open::isEmpty, EXIT_NS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        List<Entry> unsent =
                openOf(null).stream().filter(entry -> !entry.future.isDone()).toList();
        if (!unsent.isEmpty()) {
            System.err.println("tidemark: the program ends with "
                    + unsent.stream().mapToLong(entry -> entry.events).sum()
                    + " unacknowledged events, the first for stream '" + unsent.get(0).producer.stream()
                    + "'; call close() first");
        }
        log.writeRest();
    }
}
