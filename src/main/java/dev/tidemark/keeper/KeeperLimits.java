package dev.tidemark.keeper;

/**
 * Limits of a keeper.
 *
 * @param inFlightEventsMax events of one stripe without an answer from Redis
 * @param inFlightBytesMax payload bytes of these events
 * @param waitingMax appends of one stripe that wait for the stripe to open or resume
 * @param memoryBytesMax heap bytes of all timelines, of all keepers together, and of the appends on their way to them
 * @param acceptanceBytesMax bytes of one stripe's events whose place isn't final; beyond that the oldest become final early
 * @param idleMs time without appends and reads after which a fully folded stripe releases its memory
 * @param openMs longest time that an append waits for a stripe to open
 * @param resumeMs longest time that an append waits for the connection to come back, or for an answer of a silent Redis
 * @param roomMs longest time that an append waits for room in memory or in Redis
 * @param followsReaders true unless the configuration sets a {@code tail_capacity}
 */
public record KeeperLimits(
        int inFlightEventsMax,
        long inFlightBytesMax,
        int waitingMax,
        long memoryBytesMax,
        long acceptanceBytesMax,
        long idleMs,
        long openMs,
        long resumeMs,
        long roomMs,
        boolean followsReaders) {
    /** Limits under which no append waits for room, and {@code tail_capacity} is fixed. */
    public KeeperLimits(
            int inFlightEventsMax,
            long inFlightBytesMax,
            int waitingMax,
            long memoryBytesMax,
            long acceptanceBytesMax,
            long idleMs,
            long openMs,
            long resumeMs) {
        this(
                inFlightEventsMax,
                inFlightBytesMax,
                waitingMax,
                memoryBytesMax,
                acceptanceBytesMax,
                idleMs,
                openMs,
                resumeMs,
                0,
                false);
    }

    public KeeperLimits with(long newRoomMs, boolean newFollowsReaders) {
        return new KeeperLimits(
                inFlightEventsMax,
                inFlightBytesMax,
                waitingMax,
                memoryBytesMax,
                acceptanceBytesMax,
                idleMs,
                openMs,
                resumeMs,
                newRoomMs,
                newFollowsReaders);
    }

    /** The usual limits, except for those that the configuration sets. */
    public static KeeperLimits of(long memoryBytesMax, long acceptanceBytesMax, long idleMs) {
        return new KeeperLimits(100_000, 64 << 20, 10_000, memoryBytesMax, acceptanceBytesMax, idleMs, 10_000, 900);
    }
}
