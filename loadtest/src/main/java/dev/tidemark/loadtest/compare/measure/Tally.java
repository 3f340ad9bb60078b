package dev.tidemark.loadtest.compare.measure;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/** Counts the events that a client library got acknowledged. Its time begins when it is made. Any thread. */
public final class Tally {
    private final Times times;
    private final long countsFrom;
    private final long end;
    private final LongAdder counted = new LongAdder();
    private final LongAdder total = new LongAdder();

    public Tally(Times times) {
        this.times = times;
        countsFrom = System.nanoTime() + TimeUnit.SECONDS.toNanos(times.warmUpSeconds());
        end = countsFrom + TimeUnit.SECONDS.toNanos(times.seconds());
    }

    public boolean isOver() {
        return System.nanoTime() - end >= 0;
    }

    public void acknowledged(int events) {
        long now = System.nanoTime();
        total.add(events);
        if (now - countsFrom >= 0 && now - end < 0) {
            counted.add(events);
        }
    }

    public Meter.Rate rate() {
        return new Meter.Rate(counted.doubleValue() / times.seconds(), total.sum());
    }
}
