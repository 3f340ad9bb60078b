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
 * @param tierOwner this owner's claim to the tier; null if the first upload stores it
 * @param claims the claims of earlier owners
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
     * @param own the records of the shared queue's two folders, that of its entries first; empty if there is no queue
     * @param registered the generations of the young streams in Redis's registry, and that of the queue if it is
     *     registered
     * @param newest their newest event, if they came from another machine; otherwise {@link Position#ZERO}
     */
    public record Young(SharedQueue queue, List<StreamRecord> own, Set<Generation> registered, Position newest) {
        /** True if there are young streams, and Redis has lost its data since the last start. */
        public boolean areForgotten() {
            return exist() && !registered.contains(own.get(0).id().generation());
        }

        public boolean exist() {
            return !queue.catalog().isEmpty();
        }
    }
}
