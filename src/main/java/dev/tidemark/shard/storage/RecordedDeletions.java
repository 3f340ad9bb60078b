package dev.tidemark.shard.storage;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.livelog.LiveLogAdmin;
import dev.tidemark.shard.ShardIds;
import io.vertx.core.Future;

/**
 * Wraps the operations on streams' keys in Redis, and records each deleted stream in the data directory as well
 * ({@link ShardIds#deleted}). Redis may later be restored from an older copy that still has the stream. The next start
 * then knows that the stream was deleted, and removes its keys again. Only a single server keeps this record.
 */
record RecordedDeletions(LiveLogAdmin redis, ShardIds ids) implements LiveLogAdmin {
    @Override
    public Future<Void> create(StreamId stream, int stripes, String description) {
        return redis.create(stream, stripes, description);
    }

    @Override
    public Future<Void> delete(StreamId stream, int stripes) {
        return redis.delete(stream, stripes).compose(gone -> ids.deleted(stream));
    }

    @Override
    public Future<Void> blank(StripeId stripe, Erasure erasure, int pageEvents) {
        return redis.blank(stripe, erasure, pageEvents);
    }

    @Override
    public Future<Void> dropBlanking(StripeId stripe) {
        return redis.dropBlanking(stripe);
    }
}
