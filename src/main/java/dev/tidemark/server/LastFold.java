package dev.tidemark.server;

import dev.tidemark.livelog.LiveLogState;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The last fold of a server that takes no more appends, and its last uploads. Logs which events stay only in Redis: an operator must know that. */
final class LastFold {
    private static final Logger LOG = LoggerFactory.getLogger(LastFold.class);
    /** Longest wait for the answers to appends under way. */
    private static final long QUIET_NS = 2_000_000_000L;

    private static final long LOOK_MS = 20;

    /** Number of closed streams that Redis is asked about at a time. */
    private static final int LOOKS_MAX = 64;

    private final Vertx vertx;
    private final Clock clock;
    private final Assembly parts;

    /** Closed streams that may have events only in Redis. Any thread. */
    private final Set<String> unchecked = new ConcurrentSkipListSet<>();

    LastFold(Vertx vertx, Clock clock, Assembly parts) {
        this.vertx = vertx;
        this.clock = clock;
        this.parts = parts;
    }

    /**
     * Waits for appends under way, then folds every stream that was used, and copies the rest to the tier.
     *
     * @param timeoutMs longest time for the folds and uploads
     * @return true if nothing is left to fold
     */
    Future<Boolean> run(long timeoutMs) {
        return parts.sources.stop().transform(stopped -> foldAndCopy(timeoutMs));
    }

    private Future<Boolean> foldAndCopy(long timeoutMs) {
        TierParts tier = parts.tier;
        return quiet(clock.monotonicNs() + QUIET_NS).compose(quiet -> {
            Future<Boolean> folded = foldAll(timeoutMs);
            return tier == null ? folded : tier.stop.copyRest(folded, timeoutMs).transform(copied -> folded);
        });
    }

    private Future<Boolean> foldAll(long timeoutMs) {
        return Future.join(Future.join(unfolded().stream().map(this::fold).toList()), foldClosed())
                .timeout(timeoutMs, TimeUnit.MILLISECONDS)
                .map(folded -> parts.streams.view().stream().noneMatch(LiveStream::hasLossAtEnd))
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
        TierParts tier = parts.tier;
        Future<Void> done = Future.succeededFuture();
        if (tier == null) {
            return done;
        }
        List<LiveStream> closed = new ArrayList<>(parts.streams.view());
        closed.removeIf(
                stream -> stream.snapshot().isOpen() || stream.id().generation().isAdopted());
        closed.forEach(stream -> unchecked.add(stream.name().value()));
        for (int from = 0; from < closed.size(); from += LOOKS_MAX) {
            List<LiveStream> some = closed.subList(from, Math.min(closed.size(), from + LOOKS_MAX));
            done = done.eventually(() -> Future.join(some.stream()
                            .map(stream -> foldIfLeft(stream, tier))
                            .toList())
                    .mapEmpty());
        }
        return done.compose(
                all -> unchecked.isEmpty() ? Future.succeededFuture() : Future.failedFuture("streams are left"));
    }

    private Future<?> foldIfLeft(LiveStream stream, TierParts tier) {
        return parts.found
                .live()
                .liveLog()
                .state(stream.id(), stream.stripes())
                .compose(live -> vertx.executeBlocking(
                        () -> differs(stream, live) || !tier.stop.hasAllAcknowledged(stream), false))
                .compose(left -> left ? foldNow(stream).mapEmpty() : Future.succeededFuture())
                .onSuccess(folded -> unchecked.remove(stream.name().value()));
    }

    /** True if Redis has more than the archive, or shows a loss. The opening of the stream finds out which. */
    private boolean differs(LiveStream stream, LiveLogState live) {
        int order =
                live.lastGenerated().compareTo(parts.store.archive(stream.id()).watermark());
        return order > 0 || (order < 0 && !parts.found.ids().isAllFolded());
    }

    private Future<Void> quiet(long untilNs) {
        return parts.keepers
                .isQuiet()
                .compose(quiet -> quiet || clock.monotonicNs() > untilNs
                        ? Future.succeededFuture()
                        : vertx.timer(LOOK_MS).compose(later -> quiet(untilNs)));
    }

    private List<LiveStream> unfolded() {
        List<LiveStream> unfolded = new ArrayList<>(parts.streams.view());
        unfolded.removeIf(stream -> !stream.snapshot().isOpen()
                || !stream.snapshot().tail().isAfter(parts.fold.status(stream).watermark()));
        return unfolded;
    }

    private Future<?> fold(LiveStream stream) {
        return stream.liveLogReachable() ? foldNow(stream) : Future.failedFuture("Redis can't be reached");
    }

    /** Also opens a closed stream, which doesn't know yet whether Redis can be reached. */
    private Future<?> foldNow(LiveStream stream) {
        return parts.fold
                .foldAll(stream)
                .onFailure(failure -> LOG.warn("stream {} can't be folded: {}", stream.name(), failure.getMessage()));
    }

    private void tell(LiveStream stream) {
        FoldStatus status = parts.fold.status(stream);
        LOG.warn(
                "stream {}: {} events above its watermark {} are only in Redis",
                stream.name(),
                stream.snapshot().lastOrdinal() - status.archivedOrdinal(),
                status.watermark());
    }
}
