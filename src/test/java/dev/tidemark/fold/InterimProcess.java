package dev.tidemark.fold;

import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.RecordStore;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Event;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.fold.YoungSimulation.Mutant;
import dev.tidemark.keeper.ArchivedState;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.keeper.IdleStreams;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.retention.LifeRound;
import dev.tidemark.shard.interim.BeyondRedis;
import dev.tidemark.shard.interim.EndTable;
import dev.tidemark.shard.interim.Interim;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.List;

/** An interim owner in a {@link YoungSimulation}. Its table, keeper, directory, lifetimes and reads are the real code. */
final class InterimProcess extends YoungOwner implements RecordStore, ArchivedState {

    final Interim interim;
    private final IdleStreams idle;

    InterimProcess(YoungSimulation world) {
        super(world);
        interim = new Interim(
                new EndTable(world.cluster.ends.texts, world.cluster.inRedis().all()), world.redis, this);
        IdReservation ids = begin(false, this, this);
        interim.table.awake().forEach(this::found);
        idle = IdleStreams.of(streams, interim.table, this, ids);
        reads = SimulatedReads.of(streams::find, interim::archive, world.redis, world.loop, world.clock);
        LifeRound lives = new LifeRound(streams.lifetimes, keepers, () -> !world.away, world.loop, world.clock);
        streams.watch(lives::changed);
        streams.view().forEach(lives::changed);
    }

    @Override
    void tend() {}

    @Override
    Future<Position> foldAll(LiveStream stream) {
        return Future.failedFuture(BeyondRedis.needsTier(stream.name()));
    }

    @Override
    public Future<Void> rest(KeeperStream stream, Position watermark) {
        throw new AssertionError("no stream becomes idle here");
    }

    @Override
    public Future<Archived> recover(LiveStream stream, int stripe) {
        return interim.recover(stream, stripe).onFailure(failure -> {
            if (failure instanceof Problem && alive) {
                world.needsTier(stream.id());
            }
        });
    }

    @Override
    public Future<List<StoredRequest>> requests(LiveStream stream, int stripe) {
        return interim.requests(stream, stripe);
    }

    @Override
    public Future<Event> newest(LiveStream stream) {
        return world.mutant == Mutant.FORGETS_THE_FINISH_OF_AN_END ? Future.succeededFuture() : interim.newest(stream);
    }

    @Override
    public Future<Void> create(CatalogEntry stream) {
        return interim.create(stream);
    }

    @Override
    public Future<Void> replace(StreamRecord record) {
        return idle.whileOpen(
                record.id(),
                () -> inRedis(() -> world.redis.register(record.id(), RecordText.description(record)))
                        .compose(registered -> interim.replace(record)));
    }

    @Override
    public Future<Void> rename(StreamRecord from, CatalogEntry history, CatalogEntry next) {
        return interim.rename(from, history, next);
    }

    @Override
    public Future<Void> bury(StreamRecord record) {
        world.buries(record);
        return inRedis(() -> world.cluster.tombstonesInRedis.put(record.id(), record.tombstone()))
                .compose(noted -> interim.bury(record))
                .onSuccess(buried -> world.buried(record.id()));
    }

    @Override
    public Future<Void> remove(StreamRecord record) {
        return interim.remove(record);
    }
}
