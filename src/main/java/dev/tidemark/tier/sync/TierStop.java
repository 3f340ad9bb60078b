package dev.tidemark.tier.sync;

import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.tier.StopMark;
import dev.tidemark.tier.Tier;
import dev.tidemark.tier.TierFigures;
import dev.tidemark.tier.TierUpload;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The tier's part in the stop of a server: copies the rest, names what is left, and leaves a {@link StopMark} if nothing is. */
public final class TierStop {
    private static final Logger LOG = LoggerFactory.getLogger(TierStop.class);
    /** Pause between uploads while the last folds go on. */
    private static final long FOLDING_MS = 500;

    /** Longest wait for the two requests of a mark. */
    private static final long MARK_MS = 5_000;

    private static final int LINE_NAMES_MAX = 100;

    private final Vertx vertx;
    private final TierSync.Ports shard;
    private final TierUpload upload;
    private final TierFigures figures;
    private final Supplier<Future<?>> uploadAll;

    /** True if the uploads have ended well. */
    private volatile boolean copied;

    TierStop(Vertx vertx, TierSync.Ports shard, Tier tier, Supplier<Future<?>> uploadAll) {
        this.vertx = vertx;
        this.shard = shard;
        this.upload = tier.upload;
        this.figures = tier.figures;
        this.uploadAll = uploadAll;
    }

    /**
     * Uploads beside the last folds, so that slow folds don't take all the time, and once more after them.
     *
     * @param timeoutMs time for the folds and the uploads together
     */
    public Future<?> copyRest(Future<?> folds, long timeoutMs) {
        Future<?> timeout = vertx.timer(timeoutMs);
        Future<?> all = copyUntil(folds.otherwiseEmpty(), timeout);
        return Future.any(all, timeout).transform(ended -> {
            upload.stop();
            copied = all.succeeded() && figures.isReached();
            String why = all.isComplete() ? figures.warning() : "shutdown_timeout is over";
            return vertx.executeBlocking(() -> nameTheRest(why), false);
        });
    }

    private Future<?> copyUntil(Future<?> folds, Future<?> timeout) {
        boolean last = folds.isComplete();
        return uploadAll
                .get()
                .transform(uploaded -> last || timeout.isComplete()
                        ? Future.succeededFuture()
                        : Future.any(folds, vertx.timer(FOLDING_MS))
                                .compose(passed -> copyUntil(folds, timeout).mapEmpty()));
    }

    private int nameTheRest(String why) {
        List<String> left = shard.streams().stream()
                .filter(stream -> !upload.has(stream.id(), count(stream).watermark()))
                .map(stream -> stream.name().value())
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

    private ArchiveCount count(LiveStream stream) {
        return shard.source(stream).archive().get().count();
    }

    /**
     * Leaves the mark of a single server, if the tier has everything. Called when keepers and folds have ended, and the reservation is written.
     * Never fails.
     */
    public Future<?> leaveMark(ReservationFile file) {
        return !copied
                ? Future.succeededFuture()
                : bounded(() -> {
                    ReservationFile.Reservation reservation = file.read();
                    if (reservation == null || !reservation.clean()) {
                        LOG.info(
                                "a stream is unfolded or ends with a loss: a start from the tier will announce a possible loss");
                        return false;
                    }
                    return mark(file.text());
                });
    }

    /**
     * Leaves the mark of a shard whose Redis has come back older, after the last uploads. Every stream must be open: a closed one may have had
     * events of an earlier owner in Redis. Never fails.
     */
    public Future<?> leaveMark(String reservation) {
        boolean allKnown =
                shard.streams().stream().allMatch(stream -> stream.snapshot().isOpen() && !stream.hasLossAtEnd());
        return allKnown ? bounded(() -> mark(reservation)) : Future.succeededFuture();
    }

    private Future<?> bounded(Callable<Boolean> marking) {
        Future<?> left = TierStart.onWorker(vertx, marking)
                .onFailure(failure -> LOG.warn("the tier can't be told of the stop: {}", failure.getMessage()));
        return Future.any(left.otherwiseEmpty(), vertx.timer(MARK_MS));
    }

    private boolean mark(String reservation) throws IOException {
        Map<StreamId, ArchiveCount> ends = new HashMap<>();
        for (LiveStream stream : shard.streams()) {
            ArchiveCount count = count(stream);
            if (!upload.has(stream.id(), count.watermark()) || !shard.hasAllAcknowledged(stream)) {
                LOG.info(
                        "the tier lacks events of stream {}: a start from the tier will announce a possible loss",
                        stream.name());
                return false;
            }
            ends.put(stream.id(), count);
        }
        upload.leave(StopMark.of(ends, reservation));
        LOG.info("the tier has all events of {} streams", ends.size());
        return true;
    }
}
