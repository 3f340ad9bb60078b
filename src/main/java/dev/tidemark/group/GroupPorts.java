package dev.tidemark.group;

import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.MemoryUse;

/**
 * The services that a stream's groups run on.
 *
 * @param loop the event loop that owns the groups' state
 * @param memory the budget of the whole process
 */
public record GroupPorts(EventLoop loop, Clock clock, ClientMemory memory, Warnings warnings) {

    /**
     * Number of pending and dead events in the loaded groups of the process, derived from their heap. An event with a
     * key or a failure text counts as more than one.
     */
    public long trackedEvents() {
        return memory.bytes(MemoryUse.PENDING) / GroupLimits.TRACKED_BYTES;
    }

    /** Monotonic milliseconds. */
    public long nowMs() {
        return Math.floorDiv(clock.monotonicNs(), 1_000_000);
    }
}
