package dev.tidemark.support;

/** Sleeps, for tests of what only time shows. */
public final class Waiting {
    private Waiting() {}

    public static void ms(long ms) {
        try {
            Thread.sleep(Math.max(0, ms));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    /** Until {@link System#nanoTime} says so. */
    public static void untilNs(long ns) {
        ms((ns - System.nanoTime()) / 1_000_000);
    }
}
