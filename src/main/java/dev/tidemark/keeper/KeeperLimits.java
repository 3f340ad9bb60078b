package dev.tidemark.keeper;

/**
 * Limits of a keeper.
 *
 * @param inFlightEventsMax events of one stripe that wait for Redis's response
 * @param inFlightBytesMax payload bytes of these events
 * @param waitingMax appends of one stripe that wait for the stripe to open or resume
 * @param memoryBytesMax heap bytes of the events in memory and the appends in progress, for all keepers together
 * @param acceptanceBytesMax bytes of one stripe's provisional events; beyond that the oldest become final early
 * @param idleMs time without appends and reads after which a fully folded stripe releases its memory
 * @param openMs longest time that an append waits for a stripe to open
 * @param resumeMs longest time that an append waits for a reconnect, or for the response of a silent Redis
 * @param roomMs longest time that an append waits for room in memory or in Redis
 * @param followsReaders true if a stripe keeps as many events as its readers' tails need; false if the configuration
 *     sets a {@code tail_capacity}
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

    /** The default limits, with those that the configuration sets. */
    public static KeeperLimits of(long memoryBytesMax, long acceptanceBytesMax, long idleMs) {
        return new KeeperLimits(
                100_000, 64 << 20, 10_000, memoryBytesMax, acceptanceBytesMax, idleMs, 10_000, 900, 0, false);
    }
}
