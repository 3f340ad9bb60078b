package dev.tidemark.shard.state;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.shard.recovery.Evidence;
import dev.tidemark.tier.TierOwner;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The state that a start has opened: data directory, live log, records and archives, as the previous owner left them.
 *
 * @param records reads and writes the records in the streams' folders
 * @param listing the streams with folders that the start has found
 * @param tierOwner the claim that a cluster's owner has stored in the tier. Null for a single server, which claims the
 *     tier with its first upload, and for an interim owner
 * @param claims the evidence about a cluster's earlier owners, from their claims in Redis and the tier
 */
public record OpenedState(
        DataDirectory data,
        LiveLogParts live,
        StreamRecords records,
        StreamRecords.Listing listing,
        Archive archive,
        @Nullable TierOwner tierOwner,
        Evidence.Claims claims,
        Young young) {
    /**
     * The young streams.
     *
     * @param own the records of the shared queue itself, which is stored like two hidden streams: first its entries,
     *     then its index. Empty if the shard has no queue, and won't get one
     * @param registered the generations of the young streams in Redis's registry, and that of the queue if it is
     *     registered
     * @param newest the newest event of all young streams after a take-over; {@link Position#ZERO} on a single server
     */
    public record Young(SharedQueue queue, List<StreamRecord> own, Set<Generation> registered, Position newest) {
        /**
         * True if there are young streams, and Redis has lost its data since the last start. The queue is registered
         * once and stays in the registry, so its absence there shows the loss.
         */
        public boolean areForgotten() {
            return exist() && !registered.contains(own.get(0).id().generation());
        }

        public boolean exist() {
            return !queue.catalog().isEmpty();
        }
    }
}
