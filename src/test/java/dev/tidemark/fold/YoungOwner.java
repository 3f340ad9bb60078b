package dev.tidemark.fold;

import dev.tidemark.catalog.Catalog;
import dev.tidemark.catalog.RecordStore;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.fold.YoungSimulation.Mutant;
import dev.tidemark.keeper.ArchivedState;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.keeper.IdleStreams;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.NoSources;
import dev.tidemark.keeper.SimulatedKeepers;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.livelog.LiveLogAdmin;
import dev.tidemark.livelog.StripeAppender;
import dev.tidemark.read.StreamReads;
import dev.tidemark.shard.recovery.Evidence;
import dev.tidemark.shard.recovery.RecoveredState;
import dev.tidemark.stream.Appends;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The parts that each process of a {@link YoungSimulation} has, with or without a disk. */
abstract class YoungOwner implements IdleStreams.Keys, LiveLogAdmin {

    final YoungSimulation world;
    SimulatedKeepers keepers;
    StreamDirectory streams;
    StreamReads reads;
    boolean alive = true;
    private Catalog catalog;

    YoungOwner(YoungSimulation world) {
        this.world = world;
    }

    /** The work that the process does by itself. */
    abstract void tend();

    abstract Future<Position> foldAll(LiveStream stream);

    /** Makes keeper and directory. */
    final IdReservation begin(boolean hasYoung, ArchivedState archived, RecordStore records) {
        FakeClock clock = world.clock;
        IdReservation ids = recover(clock, hasYoung);
        keepers = new SimulatedKeepers(
                clock,
                onClosed -> alive
                        ? world.redis.connect(onClosed)
                        : Promise.<StripeAppender>promise().future(),
                ids,
                archived);
        StreamSettings defaults = StreamSettings.DEFAULT.with(Map.of(Setting.LIVE_MAX_EVENTS, 3L));
        catalog = new Catalog(
                records,
                format -> Future.succeededFuture(),
                defaults,
                YoungSimulation.RULES,
                ids.lossMark(),
                clock,
                world.random,
                Promise::promise);
        streams = new StreamDirectory(
                catalog, keepers, this::foldAll, NoSources.NONE, true, 100, 1_000_000, clock, Promise::promise);
        return ids;
    }

    final void found(StreamRecord record) {
        streams.found(catalog.found(record));
    }

    private IdReservation recover(FakeClock clock, boolean hasYoung) {
        boolean forgot = world.cluster == null
                && !world.redisNamesQueue
                && world.mutant != Mutant.MISSES_THE_LOSS_OF_REDIS
                && hasYoung;
        RecoveredState recovered = RecoveredState.of(new Evidence(
                new Evidence.Reserved(world.reservation, 1, world.cluster != null),
                world.acknowledged.evidence(),
                Position.ZERO,
                new Evidence.Redis("run", false, true, forgot),
                world.redisIsDoubted,
                new Evidence.Claims(0, 0, world.redisIsDoubted, false),
                clock.wallMs()));
        world.redisIsDoubted = false;
        world.acknowledged.recovered(recovered.lastIsKnown());
        if (recovered.doubtsAcknowledgements()) {
            world.acknowledged.doubtAll();
        }
        IdReservation ids = recovered.ids(
                (highMs, fromMs) -> {
                    world.reservation = recovered.running(highMs, fromMs, "run");
                    world.acknowledged.force();
                    return Future.succeededFuture();
                },
                clock,
                world.acknowledged,
                false);
        ids.begin();
        world.redisNamesQueue = true;
        return ids;
    }

    final Future<Void> delay() {
        Promise<Void> over = Promise.promise();
        if (alive) {
            world.loop.schedule(world.random.nextInt(4) == 0 ? world.random.nextInt(120) : 0, over::complete);
        }
        return over.future();
    }

    void tick() {
        keepers.tick();
    }

    Future<Appends.Appended> append(LiveStream stream, List<NewEvent> events) {
        Future<Void> prepared = Objects.requireNonNullElse(streams.prepare(stream, events), Future.succeededFuture());
        return prepared.compose(ready -> ((KeeperStream) stream)
                .guarded(
                        Promise::promise,
                        () -> delay().compose(arrived -> keepers.append(stream, 0, events, null, null))));
    }

    // ---- Redis

    @Override
    public Future<Void> wake(StreamRecord stream, Position watermark) {
        return world.mutant == Mutant.WAKES_WITHOUT_A_POSITION
                ? world.redis.create(stream.id(), 1, RecordText.description(stream))
                : world.redis.wake(stream.id(), RecordText.description(stream), watermark);
    }

    @Override
    public Future<Void> register(StreamRecord stream) {
        return inRedis(() -> world.redis.register(stream.id(), RecordText.description(stream)));
    }

    final Future<Void> inRedis(Runnable write) {
        return delay().compose(sent -> {
            if (world.away) {
                throw Problem.unavailable(Problem.Stored.NO, "Redis is away");
            }
            write.run();
            return delay();
        });
    }

    @Override
    public Future<Void> create(StreamId stream, int stripes, String description) {
        return world.redis.create(stream, stripes, description);
    }

    @Override
    public Future<Void> delete(StreamId stream, int stripes) {
        return world.redis.delete(stream, stripes).onSuccess(deleted -> {
            if (world.cluster != null && alive) {
                world.cluster.ends.forget(stream);
            }
        });
    }
}
