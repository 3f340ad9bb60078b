package dev.tidemark.loadtest.system;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** CPU time of a JVM's compilers from now on. It is sampled, because the JVM ends compiler threads that have idled. Any thread. */
public final class CompilerTime implements AutoCloseable {
    private static final long PERIOD_MS = 1_000;

    private final long pid;
    private final Map<Path, Double> threads = new HashMap<>();
    private final double before;
    private final ScheduledExecutorService sampler = Executors.newSingleThreadScheduledExecutor();

    public CompilerTime(long pid) {
        this.pid = pid;
        before = sample();
        Future<?> unused = sampler.scheduleWithFixedDelay(this::refresh, PERIOD_MS, PERIOD_MS, TimeUnit.MILLISECONDS);
    }

    public double seconds() {
        return sample() - before;
    }

    private synchronized double sample() {
        refresh();
        return threads.values().stream().mapToDouble(Double::doubleValue).sum();
    }

    private synchronized void refresh() {
        try {
            threads.putAll(ProcessFigures.compilerSecondsByThread(pid));
        } catch (IOException ended) {
            // The last sample of a process stays true.
        }
    }

    @Override
    public void close() {
        sampler.shutdown();
    }
}
