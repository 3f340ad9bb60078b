package dev.tidemark.shard;

import dev.tidemark.runtime.Workers;
import dev.tidemark.tier.sync.TierSync;
import io.vertx.core.Vertx;
import java.util.List;

/** The workers that read archives. All shards of a process share them. */
public final class ReadPools {
    private static final int READ_WORKERS = 8;
    /** Searches may take half of the cores. */
    private static final int SEARCH_WORKERS = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);

    private ReadPools() {}

    /** Opens all pools, for a node to keep them while it has no shard. A pool that closes drops its queue, and those reads would never free their memory. */
    public static List<Workers> open(Vertx vertx) {
        return List.of(reads(vertx), searches(vertx), TierSync.readWorkers(vertx));
    }

    static Workers reads(Vertx vertx) {
        return Workers.of(vertx.createSharedWorkerExecutor("tidemark-read", READ_WORKERS));
    }

    static Workers searches(Vertx vertx) {
        return Workers.of(vertx.createSharedWorkerExecutor("tidemark-search", SEARCH_WORKERS));
    }
}
