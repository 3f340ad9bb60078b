package dev.tidemark.shard.storage;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.livelog.LiveLogAdmin;
import dev.tidemark.shard.ShardIds;
import io.vertx.core.Future;

/** Records each deletion from Redis outside Redis too, because Redis may come back with the stream. */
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
    public Future<Void> blank(StripeId stripe, Erasure erasure, int entriesMax) {
        return redis.blank(stripe, erasure, entriesMax);
    }
}
