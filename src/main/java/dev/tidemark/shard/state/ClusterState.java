package dev.tidemark.shard.state;

import dev.tidemark.archive.data.AcknowledgedFile;
import dev.tidemark.catalog.FormatGate;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.livelog.redis.RedisFacts;
import dev.tidemark.shard.storage.Storage;
import dev.tidemark.tier.TierOwner;
import dev.tidemark.tier.sync.TierStart;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Collection;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * The state of a cluster's shard, from a {@link TakeOver}. Its disk goes with its node, so the reservation of ids is kept in Redis.
 *
 * @param formats the gate of the whole cluster, because each node may be the next owner
 * @param mayCreate true while this owner may write a reservation into a Redis that has none
 */
record ClusterState(
        Vertx vertx, Found found, FormatGate formats, AtomicBoolean mayCreate, Function<Storage.Ground, Storage> kind)
        implements ShardState {
    @Override
    public Storage storage(Storage.Ground ground) {
        return kind.apply(ground);
    }

    /** Asks Redis, which may have failed over since the start. */
    @Override
    public Future<String> redisRunId() {
        return found.live().liveLog().facts().map(RedisFacts::runId);
    }

    @Override
    public Future<Void> keepReservation(AcknowledgedFile acknowledged) {
        return vertx.executeBlocking(found.data().reservation()::text).compose(this::tellRedis);
    }

    /** The next owner trusts the registry if it finds a reservation. It would take a stream that the registry has lost for an idle one. */
    @Override
    public Future<Void> tellRedis(String reservation) {
        LiveLog liveLog = found.live().liveLog();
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
        TierOwner owner = found.tierOwner();
        return owner == null
                ? Future.succeededFuture()
                : found.live()
                        .liveLog()
                        .confirmClaim()
                        .compose(ours -> TierStart.onWorker(vertx, () -> {
                            owner.fixEnds(suspectsLoss);
                            return owner;
                        }));
    }

    /** The shard may go on at a machine whose clock is behind. */
    @Override
    public IdReservation.Stop stop(IdReservation ids, Collection<KeeperStream> streams) {
        return ids.handOver(streams);
    }
}
