package dev.tidemark.shard.state;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.AcknowledgedFile;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.catalog.FormatGate;
import dev.tidemark.catalog.RecordStore;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.fold.ArchiveStreamStore;
import dev.tidemark.shard.interim.Interim;
import dev.tidemark.shard.recovery.Evidence;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.tier.TierOwner;
import dev.tidemark.tier.sync.TierSync;
import io.vertx.core.Future;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The place of everything that must outlive the process of a shard: the records of its streams, their tombstones, and the reservation of
 * ids. Also decides when a folded event counts as kept. {@link LocalState} trusts the shard's disk. {@link SharedState} trusts Redis and the
 * tier, because the next owner runs on another machine. Nothing else in a shard asks which of the two it has. Any thread.
 */
public interface ShardState {
    /**
     * The things that the previous owner has left, now ours.
     *
     * @param tierOwner our claim to the tier; null if the first upload makes it
     * @param claims the claims of earlier owners
     */
    record Found(
            DataDirectory data,
            LiveLogParts live,
            StreamRecords records,
            StreamRecords.Listing listing,
            Archive archive,
            @Nullable TierOwner tierOwner,
            Evidence.Claims claims,
            Young young) {}

    /**
     * The streams without folders.
     *
     * @param own the records of the queue's two folders, that of its entries first; empty if there is no queue
     * @param registered the generations of the young streams that Redis names, and that of the queue if Redis names it
     * @param newest their newest event, if they came from another machine; else {@link Position#ZERO}
     */
    record Young(SharedQueue queue, List<StreamRecord> own, Set<Generation> registered, Position newest) {
        /** True if there are young streams, and Redis has lost its data since the last start. */
        public boolean areForgotten() {
            return exist() && !registered.contains(own.get(0).id().generation());
        }

        public boolean exist() {
            return !queue.isEmpty();
        }
    }

    Found found();

    /** The number of this owner; 0 for a single server. */
    default long epoch() {
        return 0;
    }

    /** Null unless this owner of a cluster's shard serves from Redis alone. */
    default @Nullable Interim interim() {
        return null;
    }

    // ---- ids

    /** The run id of the Redis whose loss would take acknowledged events, if no replica has them. */
    Future<String> redisRunId();

    /** Makes the reservation that was just written to the data directory known to the next owner. */
    Future<Void> keepReservation(AcknowledgedFile acknowledged);

    // ---- streams; the tier is null if there is none

    /** Runs a change of a stream's record while that stream has its keys in Redis. */
    interface Awake {
        Future<Void> during(StreamId stream, Supplier<Future<Void>> change);
    }

    /** The store for the records of streams, given the one on the shard's disk. */
    RecordStore records(RecordStore onDisk, Awake awake, @Nullable TierSync tier);

    /** Keeps older servers away from everything here, before a newer format is written. */
    FormatGate formats();

    /** Deals with the tombstone on disk, once live log and archive of its stream are gone. Blocks. */
    void removed(StreamId stream, int stripes, @Nullable TierSync tier);

    /** Stores this owner's tombstones once more, if they are in Redis, which may have lost them. */
    default Future<?> buryAgain() {
        return Future.succeededFuture();
    }

    /** Drops a tombstone, once the tier has nothing of its stream any more. */
    Future<Void> dropTombstone(StreamId stream, ArchiveStreamStore onDisk);

    /** Completes when folded events count as archived for clients. Fails with a {@link Problem} if they can't be kept now. */
    Future<Void> keep(LiveStream stream, Position through, @Nullable TierSync tier);

    /** Looks at the tier before clients come, so that reads of old events find it. Fails if the shard can't run as the tier is. */
    Future<?> firstLook(TierSync tier);
}
