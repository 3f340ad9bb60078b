package dev.tidemark.shard.storage;

import dev.tidemark.catalog.RecordText;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.shard.ShardIds;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Writes the creations, changes and deletions of streams to Redis again after a failover or a restart has lost them.
 * Until the tier has those, a shard's next owner finds them only in Redis. Idle streams need nothing, because the tier
 * has their records. Any thread.
 */
final class RegistryResync {

    /** Number of streams that are registered concurrently. */
    private static final int AT_ONCE = 32;

    private final Vertx vertx;
    private final ShardIds ids;
    private final LiveLog liveLog;
    private final RedisRecords records;
    private final Supplier<StreamDirectory> streams;

    /** The run of Redis to which everything has been written; see {@link dev.tidemark.livelog.StoredEnds#runIds}. */
    private volatile String syncedRun = "";

    RegistryResync(Storage.Dependencies dependencies, RedisRecords records, Supplier<StreamDirectory> streams) {
        vertx = dependencies.vertx();
        ids = dependencies.ids();
        liveLog = dependencies.liveLog();
        this.records = records;
        this.streams = streams;
    }

    /** Writes everything again if Redis has restarted or failed over since the last call. */
    Future<Void> ifRedisHasChanged() {
        return ifRedisHasLostAll()
                .compose(whole -> liveLog.ends().runIds())
                .compose(runIds -> runIds.equals(syncedRun)
                        ? Future.succeededFuture()
                        : run().onSuccess(done -> syncedRun = runIds));
    }

    /**
     * Writes everything again if Redis has no id reservation. The reservation is written last, so that a next owner
     * sees the loss until then.
     */
    Future<Void> ifRedisHasLostAll() {
        return liveLog.reserved()
                .compose(text -> text.isEmpty() ? run().onSuccess(done -> reserveAnew()) : Future.succeededFuture());
    }

    /**
     * Writes a new reservation, unless a stripe has lost its connection and isn't fenced yet. A reconnecting stripe
     * first recreates its lost Redis key, and then fences it: it raises the key's last id, in a form that shows the
     * loss. Between the two steps, only the missing reservation would show the loss to a next owner.
     */
    private void reserveAnew() {
        if (streams.get().view().stream().noneMatch(KeeperStream::isCutOff)) {
            ids.reserveAnew();
        }
    }

    Future<Void> run() {
        return records.buryAgain()
                .compose(buried -> liveLog.registered())
                .compose(registered -> vertx.executeBlocking(() -> differing(registered), false))
                .compose(this::register);
    }

    /**
     * The awake streams whose records are missing or different in the registry. Leaves out streams that weren't opened
     * since they were idle: they have no keys in Redis, so the registry must not list them.
     */
    private List<KeeperStream> differing(Map<String, String> registered) {
        return streams.get().view().stream()
                .filter(stream -> !stream.idleState().isUnopened()
                        && !RecordText.description(stream.record())
                                .equals(registered.get(stream.name().value())))
                .toList();
    }

    /** Registers streams in batches. One that fails doesn't stop the others. */
    private Future<Void> register(List<KeeperStream> all) {
        Future<?> done = Future.succeededFuture();
        for (int from = 0; from < all.size(); from += AT_ONCE) {
            List<KeeperStream> some = all.subList(from, Math.min(all.size(), from + AT_ONCE));
            // Each batch runs after the previous one, whatever its outcome, and then passes on any earlier failure.
            Future<?> before = done;
            done = before.transform(ended ->
                            Future.join(some.stream().map(this::register).toList()))
                    .compose(registered -> before);
        }
        return done.mapEmpty();
    }

    /**
     * Registers a stream while it is open and unchanged, because the registry must not list a deleted stream, or one
     * without its keys.
     */
    private Future<Void> register(KeeperStream stream) {
        Supplier<Future<Void>> write = () -> liveLog.register(stream.id(), RecordText.description(stream.record()));
        // A new stream without appends has no keeper that would reconnect, and recreate its keys. An opening does that.
        Future<Void> keys = stream.createdHere() ? stream.open() : Future.succeededFuture();
        return keys.compose(opened ->
                        streams.get().whileUnchanged(stream, () -> streams.get().whileOpen(stream.id(), write)))
                .recover(failure -> stream.isDeleted() ? Future.succeededFuture() : Future.failedFuture(failure));
    }
}
