package dev.tidemark.shard;

import dev.tidemark.shard.interim.EndNotes;
import dev.tidemark.tier.sync.TierStop;
import io.vertx.core.Future;
import java.util.concurrent.TimeUnit;

/**
 * The stop of a cluster's shard that no other node takes. As on a single server, everything goes to the tier, and a mark there says so. The
 * next start then needs nothing of this Redis. On the shard's context.
 */
public record LastOwner(Shard shard) {
    /** Longest wait for Redis to confirm the end of the voucher. */
    private static final long CONFIRM_MS = 3_000;

    /** Folds and uploads the rest, and names the streams that are left. The shard's stop leaves the mark. */
    public Future<?> save(long timeoutMs) {
        EndNotes ends = shard.ends;
        if (ends == null) {
            return Future.succeededFuture();
        }
        return shard.foldRest(timeoutMs)
                .andThen(folded -> nameWindows())
                // An interim owner takes events before its claim has ended the mark. So none may follow a mark.
                .compose(folded -> shard.lastFold.mayLeaveMark()
                        ? ends.withdraw().timeout(CONFIRM_MS, TimeUnit.MILLISECONDS)
                        : Future.<Void>succeededFuture())
                .onFailure(failure -> shard.lastFold.leaveNoMark());
    }

    /** True if the stop has left its mark in the tier. */
    public boolean hasLeftMark() {
        return shard.lastFold.hasLeftMark();
    }

    private void nameWindows() {
        TierStop.name(
                "only Redis has the events in the acceptance window of",
                shard.streams.view().stream()
                        .filter(stream -> stream.settings().acceptanceWindowMs() > 0)
                        .filter(stream -> stream.newest()
                                .isAfter(shard.fold.status(stream).watermark()))
                        .map(stream -> stream.name().toString())
                        .toList());
    }
}
