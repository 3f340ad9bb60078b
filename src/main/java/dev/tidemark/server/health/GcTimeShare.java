package dev.tidemark.server.health;

/**
 * Detects that garbage collection took nearly all of the last ten seconds. One thread calls, a few times a second.
 * Allocates no memory.
 */
final class GcTimeShare {
    static final long WINDOW_NS = 10_000_000_000L;
    private static final int PERCENT = 90;
    private static final int SAMPLES = 64;

    private final long[] atNs = new long[SAMPLES];
    private final long[] collectingMs = new long[SAMPLES];
    private long samples;

    /**
     * Takes a reading, and compares it with the latest one that is at least ten seconds older.
     *
     * @param nowNs time of a clock that never goes back
     * @param ms time that garbage collection has taken since the process began
     */
    boolean isNearlyAll(long nowNs, long ms) {
        int slot = (int) (samples++ % SAMPLES);
        atNs[slot] = nowNs;
        collectingMs[slot] = ms;
        for (long check = samples - 2; check >= Math.max(0, samples - SAMPLES); check--) {
            int before = (int) (check % SAMPLES);
            long passedNs = nowNs - atNs[before];
            if (passedNs >= WINDOW_NS) {
                return (ms - collectingMs[before]) * 1_000_000 * 100 > passedNs * PERCENT;
            }
        }
        return false;
    }
}
