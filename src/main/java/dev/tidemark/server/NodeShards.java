package dev.tidemark.server;

import dev.tidemark.backend.Health;
import dev.tidemark.cluster.HostedShard;
import dev.tidemark.cluster.LocalShards;
import dev.tidemark.runtime.Clock;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.server.config.ShardSettings;
import dev.tidemark.server.health.HealthChecks;
import dev.tidemark.shard.ShardMetrics;
import dev.tidemark.shard.ShardOptions;
import dev.tidemark.shard.state.ConfirmedRedis;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.function.UnaryOperator;

/** Supplies the options and health checks of a node's shards. */
record NodeShards(
        Vertx vertx,
        Configuration configuration,
        Clock clock,
        ConfirmedRedis confirmed,
        UnaryOperator<ShardOptions> scale)
        implements LocalShards.Settings {
    NodeShards(Vertx vertx, Configuration configuration, Clock clock) {
        this(vertx, configuration, clock, new ConfirmedRedis(false), UnaryOperator.identity());
    }

    @Override
    public ShardOptions options(int shard, long epoch) {
        return scale.apply(new ShardSettings(configuration, confirmed).ofNode(shard, epoch));
    }

    /** A shard's health checks. The node itself reports on the process, and on tokens and certificates. */
    @Override
    public Health health(HostedShard started) {
        ShardMetrics metrics = started.shard().metrics();
        return new HealthChecks(metrics, configuration, scrape -> {}, List::of, clock, started::isStopping);
    }

    @Override
    public long shutdownTimeoutMs() {
        return configuration.get(ConfigurationKey.SHUTDOWN_TIMEOUT);
    }
}
