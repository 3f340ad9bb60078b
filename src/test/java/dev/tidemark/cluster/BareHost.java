package dev.tidemark.cluster;

import io.vertx.core.Future;

/** The parts of {@link ShardHost} that most fakes don't need. */
public interface BareHost extends ShardHost, ShardHost.Status {
    @Override
    default Status status() {
        return this;
    }

    @Override
    default boolean isInterim(int shard) {
        return false;
    }

    @Override
    default boolean waitsForTier(int shard) {
        return false;
    }

    @Override
    default boolean isForgotten(int shard) {
        return false;
    }

    @Override
    default boolean isFetching(int shard) {
        return false;
    }

    @Override
    default boolean hasLeftPrimary(int shard) {
        return false;
    }

    @Override
    default Future<Void> stopLast(int shard, long spentMs) {
        return stop(shard, true);
    }
}
