package dev.tidemark.server;

import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.cluster.Probe;
import dev.tidemark.keeper.memory.MemoryPool;
import dev.tidemark.livelog.ClusterTable;
import dev.tidemark.livelog.redis.RedisClusterTable;
import dev.tidemark.livelog.redis.RedisSettings;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.server.health.HeapReturn;
import dev.tidemark.shard.Machine;
import dev.tidemark.shard.RealMachine;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.util.concurrent.Executors;
import java.util.function.UnaryOperator;

/** A process that is a {@link ClusterNode}, on the real machine and the real network. */
final class NodeService extends Service implements Network {
    private final Vertx forHeartbeats;
    private final Machine machine;
    private final ClusterNode node;

    /** @param forHeartbeats closed with the node */
    NodeService(Vertx vertx, Vertx forHeartbeats, Configuration configuration, Clock clock) {
        super(vertx, configuration, clock);
        this.forHeartbeats = forHeartbeats;
        steps.undoBy(() -> CallerContext.of(vertx).here(forHeartbeats.close()));
        machine = new RealMachine(
                vertx, clock, new MemoryPool(ClientMemory.ofHeap(vertx, configuration.limits(), clock)));
        node = new ClusterNode(machine, this, configuration, steps, UnaryOperator.identity());
    }

    @Override
    Future<Void> startIn(DataDirectory data) {
        return Future.succeededFuture(data.id())
                .map(steps.next("warming up"))
                .compose(this::warmUp)
                .compose(steps::unlessStopping)
                .compose(warm -> node.start(this::newListeners))
                .onSuccess(joined -> HeapReturn.every(configuration.get(ConfigurationKey.MEMORY_IDLE_AFTER)));
    }

    private Future<Void> warmUp(String name) {
        return vertx.executeBlocking(Executors.callable(node.shards()::checkDisk))
                .compose(checked -> ShardWarmUp.run(vertx, configuration, name, clock));
    }

    /** Blocking I/O. */
    private NodeListeners newListeners() throws IOException {
        NodeListeners listeners = new NodeListeners(machine, configuration, steps);
        port = listeners.port();
        return listeners;
    }

    @Override
    public Vertx forHeartbeats() {
        return forHeartbeats;
    }

    @Override
    public ClusterTable table(Vertx on, RedisSettings settings) {
        return new RedisClusterTable(on, settings, clock);
    }

    @Override
    public Probe probe() {
        return Probe.tcp(forHeartbeats);
    }
}
