package dev.tidemark.client;

import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The parts that all producers of a client use. Thread-safe. */
final class ProducerResources {
    /** Size of each of two pools for batches that no caller waits for: one for first tries, and one for retries after a shared request. */
    private static final int THREADS_MAX = 32;

    final Nodes nodes;
    final RetryPolicy retryPolicy;
    final SharedRequests sharedRequests;
    final SendBuffer buffer;
    private final Executor firstTries = pool();
    private final Executor retries = pool();

    /** The failure with which an append ran out of tries; null once another has succeeded. */
    volatile @Nullable TidemarkException outage;

    ProducerResources(Nodes nodes, RetryPolicy retryPolicy, SharedRequests sharedRequests, SendBuffer buffer) {
        this.nodes = nodes;
        this.retryPolicy = retryPolicy;
        this.sharedRequests = sharedRequests;
        this.buffer = buffer;
    }

    private static Executor pool() {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                THREADS_MAX, THREADS_MAX, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), Nodes::daemon);
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    /** Returns the threads that send a batch on its stream's own route. Batches with a waiting caller are few, and never wait for a thread. */
    Executor threads(AppendBatch batch, boolean hasLeftItsLane) {
        return batch.isAwaited() ? Nodes.SENDERS : hasLeftItsLane ? retries : firstTries;
    }
}
