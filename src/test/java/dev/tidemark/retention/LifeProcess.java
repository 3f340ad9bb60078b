package dev.tidemark.retention;

import dev.tidemark.catalog.Catalog;
import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.RecordStore;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.client.Appended;
import dev.tidemark.event.ExpectedEnd;
import dev.tidemark.event.Limits;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.ProducerRequest;
import dev.tidemark.event.WriterOrder;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.StreamRule;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.ingest.StreamIngest;
import dev.tidemark.keeper.FakeAcknowledged;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.NoSources;
import dev.tidemark.keeper.SimulatedKeepers;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.livelog.StripeAppender;
import dev.tidemark.runtime.CheckedClock;
import dev.tidemark.runtime.Clock;
import dev.tidemark.shard.recovery.Evidence;
import dev.tidemark.shard.recovery.RecoveredState;
import dev.tidemark.stream.Appends;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Streams;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.function.Supplier;

/** One process of a {@link LifeSimulation}. Ingest, directory, catalog, keeper, recovery and the round are the real code. */
final class LifeProcess implements RecordStore, Appends {

    private final LifeSimulation world;
    private final SimulatedKeepers keepers;
    final StreamDirectory streams;
    final StreamIngest ingest;
    boolean alive = true;

    LifeProcess(LifeSimulation world, List<StreamRule> rules) {
        this.world = world;
        Clock clock = world.checksClock ? new CheckedClock(world.clock) : world.clock;
        RecoveredState recovered = RecoveredState.of(new Evidence(
                new Evidence.Reserved(world.reservation, 0, true),
                Evidence.Acknowledged.NONE,
                Position.ZERO,
                new Evidence.Redis("run", false, true),
                false,
                Evidence.Claims.NONE,
                clock.wallMs()));
        FakeAcknowledged acknowledged = new FakeAcknowledged();
        acknowledged.recovered(false);
        IdReservation ids = recovered.ids(
                (highMs, fromMs) -> write(() -> world.reservation = recovered.running(highMs, fromMs, "run")),
                clock,
                acknowledged,
                false);
        ids.begin();
        keepers = new SimulatedKeepers(
                clock,
                onClosed -> alive
                        ? world.redis.connect(onClosed)
                        : Promise.<StripeAppender>promise().future(),
                ids);
        Catalog catalog = new Catalog(
                this,
                format -> Future.succeededFuture(),
                StreamSettings.DEFAULT,
                rules,
                0,
                clock,
                world.random,
                Promise::promise);
        streams = new StreamDirectory(
                catalog,
                keepers,
                stream -> write(() -> {}),
                NoSources.NONE,
                true,
                100,
                1_000_000,
                clock,
                Promise::promise);
        world.records.values().forEach(text -> streams.found(catalog.found(LifeSimulation.parse(text))));
        ingest = new StreamIngest(
                writers(), this, (stream, through) -> Future.succeededFuture(), Limits.DEFAULT, null, () -> world.loop);
        LifeRound round = new LifeRound(streams.lifetimes, this, () -> !world.away, world.loop, clock);
        streams.watch(round::changed);
        streams.view().forEach(round::changed);
    }

    private Streams writers() {
        return (Streams) java.lang.reflect.Proxy.newProxyInstance(
                Streams.class.getClassLoader(),
                new Class<?>[] {Streams.class},
                (proxy, method, arguments) -> world.mutant == LifeSimulation.Mutant.IMPORTS_ARE_NOT_NOTED
                                && method.getName().equals("prepare")
                        ? null
                        : method.invoke(streams, arguments));
    }

    void tick() {
        keepers.tick();
    }

    /** An append takes its time to the keeper's event loop. */
    @Override
    public Future<Appended> append(
            LiveStream stream,
            int stripe,
            List<NewEvent> events,
            ProducerRequest request,
            ExpectedEnd expectedEnd,
            WriterOrder order) {
        ExpectedEnd end = world.mutant == LifeSimulation.Mutant.FINISHES_WITHOUT_THE_EXPECTED_END ? null : expectedEnd;
        Supplier<Future<Appended>> append = () -> delay().compose(arrived -> stream.isDeleted()
                ? Future.failedFuture(Problem.noStream(stream.name()))
                : keepers.append(stream, stripe, events, request, end, order));
        return world.mutant == LifeSimulation.Mutant.EXPIRES_BESIDE_AN_APPEND
                ? append.get()
                : ((KeeperStream) stream).guarded(Promise::promise, append);
    }

    private Future<Void> delay() {
        Promise<Void> over = Promise.promise();
        if (alive && world.random.nextBoolean()) {
            world.loop.post(over::complete);
        } else if (alive) {
            world.loop.schedule(1 + world.random.nextInt(150), over::complete);
        }
        return over.future();
    }

    /** A kill can come before and after each write. */
    private Future<Void> write(Runnable change) {
        return delay().compose(sent -> {
            change.run();
            return delay();
        });
    }

    @Override
    public Future<Void> create(CatalogEntry stream) {
        return write(() -> world.store(stream.record()));
    }

    @Override
    public Future<Void> replace(StreamRecord record) {
        return write(() -> world.store(record));
    }

    @Override
    public Future<Void> rename(StreamRecord from, CatalogEntry history, CatalogEntry next) {
        throw new UnsupportedOperationException("no stream is adopted");
    }

    @Override
    public Future<Void> bury(StreamRecord record) {
        long decidedMs = world.clock.wallMs();
        return write(() -> world.bury(record, decidedMs));
    }

    /** The events stay, for the checks at the end. */
    @Override
    public Future<Void> remove(StreamRecord record) {
        return delay();
    }
}
