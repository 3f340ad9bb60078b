package dev.tidemark.shard.storage;

import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.RecordStore;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.tier.sync.TierSync;
import io.vertx.core.Future;
import java.util.function.Predicate;

/**
 * The records of a single server with a tier. A deletion stores its tombstone in the tier, so that a start from there
 * doesn't bring the stream back. Only a client's confirmation waits for a tier that is known to be unreachable.
 *
 * @param isOnlyInQueue true for a deleted stream without a folder
 */
record TierTombstoneRecords(RecordStore local, TierSync tier, Predicate<StreamId> isOnlyInQueue)
        implements RecordStore {
    @Override
    public Future<Void> create(CatalogEntry stream) {
        return local.create(stream);
    }

    @Override
    public Future<Void> replace(StreamRecord record) {
        return local.replace(record);
    }

    @Override
    public Future<Void> rename(StreamRecord from, CatalogEntry history, CatalogEntry next) {
        return local.rename(from, history, next);
    }

    @Override
    public Future<Void> markDeleted(StreamRecord record) {
        return local.markDeleted(record);
    }

    @Override
    public Future<Void> removeOlder(StreamRecord newer) {
        return local.removeOlder(newer);
    }

    @Override
    public Future<Void> remove(StreamRecord record) {
        tier.owesTombstone(record.id(), isOnlyInQueue.test(record.id()));
        Future<Void> inTier = tier.metrics().isReached() ? tier.storeTombstone(record.id()) : Future.succeededFuture();
        return Future.join(local.remove(record), inTier).mapEmpty();
    }

    @Override
    public Future<Void> confirmDeletion(StreamName name) {
        return tier.awaitTombstones(name);
    }
}
