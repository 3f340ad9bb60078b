package dev.tidemark.runtime;

import java.util.concurrent.atomic.LongAdder;

/**
 * Counts durations by their size, for {@code /metrics}. Counting one costs a few nanoseconds, because nothing is computed before somebody reads. Any thread.
 */
public final class DurationHistogram {
    /** Greatest duration of each bucket in nanoseconds, from 10 µs to a minute. One more bucket takes what is longer. */
    private static final long[] BOUNDS_NS = {
        10_000,
        25_000,
        50_000,
        100_000,
        250_000,
        500_000,
        1_000_000,
        2_500_000,
        5_000_000,
        10_000_000,
        25_000_000,
        50_000_000,
        100_000_000,
        250_000_000,
        500_000_000,
        1_000_000_000,
        2_500_000_000L,
        5_000_000_000L,
        10_000_000_000L,
        30_000_000_000L,
        60_000_000_000L
    };

    private final LongAdder[] counts = new LongAdder[BOUNDS_NS.length + 1];
    private final LongAdder sumNs = new LongAdder();

    public DurationHistogram() {
        for (int i = 0; i < counts.length; i++) {
            counts[i] = new LongAdder();
        }
    }

    /** Counts a duration. A negative one counts as zero. */
    public void add(long ns) {
        int bucket = 0;
        while (bucket < BOUNDS_NS.length && ns > BOUNDS_NS[bucket]) {
            bucket++;
        }
        counts[bucket].increment();
        sumNs.add(Math.max(0, ns));
    }

    /** Greatest durations of the buckets in seconds; the last one has no bound. */
    public static double[] boundsSeconds() {
        double[] bounds = new double[BOUNDS_NS.length + 1];
        for (int i = 0; i < BOUNDS_NS.length; i++) {
            bounds[i] = BOUNDS_NS[i] / 1e9;
        }
        bounds[BOUNDS_NS.length] = Double.POSITIVE_INFINITY;
        return bounds;
    }

    /** Adds the number of durations in each bucket to {@code totals}, which has an element for each. */
    public void addCountsTo(long[] totals) {
        for (int i = 0; i < counts.length; i++) {
            totals[i] += counts[i].sum();
        }
    }

    public double sumSeconds() {
        return sumNs.sum() / 1e9;
    }
}
