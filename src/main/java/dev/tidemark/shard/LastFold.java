package dev.tidemark.shard;

import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.fold.FoldWorkers;
import dev.tidemark.fold.StreamStore;
import dev.tidemark.keeper.KeeperGroup;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.LastAcknowledged;
import dev.tidemark.livelog.LiveLogState;
import dev.tidemark.runtime.Clock;
import dev.tidemark.shard.state.ShardState;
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
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The last fold of a shard that takes no more appends, and its last uploads. Logs which events stay only in Redis: an operator must know that. */
final class LastFold {
    private static final Logger LOG = LoggerFactory.getLogger(LastFold.class);
    /** Longest wait for the answers to appends under way. */
    private static final long QUIET_NS = 2_000_000_000L;

    private static final long LOOK_MS = 20;

    /** Number of closed streams that Redis is asked about at a time. */
    private static final int LOOKS_MAX = 64;

    private final Vertx vertx;
    private final Clock clock;
    private final ShardState.Found found;
    private final Collection<KeeperStream> streams;
    private final KeeperGroup keepers;
    private final FoldWorkers fold;
    private final StreamStore store;
    private final ShardIds ids;
    private final @Nullable TierStop tier;

    private volatile boolean hasRun;
    /** True once nothing is left to fold in a shard whose start has ended well. */
    private volatile boolean allFolded;

    /** Closed streams that may have events only in Redis. Any thread. */
    private final Set<String> unchecked = new ConcurrentSkipListSet<>();

    /**
     * @param streams a live view
     * @param tier null if there is none
     */
    LastFold(
            Vertx vertx,
            ShardState.Found found,
            Collection<KeeperStream> streams,
            KeeperGroup keepers,
            FoldWorkers fold,
            StreamStore store,
            ShardIds ids,
            @Nullable TierStop tier,
            Clock clock) {
        this.vertx = vertx;
        this.found = found;
        this.streams = streams;
        this.keepers = keepers;
        this.fold = fold;
        this.store = store;
        this.ids = ids;
        this.tier = tier;
        this.clock = clock;
    }

    void shardHasRun() {
        hasRun = true;
    }

    /**
     * Waits for appends under way, then folds every stream that was used, and copies the rest to the tier.
     *
     * @param timeoutMs longest time for the folds and uploads
     */
    Future<?> run(long timeoutMs) {
        return quiet(clock.monotonicNs() + QUIET_NS)
                .compose(quiet -> {
                    Future<Boolean> folded = foldAll(timeoutMs);
                    return tier == null
                            ? folded
                            : tier.copyRest(folded, timeoutMs).transform(copied -> folded);
                })
                .onSuccess(all -> allFolded = all && hasRun);
    }

    /**
     * Closes the archives, once keepers and folds have ended. If {@link #run} has left nothing, writes down that the shard stopped in order:
     * on its disk, and in the tier, so that a start from there announces no loss.
     */
    Future<?> writeDown() {
        return vertx.executeBlocking(Executors.callable(() -> {
                    found.archive().end();
                    if (allFolded) {
                        ids.writeStop(streams);
                    }
                }))
                .compose(written -> tier == null
                        ? Future.succeededFuture()
                        : tier.leaveMark(found.data().reservation()));
    }

    /** True if {@link #run} has ended so well that {@link #writeDown} may leave a mark in the tier. */
    boolean mayLeaveMark() {
        return allFolded && tier != null && tier.hasCopied();
    }

    void leaveNoMark() {
        allFolded = false;
    }

    boolean hasLeftMark() {
        return tier != null && tier.hasLeftMark();
    }

    /** True if the archive accounts for every event that is known to be acknowledged. Events in an acceptance window are only in Redis. */
    boolean hasAllAcknowledged(LiveStream stream) {
        return hasAll(stream, store.archive(stream.id()).count(), ids.ids.acknowledged());
    }

    static boolean hasAll(LiveStream stream, ArchiveCount count, LastAcknowledged last) {
        return stream.id().generation().isAdopted()
                || IntStream.range(0, stream.stripes())
                        .allMatch(stripe ->
                                last.of(new StripeId(stream.id(), stripe)).ordinal()
                                        <= count.of(stripe).total());
    }

    /** True if folded streams leave nothing open. A loss that no event follows isn't archived, so the next start must look for it again. */
    static boolean mayStopInOrder(Collection<? extends LiveStream> folded) {
        return folded.stream().noneMatch(LiveStream::hasLossAtEnd);
    }

    private Future<Boolean> foldAll(long timeoutMs) {
        return Future.join(Future.join(unfolded().stream().map(this::fold).toList()), foldClosed())
                .timeout(timeoutMs, TimeUnit.MILLISECONDS)
                .map(folded -> mayStopInOrder(streams))
                .otherwise(failure -> {
                    if (failure instanceof TimeoutException) {
                        LOG.warn("shutdown_timeout is over: what isn't folded is still in Redis");
                    }
                    unfolded().forEach(this::tell);
                    TierStop.name("not opened, so that events may be only in Redis", List.copyOf(unchecked));
                    return false;
                });
    }

    /**
     * Folds the events that a killed server has left in streams that nobody has opened since. Without a tier they can wait in Redis. A start
     * from the tier has no Redis to ask.
     */
    private Future<Void> foldClosed() {
        Future<Void> done = Future.succeededFuture();
        if (tier == null) {
            return done;
        }
        List<LiveStream> closed = new ArrayList<>(streams);
        closed.removeIf(
                stream -> stream.snapshot().isOpen() || stream.id().generation().isAdopted());
        closed.forEach(stream -> unchecked.add(stream.name().toString()));
        for (int from = 0; from < closed.size(); from += LOOKS_MAX) {
            List<LiveStream> some = closed.subList(from, Math.min(closed.size(), from + LOOKS_MAX));
            done = done.eventually(() -> Future.join(
                            some.stream().map(stream -> foldIfLeft(stream)).toList())
                    .mapEmpty());
        }
        return done.compose(
                all -> unchecked.isEmpty() ? Future.succeededFuture() : Future.failedFuture("streams are left"));
    }

    private Future<?> foldIfLeft(LiveStream stream) {
        return found.live()
                .liveLog()
                .state(stream.id(), stream.stripes())
                .compose(live ->
                        vertx.executeBlocking(() -> differs(stream, live) || !hasAllAcknowledged(stream), false))
                .compose(left -> left ? foldNow(stream).mapEmpty() : Future.succeededFuture())
                .onSuccess(folded -> unchecked.remove(stream.name().toString()));
    }

    /** True if Redis has more than the archive, or shows a loss. The opening of the stream finds out which. */
    private boolean differs(LiveStream stream, LiveLogState live) {
        int order = live.lastGenerated().compareTo(store.archive(stream.id()).watermark());
        return order > 0 || (order < 0 && !ids.ids.isAllFolded());
    }

    private Future<Void> quiet(long untilNs) {
        return keepers.isQuiet()
                .compose(quiet -> quiet || clock.monotonicNs() > untilNs
                        ? Future.succeededFuture()
                        : vertx.timer(LOOK_MS).compose(later -> quiet(untilNs)));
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

    /** Also opens a closed stream, which doesn't know yet whether Redis can be reached. */
    private Future<?> foldNow(LiveStream stream) {
        return fold.foldAll(stream)
                .onFailure(failure -> LOG.warn("stream {} can't be folded: {}", stream.name(), failure.getMessage()));
    }

    private void tell(LiveStream stream) {
        FoldStatus status = fold.status(stream);
        LOG.warn(
                "stream {}: {} events above its watermark {} are only in Redis",
                stream.name(),
                stream.snapshot().lastOrdinal() - status.archivedOrdinal(),
                status.watermark());
    }
}
