package dev.tidemark.shard;

import dev.tidemark.runtime.Workers;
import dev.tidemark.tier.sync.TierSync;
import io.vertx.core.Vertx;
import java.util.List;

/** The workers that read archives. All shards of a process share them. */
public final class ReadPools {
    private static final int READ_WORKERS = 8;

    private ReadPools() {}

    /**
     * Opens all pools. A node holds the result, so that the pools stay open while it has no shard. A pool that closes
     * drops its queued reads, which would never free their memory.
     */
    public static List<Workers> open(Machine machine) {
        Vertx vertx = machine.vertx();
        return List.of(reads(vertx), searches(machine), TierSync.readWorkers(vertx));
    }

    static Workers reads(Vertx vertx) {
        return Workers.of(vertx.createSharedWorkerExecutor("tidemark-read", READ_WORKERS));
    }

    /** The workers for searches, which may use half of the cores. */
    static Workers searches(Machine machine) {
        return Workers.of(
                machine.vertx().createSharedWorkerExecutor("tidemark-search", Math.max(1, machine.cores() / 2)));
    }
}
