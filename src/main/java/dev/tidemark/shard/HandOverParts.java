package dev.tidemark.shard;

import dev.tidemark.fold.FoldWorkers;
import dev.tidemark.keeper.KeeperGroup;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.shard.state.ShardState;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.tier.sync.TierSync;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Does the steps of a {@link HandOver} in a running shard, and decides nothing.
 *
 * @param streams a live view
 * @param tier null for an interim owner
 */
record HandOverParts(
        Vertx vertx,
        ShardState.Found found,
        Collection<KeeperStream> streams,
        KeeperGroup keepers,
        FoldWorkers fold,
        @Nullable TierSync tier,
        ShardIds ids)
        implements HandOver.Ports {
    @Override
    public boolean isUndone() {
        return found.live().liveLog().isUndone();
    }

    /** An interim owner can save nothing. If Redis has lost events, the fence of their stripe tells the next owner. */
    @Override
    public boolean hasUrgent() {
        return tier != null && tier.hasUrgent();
    }

    @Override
    public boolean hasLossAtEnd() {
        return streams.stream().anyMatch(LiveStream::hasLossAtEnd);
    }

    @Override
    public void endWindows() {
        streams.forEach(keepers::endWindow);
    }

    @Override
    public Future<?> foldOpenStreams() {
        return Future.join(streams.stream()
                .filter(stream -> tier != null && stream.snapshot().isOpen())
                .map(fold::foldAll)
                .toList());
    }

    @Override
    public Future<Void> upload() {
        return tier == null
                ? Future.failedFuture("an interim owner uploads nothing")
                : tier.uploadAll(false).compose(uploaded -> tier.reached());
    }

    @Override
    public Future<Boolean> stopKeepersIfQuiet() {
        return keepers.stopIfQuiet();
    }

    @Override
    public void endFoldsAndUploads() {
        fold.end();
        Optional.ofNullable(tier).ifPresent(TierSync::end);
    }

    @Override
    public Future<Void> leaveNote() {
        return ids.handOver(streams);
    }

    @Override
    public Future<?> leaveMark() {
        return tier == null ? Future.succeededFuture() : tier.newStop().leaveMark(ids.handOverText(streams));
    }

    @Override
    public Future<?> closeLiveLog() {
        return found.live().close();
    }

    @Override
    public String directory() {
        return found.data().path().toString();
    }

    @Override
    public Future<?> pause(long ms) {
        return vertx.timer(ms);
    }

    @Override
    public Future<Void> within(long ms, Future<Void> step) {
        return step.timeout(ms, TimeUnit.MILLISECONDS);
    }
}
