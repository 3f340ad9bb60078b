package dev.tidemark.cluster;

import dev.tidemark.archive.MemoryArchive;
import dev.tidemark.catalog.Catalog;
import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.RecordStore;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.fold.SimulatedReads;
import dev.tidemark.keeper.FakeAcknowledged;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.keeper.KeeperWorld;
import dev.tidemark.keeper.MemberDirectory;
import dev.tidemark.keeper.NoSources;
import dev.tidemark.keeper.SimulatedKeepers;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.StripeAppender;
import dev.tidemark.read.StreamReads;
import dev.tidemark.remote.LocalReads;
import dev.tidemark.runtime.Clock;
import dev.tidemark.shard.recovery.Evidence;
import dev.tidemark.shard.recovery.RecoveredState;
import dev.tidemark.spread.MemberShard;
import dev.tidemark.stream.Appends;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The spread streams of a shard under one owner. Keeper, directory, catalog, recovery, reads and all of {@code spread} are the real code.
 *
 * <p>Fault model: each write of a record or a reservation takes its time before and after it is stored, so a kill can come at every step. A
 * server whose shard has a later owner can't write, but goes on answering until its node knows.
 */
final class SpreadServer implements StripeAppender.Connector, RecordStore {
    final SpreadShard shard;
    final StreamDirectory streams;
    final MemberShard members;
    final LocalReads reads;
    final StreamReads ownReads;

    /** True once a call of this server for the others' state has failed or taken long. It may not know how far their ids are then. */
    boolean wasBlind;

    boolean left;

    private final SpreadNode node;
    private final SimulatedKeepers keepers;
    private final RecoveredState recovered;
    private final IdReservation ids;
    private final Appends appends;
    private int unanswered;

    SpreadServer(int number, SpreadShard shard, SpreadNode node) {
        this.shard = shard;
        this.node = node;
        shard.owner = this;
        shard.liveLog.dropConnections();
        if (node.random.nextBoolean()) {
            shard.liveLog.arriveLate();
        }
        shard.liveLog.forgetLate();
        Clock clock = node.clock;
        recovered = RecoveredState.of(new Evidence(
                new Evidence.Reserved(shard.reservation, 0, true),
                Evidence.Acknowledged.NONE,
                Position.ZERO,
                new Evidence.Redis("run", false, true),
                false,
                Evidence.Claims.NONE,
                clock.wallMs()));
        FakeAcknowledged acknowledged = new FakeAcknowledged();
        acknowledged.recovered(false);
        ids = recovered.ids(
                (highMs, fromMs) -> write(() -> shard.reservation = recovered.running(highMs, fromMs, "run")),
                clock,
                acknowledged,
                false);
        ids.begin();
        keepers = new SimulatedKeepers(clock, this, ids);
        Catalog catalog = new Catalog(
                this, format -> Future.succeededFuture(), StreamSettings.DEFAULT, clock, node.random, node.callers);
        streams = new StreamDirectory(
                catalog, keepers, stream -> write(() -> {}), NoSources.NONE, false, 100, 1_000, clock, node.callers);
        shard.records.keySet().forEach(name -> streams.found(catalog.found(shard.record(name))));
        Map<StreamId, MemoryArchive> archives = new HashMap<>();
        ownReads = SimulatedReads.of(
                streams::find,
                stream -> archives.computeIfAbsent(stream.id(), id -> new MemoryArchive(id.generation())),
                shard.liveLog,
                node.process.loop,
                clock);
        reads = new LocalReads(streams, ownReads, () -> node.process.loop);
        boolean[] resuming = {node.mutant == SpreadMutant.NEXT_OWNER_DOES_NOT_GO_ON};
        members = MemberShard.start(
                number,
                new MemberDirectory(streams, this::isTaken, ids, clock),
                ownReads,
                name -> Future.succeededFuture(Position.ZERO),
                node.ports(this),
                () -> left || resuming[0]);
        resuming[0] = false;
        appends = node.mutant == SpreadMutant.NO_REACH_AFTER_A_START
                ? keepers
                : members.news().around(keepers);
    }

    Future<Appends.Appended> append(LiveStream member, List<NewEvent> events) {
        unanswered++;
        return appends.append(member, 0, events, null, null).andThen(answered -> unanswered--);
    }

    boolean isQuiet() {
        return unanswered == 0;
    }

    void tick() {
        keepers.tick();
    }

    /** Stops the keeper once it is quiet, and tells the next owner where ids and frontiers stand. */
    Future<Void> leave(boolean inOrder, int triesLeft) {
        if (inOrder && triesLeft > 0 && !keepers.stopIfQuiet()) {
            return node.pause(50).compose(later -> leave(true, triesLeft - 1));
        }
        keepers.stop();
        if (!inOrder || triesLeft == 0) {
            return Future.succeededFuture();
        }
        IdReservation.Stop stop =
                ids.handOver(node.mutant == SpreadMutant.HANDS_OVER_WITHOUT_FRONTIERS ? List.of() : streams.view());
        return write(() -> {
                    shard.reservation = recovered.stopped(ids, stop, "run");
                    shard.owner = null;
                })
                .otherwiseEmpty();
    }

    // ---- Redis

    @Override
    public Future<StripeAppender> connect(Runnable onClosed) {
        return isTaken()
                ? Future.failedFuture(
                        new LiveLogException(LiveLogException.Kind.NOT_SENT, "the prefix has another owner"))
                : shard.liveLog.connect(onClosed);
    }

    @Override
    public boolean isTaken() {
        return shard.owner != this;
    }

    private Future<Void> write(Runnable change) {
        return node.delay().compose(sent -> {
            if (isTaken()) {
                return Future.failedFuture(Problem.unavailable(Problem.Stored.NO, "the prefix has another owner"));
            }
            change.run();
            return node.delay();
        });
    }

    @Override
    public Future<Void> create(CatalogEntry stream) {
        return write(() -> {
            shard.store(stream.record());
            KeeperWorld.succeeded(shard.liveLog.create(stream.id(), 1, "{}"));
        });
    }

    @Override
    public Future<Void> replace(StreamRecord record) {
        return write(() -> shard.store(record));
    }

    @Override
    public Future<Void> rename(StreamRecord from, CatalogEntry history, CatalogEntry next) {
        throw new UnsupportedOperationException("a shard has no adopted streams");
    }

    @Override
    public Future<Void> bury(StreamRecord record) {
        return write(() -> shard.records.remove(record.id().name()));
    }

    /** The events stay, for the checks at the end. */
    @Override
    public Future<Void> remove(StreamRecord record) {
        return node.delay();
    }
}
