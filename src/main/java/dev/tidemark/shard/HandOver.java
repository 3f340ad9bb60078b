package dev.tidemark.shard;

import dev.tidemark.event.id.Position;
import dev.tidemark.fold.FoldWorkers;
import dev.tidemark.keeper.KeeperGroup;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.shard.state.ShardState;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.tier.sync.TierSync;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** The steps by which a cluster's shard leaves its streams to the next owner. On the shard's context. */
public final class HandOver {
    private static final long QUIET_LOOK_MS = 10;
    /** Longest wait for Redis to confirm a hand-over. Clients wait meanwhile. */
    private static final long CONFIRM_MS = 1_000;
    /** Longest time for which a leaving shard uploads events that Redis has lost. */
    private static final long RESCUE_MS = 3_000;

    private final Vertx vertx;
    private final ShardState.Found found;
    private final Collection<KeeperStream> streams;
    private final KeeperGroup keepers;
    private final FoldWorkers fold;
    private final TierSync tier;
    private final ShardIds ids;

    /** @param streams a live view */
    HandOver(
            Vertx vertx,
            ShardState.Found found,
            Collection<KeeperStream> streams,
            KeeperGroup keepers,
            FoldWorkers fold,
            TierSync tier,
            ShardIds ids) {
        this.vertx = vertx;
        this.found = found;
        this.streams = streams;
        this.keepers = keepers;
        this.fold = fold;
        this.tier = tier;
        this.ids = ids;
    }

    /** True if the shard has lost its prefix or its tier for good. Any thread. */
    public boolean isFenced() {
        return found.live().liveLog().isFenced()
                || Objects.requireNonNull(found.tierOwner()).isFenced();
    }

    /** Folds and uploads the streams that are in use. Appends go on meanwhile. */
    public Future<Void> flush() {
        List<Future<Position>> folds = streams.stream()
                .filter(stream -> stream.snapshot().isOpen())
                .map(fold::foldAll)
                .toList();
        return Future.join(folds).transform(folded -> tier.uploadAll()).compose(uploaded -> tier.reached());
    }

    /**
     * Leaves Redis to the next owner, once every append is answered. Events that Redis has lost are uploaded first. If that isn't possible,
     * this call fails, and the stripe's fence tells the next owner of the loss.
     */
    public Future<Void> release() {
        return (tier.hasUrgent() ? rescue() : Future.<Void>succeededFuture()).transform(tried -> releaseWhenQuiet());
    }

    private Future<Void> releaseWhenQuiet() {
        return keepers.stopIfQuiet().compose(stopped -> {
            if (!stopped) {
                return vertx.timer(QUIET_LOOK_MS).compose(passed -> releaseWhenQuiet());
            }
            fold.end();
            tier.end();
            return tellNextOwner()
                    .transform(written -> found.live().close())
                    .compose(closed -> tier.hasUrgent()
                            ? Future.failedFuture("Redis and the tier may lack events that stay in "
                                    + found.data().path())
                            : Future.succeededFuture());
        });
    }

    /** Without this, the next owner goes on at the end of our reservation, as after a kill. */
    private Future<Void> tellNextOwner() {
        return streams.stream().anyMatch(LiveStream::hasLossAtEnd)
                ? Future.succeededFuture()
                : ids.handOver(streams).timeout(CONFIRM_MS, TimeUnit.MILLISECONDS);
    }

    /** Uploads all events if Redis has lost our claim. Nobody else has them, and the next owner doesn't read this disk. */
    public Future<Void> abandon() {
        if (!found.live().liveLog().isUndone()) {
            return Future.succeededFuture();
        }
        streams.forEach(keepers::endWindow);
        return rescue().compose(uploaded ->
                tier.newStop().leaveMark(ids.handOverText(streams)).mapEmpty());
    }

    private Future<Void> rescue() {
        return flush().timeout(RESCUE_MS, TimeUnit.MILLISECONDS);
    }
}
