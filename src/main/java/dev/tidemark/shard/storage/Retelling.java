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
 * Tells Redis again of the creations, changes and deletions that a failover or a restart has taken. Until the tier has those, a shard's next
 * owner learns them only there. Idle streams need nothing, because the tier has their records. Any thread.
 */
final class Retelling {

    /** Number of streams that are registered side by side. */
    private static final int AT_ONCE = 32;

    private final Vertx vertx;
    private final ShardIds ids;
    private final LiveLog liveLog;
    private final RedisRecords records;
    private final Supplier<StreamDirectory> streams;

    /** See {@link dev.tidemark.livelog.StoredEnds#history}: the Redis that has been told everything. */
    private volatile String told = "";

    Retelling(Storage.Ground ground, RedisRecords records, Supplier<StreamDirectory> streams) {
        vertx = ground.vertx();
        ids = ground.ids();
        liveLog = ground.liveLog();
        this.records = records;
        this.streams = streams;
    }

    /** Does nothing if Redis is the same as last time. */
    Future<Void> ifRedisHasChanged() {
        return ifRedisHasLostAll()
                .compose(whole -> liveLog.ends().history())
                .compose(history ->
                        history.equals(told) ? Future.succeededFuture() : run().onSuccess(done -> told = history));
    }

    /** Does nothing if Redis has a reservation of ids. That comes back last, so that a next owner knows of the loss until then. */
    Future<Void> ifRedisHasLostAll() {
        return liveLog.reserved()
                .compose(text -> text.isEmpty() ? run().onSuccess(done -> reserveAnew()) : Future.succeededFuture());
    }

    /** A stripe makes its lost key again before its fence, and only the fence shows the loss then. */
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

    private List<KeeperStream> differing(Map<String, String> registered) {
        return streams.get().view().stream()
                .filter(stream -> !stream.idling().isUnopened()
                        && !RecordText.description(stream.record())
                                .equals(registered.get(stream.name().value())))
                .toList();
    }

    /** A stream that fails doesn't keep the others out. */
    private Future<Void> register(List<KeeperStream> all) {
        Future<?> done = Future.succeededFuture();
        for (int from = 0; from < all.size(); from += AT_ONCE) {
            List<KeeperStream> some = all.subList(from, Math.min(all.size(), from + AT_ONCE));
            Future<?> before = done;
            done = before.transform(ended ->
                            Future.join(some.stream().map(this::register).toList()))
                    .compose(registered -> before);
        }
        return done.mapEmpty();
    }

    /** The registry must not name a stream that is deleted, or one without its keys. */
    private Future<Void> register(KeeperStream stream) {
        Supplier<Future<Void>> write = () -> liveLog.register(stream.id(), RecordText.description(stream.record()));
        return streams.get()
                .whileUnchanged(stream, () -> streams.get().whileOpen(stream.id(), write))
                .recover(failure -> stream.isDeleted() ? Future.succeededFuture() : Future.failedFuture(failure));
    }
}
