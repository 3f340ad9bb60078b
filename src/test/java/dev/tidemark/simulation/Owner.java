package dev.tidemark.simulation;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.backend.Backend;
import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.remote.Dialer;
import dev.tidemark.remote.Peers;
import dev.tidemark.runtime.StartSteps;
import dev.tidemark.search.KeyIndexes;
import dev.tidemark.search.NewestBy;
import dev.tidemark.search.ScanCount;
import dev.tidemark.search.Search;
import dev.tidemark.search.SearchMetrics;
import dev.tidemark.server.BareListeners;
import dev.tidemark.server.ClusterNode;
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
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/** A single server or a node, without its ports. It makes the calls of the process, and wires no part of a shard or a node. */
abstract class Owner {
    private static final long RESPONSE_MS_MAX = 120_000;

    final World world;
    final Plan plan;
    final Configuration configuration;
    final SimulatedMachine machine;
    final StartSteps steps;

    /** True if a process has died, so that a response may never come. */
    BooleanSupplier isInVain = () -> false;

    /** The newest server of each shard here, also after its stop. */
    final Map<Integer, Shard> shards = new TreeMap<>();

    /** Replace it to make the next read a cold one. */
    KeyIndexes keyIndexes;

    private final Context main;
    private final List<Context> clients;

    Owner(World world, Plan plan, Path data) throws IOException {
        this.world = world;
        this.plan = plan;
        configuration = plan.configuration(world, Files.createDirectories(data));
        machine = new SimulatedMachine(world, data, plan.smallMemory(), configuration.limits());
        steps = new StartSteps(machine.vertx());
        keyIndexes = KeyIndexes.of(machine.vertx(), machine.memory().clients, machine.clock());
        main = newContext();
        clients = List.of(newContext(), newContext());
    }

    /** A search with the wiring of a request. Call it on an event loop of this process. */
    Search search(StreamName name, String filter, String newestBy) {
        Context loop = Vertx.currentContext();
        Search.Client client = new Search.Client() {
            @Override
            public void later(Runnable step) {
                loop.runOnContext(there -> step.run());
            }

            @Override
            public boolean isConnected() {
                return true;
            }

            @Override
            public void skipped(long bytes) {
                world.count("pages with skipped events");
            }
        };
        return new Search(
                backend().reads(),
                name,
                filter == null ? null : Filter.parse(filter),
                newestBy == null ? null : new NewestBy(newestBy, keyIndexes),
                client,
                new SearchMetrics(),
                machine.memory().clients);
    }

    /** One response of a count that scans. */
    Future<ScanCount.Counted> count(StreamName name, ScanCount.Request request) {
        Search search = search(name, null, null);
        return ScanCount.of(search.reads(), name, request, search.client(), search.memory(), machine.clock());
    }

    Context newContext() {
        return ((VertxInternal) machine.vertx()).createEventLoopContext();
    }

    abstract Future<?> start();

    /** Stops in order. */
    abstract Future<?> stop();

    /** Null unless the process listens. */
    abstract Backend backend();

    /** The server of a shard; null unless it takes requests here. */
    abstract Shard serving(int shard);

    /** False while a node has the server of a shard, but leads no request there. */
    boolean routesHere(int shard) {
        return true;
    }

    /** The server of shard 0. */
    Shard shard() {
        return shards.get(0);
    }

    @Override
    public String toString() {
        return configuration.get(ConfigurationKey.DATA).getFileName().toString();
    }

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
                world.time.runUntil(
                        () -> future.isComplete() || !machine.isAlive() || isInVain.getAsBoolean(), RESPONSE_MS_MAX),
                "%s never ends",
                what);
        return future.succeeded();
    }

    static final class OfServer extends Owner {

        private Shard shard;
        private Backend backend;

        OfServer(World world, Plan plan, Path data) throws IOException {
            super(world, plan, data);
        }

        @Override
        Future<?> start() {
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
        Shard serving(int number) {
            return backend == null ? null : shard;
        }
    }

    static final class OfNode extends Owner implements BareListeners {
        final String url = configuration.nodeUrl().toString();

        /** Null unless the node listens. */
        ClusterNode.Parts parts;

        private ClusterNode node;

        OfNode(World world, Plan plan, Path data) throws IOException {
            super(world, plan, data);
            machine.isJoining = true;
        }

        @Override
        Future<?> start() {
            return begin(() -> {
                node = new ClusterNode(machine, machine, configuration, steps, plan::scaledDown);
                return steps.start(() -> node.start(() -> this));
            });
        }

        @Override
        Future<?> stop() {
            return begin(steps::stop);
        }

        @Override
        Backend backend() {
            return parts == null ? null : parts.backend();
        }

        @Override
        Shard serving(int shard) {
            return parts != null && node.shards().served().containsKey(shard)
                    ? node.shards().server(shard).shard()
                    : null;
        }

        @Override
        boolean routesHere(int shard) {
            return parts.node().isHere(shard);
        }

        @Override
        public Dialer dialer(Peers places) {
            return to -> world.links.dial(machine, to).onFailure(refused -> places.refused(to));
        }

        @Override
        public Future<Void> open(ClusterNode.Parts behind) {
            parts = behind;
            machine.isJoining = false;
            world.links.listen(
                    url,
                    machine,
                    newContext(),
                    link -> behind.calls().serve(link, Promise.promise().future()));
            return Future.succeededFuture();
        }

        @Override
        public Future<Void> close() {
            parts = null;
            world.links.close(machine);
            return Future.succeededFuture();
        }
    }
}
