package dev.tidemark.http;

import dev.tidemark.runtime.Clock;
import dev.tidemark.support.Waiting;

/** The clock of an edge. While it is paused, as at first, none of the edge's deadlines runs out. Any thread. */
final class PausableClock implements Clock {
    /** The interval in which an edge checks its deadlines. */
    private static final long STEP_MS = 100;

    private boolean runs;
    private long resumedNs;

    /** The time at the last pause. */
    private long baseNs = System.nanoTime();

    @Override
    public long wallMs() {
        return System.currentTimeMillis();
    }

    @Override
    public synchronized long monotonicNs() {
        return runs ? baseNs + System.nanoTime() - resumedNs : baseNs;
    }

    synchronized void pause() {
        baseNs = monotonicNs();
        runs = false;
    }

    synchronized void resume() {
        pause();
        resumedNs = System.nanoTime();
        runs = true;
    }

    /** Sleeps, and moves a paused clock by exactly this time, however long the sleep takes. */
    void pass(long ms) {
        for (long leftMs = ms; leftMs > 0; leftMs -= STEP_MS) {
            long stepMs = Math.min(STEP_MS, leftMs);
            synchronized (this) {
                baseNs += stepMs * 1_000_000;
            }
            Waiting.ms(stepMs);
        }
    }
}
