package dev.tidemark.shard.state;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.StartSteps;
import dev.tidemark.runtime.Workers;
import dev.tidemark.shard.Machine;
import dev.tidemark.shard.ShardOptions;
import io.vertx.core.Vertx;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The steps of a start on the data directory that {@link LocalState} and {@link TakeOver} share. They block. */
final class DiskStart {
    private static final Logger LOG = LoggerFactory.getLogger(DiskStart.class);

    /** Number of threads that write to shared queues. The shards of a node share them. */
    private static final int WRITERS = 4;

    private DiskStart() {}

    static StreamRecords.Listing list(StreamRecords records, Clock clock) {
        long startNs = clock.monotonicNs();
        StreamRecords.Listing listing = records.list();
        long tookMs = (clock.monotonicNs() - startNs) / 1_000_000;
        long streams = listing.streams().stream()
                .filter(record -> !record.id().name().isHidden())
                .count();
        LOG.info("{} streams are on disk, listed in {} ms", streams, tookMs);
        listing.bad().forEach(bad -> LOG.error("{} is left alone: {}", bad.folder(), bad.reason()));
        return listing;
    }

    /** The threads that write to shared queues for callers that don't block. */
    static Executor writer(Vertx vertx) {
        Workers pool = Workers.of(vertx.createSharedWorkerExecutor("tidemark-shared-queue", WRITERS));
        return task -> {
            var unused = pool.call(Executors.callable(task));
        };
    }

    /** Opens the archives, and registers their closing in {@code steps}. */
    static Archive archive(Machine machine, ShardOptions options, DataDirectory data, StartSteps steps) {
        Archive archive = machine.archive(data.archive(), options.limits());
        steps.undoBy(() -> machine.vertx().executeBlocking(Executors.callable(() -> {
            if (!archive.hasEnded()) {
                archive.end();
            }
        })));
        return archive;
    }
}
