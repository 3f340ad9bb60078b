package dev.tidemark.server;

import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.tier.StopMark;
import dev.tidemark.tier.TierUpload;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The tier's part in the stop of a server: copies the rest, names what is left, and leaves a {@link StopMark} if nothing is. */
final class TierStop {
    private static final Logger LOG = LoggerFactory.getLogger(TierStop.class);
    /** Pause between uploads while the last folds go on. */
    private static final long FOLDING_MS = 500;

    /** Longest wait for the two requests of a mark. */
    private static final long MARK_MS = 5_000;

    private static final int LINE_NAMES_MAX = 100;

    private final Vertx vertx;
    private final Assembly parts;
    private final TierUpload upload;

    /** True if the uploads have ended well. */
    private volatile boolean copied;

    TierStop(Vertx vertx, Assembly parts, TierUpload upload) {
        this.vertx = vertx;
        this.parts = parts;
        this.upload = upload;
    }

    /**
     * Uploads beside the last folds, so that slow folds don't take all the time, and once more after them.
     *
     * @param timeoutMs time for the folds and the uploads together
     */
    Future<?> copyRest(Future<?> folds, long timeoutMs) {
        Future<?> timeout = vertx.timer(timeoutMs);
        Future<?> all = copyUntil(folds.otherwiseEmpty(), timeout);
        return Future.any(all, timeout).transform(ended -> {
            upload.stop();
            copied = all.succeeded() && tier().figures().isReached();
            String why = all.isComplete() ? tier().figures().warning() : "shutdown_timeout is over";
            return vertx.executeBlocking(() -> nameTheRest(why), false);
        });
    }

    private TierParts tier() {
        return Objects.requireNonNull(parts.tier);
    }

    private Future<?> copyUntil(Future<?> folds, Future<?> timeout) {
        boolean last = folds.isComplete();
        return tier().uploadAll()
                .transform(uploaded -> last || timeout.isComplete()
                        ? Future.succeededFuture()
                        : Future.any(folds, vertx.timer(FOLDING_MS))
                                .compose(passed -> copyUntil(folds, timeout).mapEmpty()));
    }

    private int nameTheRest(String why) {
        List<String> left = parts.streams.view().stream()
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
    static void name(String what, List<String> streams) {
        for (int from = 0; from < streams.size(); from += LINE_NAMES_MAX) {
            List<String> some = streams.subList(from, Math.min(streams.size(), from + LINE_NAMES_MAX));
            LOG.warn("{}: {}", what, String.join(", ", some));
        }
    }

    private ArchiveCount count(LiveStream stream) {
        return parts.store.archive(stream.id()).count();
    }

    /** True if the archive accounts for every event that is known to be acknowledged. Events in an acceptance window are only in Redis. */
    boolean hasAllAcknowledged(LiveStream stream) {
        ArchiveCount count = count(stream);
        return stream.id().generation().isAdopted()
                || IntStream.range(0, stream.stripes())
                        .allMatch(stripe -> acknowledged(new StripeId(stream.id(), stripe))
                                <= count.of(stripe).total());
    }

    private long acknowledged(StripeId stripe) {
        return parts.found.ids().acknowledged().of(stripe).ordinal();
    }

    /**
     * Leaves the mark of a single server, if the tier has everything. Called when keepers and folds have ended, and the reservation is written.
     * Never fails.
     */
    Future<?> leaveMark() {
        ReservationFile file = parts.found.data().reservation();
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
    Future<?> leaveMark(String reservation) {
        boolean allKnown = parts.streams.view().stream()
                .allMatch(stream -> stream.snapshot().isOpen() && !stream.hasLossAtEnd());
        return allKnown ? bounded(() -> mark(reservation)) : Future.succeededFuture();
    }

    private Future<?> bounded(Callable<Boolean> marking) {
        Future<?> left = TierParts.onWorker(vertx, marking)
                .onFailure(failure -> LOG.warn("the tier can't be told of the stop: {}", failure.getMessage()));
        return Future.any(left.otherwiseEmpty(), vertx.timer(MARK_MS));
    }

    private boolean mark(String reservation) throws IOException {
        Map<StreamId, ArchiveCount> ends = new HashMap<>();
        for (LiveStream stream : parts.streams.view()) {
            ArchiveCount count = count(stream);
            if (!upload.has(stream.id(), count.watermark()) || !hasAllAcknowledged(stream)) {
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
