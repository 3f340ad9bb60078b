package dev.tidemark.shard.state;

import dev.tidemark.archive.data.AcknowledgedFile;
import dev.tidemark.archive.data.ReservationFile;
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

/**
 * The state of a cluster's shard, from a {@link TakeOver}. The next owner won't see this disk, so the id reservation is
 * kept in Redis.
 *
 * <p>A missing reservation shows the next owner that Redis has lost all its data. So a write usually only replaces the
 * stored reservation, and does nothing if there is none. {@code mayCreate} allows one exception at a time: after a
 * start that found no reservation, and after the shard has registered its streams in an emptied Redis again.
 *
 * @param mayCreate true while this owner may write a reservation into a Redis that has none
 * @param copies numbers the reservations, and copies some to the tier, in case a failover loses them
 * @param kind creates the storage: that of an ordinary owner, or of an interim one
 */
record ClusterState(
        Vertx vertx,
        OpenedState opened,
        AtomicBoolean mayCreate,
        ReservationCopies copies,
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
                    // Unless take-overs are unsafe, `copies` writes to both Redis and the tier. A write that may create
                    // the reservation uses that permission up. If this write had no permission, compareAndSet() keeps
                    // one that was granted meanwhile.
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
    public boolean waitsForTier() {
        return copies.isCopying();
    }

    @Override
    public void beginWork(BackgroundWork work, IdReservation ids, BooleanSupplier isCutOff) {
        copies.serve(ids, isCutOff);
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

    /**
     * Stores in the tier where each stream ended when it was restored. Readers of the tier then ignore an earlier
     * owner's late upload beyond that point. An interim owner has no {@code tierOwner}, and stores nothing.
     */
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
