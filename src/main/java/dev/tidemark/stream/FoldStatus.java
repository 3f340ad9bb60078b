package dev.tidemark.stream;

import dev.tidemark.event.id.Position;
import org.jspecify.annotations.Nullable;

/**
 * The state of one stream's folding. Immutable; any thread.
 *
 * @param watermark id of the newest archived event (W)
 * @param firstLive oldest entry known to be in the live log; {@link Position#ZERO} if no folded entry is there
 * @param liveFloorOrdinal number of ordinals that are trimmed, added up over all stripes
 * @param liveLog the live log after the last trim; null if Redis wasn't asked yet
 * @param archivedOrdinal number of ordinals that the archive accounts for, added up over all stripes
 * @param outcome outcome of the last fold: {@code none}, {@code ok} or {@code failed}
 * @param outcomeMs time of the last fold, Unix milliseconds; 0 if there was none
 * @param reason reason why the last fold failed or couldn't trim; empty otherwise
 * @param failingSinceMs time since which folds fail, Unix milliseconds; 0 if they don't
 * @param retryAtNs monotonic time before which a failed fold or trim isn't tried again; 0 if the last one succeeded
 * @param overRetained number of events that exceed the live log's limit, but can't be trimmed because they aren't folded
 * @param foldedLiveBytes payload bytes that are folded and still live; {@link Long#MAX_VALUE} if that isn't known yet
 */
public record FoldStatus(
        Position watermark,
        Position firstLive,
        long liveFloorOrdinal,
        @Nullable LiveLog liveLog,
        long archivedOrdinal,
        String outcome,
        long outcomeMs,
        String reason,
        long failingSinceMs,
        long retryAtNs,
        long overRetained,
        long foldedLiveBytes) {
    /** The status of a stream that this process hasn't folded yet. */
    public static final FoldStatus NONE =
            new FoldStatus(Position.ZERO, Position.ZERO, 0, null, 0, "none", 0, "", 0, 0, 0, 0);

    /**
     * The live log at one moment.
     *
     * @param first its oldest event; {@link Position#ZERO} if there is none
     * @param events number of acknowledged entries
     * @param bytes memory as Redis estimates it
     * @param lastOrdinal ordinals of the newest acknowledged events of all stripes, added up
     */
    public record LiveLog(Position first, long events, long bytes, long lastOrdinal) {}

    public boolean isFailing() {
        return failingSinceMs > 0;
    }
}
