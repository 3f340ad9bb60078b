package dev.tidemark.shard.state;

import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.runtime.StartSteps;
import dev.tidemark.server.config.ShardSettings;
import dev.tidemark.shard.ShardOptions;
import io.vertx.core.Future;

/** Each owner has a new data directory. */
class ClusterStateIT extends ShardStateContract {
    @Override
    ShardOptions options(ShardSettings settings, long owner) {
        return settings.ofNode(0, owner);
    }

    @Override
    Future<ShardState> open(ShardOptions options, long owner, DataDirectory data, StartSteps steps) {
        return new TakeOver(machine, options, owner, steps).open(data, false);
    }
}
