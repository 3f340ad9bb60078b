package dev.tidemark.tier.sync;

import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.tier.StopMark;
import dev.tidemark.tier.owner.Tier;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The tier's part in the stop of a shard. It has two steps:
 *
 * <ol>
 *   <li>{@link #copyRest} uploads all that the tier lacks, within a time limit, and logs the streams that are left.
 *   <li>{@code leaveMark} stores the <i>marker</i> of a clean stop ({@link StopMark}), if the tier has every
 *       acknowledged event. A server that starts from a tier without that marker must report a possible loss.
 * </ol>
 *
 * <p>A cluster's owner also stores the marker after a <i>rescue</i>. Redis has then gone back to an older state, and
 * has forgotten this owner. The owner has uploaded the events that only it had, and stops.
 */
public final class TierStop {
    private static final Logger LOG = LoggerFactory.getLogger(TierStop.class);
    /** Pause between uploads while the last folds go on. */
    private static final long FOLDING_MS = 500;

    /** Longest wait for the two requests that store the marker. */
    private static final long MARK_MS = 5_000;

    private static final int LINE_NAMES_MAX = 100;

    private final Vertx vertx;
    private final Marks marks;
    private final Tier tier;
    private final Supplier<Future<?>> uploadAll;

    /** True if the uploads have succeeded. */
    private volatile boolean copied;

    /** True once the marker is stored. */
    private volatile boolean marked;

    TierStop(Vertx vertx, TierSync.Ports shard, Tier tier, Supplier<Future<?>> uploadAll) {
        this.vertx = vertx;
        this.marks = new Marks(shard, tier.upload::has);
        this.tier = tier;
        this.uploadAll = uploadAll;
    }

    /**
     * Uploads repeatedly while the shard's last folds run, and once more after them. If uploads began only after the
     * folds, slow folds could leave no time for any.
     *
     * @param timeoutMs time for the folds and the uploads together
     */
    public Future<?> copyRest(Future<?> folds, long timeoutMs) {
        Future<?> timeout = vertx.timer(timeoutMs);
        Future<?> all = copyUntil(folds.otherwiseEmpty(), timeout);
        return Future.any(all, timeout).transform(ended -> {
            tier.upload.stop();
            copied = all.succeeded() && tier.metrics.isReached();
            String why = all.isComplete() ? tier.metrics.warning() : "shutdown_timeout is over";
            return vertx.executeBlocking(() -> nameTheRest(why), false);
        });
    }

    /** Repeats the upload until the time is up, or until one has begun after the folds ended, and so has seen all. */
    private Future<?> copyUntil(Future<?> folds, Future<?> timeout) {
        boolean last = folds.isComplete();
        return uploadAll
                .get()
                .transform(uploaded -> last || timeout.isComplete()
                        ? Future.succeededFuture()
                        : Future.any(folds, vertx.timer(FOLDING_MS))
                                .compose(passed -> copyUntil(folds, timeout).mapEmpty()));
    }

    /** Logs the streams of which the tier lacks events, and returns their number. */
    private int nameTheRest(String why) {
        List<String> left = TierSync.sources(marks.shard).stream()
                .filter(source -> !tier.upload.has(
                        source.id(), source.archive().get().count().watermark()))
                .map(source -> source.id().name().toString())
                .sorted()
                .toList();
        if (!left.isEmpty()) {
            LOG.warn(
                    "the tier lacks events that only the archive in the data directory has, of {} streams{}",
                    left.size(),
                    why.isEmpty() ? "" : ": " + why);
        }
        name("not copied to the tier", left);
        return left.size();
    }

    /** Logs the names of streams, a hundred in a line. */
    public static void name(String what, List<String> streams) {
        for (int from = 0; from < streams.size(); from += LINE_NAMES_MAX) {
            List<String> some = streams.subList(from, Math.min(streams.size(), from + LINE_NAMES_MAX));
            LOG.warn("{}: {}", what, String.join(", ", some));
        }
    }

    public boolean hasCopied() {
        return copied;
    }

    public boolean hasLeftMark() {
        return marked;
    }

    /**
     * Stores the marker of a clean stop, once keepers and folds have ended, and the reservation is written. Never
     * fails.
     */
    public Future<?> leaveMark(ReservationFile file) {
        return copied ? leave(() -> marks.afterStop(file.read(), file.text())) : Future.succeededFuture();
    }

    /**
     * Stores the marker after a rescue. Never fails.
     *
     * @param reservation the text of the shard's id reservation, for the next owner
     */
    public Future<?> leaveMark(String reservation) {
        return leave(() -> marks.afterRescue(reservation));
    }

    private Future<?> leave(Callable<Optional<StopMark>> ifWhole) {
        Future<?> left = TierStart.onWorker(vertx, () -> {
                    Optional<StopMark> mark = ifWhole.call();
                    if (mark.isPresent()) {
                        tier.upload.leave(mark.get());
                        marked = true;
                        long streams = marks.shard.streams().stream()
                                .filter(stream -> !stream.name().isJournal())
                                .count();
                        LOG.info("the tier has all events of {} streams", streams);
                    }
                    return mark;
                })
                .onFailure(failure -> LOG.warn("the tier can't be told of the stop: {}", failure.getMessage()));
        return Future.any(left.otherwiseEmpty(), vertx.timer(MARK_MS));
    }

    /**
     * Builds a marker, but only if the tier has everything. Blocking I/O.
     *
     * @param tierHas true if the tier has a stream up to a position
     */
    record Marks(TierSync.Ports shard, BiPredicate<StreamId, Position> tierHas) {
        /**
         * The marker after an ordinary stop. The reservation file must record a clean stop. It doesn't if a stream has
         * unfolded events, or ends with a loss.
         *
         * @param text the content of that file
         */
        Optional<StopMark> afterStop(ReservationFile.@Nullable Reservation written, String text) {
            return written != null && written.clean()
                    ? ifCopied(text)
                    : none("a stream is unfolded or ends with a loss");
        }

        /**
         * The marker after a rescue. It needs two things of every stream. The stream's stripes must be open: otherwise
         * this owner hasn't read their end from Redis, and an earlier owner's events there may be lost unnoticed. And
         * the stream must not end with a loss that a start can only detect in Redis.
         */
        Optional<StopMark> afterRescue(String reservation) {
            boolean allKnown = shard.streams().stream()
                    .allMatch(stream -> stream.snapshot().isOpen() && !stream.hasUnstoredLoss());
            return allKnown ? ifCopied(reservation) : Optional.empty();
        }

        private Optional<StopMark> ifCopied(String reservation) {
            for (LiveStream stream : shard.streams()) {
                if (!shard.hasAllAcknowledged(stream)) {
                    return none("the tier lacks events of stream " + stream.name());
                }
            }
            Map<StreamId, ArchiveCount> ends = new LinkedHashMap<>(shard.idleFolders());
            TierSync.sources(shard)
                    .forEach(source ->
                            ends.put(source.id(), source.archive().get().count()));
            for (Map.Entry<StreamId, ArchiveCount> end : ends.entrySet()) {
                if (!tierHas.test(end.getKey(), end.getValue().watermark())) {
                    return none(
                            "the tier lacks events of stream " + end.getKey().name());
                }
            }
            return Optional.of(StopMark.of(ends, reservation));
        }

        private static Optional<StopMark> none(String why) {
            LOG.info("{}: a start from the tier will announce a possible loss", why);
            return Optional.empty();
        }
    }
}
