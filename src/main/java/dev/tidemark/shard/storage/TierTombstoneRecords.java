package dev.tidemark.shard.storage;

import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.RecordStore;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.tier.sync.TierSync;
import io.vertx.core.Future;

/**
 * The records of a single server with a tier. A deletion waits briefly for its tombstone in the tier, so that a start from there doesn't bring
 * the stream back. Nothing waits for a tier that is known to be unreachable.
 */
record TierTombstoneRecords(RecordStore local, TierSync tier) implements RecordStore {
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
    public Future<Void> remove(StreamRecord record) {
        Future<Void> inTier = tier.metrics().isReached() ? tier.storeTombstone(record.id()) : Future.succeededFuture();
        return Future.join(local.remove(record), inTier).mapEmpty();
    }
}
