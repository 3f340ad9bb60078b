package dev.tidemark.tier;

import dev.tidemark.runtime.Clock;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Logs the progress of long work every few seconds. Short work logs nothing. Any thread. */
public final class ProgressLog {
    private static final long EVERY_NS = 5_000_000_000L;

    private final Clock clock;
    private final Consumer<String> log;
    private long reportedNs;

    public ProgressLog(Clock clock, Consumer<String> log) {
        this.clock = clock;
        this.log = log;
        reportedNs = clock.monotonicNs();
    }

    /**
     * Reports that the work has advanced. {@code state} builds the line for the log, and is called only if one is due.
     */
    public synchronized void moved(Supplier<String> state) {
        long now = clock.monotonicNs();
        if (now - reportedNs >= EVERY_NS) {
            reportedNs = now;
            log.accept(state.get());
        }
    }
}
