package dev.tidemark.fold;

import dev.tidemark.runtime.DurationHistogram;
import dev.tidemark.stream.LiveStream;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * The fold's metrics since the start, including those of deleted streams. The lanes write them, and any thread may read
 * them.
 */
public final class FoldMetrics {
    /** Durations of the cycles that archived events. */
    public final DurationHistogram times = new DurationHistogram();

    /** Streams whose last cycle failed. */
    final Set<LiveStream> failing = ConcurrentHashMap.newKeySet();

    final FoldFailureLog failureLog = new FoldFailureLog();

    /** Number of events that were archived. */
    public final LongAdder folded = new LongAdder();
    /** Number of events that were trimmed from Redis. */
    public final LongAdder trimmed = new LongAdder();
    /** Number of failed cycles. */
    public final LongAdder failures = new LongAdder();

    /** Streams whose last cycle failed. Costs nothing if there are none, however many streams there are. */
    public List<LiveStream> failing() {
        return List.copyOf(failing);
    }
}
