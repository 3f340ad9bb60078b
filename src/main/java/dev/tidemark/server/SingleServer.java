package dev.tidemark.server;

import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.backend.Health;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.keeper.memory.MemoryPool;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.server.config.FreePorts;
import dev.tidemark.server.config.ShardSettings;
import dev.tidemark.server.health.HealthChecks;
import dev.tidemark.server.health.HeapReturn;
import dev.tidemark.server.health.ProcessMetrics;
import dev.tidemark.shard.Machine;
import dev.tidemark.shard.RealMachine;
import dev.tidemark.shard.Shard;
import dev.tidemark.shard.ShardOptions;
import dev.tidemark.shard.state.LocalState;
import dev.tidemark.shard.state.OpenedState;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A single server: one shard on the data directory, and the ports for clients. A stop closes the ports first, then
 * folds the rest.
 */
final class SingleServer extends Service {

    private final ClientMemory clients;
    private volatile @Nullable Shard running;

    SingleServer(Vertx vertx, Configuration configuration, Clock clock) {
        super(vertx, configuration, clock);
        clients = ClientMemory.ofHeap(vertx, configuration.limits(), clock);
    }

    @Override
    Future<Void> startIn(DataDirectory data) {
        ShardOptions options = new ShardSettings(configuration).ofServer();
        Machine machine = new RealMachine(vertx, clock, new MemoryPool(clients));
        return vertx.executeBlocking(this::newEdges)
                .compose(edges -> LocalState.open(machine, options, data, steps)
                        .compose(state -> Shard.start(machine, options, state, steps)
                                .compose(shard -> serve(shard, edges, state.opened()))));
    }

    /** Blocking I/O. */
    private Edges newEdges() {
        FreePorts.check(configuration);
        return new Edges(vertx, configuration, clients, clock);
    }

    private Future<Void> serve(Shard shard, Edges edges, OpenedState opened) {
        List<StreamRecord> streams = opened.listing().streams();
        steps.undoBy(() -> shard.foldRest(configuration.get(ConfigurationKey.SHUTDOWN_TIMEOUT)));
        steps.undoBy(() -> edges.undeploy().onComplete(ended -> shard.endReads()));
        running = shard;
        Health health = new HealthChecks(
                shard.metrics(),
                configuration,
                new ProcessMetrics(edges.view(), clients)::measure,
                edges::warnings,
                clock,
                steps::areStopping);
        return edges.deploy(shard.backend(edges.withResp(health)), shard.streams())
                .compose(open -> {
                    port = edges.port();
                    String host = configuration.get(ConfigurationKey.HTTP_HOST);
                    return WarmUp.run(vertx, host, port, configuration.isTls(), edges.ownToken(), streams);
                })
                .onSuccess(warm -> {
                    shard.beginWork();
                    edges.watchFiles(steps::areStopping);
                    HeapReturn.every(
                            configuration.get(ConfigurationKey.MEMORY_IDLE_AFTER),
                            vertx,
                            shard.metrics().idleStreams());
                });
    }

    /** The shard, once it has started. */
    Shard shard() {
        return Objects.requireNonNull(running, "the server isn't ready");
    }
}
