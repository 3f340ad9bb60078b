package dev.tidemark.stream;

/** Decides when a stripe's newest events count as sealed, so that sealing needs no timer. Any thread. */
public interface SealClock {
    /** Leaves all sealing to {@link ChunkLog#seal}. */
    SealClock NEVER = new SealClock() {
        @Override
        public long monotonicNs() {
            return 0;
        }

        @Override
        public long sealsInMs(long firstMs, long sinceNs, long durationMsMax) {
            return Long.MAX_VALUE;
        }
    };

    long monotonicNs();

    /**
     * The time until unsealed events are sealed; 0 if they are by now.
     *
     * @param firstMs the time in the id of the oldest one
     * @param sinceNs monotonic time at which that event was added
     * @param durationMsMax the stream's {@code chunk_duration} at that time. A longer one since then must not unseal events
     */
    long sealsInMs(long firstMs, long sinceNs, long durationMsMax);
}
