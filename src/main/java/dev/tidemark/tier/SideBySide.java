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

/** Does the same work for many streams, several at a time, because most of that time is spent waiting for the store. */
final class SideBySide {
    private static final int THREADS = 8;

    private SideBySide() {}

    /** The work for one element. Any thread. */
    interface Work<T, R> {
        R on(T element) throws IOException;
    }

    /**
     * Hands the results to {@code results}, in order and on the caller's thread. After a failure no more work begins. Nothing runs any more
     * when this returns or throws.
     */
    static <T, R> void run(Collection<T> elements, Work<T, R> work, Consumer<R> results) throws IOException {
        ExecutorService threads =
                Executors.newFixedThreadPool(THREADS, task -> new Thread(task, "tidemark-tier-fetch"));
        List<Future<R>> all = elements.stream()
                .map(element -> threads.submit(() -> work.on(element)))
                .toList();
        threads.shutdown();
        try {
            try {
                for (Future<R> one : all) {
                    results.accept(one.get());
                }
            } finally {
                all.forEach(one -> one.cancel(false));
                var unused = threads.awaitTermination(1, TimeUnit.DAYS);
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
}
