package dev.tidemark.fold;

import dev.tidemark.runtime.DurationHistogram;
import dev.tidemark.stream.LiveStream;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/** Counts what the fold has done since the start, of deleted streams too. Its workers write, any thread reads. */
public final class FoldFigures {
    /** Times of the cycles that archived events. */
    public final DurationHistogram times = new DurationHistogram();

    /** Streams whose last cycle failed. */
    final Set<LiveStream> failing = ConcurrentHashMap.newKeySet();

    public final LongAdder folded = new LongAdder();
    public final LongAdder trimmed = new LongAdder();
    public final LongAdder failures = new LongAdder();

    /** Streams whose last cycle failed. Costs nothing if there are none, however many streams there are. */
    public List<LiveStream> failing() {
        return List.copyOf(failing);
    }
}
