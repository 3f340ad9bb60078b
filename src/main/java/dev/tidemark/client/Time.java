package dev.tidemark.client;

import java.util.concurrent.TimeUnit;

/** The clock of the client, and its way to wait; tests supply their own. Thread-safe. */
interface Time {
    Time SYSTEM = new Time() {
        @Override
        public long nowNs() {
            return System.nanoTime();
        }

        @Override
        public void sleepMs(long ms) throws InterruptedException {
            TimeUnit.MILLISECONDS.sleep(ms);
        }
    };

    /** Nanoseconds of a clock that never goes back. */
    long nowNs();

    /** Blocks the calling thread for this time. */
    void sleepMs(long ms) throws InterruptedException;
}
