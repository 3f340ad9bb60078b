package dev.tidemark.shard.state;

import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.runtime.StartSteps;
import dev.tidemark.server.config.ShardSettings;
import dev.tidemark.shard.ShardOptions;
import io.vertx.core.Future;

/** Each owner has the same data directory. */
class LocalStateIT extends ShardStateContract {
    @Override
    ShardOptions options(ShardSettings settings, long owner) {
        return settings.ofServer();
    }

    @Override
    Future<ShardState> open(ShardOptions options, long owner, DataDirectory data, StartSteps steps) {
        return LocalState.open(machine, options, data, steps);
    }
}
