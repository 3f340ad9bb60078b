package dev.tidemark.adopt;

/**
 * The time that a server may be down before the producers' own trimming passes the entry that was read last. Estimated from the speed at which the beginning of
 * the key advances.
 */
final class TrimMargin {
    /** Shortest time from which a speed is taken. */
    private static final long SPAN_NS_MIN = 500_000_000;
    /** Part of an earlier speed that still counts, because producers write in bursts. */
    private static final double KEPT = 0.8;

    private long sinceNs;
    private long firstBefore = -1;
    private double entriesPerMs;
    private long length;

    /**
     * Records a poll that has read all entries of the key.
     *
     * @param first number that goes up with each entry that others trim
     * @param entries number of entries in the key
     */
    void seen(long nowNs, long first, long entries) {
        length = entries;
        if (firstBefore < 0 || first < firstBefore || first - firstBefore > Integer.MAX_VALUE) {
            firstBefore = first;
            sinceNs = nowNs;
        } else if (nowNs - sinceNs >= SPAN_NS_MIN) {
            double speed = (first - firstBefore) * 1e6 / (nowNs - sinceNs);
            entriesPerMs = Math.max(speed, entriesPerMs * KEPT);
            firstBefore = first;
            sinceNs = nowNs;
        }
    }

    /** The margin in milliseconds; {@link Long#MAX_VALUE} if no producer trims, or if the speed isn't known yet. */
    long ms() {
        return entriesPerMs < 1e-9 ? Long.MAX_VALUE : (long) (length / entriesPerMs);
    }
}
