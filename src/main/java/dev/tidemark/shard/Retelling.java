package dev.tidemark.shard;

import dev.tidemark.catalog.RecordText;
import dev.tidemark.keeper.KeeperStream;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Tells Redis again of the creations, changes and deletions that a failover or a restart has taken. Until the tier has those, a shard's next
 * owner learns them only there. Idle streams need nothing, because the tier has their records. Any thread.
 */
public final class Retelling {

    /** Number of streams that are registered side by side. */
    private static final int AT_ONCE = 32;

    /** Longest wait for Redis in a hand-over. Clients wait meanwhile. */
    private static final long HAND_OVER_MS = 1_000;

    private final Shard shard;

    /** See {@link dev.tidemark.livelog.StoredEnds#history}: the Redis that has been told everything. */
    private volatile String told = "";

    Retelling(Shard shard) {
        this.shard = shard;
    }

    /** Comes before a hand-over. Only an interim owner needs it, because others upload their records. */
    public Future<Void> beforeHandOver() {
        return shard.interim == null
                ? Future.succeededFuture()
                : ifRedisHasChanged().timeout(HAND_OVER_MS, TimeUnit.MILLISECONDS);
    }

    /** Does nothing if Redis is the same as last time. */
    Future<Void> ifRedisHasChanged() {
        return shard.liveLog
                .ends()
                .history()
                .compose(history ->
                        history.equals(told) ? Future.succeededFuture() : run().onSuccess(done -> told = history));
    }

    Future<Void> run() {
        return shard.state
                .buryAgain()
                .compose(buried -> shard.liveLog.registered())
                .compose(registered -> shard.vertx.executeBlocking(() -> differing(registered), false))
                .compose(this::register);
    }

    private List<KeeperStream> differing(Map<String, String> registered) {
        return shard.streams.view().stream()
                .filter(stream -> !stream.isUnopened()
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
        return shard.streams
                .whileUnchanged(
                        stream, () -> shard.young.whileOpen(stream.id(), () -> shard.young.register(stream.record())))
                .recover(failure -> stream.isDeleted() ? Future.succeededFuture() : Future.failedFuture(failure));
    }
}
