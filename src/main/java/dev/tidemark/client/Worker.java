package dev.tidemark.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * One consumer of a group, or with {@link Consume#concurrency} several. Each consumer takes events and calls the handler on its own thread. Meanwhile the
 * consumer extends its held events, so that a slow handler keeps them. The worker runs until it is closed, the group has handled all events of a finished
 * stream, or a permanent error occurs. A restart of the server doesn't end the worker.
 *
 * <p>Any thread may call the methods.
 */
public final class Worker implements AutoCloseable {
    private static final long POLL_MS = 200;

    final TroubleWatch trouble;
    private final String consumer;
    private final Handler handler;
    private final List<WorkerLoop> loops = new ArrayList<>();
    private final CompletableFuture<Void> done = new CompletableFuture<>();
    private final AtomicInteger running = new AtomicInteger();
    private final AtomicBoolean finished = new AtomicBoolean();
    private final AtomicReference<@Nullable TidemarkException> failure = new AtomicReference<>();

    Worker(Group group, Consume options, Handler handler) {
        this.handler = handler;
        trouble = new TroubleWatch(group, handler);
        consumer = Objects.requireNonNullElseGet(options.consumer, Worker::randomName);
        for (int n = 1; n <= options.concurrency; n++) {
            loops.add(new WorkerLoop(this, n == 1 ? consumer : consumer + "-" + n, group, options, handler));
        }
    }

    private static String randomName() {
        return "worker-" + UUID.randomUUID().toString().replace("-", "").substring(0, 12);
    }

    /** The name under which the group knows this worker. Its further consumers add {@code -2}, {@code -3} and so on. */
    public String consumer() {
        return consumer;
    }

    /**
     * Completes when the worker has ended, after the handler's last call. Fails with a {@link TidemarkException} unless the worker was closed
     * or is done, and all its acknowledgements have reached the server.
     */
    public CompletableFuture<Void> done() {
        return done.copy();
    }

    /**
     * Ends the worker. Waits for the handler's running calls, acknowledges the handled events, and releases the others without counting their deliveries. A
     * consumer with a random name is removed from the group. Returns at once if called from the handler.
     */
    @Override
    public void close() {
        stop();
        if (loops.stream().anyMatch(WorkerLoop::isInside)) {
            return;
        }
        // A handler that has called System.exit waits for the shutdown hooks, and this may be one.
        while (!done.handle((none, reportedToTheHandler) -> true)
                .completeOnTimeout(false, POLL_MS, TimeUnit.MILLISECONDS)
                .join()) {
            if (loops.stream().allMatch(WorkerLoop::hasEndedOrExits)) {
                loops.forEach(WorkerLoop::acknowledgeAtExit);
                return;
            }
        }
    }

    // ---- for the loops

    /** Starts the first loop, which waits for the stream and creates the group. */
    void start() {
        start(loops.get(0));
    }

    private void start(WorkerLoop loop) {
        running.incrementAndGet();
        try {
            loop.start();
        } catch (OutOfMemoryError noThread) {
            running.decrementAndGet();
            throw noThread;
        }
    }

    void joined(WorkerLoop loop) {
        if (loop.equals(loops.get(0))) {
            loops.stream().skip(1).forEach(this::start);
        }
    }

    void finished() throws Exception {
        if (!finished.getAndSet(true)) {
            handler.onFinish();
        }
    }

    void stop() {
        loops.forEach(WorkerLoop::stop);
    }

    /** Records the end of a loop. When the last loop ends, the handler gets the first failure. */
    void ended(@Nullable TidemarkException ofLoop) {
        failure.compareAndSet(null, ofLoop);
        if (running.decrementAndGet() > 0) {
            return;
        }
        TidemarkException why = failure.get();
        try {
            handler.ended(why);
        } finally {
            if (why == null) {
                done.complete(null);
            } else {
                done.completeExceptionally(why);
            }
        }
    }
}
