package dev.tidemark.loadtest;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Closed loop: every sender sends again as soon as it has its answer. Says how many events a second were acknowledged. */
public final class Throughput {
    private Throughput() {}

    /** Something done for each element, on a thread of its own. */
    public interface Task<T> {
        void run(T element) throws IOException, InterruptedException;
    }

    /** Runs a task for every element at the same time; throws what the first of them threw. */
    public static <T> void onThreads(List<T> elements, Task<T> task) throws IOException, InterruptedException {
        ExecutorService threads = Executors.newFixedThreadPool(elements.size());
        try {
            List<Future<?>> running = new ArrayList<>();
            for (T element : elements) {
                running.add(threads.submit(() -> {
                    task.run(element);
                    return element;
                }));
            }
            for (Future<?> each : running) {
                Object unused = each.get();
            }
        } catch (ExecutionException e) {
            throw new IOException(String.valueOf(e.getCause()), e);
        } finally {
            List<Runnable> unused = threads.shutdownNow();
        }
    }
}
