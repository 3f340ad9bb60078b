package dev.tidemark.livelog;

import dev.tidemark.event.id.Position;
import java.util.List;

/**
 * A stripe's key in Redis.
 *
 * @param exists true if the key is there (the key of an empty stream is)
 * @param length number of events, and of foreign entries
 * @param first entry id of the oldest event or foreign entry; {@link Position#ZERO} if there is none
 * @param last entry id of the newest entry; {@link Position#ZERO} if there is none
 * @param lastGenerated Redis's last-generated id: Redis refuses ids at or below this
 * @param bytes memory of the key as Redis estimates it, or 0 if Redis doesn't report it
 * @param packed the count of {@link NewEntries#packedBefore} for the next entry; only for one stripe
 */
public record LiveLogState(
        boolean exists, long length, Position first, Position last, Position lastGenerated, long bytes, long packed) {
    /** A key without packs. */
    public LiveLogState(
            boolean exists, long length, Position first, Position last, Position lastGenerated, long bytes) {
        this(exists, length, first, last, lastGenerated, bytes, 0);
    }

    /** Joins the keys of several stripes as if they were one, which exists if all of them do. */
    public static LiveLogState together(List<LiveLogState> stripes) {
        return stripes.stream()
                .reduce((left, right) -> new LiveLogState(
                        left.exists && right.exists,
                        left.length + right.length,
                        older(left.first, right.first),
                        Position.max(left.last, right.last),
                        Position.max(left.lastGenerated, right.lastGenerated),
                        left.bytes + right.bytes))
                .orElseThrow();
    }

    private static Position older(Position left, Position right) {
        if (left.equals(Position.ZERO) || right.equals(Position.ZERO)) {
            return Position.max(left, right);
        }
        return Position.min(left, right);
    }
}
