package dev.tidemark.erase;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.FileBounds;

/**
 * The events that {@code archive_max_age} must erase, because they lie in a long file that was written before the limit
 * was set. Pruning would keep that file until its newest event is too old. The events are erased when a file within the
 * stream's {@link FileBounds} would have been pruned. The file's last span stays, and is pruned with the file.
 *
 * @param through the events up to here are overdue; {@link Position#ZERO} if none is
 * @param nextMs the time at which more events are overdue; {@link Long#MAX_VALUE} for never
 */
public record LateLimit(Position through, long nextMs) {
    /** For a stream whose oldest file isn't long. */
    public static final LateLimit NONE = new LateLimit(Position.ZERO, Long.MAX_VALUE);

    /**
     * Finds the overdue events of a stream's oldest file after a pruning.
     *
     * @param oldestMs the file has no earlier event that isn't erased
     * @param lastMs the time of its last event
     */
    public static LateLimit of(FileBounds bounds, long oldestMs, long lastMs, long ageMs, long nowMs) {
        long lastSpanMs = bounds.spanStartMs(lastMs);
        long borderMs = Math.min(FileBounds.DAILY.spanStartMs(Math.max(0, nowMs - ageMs)), lastSpanMs);
        boolean isOverdue = bounds.spanEndMs(oldestMs) <= borderMs;
        long keptMs = isOverdue ? borderMs : oldestMs;
        return new LateLimit(
                isOverdue ? Position.before(borderMs) : Position.ZERO,
                keptMs >= lastSpanMs ? Long.MAX_VALUE : bounds.spanEndMs(keptMs) + ageMs);
    }
}
