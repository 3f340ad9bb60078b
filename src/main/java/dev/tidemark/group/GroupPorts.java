package dev.tidemark.group;

import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.MemoryUse;

/**
 * The surroundings of a stream's groups.
 *
 * @param loop owns their state
 * @param memory the budget of the whole process
 */
public record GroupPorts(EventLoop loop, Clock clock, ClientMemory memory, Notices notices) {

    /** Number of pending and dead events in the loaded groups of the process. One with a key or a failure counts for more, by its heap. */
    public long kept() {
        return memory.bytes(MemoryUse.PENDING) / GroupLimits.KEPT_BYTES;
    }

    /** Monotonic milliseconds. */
    public long nowMs() {
        return Math.floorDiv(clock.monotonicNs(), 1_000_000);
    }
}
