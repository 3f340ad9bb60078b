package dev.tidemark.shard.state;

import dev.tidemark.archive.data.DataDirectory;
import io.vertx.core.Future;
import dev.tidemark.shard.ShardOptions;
import dev.tidemark.server.config.ShardSettings;
import dev.tidemark.runtime.StartSteps;
/** Each owner has the same data directory. */
class LocalStateIT extends ShardStateContract {
    @Override
    ShardOptions options(ShardSettings settings, long owner) {
        return settings.ofServer();
    }

    @Override
    Future<ShardState> open(ShardOptions options, long owner, DataDirectory data, StartSteps steps) {
        return LocalState.open(vertx, options, data, steps, clock);
    }
}
