package dev.tidemark.simulation;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.backend.Backend;
import dev.tidemark.backend.Health;
import dev.tidemark.cluster.HostedShard;
import dev.tidemark.cluster.LocalShards;
import dev.tidemark.event.id.Problem;
import dev.tidemark.runtime.StartSteps;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.server.config.ShardSettings;
import dev.tidemark.shard.DataLock;
import dev.tidemark.shard.Shard;
import dev.tidemark.shard.ShardOptions;
import dev.tidemark.shard.state.LocalState;
import dev.tidemark.simulation.machine.SimulatedMachine;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.internal.VertxInternal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

/** A process with the shard: a single server or a node, without its ports. It makes the calls of the process, and wires no part of the shard. */
abstract class Owner {
    private static final long RESPONSE_MS_MAX = 120_000;

    final World world;
    final Plan plan;
    final Configuration configuration;
    final SimulatedMachine machine;
    private final Context main;
    private final List<Context> clients;

    Owner(World world, Plan plan, Path data) throws IOException {
        this.world = world;
        this.plan = plan;
        configuration = plan.configuration(world, Files.createDirectories(data));
        machine = new SimulatedMachine(
                world,
                data,
                plan.smallMemory() ? 256 << 10 : 64 << 20,
                plan.smallMemory() ? 1 : 100,
                configuration.limits());
        main = newContext();
        clients = List.of(newContext(), newContext());
    }

    private Context newContext() {
        return ((VertxInternal) machine.vertx()).createEventLoopContext();
    }

    /** @param doubted true if other nodes have seen Redis go back */
    abstract Future<?> start(long epoch, boolean doubted);

    /** Stops in order, with nobody to take over. */
    abstract Future<?> stop();

    /** Null unless the shard serves. */
    abstract Backend backend();

    abstract Shard shard();

    /** Begins a step of the process. */
    <T> Future<T> begin(Supplier<Future<T>> step) {
        return on(main, step);
    }

    /** Sends a client's request. A dead process never responds. */
    <T> Future<T> send(Function<Backend, Future<T>> request) {
        return on(
                world.oneOf(clients),
                () -> backend() == null
                        ? Future.failedFuture(Problem.unavailable(Problem.Stored.NO, "the shard isn't here"))
                        : request.apply(backend()));
    }

    private <T> Future<T> on(Context context, Supplier<Future<T>> call) {
        Promise<T> result = Promise.promise();
        context.runOnContext(there -> Future.succeededFuture()
                .compose(now -> call.get())
                .onComplete(done -> {
                    if (machine.isAlive()) {
                        result.handle(done);
                    }
                }));
        return result.future();
    }

    /** Lets time pass until the future is complete, or the process is dead. True if it has succeeded. */
    @CanIgnoreReturnValue
    boolean await(String what, Future<?> future) {
        world.check(
                world.time.runUntil(() -> future.isComplete() || !machine.isAlive(), RESPONSE_MS_MAX),
                "%s never ends",
                what);
        return future.succeeded();
    }

    static final class OfServer extends Owner {
        private final StartSteps steps = new StartSteps(machine.vertx());
        private Shard shard;
        private Backend backend;

        OfServer(World world, Plan plan, Path data) throws IOException {
            super(world, plan, data);
        }

        @Override
        Future<?> start(long epoch, boolean doubted) {
            ShardOptions options = plan.scaledDown(new ShardSettings(configuration).ofServer());
            return begin(() -> DataLock.take(machine.vertx(), options.data(), false, steps)
                    .compose(data -> LocalState.open(machine, options, data, steps))
                    .compose(state -> Shard.start(machine, options, state, steps))
                    .andThen(started -> {
                        if (started.succeeded()) {
                            shard = started.result();
                            backend = shard.backend(null);
                            shard.beginWork();
                        }
                    }));
        }

        @Override
        Future<?> stop() {
            backend = null;
            return begin(() -> {
                steps.undoBy(() -> shard.foldRest(configuration.get(ConfigurationKey.SHUTDOWN_TIMEOUT)));
                shard.endReads();
                return steps.stop();
            });
        }

        @Override
        Backend backend() {
            return backend;
        }

        @Override
        Shard shard() {
            return shard;
        }
    }

    static final class OfNode extends Owner implements LocalShards.Settings {
        final LocalShards shards;

        OfNode(World world, Plan plan, Path data) throws IOException {
            super(world, plan, data);
            shards = new LocalShards(machine, data, 1, this, format -> Future.succeededFuture());
        }

        @Override
        Future<?> start(long epoch, boolean doubted) {
            return begin(() -> shards.start(0, epoch, doubted));
        }

        @Override
        Future<?> stop() {
            return begin(() -> shards.stopLast(0, 0));
        }

        @Override
        Backend backend() {
            return shards.served().get(0);
        }

        @Override
        Shard shard() {
            return shards.server(0).shard();
        }

        @Override
        public ShardOptions options(int shard, long epoch) {
            return plan.scaledDown(new ShardSettings(configuration, plan.isNewCluster()).ofNode(shard, epoch));
        }

        @Override
        public Health health(HostedShard started) {
            return null;
        }

        @Override
        public long shutdownTimeoutMs() {
            return configuration.get(ConfigurationKey.SHUTDOWN_TIMEOUT);
        }
    }
}
