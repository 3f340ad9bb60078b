package dev.tidemark.shard.state;

import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.shard.Machine;
import dev.tidemark.shard.ShardOptions;
import dev.tidemark.tier.TierOwner;
import dev.tidemark.tier.sync.TierStart;
import dev.tidemark.tier.sync.TierSync;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The single server whose tier and external Redis a new data directory takes over. Redis then knows the streams that
 * were created too late for the tier, and has their events.
 */
final class LostServer {
    private LostServer() {}

    /** The id of that server's data directory; empty unless this start takes a prefix over, and is the directory's first. */
    static Future<String> find(Machine machine, ShardOptions options, DataDirectory data) {
        TierSync.Options tier = options.tier();
        return tier == null
                        || options.redis().address() == null
                        || !options.redis().takePrefix()
                ? Future.succeededFuture("")
                : TierStart.onWorker(
                        machine.vertx(),
                        () -> data.reservation().read() == null ? TierOwner.lastServer(machine.store(tier.url())) : "");
    }

    /**
     * Gives the streams that only Redis knows a folder, and returns the listing with them. A stream whose name an older
     * one has here stays absent. Blocking I/O.
     */
    static StreamRecords.Listing addNewStreams(
            StreamRecords.Listing folders, Map<String, String> registry, SharedQueue queue, StreamRecords records) {
        Set<StreamName> used =
                folders.streams().stream().map(record -> record.id().name()).collect(Collectors.toSet());
        List<StreamRecord> streams = new ArrayList<>(folders.streams());
        for (StreamRecord absent : folders.comparedWith(registry).absent()) {
            StreamName name = absent.id().name();
            if (!used.contains(name)
                    && !folders.isUnreadable(name)
                    && queue.catalog().find(name) == null) {
                records.create(absent);
                streams.add(absent);
            }
        }
        return new StreamRecords.Listing(streams, folders.unfinished(), folders.absent(), folders.bad());
    }
}
