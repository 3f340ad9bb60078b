package dev.tidemark.cluster.nodes;

import dev.tidemark.support.Waiting;

/** Measures how late a timer of 10 ms fires. If that is long, the machine stood still, not the server on it. */
final class StallMeter implements AutoCloseable {
    private static final long TICK_NS = 10_000_000;

    private final Thread thread = new Thread(this::measure, "stall-meter");
    private volatile long lateNsMax;

    StallMeter() {
        thread.setDaemon(true);
        thread.start();
    }

    private void measure() {
        try {
            while (true) {
                long dueNs = System.nanoTime() + TICK_NS;
                Waiting.interruptibly(TICK_NS / 1_000_000);
                lateNsMax = Math.max(lateNsMax, System.nanoTime() - dueNs);
            }
        } catch (InterruptedException closed) {
            // It has measured enough.
        }
    }

    long lateMsMax() {
        return lateNsMax / 1_000_000;
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
