package dev.tidemark.shard.state;

import java.util.concurrent.atomic.AtomicReference;

/**
 * The run of Redis that an operator has declared to be the cluster's only one, by starting a node with {@code
 * --take-prefix}. The flag covers the run of the node's first take-over, and no later one. Any thread.
 */
public final class ConfirmedRedis {
    private final boolean hasFlag;
    private final AtomicReference<String> first = new AtomicReference<>("");

    public ConfirmedRedis(boolean hasFlag) {
        this.hasFlag = hasFlag;
    }

    /** True if the flag covers this run. Each take-over calls this once. */
    boolean covers(String run) {
        first.compareAndSet("", run);
        return hasFlag && run.equals(first.get());
    }
}
