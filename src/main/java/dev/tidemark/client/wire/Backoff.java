package dev.tidemark.client.wire;

import java.util.SplittableRandom;

/** Growing pauses between tries, with jitter so that many clients don't come back at once. Not thread-safe. */
public final class Backoff {
    private final long firstMs;
    private final long mostMs;
    private final SplittableRandom random;
    private long nextMs;

    /**
     * Begins with the first pause and doubles it after each try.
     *
     * @param firstMs the first pause, milliseconds, at least 1
     * @param mostMs the longest pause, milliseconds
     * @param random source of the jitter
     */
    public Backoff(long firstMs, long mostMs, SplittableRandom random) {
        this.firstMs = firstMs;
        this.mostMs = mostMs;
        this.random = random;
        this.nextMs = firstMs;
    }

    /** The next pause in milliseconds: a random time between half of the planned pause and all of it. */
    public long nextMs() {
        long wait = nextMs / 2 + random.nextLong(nextMs / 2 + 1);
        nextMs = Math.min(mostMs, nextMs * 2);
        return wait;
    }

    /** Begins again with the first pause, after a success. */
    public void reset() {
        nextMs = firstMs;
    }
}
