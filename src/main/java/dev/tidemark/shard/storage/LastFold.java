package dev.tidemark.shard.storage;

import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.fold.FoldWorkers;
import dev.tidemark.fold.StreamStore;
import dev.tidemark.keeper.KeeperGroup;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.LastAcknowledged;
import dev.tidemark.livelog.LiveLogState;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.VertxContexts;
import dev.tidemark.shard.ShardIds;
import dev.tidemark.shard.state.OpenedState;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.tier.sync.TierStop;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The last fold of a shard that accepts no more appends. Logs which events stay only in Redis, because an operator must
 * know that.
 *
 * <p>A stream is <i>closed</i> if this process hasn't opened its stripes. It may still have unfolded events that a
 * killed process has left in Redis.
 */
public final class LastFold {
    private static final Logger LOG = LoggerFactory.getLogger(LastFold.class);
    /** Longest wait for the responses to appends in progress. */
    private static final long QUIET_NS = 2_000_000_000L;

    private static final long POLL_MS = 20;

    /** Number of closed streams that are checked in Redis at a time. */
    private static final int CHECKS_MAX = 64;

    private final Vertx vertx;
    private final Clock clock;
    private final OpenedState opened;
    private final Collection<KeeperStream> streams;
    private final KeeperGroup keepers;
    private final FoldWorkers fold;
    private final StreamStore store;
    private final ShardIds ids;

    /** Closed streams that may have events only in Redis. Any thread. */
    private final Set<String> unchecked = new ConcurrentSkipListSet<>();

    /** @param streams a live view */
    LastFold(Storage.Dependencies dependencies, Collection<KeeperStream> streams, FoldWorkers fold, StreamStore store) {
        vertx = dependencies.vertx();
        clock = dependencies.clock();
        opened = dependencies.opened();
        keepers = dependencies.keepers();
        ids = dependencies.ids();
        this.streams = streams;
        this.fold = fold;
        this.store = store;
    }

    /** Folds every stream that was used. True if nothing is left unfolded, and the stop may count as clean. */
    Future<Boolean> ofOpenStreams(long timeoutMs) {
        return outcome(foldOpen(), timeoutMs);
    }

    /** Like {@link #ofOpenStreams}, and also folds the closed streams. */
    Future<Boolean> ofAllStreams(long timeoutMs) {
        return outcome(Future.join(foldOpen(), foldClosed()), timeoutMs);
    }

    private boolean hasAllAcknowledged(LiveStream stream) {
        return hasAll(stream, store.archive(stream.id()).count(), ids.ids.acknowledged());
    }

    /** True if the archive accounts for every event that is known to be acknowledged. Events in an acceptance window are only in Redis. */
    public static boolean hasAll(LiveStream stream, ArchiveCount count, LastAcknowledged last) {
        return stream.id().generation().isAdopted()
                || IntStream.range(0, stream.stripes())
                        .allMatch(stripe ->
                                last.of(new StripeId(stream.id(), stripe)).ordinal()
                                        <= count.of(stripe).distinct());
    }

    /**
     * True if a stop after these streams' folds may count as clean. The archive records a loss only with the next
     * event. So a loss at a stream's end may show only in Redis, and the stop isn't clean then.
     */
    public static boolean mayStopInOrder(Collection<? extends LiveStream> folded) {
        return folded.stream().noneMatch(LiveStream::hasUnstoredLoss);
    }

    private Future<?> foldOpen() {
        return Future.join(unfolded().stream().map(this::fold).toList());
    }

    private Future<Boolean> outcome(Future<?> folds, long timeoutMs) {
        return VertxContexts.timeout(folds, timeoutMs)
                .map(folded -> mayStopInOrder(streams))
                .otherwise(failure -> {
                    if (failure instanceof TimeoutException) {
                        LOG.warn("shutdown_timeout is over: what isn't folded is still in Redis");
                    }
                    unfolded().forEach(this::report);
                    TierStop.name("not opened, so that events may be only in Redis", List.copyOf(unchecked));
                    return false;
                });
    }

    /**
     * Folds the events that a killed server has left in streams that weren't opened since. Without a tier they could
     * wait in Redis, but a start from the tier won't have this Redis.
     */
    private Future<Void> foldClosed() {
        Future<Void> done = Future.succeededFuture();
        List<LiveStream> closed = new ArrayList<>(streams);
        closed.removeIf(
                stream -> stream.snapshot().isOpen() || stream.id().generation().isAdopted());
        closed.forEach(stream -> unchecked.add(stream.name().toString()));
        for (int from = 0; from < closed.size(); from += CHECKS_MAX) {
            List<LiveStream> some = closed.subList(from, Math.min(closed.size(), from + CHECKS_MAX));
            done = done.eventually(() -> Future.join(
                            some.stream().map(stream -> foldIfLeft(stream)).toList())
                    .mapEmpty());
        }
        return done.compose(
                all -> unchecked.isEmpty() ? Future.succeededFuture() : Future.failedFuture("streams are left"));
    }

    private Future<?> foldIfLeft(LiveStream stream) {
        return opened.live()
                .liveLog()
                .state(stream.id(), stream.stripes())
                .compose(live ->
                        vertx.executeBlocking(() -> differs(stream, live) || !hasAllAcknowledged(stream), false))
                .compose(left -> left ? foldNow(stream).mapEmpty() : Future.succeededFuture())
                .onSuccess(folded -> unchecked.remove(stream.name().toString()));
    }

    /** True if Redis has more than the archive, or shows a loss. The opening of the stream finds out which. */
    private boolean differs(LiveStream stream, LiveLogState live) {
        // A last id above the watermark is an unfolded event, or a fence, which raises that id without an entry. One
        // below it means that Redis has gone back, which matters unless the last stop was clean and had folded
        // everything.
        int order = live.lastGenerated().compareTo(store.archive(stream.id()).watermark());
        return order > 0 || (order < 0 && !ids.ids.isAllFolded());
    }

    /** Waits for the appends in progress. */
    Future<Void> quiet() {
        return quiet(clock.monotonicNs() + QUIET_NS);
    }

    private Future<Void> quiet(long untilNs) {
        return keepers.isQuiet()
                .compose(quiet -> quiet || clock.monotonicNs() > untilNs
                        ? Future.succeededFuture()
                        : vertx.timer(POLL_MS).compose(later -> quiet(untilNs)));
    }

    private List<LiveStream> unfolded() {
        List<LiveStream> unfolded = new ArrayList<>(streams);
        unfolded.removeIf(stream -> !stream.snapshot().isOpen()
                || !stream.snapshot().tail().isAfter(fold.status(stream).watermark()));
        return unfolded;
    }

    private Future<?> fold(LiveStream stream) {
        return stream.liveLogReachable() ? foldNow(stream) : Future.failedFuture("Redis can't be reached");
    }

    /**
     * Folds a stream, and opens it if necessary. Unlike an open stream, a closed one doesn't know yet whether Redis is
     * reachable.
     */
    private Future<?> foldNow(LiveStream stream) {
        return fold.foldAll(stream)
                .onFailure(failure -> LOG.warn("stream {} can't be folded: {}", stream.name(), failure.getMessage()));
    }

    private void report(LiveStream stream) {
        FoldStatus status = fold.status(stream);
        LOG.warn(
                "stream {}: {} events above its watermark {} are only in Redis",
                stream.name(),
                stream.snapshot().lastOrdinal() - status.archivedOrdinal(),
                status.watermark());
    }
}
