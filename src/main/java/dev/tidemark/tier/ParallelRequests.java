package dev.tidemark.tier;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Runs the same work for many streams in parallel, because most of its time is spent waiting for the store. */
public final class ParallelRequests {
    /**
     * Number of concurrent requests. At 30 ms each, that makes 2,000 a second; S3 allows 3,500 writes below one prefix.
     */
    public static final int THREADS = 64;

    /** Number of large elements at a time. These take memory, disk and bandwidth, and gain little from more. */
    public static final int LARGE_THREADS = 8;

    private ParallelRequests() {}

    /** The work for one element. Any thread. */
    public interface Work<T, R> {
        R on(T element) throws IOException;
    }

    /** Runs the work as if all elements were small. */
    public static <T, R> void run(ObjectStore store, Collection<T> elements, Work<T, R> work, Consumer<R> results)
            throws IOException {
        run(store, elements, element -> false, work, results);
    }

    /**
     * Runs the work for each element, and passes the results to {@code results}, in order and on the caller's thread.
     * After a failure no more work begins. Nothing is still running when this method returns or throws.
     */
    public static <T, R> void run(
            ObjectStore store, Collection<T> elements, Predicate<T> isLarge, Work<T, R> work, Consumer<R> results)
            throws IOException {
        if (elements.size() <= 1 || !store.isConcurrent()) {
            for (T only : elements) {
                results.accept(work.on(only));
            }
            return;
        }
        ExecutorService small = threads(THREADS);
        ExecutorService large = threads(LARGE_THREADS);
        List<Future<R>> all = elements.stream()
                .map(element -> (isLarge.test(element) ? large : small).submit(() -> work.on(element)))
                .toList();
        small.shutdown();
        large.shutdown();
        try {
            try {
                for (Future<R> one : all) {
                    results.accept(one.get());
                }
            } finally {
                all.forEach(one -> one.cancel(false));
                // Wait for the work that has begun. The time limit is never meant to be reached.
                var unused = small.awaitTermination(1, TimeUnit.DAYS) && large.awaitTermination(1, TimeUnit.DAYS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the server is stopping");
        } catch (ExecutionException e) {
            if (e.getCause() instanceof IOException failure) {
                throw failure;
            }
            throw e.getCause() instanceof RuntimeException failure ? failure : new IllegalStateException(e);
        }
    }

    private static ExecutorService threads(int count) {
        return Executors.newFixedThreadPool(count, task -> new Thread(task, "tidemark-tier-request"));
    }
}
