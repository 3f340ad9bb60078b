package dev.tidemark.shard.state;

import dev.tidemark.archive.data.AcknowledgedFile;
import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.catalog.FormatGate;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.livelog.redis.RedisFacts;
import dev.tidemark.shard.BackgroundWork;
import dev.tidemark.shard.storage.Storage;
import dev.tidemark.tier.TierOwner;
import dev.tidemark.tier.sync.TierStart;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The state of a cluster's shard, from a {@link TakeOver}. The next owner won't see this disk, so the id reservation is
 * kept in Redis.
 *
 * @param formats the gate of the whole cluster, because each node may be the next owner
 * @param mayCreate true while this owner may write a reservation into a Redis that has none
 * @param beginCopies starts to copy reservations to the tier, unless that has begun or isn't wanted; fails while the
 *     cluster can't begin the copies' format
 */
record ClusterState(
        Vertx vertx,
        OpenedState opened,
        FormatGate formats,
        AtomicBoolean mayCreate,
        ReservationCopies copies,
        Supplier<Future<Void>> beginCopies,
        Function<Storage.Dependencies, Storage> kind)
        implements ShardState {
    @Override
    public Storage storage(Storage.Dependencies dependencies) {
        return kind.apply(dependencies);
    }

    /** Fetches the run id anew, because Redis may have failed over since the start. */
    @Override
    public Future<String> redisRunId() {
        return opened.live().liveLog().facts().map(RedisFacts::runId);
    }

    @Override
    public Future<Void> keepReservation(AcknowledgedFile acknowledged) {
        ReservationFile file = opened.data().reservation();
        return vertx.executeBlocking(() -> Map.entry(Objects.requireNonNull(file.read()), file.text()))
                .compose(written -> {
                    // Once copies go to the tier, `copies` writes to both Redis and the tier. The permission to create
                    // a reservation is used up by this write. compareAndSet() keeps a permission that was granted
                    // meanwhile.
                    boolean creates = mayCreate.get();
                    return copies.hasBegun()
                            ? copies.write(
                                    written.getKey(),
                                    written.getValue(),
                                    creates,
                                    () -> mayCreate.compareAndSet(creates, false))
                            : write(copies.numbered(written.getValue()));
                });
    }

    @Override
    public long clockLeadMs() {
        return copies.clockLeadMs();
    }

    @Override
    public void beginWork(BackgroundWork work, IdReservation ids, BooleanSupplier isCutOff) {
        copies.serve(ids, isCutOff);
        work.repeatQuietly("the reservation of ids isn't copied to the tier yet", beginCopies);
    }

    @Override
    public Future<Void> writeToRedis(String reservation) {
        return write(copies.last(reservation));
    }

    /**
     * Writes a reservation to Redis, but doesn't replace a lost one unless that is allowed. The next owner trusts the
     * registry if it finds a reservation, and would treat a stream that the registry has lost as idle.
     */
    private Future<Void> write(String reservation) {
        LiveLog liveLog = opened.live().liveLog();
        return mayCreate.get()
                ? liveLog.reserve(reservation).onSuccess(written -> mayCreate.set(false))
                : liveLog.renewReservation(reservation);
    }

    @Override
    public void allowNewReservation() {
        mayCreate.set(true);
    }

    @Override
    public Future<?> fenceUploads(boolean suspectsLoss) {
        TierOwner owner = opened.tierOwner();
        return owner == null
                ? Future.succeededFuture()
                : opened.live()
                        .liveLog()
                        .confirmClaim()
                        .compose(ours -> TierStart.onWorker(vertx, () -> {
                            owner.storeEnds(suspectsLoss);
                            return owner;
                        }));
    }

    /** Lists all frontiers, because the shard may continue on a machine whose clock is behind. */
    @Override
    public IdReservation.Stop stop(IdReservation ids, Collection<KeeperStream> streams) {
        return ids.handOver(streams);
    }
}
